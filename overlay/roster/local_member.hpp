// SPDX-License-Identifier: Apache-2.0
// This peer's own entry in the roster. Only this class signs new versions of it while the topic is open.
#pragma once

#include "overlay/roster/pattern_entry.hpp"
#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_disseminator.hpp"
#include "overlay/wire/records.hpp"

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace boato {

// What this peer states about itself in a topic.
struct OwnEntry {
  // The interest is a canonical predicate. "" and "true" match everything, and "false" means publish only.
  std::string_view interest;
  Bytes attributes;
  bool replica = false;  // A replica receives all events, whatever its interest.
  wire::Resumption resumption{};
  std::uint64_t after_version = 0;  // The entry gets a higher version than this.
  bool parent = false;              // It receives all events for its leaves.
  bool polls = false;               // It polls for sequence numbers.
  Incarnation former_run{};         // of this peer, if the topic's record names one
};

class LocalMember {
 public:
  LocalMember(const RosterContext& ctx, Roster& roster, RosterDisseminator& disseminator)
      : ctx_{ctx}, roster_{roster}, disseminator_{disseminator} {}

  // The record and the statement are empty before the first call of set().
  [[nodiscard]] const RecordRef& record() const { return record_; }
  [[nodiscard]] Bytes statement() const { return record_ ? record_->statement() : Bytes{}; }
  [[nodiscard]] std::uint64_t version() const { return version_; }
  [[nodiscard]] bool has_interest_and_role(const OwnEntry& own) const;
  [[nodiscard]] bool is_by_pattern() const { return record_ && is_pattern_entry(*record_); }
  // The entry for the directory, which takes no pattern entry.
  [[nodiscard]] std::vector<std::byte> contact_statement() const;

  // Uses this peer's pattern entry. Each later version is an entry for this topic alone.
  void use_pattern_entry(Time now, const RecordRef& entry);
  // Signs a new version with this content.
  void set(Time now, const OwnEntry& own);
  // Signs a new version with the same content.
  void renew(Time now) { sign(now, record_->interest_text(), record_->attributes(), 0); }
  // Queues the current version for all members.
  void announce(Time now, Effects& fx) { disseminator_.enqueue(now, record_, fx); }
  // Signs a leaving entry and sends it at once.
  void leave(Time now, Effects& fx);
  // Returns true if `received` holds a newer entry of this peer, and a still newer one has been announced.
  [[nodiscard]] bool supersede(Time now, std::span<const RecordRef> received, Effects& fx);

  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return refresh_at_; }

  void check_invariants() const;

 private:
  void sign(Time now, std::string_view interest, Bytes attributes, std::uint32_t flags);

  const RosterContext& ctx_;
  Roster& roster_;
  RosterDisseminator& disseminator_;
  RecordRef record_;  // The record also holds the interest and the attributes.
  wire::Resumption resumption_;
  Incarnation former_run_;
  bool replica_ = false, parent_ = false, polls_ = false;
  std::uint64_t version_ = 0;
  unsigned rises_ = 0;  // above entries of other incarnations
  Time refresh_at_ = never;
};

}  // namespace boato
