// SPDX-License-Identifier: Apache-2.0
// Fetches the rules that a linked peer has and this one lacks. Both ends of a link do so after they have
// compared digests. They narrow a difference down by the digests of ranges, so the traffic follows the
// difference and not the size of the table. A peer of release 0.4.0 can only send all its rules.
// A link has one open request at a time, so the receiver of the rules sets the pace.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>
#include <optional>
#include <vector>

namespace boato {

// A frame of rules ends when it has reached this size.
inline constexpr std::size_t rule_page_bytes = std::size_t{32} << 10;
// More new rules than this are only announced, so that the receivers set the pace.
inline constexpr std::size_t pushed_rule_bytes_max = std::size_t{4} << 10;

[[nodiscard]] inline bool speaks_access(const Self& self, std::uint32_t flags) {
  return (self.flags & flags & wire::flag_access) != 0;
}
[[nodiscard]] inline bool speaks_access_scopes(const Self& self, std::uint32_t flags) {
  return speaks_access(self, flags) && (self.flags & flags & wire::flag_access_scopes) != 0;
}

class RuleSync {
 public:
  explicit RuleSync(PeerContext& peer) : peer_{peer} {}

  void send_digest(const LinkInfo& to);
  // Fetches what differs, by the last digest of that link.
  void compare(const LinkInfo& with);
  void fetch(const LinkInfo& from);
  void on_link_down(LinkId link) { fetches_.erase(link); }
  [[nodiscard]] bool is_fetching(LinkId link) const;

  // Peers of release 0.4.0, and those with a slow clock, keep what this peer erases. The digests of the
  // erased grants are therefore remembered, and a table that differs by just those counts as equal.
  void erase_grants(const PeerId& subject);
  void forget_erased() { erased_ = whole_erased_ = 0; }

  // A peer with a partial table only notes a digest.
  void on(const LinkInfo& from, const wire::AccessDigests& message);
  void on(const LinkInfo& from, const wire::AccessDigest& message) {
    on(from, wire::AccessDigests{message.digest, message.digest});
  }
  void on(const LinkInfo& from, const wire::AccessFetch& message);
  void on(const LinkInfo& from, const wire::AccessScope& message);
  // A frame of rules has been merged.
  void on_page(const LinkInfo& from, const PeerId& next);

 private:
  struct Range {
    std::uint64_t first = 0, last = UINT64_MAX;
    bool is_wanted_whole = false;
  };
  struct Fetch {
    std::optional<wire::AccessDigests> theirs;  // until it has been compared
    std::vector<Range> ranges;                  // that differ; the open request concerns the last one
    bool wants_all_pages = false;               // from a peer of an older release
    // Such a peer starts another fetch of all pages for each digest, so the next digest waits for its last
    // page.
    bool is_being_served = false, awaits_digest = false;
  };

  void ask_next(const LinkInfo& from, Fetch& state);
  void on_sums(const LinkInfo& from, const wire::AccessScope& message, Fetch& state);
  void send_sums(const LinkInfo& to, std::uint64_t first, std::uint64_t last);
  [[nodiscard]] bool has_few_rules(const Range& range) const;
  // The result is the first subject of the next page, if there is one.
  std::optional<PeerId> fill_page(const PeerId& from, std::uint64_t last, bool with_tickets,
                                  std::vector<std::byte>& page) const;

  PeerContext& peer_;
  std::map<LinkId, Fetch> fetches_;
  std::uint64_t erased_ = 0, whole_erased_ = 0;
};

}  // namespace boato
