// SPDX-License-Identifier: Apache-2.0
// An event that a member filters out may link two events that it receives. In a causal topic, VOUCHED
// therefore lists the causes of the filtered events. Only the first event of a batch has causes.
//   | 1 | (number varint | length varint | causes as in wire/causes.hpp) ... |   by rising number
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/wire/batch.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato {

class FilteredCausesWriter {
 public:
  // False: the list is full.
  [[nodiscard]] bool add(Seq event, Bytes causes) {
    if (encoded_.size() >= bytes_max) return false;
    if (encoded_.empty()) encoded_.push_back(format);
    append_varint(event.raw(), encoded_);
    append_varint(causes.size(), encoded_);
    encoded_.insert(encoded_.end(), causes.begin(), causes.end());
    return true;
  }
  [[nodiscard]] Bytes bytes() const { return encoded_.empty() ? Bytes{&format, 1} : Bytes{encoded_}; }

  static constexpr std::byte format{1};

 private:
  static constexpr std::size_t bytes_max = std::size_t{32} << 10;
  std::vector<std::byte> encoded_;
};

using FilteredCauses = std::map<Seq, Bytes>;

// Empty: the list is missing or malformed.
[[nodiscard]] inline std::optional<FilteredCauses> read_filtered_causes(Bytes encoded) {
  if (encoded.empty() || encoded.front() != FilteredCausesWriter::format) return std::nullopt;
  FilteredCauses causes;
  ByteReader in{encoded.subspan(1)};
  while (in.ok() && in.left() > 0) {
    const Seq event{in.varint()};
    causes[event] = in.bytes(in.varint());
  }
  return in.ok() ? std::optional{std::move(causes)} : std::nullopt;
}

}  // namespace boato
