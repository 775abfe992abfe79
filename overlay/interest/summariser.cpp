// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/summariser.hpp"

#include "overlay/interest/conjunctions.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <map>
#include <set>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t summary_prefix_max = 64;

struct ShapeName {
  std::vector<SummaryField> keys;
  std::vector<std::string> ranges;
  auto operator<=>(const ShapeName&) const = default;
};

struct SummaryEntry {
  std::uint32_t hash = 0;
  std::array<double, 2 * summary_ranges_max> bounds{};
  auto operator<=>(const SummaryEntry&) const = default;
};

// What one conjunction requires, as far as a summary can express it.
class Requirements {
 public:
  Requirements(const Program& program, const Conjunction& conjunction) : program_{program} {
    // Only the first list of several values is expanded. Two of them would multiply.
    for (const Conjunction::Values& required : conjunction.values) {
      keys_.push_back({{name_of(required.name)}, required.values, {}});
      if (required.values.size() > 1) break;
    }
    for (const Program::Node* condition : conjunction.others) add(*condition);
    ranges_.insert(ranges_.end(), conjunction.ranges.begin(), conjunction.ranges.end());
    ranges_.resize(std::min(ranges_.size(), summary_ranges_max));
    std::ranges::stable_sort(keys_, {}, &Key::field);
  }

  [[nodiscard]] bool empty() const { return keys_.empty() && ranges_.empty(); }

  [[nodiscard]] ShapeName shape() const {
    ShapeName shape;
    for (const Key& key : keys_) shape.keys.push_back(key.field);
    for (const Conjunction::Range& range : ranges_) shape.ranges.push_back(name_of(range.name));
    return shape;
  }

  void append_entries(std::vector<SummaryEntry>& out) const {
    SummaryEntry entry;
    for (std::size_t i = 0; i < ranges_.size(); ++i) {
      entry.bounds[2 * i] = ranges_[i].low;
      entry.bounds[2 * i + 1] = ranges_[i].high;
    }
    std::size_t choices = 1;
    for (const Key& key : keys_) choices = std::max(choices, key.values.size());
    for (std::size_t choice = 0; choice < choices; ++choice) {
      std::uint64_t hash = 0;
      for (const Key& key : keys_)
        hash = hash_summary_value(hash, key.values.empty() ? Value{std::string_view{key.prefix}}
                                                           : key.values[choice % key.values.size()]);
      entry.hash = static_cast<std::uint32_t>(hash);
      out.push_back(entry);
    }
  }

 private:
  struct Key {
    SummaryField field;
    std::vector<Value> values;  // Empty: the field must begin with `prefix`.
    std::string prefix;
  };

  [[nodiscard]] std::string name_of(std::uint16_t name) const {
    return std::string{program_.names()[name].text};
  }

  void add(const Program::Node& condition) {
    if (condition.negated) return;
    if (condition.kind == NodeKind::like) {
      const std::string prefix = program_.pattern(condition.b).prefix().substr(0, summary_prefix_max);
      if (!prefix.empty()) keys_.push_back({{name_of(condition.a), prefix.size()}, {}, prefix});
    } else if (condition.kind == NodeKind::within) {
      const auto [low, high] = program_.area(condition.b).bounds();
      ranges_.push_back({condition.a, low.latitude, high.latitude});
      ranges_.push_back({condition.detail, low.longitude, high.longitude});
    }
  }

  const Program& program_;
  std::vector<Key> keys_;
  std::vector<Conjunction::Range> ranges_;
};

class Summariser {
 public:
  void add(const Predicate& predicate) {
    for (const Conjunction& conjunction : conjunctions(predicate.program())) {
      const Requirements required{predicate.program(), conjunction};
      std::vector<SummaryEntry>* entries = required.empty() ? nullptr : entries_of(required.shape());
      if (!entries) return static_cast<void>(texts_.insert(predicate.text()));
      required.append_entries(*entries);
    }
  }

  [[nodiscard]] std::size_t texts() const { return texts_.size(); }

  [[nodiscard]] std::vector<std::byte> encode() {
    put_number(shapes_.size());
    for (auto& [shape, entries] : shapes_) {
      put_shape(shape);
      std::ranges::sort(entries);
      entries.erase(std::unique(entries.begin(), entries.end()), entries.end());
      put_number(entries.size());
      for (const SummaryEntry& entry : entries) {
        put_word(entry.hash);
        for (std::size_t i = 0; i < 2 * shape.ranges.size(); ++i)
          put_word(std::bit_cast<std::uint64_t>(entry.bounds[i]));
      }
    }
    put_number(texts_.size());
    for (const std::string_view kept : texts_) put_text(kept);
    return std::move(out_);
  }

 private:
  // Null: the summary has no room for another shape.
  std::vector<SummaryEntry>* entries_of(ShapeName shape) {
    if (const auto known = shapes_.find(shape); known != shapes_.end()) return &known->second;
    const std::size_t fields = shape.keys.size() + shape.ranges.size();
    if (fields_ + fields > summary_fields_max) return nullptr;
    fields_ += fields;
    return &shapes_[std::move(shape)];
  }

  void put_shape(const ShapeName& shape) {
    put_number(shape.keys.size());
    for (const SummaryField& key : shape.keys) {
      put_text(key.name);
      put_number(key.prefix);
    }
    put_number(shape.ranges.size());
    for (const std::string& name : shape.ranges) put_text(name);
  }
  void put_number(std::uint64_t number) { append_varint(number, out_); }
  void put_text(std::string_view string) {
    put_number(string.size());
    out_.insert(out_.end(), bytes(string).begin(), bytes(string).end());
  }
  template <class Word>
  void put_word(Word word) {
    out_.resize(out_.size() + sizeof word);
    put_be(&out_[out_.size() - sizeof word], word);
  }

  std::map<ShapeName, std::vector<SummaryEntry>> shapes_;
  std::set<std::string_view> texts_;
  std::size_t fields_ = 0;
  std::vector<std::byte> out_;
};

}  // namespace

Result<FilterSummary, std::string> summarise(std::span<const Predicate* const> predicates) {
  Summariser summariser;
  for (const Predicate* predicate : predicates) summariser.add(*predicate);
  std::vector<std::byte> encoded = summariser.encode();
  const bool is_too_large = encoded.size() > summary_bytes_max && summariser.texts() <= summary_texts_max;
  if (is_too_large)
    return "the summary of the filters exceeds " + std::to_string(summary_bytes_max >> 10) + " KiB";
  if (auto summary = FilterSummary::decode(std::move(encoded))) return std::move(*summary);
  return std::to_string(summariser.texts()) +
         " filters require no value, range, prefix or area, or name too many different fields";
}

}  // namespace boato
