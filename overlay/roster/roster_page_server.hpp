// SPDX-License-Identifier: Apache-2.0
// Sends roster entries to peers that request them, within a rate limit. A request over the limit gets no
// answer: the peer repeats it, or the next comparison finds what is missing.
#pragma once

#include "overlay/roster/roster_context.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <cstddef>
#include <cstdint>
#include <span>

namespace boato {

class RosterPageServer {
 public:
  explicit RosterPageServer(const RosterContext& ctx) : ctx_{ctx} {}

  void on_fetch(Time now, const LinkInfo& from, const wire::RosterFetch& m, Effects& fx);
  void on_want(Time now, const LinkInfo& from, const wire::RosterWant& m, Effects& fx);
  // Sends single entries, in at most wire::roster_pages_max pages.
  void send_entries(Time now, const LinkInfo& to, std::span<const RingMember> members, Effects& fx);
  // Charges an answer to the rate limit. Returns false, and records a drop, if the answer must not be sent.
  [[nodiscard]] bool reserve(Time now, const LinkInfo& to, std::size_t bytes, Effects& fx);

 private:
  [[nodiscard]] bool send_page(Time now, const LinkInfo& to, const wire::RosterPage& m, const EventRef& body,
                               Effects& fx);

  const RosterContext& ctx_;
  std::uint64_t bucket_bytes_ = 0;  // The bucket leaks at answer_bytes_per_s.
  Time leaked_at_{};
};

}  // namespace boato
