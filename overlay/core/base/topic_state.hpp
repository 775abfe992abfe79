// SPDX-License-Identifier: Apache-2.0
// The machines of one open topic, side by side. Composition only: peer_core passes between them.
#pragma once

#include "overlay/core/base/core_config.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/order/outlets.hpp"
#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/replica/replication.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

struct TopicState;

// What a topic has besides whose voters decide (wire::is_decided): the numbers they give travel on a channel
// of their own, which is a topic as any other but for its members. They are those of the topic it numbers,
// and none can leave it alone.
struct Ordering {
  TopicState* channel = nullptr;
  std::optional<OrderVoter> sequencer;  // this peer is a voter
  Stream seen;                          // numbers that the channel has brought to this voter ...
  std::uint64_t generation = 0;         // ... of this generation
  std::uint64_t recovered = 0;  // numbers up to here were given when this process began, and may not be seen
  // Entries without a number that the channel has told before they were decided here; lsn.
  std::vector<std::uint64_t> refused{};
  // Held when the voter began, and to be read from disk for conditions before it hears of them.
  std::vector<StreamSpan> unread{};
  Time read_at = never;  // the store was busy
  unsigned reads = 0;    // in vain
  // A voter without its memory does not know where numbers stand: subscribers wait for that, until then.
  Time unaware_until = never;
  LogFloor floor;                         // the highest that a replica has reported
  std::uint64_t reported_generation = 0;  // the highest one that a member has reported to this voter
  Time report_at = never;                 // then this peer reports known_generation() to a voter
  bool due = false;                       // the sequencer has something to do at the end of the turn
};

struct TopicState {
  struct World {  // what the topic shares with the others of its peer
    const CoreConfig& config;
    const Self& self;
    const LinkTable& links;
    RecordPool& records;
    SlabPool& slabs;
    EventCache& cache;
    CastLedger& casts;
    HoldBudget& holds;
    const Time& isolated_until;
  };
  // `numbered`: the topic whose order channel this is; outlives it.
  TopicState(const World& world, const TopicRecord& record, TopicSlot topic_slot, Rng rng,
             TopicState* numbered = nullptr)
      : tag{record.tag},
        id{record.id},
        slot{topic_slot},
        name{record.name},
        contract{record.contract},
        implicit{record.implicit},
        created_us{record.created_us},
        numbers{numbered},
        own_roster{numbered ? nullptr
                            : std::make_unique<RosterMachine>(world.config.roster, record.id, world.self,
                                                              world.records, world.slabs, world.links,
                                                              rng.fork("roster"))},
        roster{numbered ? numbered->roster : *own_roster},
        streams{world.config.streams, record.id, *world.self.crypto},
        delivery{world.config.fifo, record.tag, record.contract, streams, world.holds, world.config.total},
        replication{record.replicas.empty() ? nullptr
                                            : std::make_unique<Replication>(
                                                  world.config.replication,
                                                  Replication::Seats{record.replicas, record.configuration(),
                                                                     record.genesis_hash},
                                                  record.tag, world.self, world.links)},
        multicast{
            MulticastContext{world.config.multicast,
                             world.self,
                             world.links,
                             roster.roster(),
                             streams,
                             world.cache,
                             world.slabs,
                             record.tag,
                             record.id,
                             topic_slot,
                             name,
                             record.contract.reliability != Reliability::unreliable,
                             replication ? &replication->set : nullptr,
                             nullptr,
                             selects(record.contract) && !numbered,
                             numbered != nullptr,
                             replication && centralised(record.contract) && !numbered,
                             record.contract.order == Order::causal && !wire::is_decided(record.contract),
                             numbered ? Duration{0} : wire::retention_in_caches(record.contract),
                             &world.isolated_until},
            world.casts, rng.fork("multicast")} {}

  // Its events may go to those alone that want them. Causes and numbers name events that anybody may have to
  // wait for.
  [[nodiscard]] static bool selects(const Contract& contract) {
    return contract.order != Order::causal && !wire::is_decided(contract);
  }
  [[nodiscard]] static bool centralised(const Contract& contract) {
    return contract.sequencer == Sequencer::centralised;
  }

  TopicTag tag;
  TopicId id;
  TopicSlot slot;
  std::string name;
  Contract contract;
  bool implicit;  // both as in the record that the topic was opened with
  std::uint64_t created_us;
  TopicState* numbers;  // this is the order channel of that topic; null: an application's topic

  std::unique_ptr<Ordering> ordering;  // null: nobody decides
  std::uint32_t subscribers = 0, publishers = 0, patterns = 0;
  std::array<std::uint32_t, 5> readers{};  // of the subscribers, by the order they asked for
  bool started = false;                    // takes part in the roster
  bool outside = false;                    // publishes through an entry, is no member
  bool told_ready = false;
  bool delivering = false;  // the application has been handed events since it asked for them
  // What is wanted of it (canonical, or interest_everything or interest_nothing), and what our entry says:
  // the same, or something wider that is not wanted any more, until narrow_at.
  std::string interest{interest_everything}, announced{interest_everything};
  Time narrow_at = never;
  Seq next_own{1};
  wire::Resumption resumption;  // of the own stream
  Time opened_at{};
  Time guest_cast_at{};  // a guest last published through this member
  bool opened_with_neighbours = false;
  // A total order in memory is read from its past: the last so many numbers (0: all), which ends with `upto`,
  // once that is known.
  struct Replay {
    std::uint64_t last = 0;
    std::optional<std::uint64_t> upto{};
  };
  std::optional<Replay> replay;
  Time queued = never;  // the deadline that stands in peer_core's heap
  std::uint64_t delivered = 0;
  std::unique_ptr<RosterMachine> own_roster;
  RosterMachine& roster;
  StreamSet streams;
  Outlets delivery;
  std::unique_ptr<Replication> replication;                     // null: nobody keeps the topic
  std::vector<std::unique_ptr<Reading>> readings;               // subscriptions that begin in the past
  std::vector<std::unique_ptr<NumberedReader>> number_readers;  // the same, of a total order
  std::unique_ptr<Telling> telling;                             // this peer gives it
  Multicast multicast;
  std::uint64_t active_at = 0;      // activity() when the reconciler was last told of it ...
  std::uint64_t reconciled_at = 0;  // ... and when a round began here
  std::vector<LinkId> mesh_told;
  std::vector<Puller::Lost> lost;
  Time retire_at = never;    // the next search for finished streams
  Time room_search_after{};  // a search for room has failed, and is not repeated before then
  std::vector<std::pair<PeerId, Seq>> refusals;  // peers without room for the own stream, and up to where

  [[nodiscard]] bool delivers() const { return subscribers + patterns > 0; }
  [[nodiscard]] bool replica() const { return replication && replication->holder; }
  [[nodiscard]] bool on_disk() const { return contract.durability == Durability::disk; }
  // A replica that is new or has lost its data copies everything from the others.
  [[nodiscard]] bool transfers_state() const { return on_disk() || contract.hold == Hold::checkpoint; }
  // This replica's floor. It is empty if the voters have begun a later generation since.
  [[nodiscard]] LogFloor own_floor() const {
    if (!telling || !ordering) return {};
    const LogFloor& floor = telling->trimmer.floor();
    if (floor.checkpoint == 0 || floor.generation < ordering->generation) return {};
    return voter() && floor.generation < voter()->view().generation ? LogFloor{} : floor;
  }
  // Null unless this peer is a voter of the topic.
  [[nodiscard]] OrderVoter* voter() const {
    return ordering && ordering->sequencer ? &*ordering->sequencer : nullptr;
  }
  // The highest log generation that this peer has heard of. The topic must have voters.
  [[nodiscard]] std::uint64_t known_generation() const {
    return std::max(ordering->channel->multicast.mark_generation(), ordering->reported_generation);
  }
  // For an order channel, the topic that it orders.
  [[nodiscard]] TopicState& application_topic() { return numbers ? *numbers : *this; }
  [[nodiscard]] bool wants_events() const { return delivers() || replica() || numbers; }
  // A total order is read from its first number on: what this peer itself published before is owed, too.
  [[nodiscard]] bool replays() const { return delivery.total() && multicast.wants_history(); }
  // Of an order channel: all that was told before this member came is here.
  [[nodiscard]] bool whole() const {
    return replica() || (multicast.started() && multicast.puller().missing() == 0);
  }
  // Changes with every frontier and every member.
  [[nodiscard]] std::uint64_t activity() const { return streams.version() + roster.roster().revision(); }
  [[nodiscard]] bool in_use() const {
    return subscribers + publishers + patterns + readings.size() + number_readers.size() > 0 || replica();
  }
  [[nodiscard]] Time replicas_deadline() const {
    return std::min(replication ? replication->next_deadline() : never,
                    telling ? telling->next_deadline() : never);
  }
  [[nodiscard]] Time next_deadline() const {
    Time soonest = std::min({own_roster ? roster.next_deadline() : never, multicast.next_deadline(),
                             delivery.next_deadline(), narrow_at, retire_at, replicas_deadline(),
                             ordering && ordering->sequencer ? ordering->sequencer->next_deadline() : never});
    for (const auto& reading : readings) soonest = std::min(soonest, reading->next_deadline());
    for (const auto& reader : number_readers) soonest = std::min(soonest, reader->next_deadline());
    return ordering ? std::min({soonest, ordering->read_at, ordering->unaware_until, ordering->report_at})
                    : soonest;
  }
};

}  // namespace boato
