// SPDX-License-Identifier: Apache-2.0
#include "overlay/interest/filter_summary.hpp"

#include "overlay/base/mix.hpp"
#include "overlay/interest/conjunctions.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <ranges>

namespace boato {
namespace {

constexpr std::size_t summary_steps_max = 8192;  // ranges that one event is compared with

bool is_part_of_name(Reserved field) {
  return field == Reserved::topic || field == Reserved::levels || field >= Reserved::level;
}

// The doubles between which a number lies. Empty: the value is no number.
std::optional<std::pair<double, double>> extent_of(const Value& value) {
  if (const auto* real = std::get_if<double>(&value)) return std::pair{*real, *real};
  const auto* integer = std::get_if<std::int64_t>(&value);
  if (!integer) return std::nullopt;
  const auto rounded = static_cast<double>(*integer);
  if (*integer <= exact_integer_max && *integer >= -exact_integer_max) return std::pair{rounded, rounded};
  return std::pair{std::nextafter(rounded, -HUGE_VAL), std::nextafter(rounded, HUGE_VAL)};
}

}  // namespace

std::uint64_t hash_summary_value(std::uint64_t hash, const Value& value) {
  if (const auto* string = std::get_if<std::string_view>(&value)) return mix_text(hash + 1, *string);
  if (const auto* raw = std::get_if<Bytes>(&value)) return mix_text(hash + 2, text(*raw));
  if (const auto* flag = std::get_if<bool>(&value)) return mix(hash + (*flag ? 3 : 4));
  const auto extent = extent_of(value);
  if (!extent) return hash;
  // Large integers share the hash of the nearest double. Adding 0 turns -0 into 0.
  const auto* integer = std::get_if<std::int64_t>(&value);
  const double number = (integer ? static_cast<double>(*integer) : extent->first) + 0.0;
  return mix(mix(hash + 5) ^ std::bit_cast<std::uint64_t>(number));
}

bool reads_only_names(const Predicate& predicate) {
  return std::ranges::all_of(predicate.program().names(), is_part_of_name, &FieldName::reserved);
}

bool FilterSummary::Shape::read(ByteReader& in) {
  for (std::vector<Field>* fields : {&keys, &ranges}) {
    const std::uint64_t count = in.varint();
    if (count > (fields == &keys ? summary_fields_max : summary_ranges_max)) return false;
    for (std::uint64_t i = 0; i < count; ++i) {
      Field& field = fields->emplace_back();
      field.name = text(in.bytes(in.varint()));
      if (fields == &keys) field.prefix = in.varint();
      if (field.name.starts_with('$')) field.reserved = reserved_from(field.name).value_or(Reserved::none);
    }
  }
  for (std::uint64_t left = in.varint(); left > 0; --left)
    if (!read_entry(in)) return false;
  return in.ok() && keys.size() + ranges.size() > 0;
}

bool FilterSummary::Shape::read_entry(ByteReader& in) {
  const std::size_t entry = hashes.size();
  hashes.push_back(in.be<std::uint32_t>());
  if (entry > 0 && hashes[entry] < hashes[entry - 1]) return false;
  if (ranges.empty()) return in.ok();
  for (std::size_t i = 0; i < 2 * ranges.size(); ++i) {
    bounds.push_back(std::bit_cast<double>(in.be<std::uint64_t>()));
    if (std::isnan(bounds.back())) return false;
  }
  const bool continues = entry > 0 && hashes[entry] == hashes[entry - 1];
  reach.push_back(continues ? std::max(reach.back(), bounds_of(entry)[1]) : bounds_of(entry)[1]);
  return in.ok() && (!continues || bounds_of(entry - 1)[0] <= bounds_of(entry)[0]);
}

bool FilterSummary::Shape::matches(const Subject& event, std::size_t& steps) const {
  std::uint64_t hash = 0;
  for (const Field& key : keys) {
    Value value = find(event, {key.name, key.reserved});
    if (std::holds_alternative<std::monostate>(value)) return false;
    if (const auto* string = std::get_if<std::string_view>(&value); string && key.prefix > 0)
      value = string->substr(0, static_cast<std::size_t>(std::min<std::uint64_t>(key.prefix, SIZE_MAX)));
    hash = hash_summary_value(hash, value);
  }
  const auto found = std::ranges::equal_range(hashes, static_cast<std::uint32_t>(hash));
  if (found.empty() || ranges.empty()) return !found.empty();

  std::array<std::pair<double, double>, summary_ranges_max> at{};
  for (std::size_t i = 0; i < ranges.size(); ++i) {
    const auto extent = extent_of(find(event, {ranges[i].name, ranges[i].reserved}));
    if (!extent) return false;
    at[i] = *extent;
  }
  const auto first = static_cast<std::size_t>(found.begin() - hashes.begin());
  const auto entries = std::views::iota(first, first + found.size());
  const auto begins_below = [&](std::size_t entry) { return bounds_of(entry)[0] <= at[0].second; };
  const auto below = std::ranges::partition_point(entries, begins_below) - entries.begin();
  for (std::size_t entry = first + static_cast<std::size_t>(below); entry-- > first;) {
    if (reach[entry] < at[0].first) return false;
    const double* box = bounds_of(entry);
    const bool in_second = ranges.size() < 2 || (box[2] <= at[1].second && box[3] >= at[1].first);
    if ((box[1] >= at[0].first && in_second) || --steps == 0) return true;
  }
  return false;
}

std::optional<FilterSummary> FilterSummary::decode(std::vector<std::byte> encoded) {
  if (encoded.size() > summary_bytes_max) return std::nullopt;
  FilterSummary summary;
  summary.encoded_ = std::move(encoded);
  ByteReader in{summary.encoded_};
  std::size_t fields = 0;
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    Shape& shape = summary.shapes_.emplace_back();
    if (!shape.read(in)) return std::nullopt;
    fields += shape.keys.size() + shape.ranges.size();
    if (fields > summary_fields_max) return std::nullopt;
    for (const std::vector<Field>* list : {&shape.keys, &shape.ranges})
      for (const Field& field : *list)
        if (field.reserved == Reserved::payload) ++summary.payload_names_[field.name];
  }
  std::uint32_t cost = 0;
  for (std::uint64_t left = in.varint(); left > 0; --left) {
    auto predicate = Predicate::parse(text(in.bytes(in.varint())));
    if (!predicate || summary.texts_.size() == summary_texts_max) return std::nullopt;
    cost += predicate->cost();
    for (const auto& [name, users] : predicate->program().payload_names()) ++summary.payload_names_[name];
    summary.texts_.push_back(std::move(*predicate));
  }
  if (!in.done() || cost > summary_texts_cost_max) return std::nullopt;
  return summary;
}

bool FilterSummary::matches(const Subject& event) const {
  if (!payload_names_.empty()) read_together(event, payload_names_);
  std::size_t steps = summary_steps_max;
  return std::ranges::any_of(shapes_, [&](const Shape& shape) { return shape.matches(event, steps); }) ||
         std::ranges::any_of(texts_, [&](const Predicate& predicate) { return predicate.matches(event); });
}

bool FilterSummary::reads_only_names() const {
  const auto shape_reads_names = [](const Shape& shape) {
    return std::ranges::all_of(shape.keys, is_part_of_name, &Field::reserved) &&
           std::ranges::all_of(shape.ranges, is_part_of_name, &Field::reserved);
  };
  return std::ranges::all_of(shapes_, shape_reads_names) &&
         std::ranges::all_of(texts_, [](const Predicate& kept) { return boato::reads_only_names(kept); });
}

}  // namespace boato
