// SPDX-License-Identifier: Apache-2.0
// Which topics there are: one small record per topic, known to every peer. It says what the topic promises
// and names a few members to begin with. Changes spread over the active view: whole to a few neighbours at
// once, by name to the others, who fetch what they lack; range fingerprints with a neighbour now and then
// find what was lost. Everything in a record is a signed statement, checked before it is kept or passed on.
// Two geneses of one topic are decided by their nodes (directory_standing.cpp), and then by genesis.hpp.
// Contacts are the greatest (incarnation, version) per peer, and of those the newest
// few. Knows topics, statements and the links it is given as active; does not know rosters, nor who chose the
// links.
#pragma once

#include <boato/result.hpp>

#include "overlay/base/ranges.hpp"
#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/membership/administration.hpp"
#include "overlay/membership/change_rates.hpp"
#include "overlay/membership/config.hpp"
#include "overlay/membership/directory_check.hpp"
#include "overlay/membership/genesis.hpp"
#include "overlay/membership/leases.hpp"
#include "overlay/membership/restored_topic.hpp"
#include "overlay/membership/topic_record.hpp"
#include "overlay/wire/directory_messages.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

struct DirectoryChange {
  enum class Kind : std::uint8_t {
    added,          // a topic that was not known
    contacts,       // its contacts are others now
    conflict_lost,  // the founding known so far lost to one with another contract or other replicas: the
                    // record has it
    replicas,       // they have decided who follows them: the record has it
    removed,        // deleted
    updated,        // its retention or its number of replicas has changed
  };
  TopicTag topic;
  Kind kind{};
};

class Directory {
 public:
  using Active = std::span<const LinkId>;  // the overlay's neighbours at this moment

  Directory(const DirectoryConfig& config, const Self& self, Rng rng);

  // From now on, other peers' declarations, updates, recoveries and removals need this right.
  // A summary of changes may also come from a peer that passes `may_store`.
  void restrict_to(AdministerCheck check, AdministerCheck may_store) {
    may_administer_ = std::move(check);
    may_store_ = std::move(may_store);
  }

  // A contact's signature is not verified again if `is_verified` accepts its roster entry.
  void set_verified_test(std::function<bool(Bytes)> is_verified) { is_verified_ = std::move(is_verified); }

  // Returns the topic of this name. Without a contract, an unknown name becomes an implicit topic. With a
  // contract, an unknown name or an implicit topic becomes a declared one.
  // The record stays where it is until it is removed. `choose` names the replicas of a new topic that has
  // some (wire::has_replicas). Errors: bad_name; conflict (the topic has another contract); too_large (a
  // contract beyond its limits, or no room for another record); no_quorum (nobody is known who could be a
  // replica).
  using Choose = std::function<FirstReplicas(const TopicId&)>;
  Result<const TopicRecord*, Errc> declare(Time now, std::string_view name,
                                           const std::optional<Contract>& contract, Active active,
                                           const Choose& choose, Effects& fx);
  // The statements of a new topic, for create(). Its life is at least `first_life`. Errors: those of
  // declare().
  Result<std::vector<std::byte>, Errc> draft(Time now, std::string_view name,
                                             const std::optional<Contract>& contract,
                                             std::uint64_t first_life, const Choose& choose);
  // Merges and spreads what draft() has returned at any peer. Errors: too_large.
  Result<const TopicRecord*, Errc> create(Time now, Bytes statements, Active active, Effects& fx);
  // The contacts that are announced between these two calls spread with the whole record, in one message.
  void hold_back(TopicTag topic) { held_back_ = topic; }
  void spread_held_back(Time now, Active active, Effects& fx);
  // The next drafts of this name are restored topics. It replaces an earlier call.
  void set_restored(RestoredTopic topic) { restored_ = std::move(topic); }
  // Tells whether any of these statements names a storage node of today's overlay. It answers nothing while
  // the overlay has no such node.
  using NodeTest = std::function<std::optional<bool>(Bytes statements)>;
  void set_node_test(NodeTest names_storage_node) { names_storage_node_ = std::move(names_storage_node); }
  // A declaration that was refused for its nodes may win now.
  void on_storage_nodes_changed(Time now) {
    if (std::exchange(has_refused_declaration_, false)) next_compare_ = std::min(next_compare_, now);
  }
  // An unsigned topic may have been refused only because its creator's grant had not arrived.
  void on_rules_changed(Time now) {
    if (std::exchange(has_refused_unsigned_, false)) next_compare_ = std::min(next_compare_, now);
  }
  void set_nodes_absent(bool absent) { nodes_absent_ = absent; }
  // Merges a record that this peer stored: its genesis, configurations and tombstone. Invalid parts are
  // skipped.
  void recover(Time now, Bytes founding);
  // The topic's replicas have decided who follows them: the same words of a quorum, type configuration.
  // It also takes one statement of amendments.hpp.
  void configure(Time now, TopicTag topic, Bytes statements, Active active, Effects& fx);
  // Sends all statements of a record. In the control flow, they arrive before later events on that link.
  void send_whole(Time now, LinkId to, const TopicRecord& record, Effects& fx,
                  Flow flow = Flow::repair) const;
  // Puts a roster entry of ours among the topic's contacts.
  void announce_contact(Time now, TopicTag topic, Bytes statement, Active active, Effects& fx);
  // Names a newcomer as a contact while the topic has few: the member that lets it in does, so that a
  // thousand that join at once do not all name themselves. `flags`: wire::PeerFlags of its entry.
  void offer_contact(Time now, TopicTag topic, Bytes statement, std::uint32_t flags, Active active,
                     Effects& fx);
  // Takes us out of the topic's contacts, if we are one: `goodbye` is our entry with flag_leaving. Who is no
  // contact leaves without a word here, or every departure would be a change of a record that all peers hold.
  void withdraw_contact(Time now, TopicTag topic, Bytes goodbye, Active active, Effects& fx);
  // Deletes a topic and all other lives of its name, whichever peer created them. Errors: no_such.
  Result<void, Errc> remove(Time now, TopicTag topic, Active active, Effects& fx);
  // Forgets an implicit topic without a tombstone, because its lease is over.
  void release(TopicTag topic);
  [[nodiscard]] Leases& leases() { return leases_; }

  // Compares with neighbours that are new. Call whenever the active view has changed.
  void on_active(Time now, Active active, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::TopicPush& m, Active active, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::LeasedTopicPush& m, Active active, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::TopicNames& m, Active active, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::TopicFetch& m, Active active, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::DirectoryRanges& m, Active active, Effects& fx);
  void on_deadline(Time now, Active active, Effects& fx);
  [[nodiscard]] Time next_deadline() const;

  [[nodiscard]] const TopicRecord* find(TopicTag topic) const;  // null: unknown, or removed
  [[nodiscard]] const TopicRecord* find(std::string_view name) const;
  // All records of this name, removed or not. The highest life comes first.
  [[nodiscard]] std::vector<const TopicRecord*> lives(std::string_view name) const;
  // The life of the next topic with this name, if none exists.
  [[nodiscard]] std::uint64_t next_life(std::string_view name) const;
  [[nodiscard]] bool knows(TopicTag topic) const { return at(topic) != nullptr; }  // even if it is removed
  [[nodiscard]] const TopicRecord* find_removed(TopicTag topic) const {
    const TopicRecord* record = at(topic);
    return record && !record->alive() ? record : nullptr;
  }
  [[nodiscard]] bool fetching(TopicTag topic) const;
  // What a peer stores across restarts: declared topics and removals, each in the form that recover() takes.
  [[nodiscard]] std::vector<std::vector<std::byte>> declarations() const;
  [[nodiscard]] std::uint64_t declarations_revision() const { return declarations_revision_; }
  // The declarations that have changed since a revision. Nothing: the revision is too old to tell.
  [[nodiscard]] std::optional<std::vector<std::vector<std::byte>>> declarations_since(
      std::uint64_t revision) const;
  // Calls f(const TopicRecord&) for every topic that is not removed, by rising tag.
  template <class F>
  void each(F&& f) const {
    for (const auto& r : records_)
      if (r->alive()) f(*r);
  }
  template <class F>
  void each_with_removed(const F& f) const {
    for (const auto& r : records_) f(*r);
  }
  [[nodiscard]] std::size_t size() const { return records_.size(); }  // tombstones included
  // Whether a comparison with a neighbour has ended equal since the start: a name that is not found then
  // is most likely not in use.
  [[nodiscard]] bool compared() const { return compared_ && fetches_.empty(); }
  // The same, even if the neighbour has just started too.
  [[nodiscard]] bool exchanged() const { return exchanged_ && fetches_.empty(); }
  [[nodiscard]] bool was_exchanged() const { return exchanged_; }  // later records may be on their way
  // A leaf does not compare. It has what it needs when its parent has answered all its watches.
  void set_compared(bool compared) { compared_ = exchanged_ = compared; }
  // The first comparison has found so many differences that it may have left out others.
  [[nodiscard]] bool is_catching_up() const { return is_catching_up_; }
  // Whether this peer knows all topics that the link's peer had at `since`. Repeat an open check.
  [[nodiscard]] DirectoryCheck::Result check_against(Time now, LinkId link, Time since, Effects& fx);
  [[nodiscard]] std::span<const DirectoryChange> changes() const { return changes_; }
  void clear_changes() { changes_.clear(); }
  void check_invariants() const;

 private:
  struct Spread {  // a version on its way to the neighbours
    TopicTag topic;
    Time names_at{};
    std::vector<LinkId> have;
  };
  struct Fetch {
    TopicTag topic;
    LinkId from;
    Time until{};
  };
  struct Creator {
    std::uint64_t place = 0;  // ring_place of its key
    std::size_t records = 0;
  };
  enum class Merge : std::uint8_t { same, changed, refused, forged };

  [[nodiscard]] TopicRecord* at(TopicTag topic) const;
  void merge_push(Time now, const LinkInfo& from, const wire::TopicPush& m, Duration lease, Active active,
                  Effects& fx);
  void note_if_refused(const LinkInfo& from, const wire::TopicPush& m);
  void report_full(const wire::StatementView& statement, TopicTag topic, Effects& fx) const;
  [[nodiscard]] bool add_tombstone(Time now, TopicRecord* record, Active active, Effects& fx);
  // directory_standing.cpp
  // How a declaration compares with the known one of its topic, before their ages count.
  enum class Standing : std::uint8_t { equal, replaces, obsolete };
  // `statements` begin with a genesis. `from` is null for this peer's own.
  [[nodiscard]] Standing standing_of(Bytes statements, TopicTag topic, const LinkInfo* from) const;
  [[nodiscard]] std::optional<bool> is_of_today(Bytes statements) const;

  // directory_merge.cpp
  Merge merge_genesis(const wire::StatementView& statement, TopicTag topic, Standing standing);
  Merge merge_contact(TopicRecord& record, const wire::StatementView& statement, bool is_verified = false);
  Merge merge_tombstone(TopicRecord& record, const wire::StatementView& statement);
  Merge merge_change(TopicRecord& record, Bytes words);
  Merge merge_update(TopicRecord& record, const wire::StatementView& statement);
  Merge merge_summary(TopicRecord& record, const wire::StatementView& statement);
  TopicRecord* merge_founding(Bytes statements);
  Merge merge_note(TopicRecord& record, const wire::StatementView& statement);
  Merge merge_recovery(TopicRecord& record, const wire::StatementView& statement);
  Merge merge_extension(TopicRecord& record, const wire::StatementView& statement);
  Merge append_change(TopicRecord& record, ReplicaChange change);
  [[nodiscard]] bool long_dead(Time now, Bytes statements) const;
  [[nodiscard]] bool expired(Time now, std::uint64_t removed_us) const;
  [[nodiscard]] std::uint64_t removal_time(Time now) const;
  TopicRecord* insert(std::unique_ptr<TopicRecord> record);
  void drop(TopicRecord& record);
  std::size_t& count_of(const PeerId& creator);
  void changed(TopicRecord& record);  // its version, the ranges and the total size
  void note_declaration(TopicTag topic);
  void tell(TopicTag topic, DirectoryChange::Kind kind);
  // directory_spread.cpp
  void spread(Time now, const TopicRecord& record, Bytes what, std::optional<LinkId> from, Active active,
              Effects& fx);
  void name_later(Time now, TopicTag topic);
  void push(Time now, Active to, Flow flow, const TopicRecord& record, Bytes statements, Effects& fx) const;
  [[nodiscard]] bool wanted(Time now, TopicTag topic, std::uint64_t version, LinkId from);
  void fetched(TopicTag topic, LinkId from, Effects& fx);
  void send_names(Time now, Active active, Effects& fx);
  void compare(LinkId with, Effects& fx);
  void expire_tombstones(Time now);

  const DirectoryConfig config_;
  const Self& self_;
  Rng rng_;
  std::vector<std::unique_ptr<TopicRecord>> records_;  // by tag
  std::vector<RangeEntry> ranges_;                     // tag -> version, beside records_
  std::vector<Creator> creators_;                      // by place
  std::multimap<std::string, const TopicRecord*, std::less<>> by_name_;
  Leases leases_;
  ChangeRates rates_;
  AdministerCheck may_administer_, may_store_;  // empty: every peer may
  std::function<bool(Bytes)> is_verified_;
  std::vector<Spread> spreads_;
  std::vector<Fetch> fetches_;
  std::vector<LinkId> known_active_;  // sorted
  std::vector<DirectoryChange> changes_;
  std::vector<std::byte> packed_;  // reused
  std::size_t bytes_ = 0;
  std::uint64_t greatest_created_ = 0;
  std::uint64_t declarations_revision_ = 0;
  std::vector<TopicTag> recent_declarations_;  // one for each of the last revisions
  std::uint64_t news_ = 0;                     // changes of records, ever
  std::uint64_t news_compared_ = 0;            // when the last comparison began
  Time next_compare_ = never, compare_with_all_at_ = never;
  Time young_until_ = never;
  std::uint64_t removals_forgotten_us_ = 0;  // the newest removal of a declaration that was dropped
  std::map<LinkId, DirectoryCheck> checks_;
  TopicTag held_back_;
  RestoredTopic restored_;
  NodeTest names_storage_node_;
  bool has_refused_declaration_ = false, has_refused_unsigned_ = false;
  bool is_catching_up_ = false;
  bool nodes_absent_ = false;
  bool compared_ = false, exchanged_ = false;
};

}  // namespace boato
