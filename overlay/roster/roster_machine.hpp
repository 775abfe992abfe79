// SPDX-License-Identifier: Apache-2.0
// One peer's part in the roster of one topic. The peer joins, disseminates updates, detects failed members,
// and compares its roster with others so that all converge. This class only routes each input to the classes
// that hold the rules; docs/design/roster.md lists them.
// The machine knows links and members. It does not know events, the overlay graph or the directory. It opens
// no connections itself, but requests dials through Effects.
#pragma once

#include "overlay/roster/comparison_scheduler.hpp"
#include "overlay/roster/deferred_accusations.hpp"
#include "overlay/roster/leaf_view.hpp"
#include "overlay/roster/local_member.hpp"
#include "overlay/roster/member_accuser.hpp"
#include "overlay/roster/refuter.hpp"
#include "overlay/roster/roster_context.hpp"
#include "overlay/roster/roster_disseminator.hpp"
#include "overlay/roster/roster_fetcher.hpp"
#include "overlay/roster/roster_joiner.hpp"
#include "overlay/roster/roster_page_server.hpp"
#include "overlay/roster/roster_reaper.hpp"
#include "overlay/roster/suspicion_tracker.hpp"
#include "overlay/roster/update_batch.hpp"
#include "overlay/wire/roster_messages.hpp"

#include <cstdint>
#include <span>

namespace boato {

class UpdateReceiver;

class RosterMachine {
 public:
  // `config`, `self`, `records`, `slabs`, `links` and `name` must outlive the machine.
  RosterMachine(const RosterConfig& config, const TopicId& topic, const Self& self, RecordPool& records,
                SlabPool& slabs, const LinkTable& links, Rng rng, std::string_view name = {});
  RosterMachine(const RosterMachine&) = delete;
  RosterMachine& operator=(const RosterMachine&) = delete;

  // Joins the topic. `contacts` are roster entries from the directory. Invalid entries, leaving entries and
  // this peer's own are ignored. Without a contact this peer is the first member and is ready at once.
  void start(Time now, const OwnEntry& own, std::span<const Bytes> contacts, Effects& fx);
  // Joins with a pattern entry, which is the first of `cohort`. Without a contact, only the cohort's first
  // member is ready at once. Call add_cohort() when the changes of this call have been applied.
  void start_by_pattern(Time now, std::span<const RecordRef> cohort, std::span<const Bytes> contacts,
                        Effects& fx);
  void add_cohort(Time now, std::span<const RecordRef> cohort);
  // Signs and announces a new version of the own entry. The interest and the attributes must be within their
  // limits (checked).
  void update_entry(Time now, const OwnEntry& own, Effects& fx);
  // The own entry has the same interest and the same replica flag as `own`.
  [[nodiscard]] bool announces(const OwnEntry& own) const { return local_.has_interest_and_role(own); }
  // Ends the membership and announces that at once. The machine is silent afterwards. Returns the leaving
  // entry, which also withdraws this peer from the directory's contacts. It is valid while the machine lives.
  [[nodiscard]] Bytes leave(Time now, Effects& fx);

  // `body` is the part of the frame behind the envelope. It must be valid during the call.
  void on(Time now, const LinkInfo& from, const wire::RosterJoin& m, Bytes body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::CohortJoin& m, Bytes body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::RosterWelcome& m, Bytes body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::RosterFetch& m, Bytes body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::RosterPage& m, Bytes body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::RosterRanges& m, Bytes body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::RosterWant& m, Bytes body, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::RosterGather& m, Bytes body, Effects& fx);
  // This body is forwarded without a copy.
  void on(Time now, const LinkInfo& from, const wire::RosterSpread& m, const EventRef& body, Effects& fx);
  // Merges the entry that a member attached to a request. Returns false if the entry was rejected.
  bool merge_entry(Time now, const LinkInfo& from, Bytes body, Effects& fx);

  // These three methods are called for every link and dial of the peer, whatever its purpose.
  void on_link_up(Time now, const LinkInfo& link, Effects& fx);
  void on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx);
  void on_dial_failed(Time now, const PeerId& peer, Effects& fx);
  // Comparisons prefer the mesh links of the topic.
  void on_mesh_up(Time now, LinkId link, Effects& fx) { scheduler_.on_mesh_up(now, link, fx); }
  void on_mesh_down(LinkId link) { scheduler_.on_mesh_down(link); }
  // The link to a member broke, and a new dial failed.
  void on_unreachable(Time now, const PeerId& peer, Effects& fx);
  // The link to a leaf of this peer broke, and the leaf has not attached again.
  void on_leaf_lost(Time now, const PeerId& leaf, Effects& fx);
  // The directory lists a contact of this topic.
  void on_contact(Time now, Bytes statement, Effects& fx);
  // Starts a comparison of rosters over the link.
  void compare(LinkId with, Effects& fx);
  // This process did not run for a while, so it may have missed refutations.
  void on_process_paused(Time now);
  // A newcomer of an earlier release waits for its welcome until no pattern entry is left.
  void welcome_waiting(Effects& fx) { joiner_.welcome_waiting(fx); }
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  [[nodiscard]] const Roster& roster() const { return roster_; }
  bool bar(const PeerId& peer, bool barred) { return roster_.bar(peer, barred); }
  [[nodiscard]] bool ready() const { return status_.ready(); }
  [[nodiscard]] Bytes own_statement() const { return local_.statement(); }
  [[nodiscard]] std::vector<std::byte> contact_statement() const { return local_.contact_statement(); }
  [[nodiscard]] bool is_by_pattern() const { return local_.is_by_pattern(); }
  [[nodiscard]] std::uint64_t own_version() const { return local_.version(); }
  [[nodiscard]] const MemberRecord* own_record() const { return local_.record().get(); }

  [[nodiscard]] std::span<const RosterChange> changes() const { return status_.changes(); }
  void clear_changes() { status_.clear_changes(); }

  // Sets the whole roster and makes the machine ready, for simulations and tests. `records` must belong to
  // the pool. The own entry stays, whether or not it is among them.
  void set_members(Time now, std::span<const MemberRecord* const> records, Effects& fx);

  // --- The roster of a leaf.

  [[nodiscard]] bool has_sponsor() const { return status_.has_sponsor(); }
  // Signs an entry that names the present parent.
  Bytes sign_for_parent(Time now);
  void on(Time now, const LinkInfo& from, const wire::LeafRoster& m, Bytes body, Effects& fx);
  void go_on_without_parent();
  // The parent cannot serve the topic, so the leaf becomes an ordinary member.
  void end_sponsorship(Time now, const OwnEntry& own, std::span<const Bytes> contacts, Effects& fx);

  void check_invariants() const;

 private:
  [[nodiscard]] UpdateReceiver receiver();
  [[nodiscard]] bool gossips() const { return status_.active() && !has_sponsor(); }

  // Each member refers only to members above it.
  Rng rng_;
  Roster roster_;
  RosterStatus status_;
  const RosterContext ctx_;
  UpdateBatch batch_;
  DeferredAccusations deferred_{ctx_};
  RosterDisseminator disseminator_{ctx_, batch_, deferred_};
  LocalMember local_{ctx_, roster_, disseminator_};
  ComparisonScheduler scheduler_{ctx_, disseminator_};
  RosterPageServer server_{ctx_};
  RosterFetcher fetcher_{ctx_};
  Refuter refuter_{ctx_, local_};
  RosterReaper reaper_{ctx_, roster_, scheduler_};
  SuspicionTracker suspicions_{ctx_, roster_, deferred_, disseminator_, scheduler_, reaper_};
  MemberAccuser accuser_{ctx_, disseminator_, reaper_, suspicions_};
  Cohort cohort_;
  RosterJoiner joiner_{ctx_, local_, scheduler_, fetcher_, reaper_, cohort_};
  LeafView view_{ctx_, roster_};
};

}  // namespace boato
