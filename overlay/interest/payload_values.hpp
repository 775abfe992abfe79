// SPDX-License-Identifier: Apache-2.0
// The values in an event's JSON payload, as predicates name them: $payload.item.price, $payload.tags.0, and
// $payload for a payload that is one value. All are missing unless the content type and the whole payload are
// JSON. Of two values under one path, the first counts.
//
// A small payload is read once, when the first predicate asks, and all its values are kept. The list of all
// values of a large one could take 30 times its size, so it keeps only those that were asked for. A question
// about further names then takes another pass.
#pragma once

#include <boato/types.hpp>

#include "overlay/interest/subject.hpp"

#include <forward_list>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class PayloadValues {
 public:
  static constexpr std::size_t small_bytes_max = 4096;

  // From here on about this event. Reads nothing yet; type and payload outlive the questions.
  void look_at(std::string_view type, std::string_view payload) {
    type_ = type;
    payload_ = payload;
    read_ = false;
  }
  // The results of these two functions are valid until look_at(), but the span only until the next call. A
  // small payload allocates nothing once the buffers are warm.
  [[nodiscard]] Value find(std::string_view name);
  // By rising name, each once. It has the values of `wanted`, and perhaps others.
  [[nodiscard]] std::span<const Attribute> list(const PayloadNames& wanted);

  [[nodiscard]] bool is_large() const { return payload_.size() > small_bytes_max; }
  [[nodiscard]] bool was_read() const { return read_; }
  // Over a large payload, since look_at().
  [[nodiscard]] std::size_t passes() const { return read_ ? passes_ : 0; }

 private:
  void begin();
  void read_all();
  // The names rise, and none is in the list.
  void read_only(std::span<const std::string_view> names);
  [[nodiscard]] const Attribute* known(std::string_view name) const;

  std::string_view type_, payload_;
  bool read_ = true;
  bool is_complete_ = true;  // A name that the list lacks has no value.
  std::size_t passes_ = 0;
  std::vector<Attribute> list_;
  std::vector<char> names_, unescaped_;    // of a small payload
  std::forward_list<std::string> copies_;  // the names and strings of a large one
};

// application/json or ...+json, whatever its parameters.
[[nodiscard]] bool is_json(std::string_view content_type);

}  // namespace boato
