// SPDX-License-Identifier: Apache-2.0
// A compact stand-in for many predicates. It matches every event that one of them matches, and a few others.
//
// Each conjunction becomes an entry: a hash of the values and prefixes that it requires, and up to two ranges
// of numbers. Entries about the same fields form a shape, so an event costs one lookup for each shape.
// A predicate without such a requirement is kept as text.
//
//   summary: | shapes varint | shape ... | predicates varint | text ... |
//   shape:   | keys varint | (name text | prefix varint) ... | ranges varint | name text ... |
//            | entries varint | (hash u32 | (low f64 | high f64) ...) ... |   by rising hash and first low
//   text:    | length varint | bytes |
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/interest/predicate.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace boato {

inline constexpr std::size_t summary_bytes_max = std::size_t{768} << 10;
inline constexpr std::size_t summary_fields_max = 256;  // of all shapes together
inline constexpr std::size_t summary_ranges_max = 2;    // of one shape
inline constexpr std::size_t summary_texts_max = 64;
inline constexpr std::uint32_t summary_texts_cost_max = 2 * predicate_cost_max;

struct SummaryField {
  std::string name;
  std::uint64_t prefix = 0;  // If it is not 0, only so many bytes of a string count.
  auto operator<=>(const SummaryField&) const = default;
};

// Adds a field's value to the hash of an entry. Numbers that compare as equal have the same hash.
[[nodiscard]] std::uint64_t hash_summary_value(std::uint64_t hash, const Value& value);

class FilterSummary {
 public:
  // Empty: the bytes are malformed, or exceed a limit.
  [[nodiscard]] static std::optional<FilterSummary> decode(std::vector<std::byte> encoded);

  [[nodiscard]] bool matches(const Subject& event) const;
  [[nodiscard]] Bytes encoded() const { return encoded_; }
  // The result depends only on the name of the event's topic.
  [[nodiscard]] bool reads_only_names() const;

 private:
  struct Field : SummaryField {
    Reserved reserved = Reserved::none;
  };
  struct Shape {
    std::vector<Field> keys, ranges;
    std::vector<std::uint32_t> hashes;
    std::vector<double> bounds;  // The low and high end of each range, entry by entry.
    std::vector<double> reach;   // The highest end of the first range so far, among the entries of one hash.

    [[nodiscard]] bool read(ByteReader& in);
    [[nodiscard]] bool read_entry(ByteReader& in);
    // Answers true if `steps` runs out.
    [[nodiscard]] bool matches(const Subject& event, std::size_t& steps) const;
    [[nodiscard]] const double* bounds_of(std::size_t entry) const {
      return &bounds[entry * 2 * ranges.size()];
    }
  };

  FilterSummary() = default;

  std::vector<std::byte> encoded_;
  std::vector<Shape> shapes_;
  std::vector<Predicate> texts_;
  PayloadNames payload_names_;
};

// Whether the predicate reads nothing but the name of the event's topic.
[[nodiscard]] bool reads_only_names(const Predicate& predicate);

}  // namespace boato
