// SPDX-License-Identifier: Apache-2.0
// What a peer reports of itself for the health model, the topology tools and the console.
//
// On the wire, each structure is a MessagePack array of its `fields`. A reader ignores further elements and
// leaves missing ones at their defaults, so new fields must be appended.
#pragma once

#include <boato/types.hpp>

#include "node/host/inspect/change_report.hpp"
#include "node/host/inspect/load_report.hpp"
#include "node/host/inspect/trace_report.hpp"
#include "overlay/wire/fields.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato::report {

using wire::Fields;

// The history has one sample for each slot. Slots count from the epoch of the reporter's clock.
inline constexpr std::uint64_t slot_us = 10'000'000, slots_kept = 360;

// A parent passes Question::trace and Question::topic_loads on to its leaves.
struct LeafQuestion {
  std::uint64_t within_us = 0;  // It waits so long for them. 0: they are not asked.
  static constexpr auto fields = Fields<&LeafQuestion::within_us>{};
};

struct Question {
  bool summary = false;                      // topics, queues, gateways and incidents
  std::uint64_t history_after = UINT64_MAX;  // the samples of later slots
  std::string members_of{};                  // a topic
  bool clients = false;                      // of the gateways
  std::string resolve{};                     // the peer forgets the incidents of this topic
  bool leaves = false;                       // which the summary includes
  LeafQuestion to_leaves{};
  std::optional<TraceQuestion> trace{};
  bool links = false, topic_loads = false;
  DialQuestion dials{};
  std::optional<ChangeQuestion> changes{};
  static constexpr auto fields =
      Fields<&Question::summary, &Question::history_after, &Question::members_of, &Question::clients,
             &Question::resolve, &Question::leaves, &Question::to_leaves, &Question::trace, &Question::links,
             &Question::topic_loads, &Question::dials, &Question::changes>{};
};

struct Cursor {
  std::string name;
  PeerId owner;
  std::uint64_t behind = 0;
  std::string queue{};  // as in CursorInfo
  static constexpr auto fields = Fields<&Cursor::name, &Cursor::owner, &Cursor::behind, &Cursor::queue>{};
};

struct Replica {
  std::uint64_t events = 0, behind = 0;
  std::uint64_t voters = 0;  // the reachable replicas that count towards a quorum, including this one
  bool recovering = false, forked = false;
  std::optional<PeerId> leader{};
  std::vector<Cursor> cursors{};
  bool has_surplus = false;                  // It was replaced, and has events that a present replica lacks.
  std::uint64_t damaged = 0, destroyed = 0;  // as in ReplicaState
  std::uint64_t remaining_s = 0;             // of its catch-up; 0: unknown
  static constexpr auto fields =
      Fields<&Replica::events, &Replica::behind, &Replica::voters, &Replica::recovering, &Replica::forked,
             &Replica::leader, &Replica::cursors, &Replica::has_surplus, &Replica::damaged,
             &Replica::destroyed, &Replica::remaining_s>{};
};

struct Topic {
  std::string name;
  std::uint64_t published = 0, received = 0, members = 0, receivers = 0, number = 0;
  std::optional<Replica> replica{};
  std::vector<PeerId> awaited{};  // Repair waits for these unreachable peers.
  static constexpr auto fields =
      Fields<&Topic::name, &Topic::published, &Topic::received, &Topic::members, &Topic::receivers,
             &Topic::number, &Topic::replica, &Topic::awaited>{};
};

struct Queue {
  std::string name;
  std::uint64_t waiting = 0, leased = 0, delayed = 0, consumers = 0, oldest_age_us = 0;
  std::uint64_t put = 0, acked = 0, redelivered = 0, dead = 0;
  static constexpr auto fields =
      Fields<&Queue::name, &Queue::waiting, &Queue::leased, &Queue::delayed, &Queue::consumers,
             &Queue::oldest_age_us, &Queue::put, &Queue::acked, &Queue::redelivered, &Queue::dead>{};
};

struct Client {
  std::string address, user, label;
  bool tls = false;
  std::uint64_t unsent_bytes = 0;
  static constexpr auto fields =
      Fields<&Client::address, &Client::user, &Client::label, &Client::tls, &Client::unsent_bytes>{};
};

struct Gateway {
  std::string protocol;
  std::vector<std::string> listen{};
  std::uint64_t connections = 0, messages_in = 0, messages_out = 0;
  std::uint64_t certificate_expires_us = 0;  // 0: it has no certificate
  std::vector<Client> clients{};
  std::uint64_t revocations_from_us = 0, revocations_until_us = 0;  // 0: it has no list that expires
  static constexpr auto fields =
      Fields<&Gateway::protocol, &Gateway::listen, &Gateway::connections, &Gateway::messages_in,
             &Gateway::messages_out, &Gateway::certificate_expires_us, &Gateway::clients,
             &Gateway::revocations_from_us, &Gateway::revocations_until_us>{};
};

// A fault that the replicas have mended by themselves, possibly at the cost of sequence numbers or events.
struct Incident {
  std::string topic;
  bool is_fork = false;  // otherwise the name was declared twice
  std::uint64_t at_us = 0;
  PeerId publisher{};  // not zero: it has sent other events under the IDs of stored ones
  static constexpr auto fields =
      Fields<&Incident::topic, &Incident::is_fork, &Incident::at_us, &Incident::publisher>{};
};

struct Sample {
  std::uint64_t slot = 0;
  std::uint64_t published = 0, sent_bytes = 0;  // within the slot
  std::uint64_t store_bytes = 0, nodes_up = 0, nodes_down = 0;
  static constexpr auto fields = Fields<&Sample::slot, &Sample::published, &Sample::sent_bytes,
                                        &Sample::store_bytes, &Sample::nodes_up, &Sample::nodes_down>{};
};

struct Store {
  std::string state, reason;  // as in StoreStatus
  std::uint64_t bytes = 0, disk_free = 0, disk_total = 0;
  bool lacks_room = false;
  static constexpr auto fields = Fields<&Store::state, &Store::reason, &Store::bytes, &Store::disk_free,
                                        &Store::disk_total, &Store::lacks_room>{};
};

struct Member {
  PeerId id;
  bool receives = false;
  std::string filter;
  static constexpr auto fields = Fields<&Member::id, &Member::receives, &Member::filter>{};
};

struct Leaf {
  PeerId id;
  std::string name;
  static constexpr auto fields = Fields<&Leaf::id, &Leaf::name>{};
};

struct LeafReport {
  PeerId id;
  std::string name;
  std::string report;  // an encoded Node; empty if the leaf did not answer
  static constexpr auto fields = Fields<&LeafReport::id, &LeafReport::name, &LeafReport::report>{};
};

struct OutboxTopic {
  std::string topic;
  std::uint64_t events = 0, bytes = 0, age_us = 0;
  std::string obstacle;
  static constexpr auto fields = Fields<&OutboxTopic::topic, &OutboxTopic::events, &OutboxTopic::bytes,
                                        &OutboxTopic::age_us, &OutboxTopic::obstacle>{};
};

struct LogPosition {
  std::string topic;
  std::uint64_t partition = 0, done = 0;
  static constexpr auto fields = Fields<&LogPosition::topic, &LogPosition::partition, &LogPosition::done>{};
};

struct LogGroup {
  std::string protocol, name;
  std::uint64_t members = 0;
  std::vector<LogPosition> positions{};
  static constexpr auto fields =
      Fields<&LogGroup::protocol, &LogGroup::name, &LogGroup::members, &LogGroup::positions>{};
};

// As in TightLimit.
struct Limit {
  std::string what, topic;
  std::uint64_t used = 0, most = 0;
  static constexpr auto fields = Fields<&Limit::what, &Limit::topic, &Limit::used, &Limit::most>{};
};

struct Node {
  std::uint64_t incarnation = 0, wall_us = 0, monotonic_us = 0;
  bool guest = false;
  std::uint64_t published = 0, sent_bytes = 0;  // since its start
  std::optional<Store> store{};
  std::vector<Topic> topics{};
  std::vector<Queue> queues{};
  std::vector<Gateway> gateways{};
  std::vector<Incident> incidents{};
  std::vector<PeerId> cloned{};  // identities that two running peers share
  std::vector<Sample> history{};
  std::vector<Member> members{};
  std::string refusal{};      // why a part of the question has no answer
  bool founds_alone = false;  // With an empty data folder, it would found another overlay.
  bool is_leaf = false;
  std::vector<Leaf> leaves{};
  std::vector<OutboxTopic> outbox{};
  std::vector<LogGroup> log_groups{};
  std::vector<Limit> limits{};
  std::optional<Trace> trace{};
  std::optional<Links> links{};
  std::vector<TopicLoad> topic_loads{};
  Dials dials{};
  std::optional<Changes> changes{};
  std::vector<LeafReport> of_leaves{};
  std::string key_prints{};  // as in a node record
  std::string key_fault{};   // why its next start would fail, or would have other network keys
  std::string tls_fault{};   // a file of its WebSocket links that is unusable, or a certificate near its end
  static constexpr auto fields =
      Fields<&Node::incarnation, &Node::wall_us, &Node::monotonic_us, &Node::guest, &Node::published,
             &Node::sent_bytes, &Node::store, &Node::topics, &Node::queues, &Node::gateways, &Node::incidents,
             &Node::cloned, &Node::history, &Node::members, &Node::refusal, &Node::founds_alone,
             &Node::is_leaf, &Node::leaves, &Node::outbox, &Node::log_groups, &Node::limits, &Node::trace,
             &Node::links, &Node::topic_loads, &Node::dials, &Node::changes, &Node::of_leaves,
             &Node::key_prints, &Node::key_fault, &Node::tls_fault>{};
};

[[nodiscard]] std::string encode(const Question& question);
[[nodiscard]] std::string encode(const Node& node);
// False if the bytes are malformed.
[[nodiscard]] bool decode(std::string_view bytes, Question& question);
[[nodiscard]] bool decode(std::string_view bytes, Node& node);

}  // namespace boato::report
