// SPDX-License-Identifier: Apache-2.0
// One open topic: its identity, its protocol machines, and its small parts in overlay/core/per_topic.
// Each machine and part keeps its own state private. The classes of the core pass results between them.
//
// Only TopicTable gives mutable access to a topic, and it reschedules the topic afterwards. A const topic
// must therefore give only const access to everything that it owns.
//
// Most of the core includes this header, so it only declares the machines that it holds by pointer. A source
// that calls one of them includes the header of that machine.
#pragma once

#include "overlay/core/base/core_config.hpp"
#include "overlay/core/per_topic/delivery_progress.hpp"
#include "overlay/core/per_topic/ended_state.hpp"
#include "overlay/core/per_topic/ordering.hpp"
#include "overlay/core/per_topic/own_interest.hpp"
#include "overlay/core/per_topic/own_stream.hpp"
#include "overlay/core/per_topic/owned.hpp"
#include "overlay/core/per_topic/received_bytes.hpp"
#include "overlay/core/per_topic/replication.hpp"
#include "overlay/core/per_topic/retirement_schedule.hpp"
#include "overlay/core/per_topic/sponsorship.hpp"
#include "overlay/core/per_topic/stability.hpp"
#include "overlay/core/per_topic/topic_rates.hpp"
#include "overlay/core/per_topic/topic_readers.hpp"
#include "overlay/core/per_topic/topic_role.hpp"
#include "overlay/core/per_topic/use_counts.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/order/outlets.hpp"
#include "overlay/wire/contract.hpp"

#include <string>

namespace boato {

class OrderVoter;
class RosterMachine;
struct Telling;

class TopicState {
 public:
  // What all topics of a peer share.
  struct World {
    const CoreConfig& config;
    const Self& self;
    const LinkTable& links;
    RecordPool& records;
    SlabPool& slabs;
    EventCache& cache;
    CastLedger& casts;
    HoldBudget& holds;
    const Time& isolated_until;
    const bool& cut_off;
  };
  // The circumstances in which the topic was opened here.
  struct Opening {
    Time at{};
    bool had_neighbours = false;
    bool implicit = false;  // by the record at that time
  };

  // For an order channel, `ordered` is the topic that it orders. That topic must outlive the channel.
  TopicState(const World& world, const TopicRecord& record, TopicSlot topic_slot, const Opening& how, Rng rng,
             TopicState* ordered);
  ~TopicState();
  TopicState(const TopicState&) = delete;
  TopicState& operator=(const TopicState&) = delete;

  [[nodiscard]] const Contract& contract() const { return contract_; }
  // Only the retention and the number of replicas may differ from the current contract.
  void update_contract(const Contract& updated) {
    contract_ = updated;
    multicast.set_age_limit(updated.retain_for);
  }
  [[nodiscard]] bool on_disk() const { return contract_.durability == Durability::disk; }
  // A replica that is new or has lost its data copies everything from the others.
  [[nodiscard]] bool transfers_state() const { return on_disk() || contract_.hold == Hold::checkpoint; }

  [[nodiscard]] bool is_channel() const { return ordered_ != nullptr; }
  // For an order channel, the topic that it orders. Otherwise this topic.
  [[nodiscard]] TopicState& application_topic() { return ordered_ ? *ordered_ : *this; }
  [[nodiscard]] const TopicState& application_topic() const { return ordered_ ? *ordered_ : *this; }
  // The topic must have voters.
  [[nodiscard]] TopicState& channel() { return ordering->channel(); }
  [[nodiscard]] const TopicState& channel() const { return ordering->channel(); }

  // An order channel uses the roster machine of its topic.
  [[nodiscard]] RosterMachine& roster() { return *application_topic().roster_; }
  [[nodiscard]] const RosterMachine& roster() const { return *application_topic().roster_; }
  [[nodiscard]] const Roster& members() const { return members_; }

  [[nodiscard]] bool replica() const { return !builds_only_leaves && replication && replication->holder; }
  // This replica has lost its copy, or cannot reach the replicas that prove what it must hold.
  [[nodiscard]] bool lacks_evidence() const;
  // Null unless this peer is a voter of the topic.
  [[nodiscard]] OrderVoter* voter() { return !builds_only_leaves && ordering ? ordering->voter() : nullptr; }
  [[nodiscard]] const OrderVoter* voter() const {
    return !builds_only_leaves && ordering ? ordering->voter() : nullptr;
  }
  // This replica's floor. It is empty if the voters have begun a later generation since.
  [[nodiscard]] LogFloor own_floor() const;
  // The highest log generation that this peer has heard of. The topic must have voters.
  [[nodiscard]] std::uint64_t known_generation() const;

  [[nodiscard]] bool in_use() const { return uses.any() || !readers.empty() || takes_all(); }
  // It receives every event, whatever the application wants.
  [[nodiscard]] bool takes_all() const { return replica() || leaves; }
  [[nodiscard]] bool wants_events() const { return uses.delivers() || takes_all() || is_channel(); }
  // It knows of events that have neither arrived nor been judged as lost.
  [[nodiscard]] bool misses_events() const;
  // A total order is delivered from its first number, so this peer's own earlier events are delivered too.
  [[nodiscard]] bool starts_at_first_number() const { return delivery.total() && multicast.wants_history(); }
  // An order channel has everything that was announced before this peer joined.
  [[nodiscard]] bool caught_up() const;

  // The roster lists a quorum of the replicas, if the topic has any.
  [[nodiscard]] bool knows_quorum() const;
  // The order channel has everything that its replicas had when the sequence number was first missed.
  [[nodiscard]] bool has_all_announcements(Time now, std::uint64_t number);
  // Asks the replicas for the streams of the order channel. No member advertises that of an ended leader.
  void look_for_announcements(Time now, std::uint64_t number);
  // Some of the unreachable peers that may hold missing events or sequence numbers.
  [[nodiscard]] std::vector<PeerId> awaited_peers() const;
  // This number changes whenever a frontier or the roster does.
  [[nodiscard]] std::uint64_t activity() const { return streams.version() + members().revision(); }
  [[nodiscard]] bool lists_ended() const { return replication && on_disk() && !is_channel(); }
  [[nodiscard]] Time ended_deadline() const;
  EndedState& ended_state() { return ended ? *ended : ended.emplace(); }
  // True: a gap up to one of these frontiers may cover delivered events. The call starts the lookup.
  [[nodiscard]] bool doubts_any(Bytes entries);
  [[nodiscard]] Time replicas_deadline() const;
  [[nodiscard]] Time next_deadline() const;
  void check_invariants() const;

  const TopicTag tag;
  const TopicId id;
  const TopicSlot slot;
  const std::string name;
  const Opening opening;

 private:
  [[nodiscard]] bool may_have_forgotten(StreamTag stream) const;
  [[nodiscard]] bool holds_back(const Crypto& crypto, const LinkInfo& from, const Arrived& arrived);

  // The constructors of the machines below use these members.
  Contract contract_;
  TopicState* const ordered_;
  Owned<RosterMachine> roster_;  // null in an order channel
  const Roster& members_;

 public:
  UseCounts uses;
  TopicRole role;
  OwnInterest interest;
  OwnStream own_stream;
  DeliveryProgress progress;
  RetirementSchedule retirement;
  ReceivedBytes received;
  TopicRates rates;
  Stability stability;
  SponsorRequest sponsor;
  Owned<SponsoredLeaves> leaves;  // null unless this peer is a parent in the topic

  StreamSet streams;
  Outlets delivery;
  Owned<Replication> replication;  // null if the topic has no replicas
  Owned<Ordering> ordering;        // null if the topic has no voters; OrderChannels creates it
  Owned<EndedState> ended;         // null until a disk topic has many streams
  TopicReaders readers;
  Owned<Telling> history_server;  // null unless this replica serves history; ReplicaManager creates it
  Multicast multicast;
};

}  // namespace boato
