// SPDX-License-Identifier: Apache-2.0
// Proves that this peer knows every topic of one other peer. A comparison cannot do that, because its
// messages leave out what does not fit. The check asks about the ranges of tags that are still open. An equal
// fingerprint closes a range, and so does a list of topics that the directory has or has refused.
// Peers of every release answer it.
#pragma once

#include "overlay/base/ranges.hpp"

#include <functional>
#include <map>
#include <set>

namespace boato {

class DirectoryCheck {
 public:
  enum class Result : std::uint8_t {
    open,
    some_refused,  // The check has ended, but the directory was full or has rejected a record.
    complete
  };

  DirectoryCheck(Time now, std::uint32_t key) : began_{now}, key_{key} {}

  [[nodiscard]] Time began() const { return began_; }
  [[nodiscard]] Time ask_at() const { return ask_at_; }
  [[nodiscard]] bool is_open() const { return !open_.empty(); }
  [[nodiscard]] const std::set<std::uint64_t>& refused() const { return refused_; }
  // The other peer has sent the record of this tag, and the directory has not taken it.
  void on_refused(std::uint64_t tag);
  // Writes claims that cannot match, so the other peer splits or lists their ranges.
  void ask(Time now, ByteWriter& out);
  void on_message(Time now, std::span<const RangeEntry> own, Bytes message,
                  const std::function<bool(const RangeEntry&)>& is_known);

 private:
  void split_at(std::uint64_t tag);

  Time began_, ask_at_{};
  std::uint32_t key_;
  std::map<std::uint64_t, std::uint64_t> open_{{0, UINT64_MAX}};  // the first and the last tag of each range
  std::set<std::uint64_t> refused_;
};

}  // namespace boato
