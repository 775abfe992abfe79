// SPDX-License-Identifier: Apache-2.0
#include "node/c/options.hpp"

#include "node/format/contract_json.hpp"
#include "node/format/queue_json.hpp"
#include "node/util/printable.hpp"
#include "node/util/start_text.hpp"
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

  [[nodiscard]] bool has(const std::string& name) const { return left_.contains(name); }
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
  if (const auto number = parse_count(text)) return Start::number(*number);
  const auto start = parse_start(text);
  return start ? std::optional{*start} : std::nullopt;
}

// The fields of a contract are options in this API, and programs match that message.
Error as_option_error(Error error) {
  constexpr std::string_view unknown = "a contract has no field";
  if (error.detail.starts_with(unknown)) error.detail.replace(0, unknown.size(), "there is no option");
  return error;
}

}  // namespace

Result<PeerOptions> peer_options(boato_options given) {
  OptionReader reader{given};
  Options options;
  reader.read("node.name", options.name);
  reader.read("invitation", options.invitation);
  reader.read("node.data_dir", options.data_dir);
  reader.read_number("node.memory_max", options.memory_max);
  reader.read_word("guest", options.role, {"false", "true"});
  if (options.role == Role::guest) options.listen.clear();
  bool debug_log = false;
  reader.read_word("log.level", debug_log, {"info", "debug"});
  for (const auto& [name, value] : reader.take_rest()) options.set.emplace_back(name, value);
  return reader.finish(PeerOptions{std::move(options), debug_log});
}

Result<Declaration> contract_options(boato_options given) {
  OptionReader reader{given};
  if (reader.empty()) return Declaration{};
  Declaration declaration;
  if (reader.has("partitions")) reader.read_number("partitions", declaration.partitions.emplace());
  const Json fields = reader.take_rest();
  const auto contract = contract_from(fields);
  if (!contract) return as_option_error(contract.error());
  declaration.contract = declared_by(*contract, fields);
  return reader.finish(std::move(declaration));
}

Result<PublishOptions> delivery_options(PublishOptions options, boato_options given) {
  OptionReader reader{given};
  if (reader.has("to") && (reader.has("any") || reader.has("members")))
    return Error{Errc::bad_config, "the option to excludes any and members"};
  std::string members;
  reader.read("members", members);
  if (!members.empty()) options.to = Target::members(members);
  if (reader.has("any")) {
    Pick pick{};
    reader.read_word("any", pick, {"random", "nearest", "least-loaded"});
    options.to = Target::any(pick, members);
  }
  reader.read("to", options.to, [](std::string_view text) {
    PeerId id;
    return from_text(text, id) ? std::optional{Target::peer(id)} : std::nullopt;
  });
  if (reader.has("expect")) reader.read("expect", options.expect.emplace(), parse_count);
  if (reader.has("producer") != reader.has("sequence"))
    return Error{Errc::bad_config, "the options producer and sequence need each other"};
  reader.read("producer", options.producer.name);
  reader.read("sequence", options.producer.sequence, parse_count);
  reader.read_word("receipt", options.receipt, {"contract", "accepted", "stored", "ordered", "all"});
  return reader.finish(std::move(options));
}

Result<PutOptions> put_options(PublishOptions publish, boato_options given) {
  OptionReader reader{given};
  PutOptions options{std::move(publish)};
  reader.read("delay", options.delay, parse_duration);
  reader.read("once", options.once);
  return reader.finish(std::move(options));
}

Result<std::optional<QueueOptions>> queue_options(boato_options given) {
  OptionReader reader{given};
  if (reader.empty()) return std::optional<QueueOptions>{};
  const auto options = queue_options_from(reader.take_rest());
  if (!options) return options.error();
  return reader.finish(std::optional{*options});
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
