// SPDX-License-Identifier: Apache-2.0
#include "node/c/options.hpp"

#include "node/util/printable.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <limits>
#include <map>

namespace boato::c {
namespace {

// Each read() removes its option. The first invalid value, or an option that is left over, is the error.
class OptionReader {
 public:
  explicit OptionReader(boato_options given) {
    for (; given != nullptr && *given != nullptr; ++given) {
      const std::string_view text{*given};
      const std::size_t equals = text.find('=');
      if (equals == std::string_view::npos ||
          !left_.emplace(text.substr(0, equals), text.substr(equals + 1)).second)
        fail("the option '" + printable(text) + "' is not name=value, or is given twice");
    }
  }

  template <class T, class Parse>
  void read(const std::string& name, T& into, const Parse& parse) {
    const auto option = left_.extract(name);
    if (!option) return;
    if (const auto value = parse(option.mapped()))
      into = static_cast<T>(*value);
    else
      fail("'" + printable(option.mapped()) + "' is not a valid value for " + name);
  }
  void read(const std::string& name, std::string& into) {
    read(name, into, [](const std::string& text) { return std::optional{text}; });
  }
  template <class Number>
  void read_number(const std::string& name, Number& into) {
    read(name, into, [](std::string_view text) {
      const auto number = parse_count(text) ? parse_count(text) : parse_size(text);
      return number <= std::numeric_limits<Number>::max() ? number : std::nullopt;
    });
  }
  // The words are in the order of the enumerators.
  template <class Enum>
  void read_word(const std::string& name, Enum& into, std::initializer_list<std::string_view> words) {
    read(name, into, [&](std::string_view text) {
      const auto* at = std::ranges::find(words, text);
      return at == words.end() ? std::nullopt : std::optional{at - words.begin()};
    });
  }

  [[nodiscard]] bool empty() const { return left_.empty() && !error_; }
  [[nodiscard]] std::map<std::string, std::string> take_rest() { return std::exchange(left_, {}); }
  template <class T>
  [[nodiscard]] Result<T> finish(T value) {
    if (!left_.empty()) fail("there is no option " + printable(left_.begin()->first));
    return error_ ? Result<T>{*error_} : Result<T>{std::move(value)};
  }

 private:
  void fail(std::string why) {
    if (!error_) error_.emplace(Errc::bad_config, std::move(why));
  }

  std::map<std::string, std::string> left_;
  std::optional<Error> error_;
};

std::optional<Start> parse_start_option(std::string_view text) {
  if (text == "now") return Start::now();
  if (text == "beginning") return Start::beginning();
  if (text == "last") return Start::last();
  const auto number = parse_count(text);
  return number ? std::optional{Start::number(*number)} : std::nullopt;
}

}  // namespace

Result<Options> peer_options(boato_options given) {
  OptionReader reader{given};
  Options options;
  reader.read("node.name", options.name);
  reader.read("node.data_dir", options.data_dir);
  reader.read_number("node.memory_max", options.memory_max);
  reader.read_word("guest", options.role, {"false", "true"});
  if (options.role == Role::guest) options.listen.clear();
  for (const auto& [name, value] : reader.take_rest()) options.set.emplace_back(name, value);
  return reader.finish(std::move(options));
}

Result<std::optional<Contract>> contract_options(boato_options given) {
  OptionReader reader{given};
  if (reader.empty()) return std::optional<Contract>{};
  Contract contract;
  reader.read_word("reliability", contract.reliability, {"unreliable", "reliable", "uniform"});
  reader.read_word("order", contract.order, {"none", "fifo", "causal", "total", "total-causal"});
  reader.read_word("durability", contract.durability, {"memory", "disk"});
  reader.read_number("replicas", contract.replicas);
  reader.read("retain_for", contract.retain_for, parse_duration);
  reader.read_number("retain_bytes", contract.retain_bytes);
  reader.read_number("retain_count", contract.retain_count);
  return reader.finish(std::optional{contract});
}

Result<std::optional<QueueOptions>> queue_options(boato_options given) {
  OptionReader reader{given};
  if (reader.empty()) return std::optional<QueueOptions>{};
  QueueOptions options;
  reader.read_word("durability", options.durability, {"memory", "disk"});
  reader.read_number("replicas", options.replicas);
  reader.read("lease", options.lease, parse_duration);
  reader.read_number("tries", options.tries_max);
  reader.read("dead_letter", options.dead_letter);
  reader.read_word("discard", options.discard, {"false", "true"});
  reader.read_number("depth", options.depth_max);
  return reader.finish(std::optional{options});
}

Result<SubscribeOptions> subscribe_options(boato_options given) {
  OptionReader reader{given};
  SubscribeOptions options;
  reader.read("where", options.where);
  reader.read("durable", options.durable);
  reader.read("group", options.group);
  reader.read_word("commit", options.commit, {"after", "before", "manual"});
  reader.read("from", options.from, parse_start_option);
  return reader.finish(std::move(options));
}

}  // namespace boato::c
