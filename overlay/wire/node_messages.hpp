// SPDX-License-Identifier: Apache-2.0
// The statements of the node register, and the messages that spread them and that decide by majority.
// The messages go only to peers with flag_register. Older releases skip OUTAGE_QUERY.
#pragma once

#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <compare>
#include <cstdint>
#include <string_view>

namespace boato::wire {

enum class NodePhase : std::uint8_t {
  running = 0,
  stopping = 1,  // It takes no new replicas.
  stopped = 2,
  left = 3,  // It does not vote again before it is admitted anew.
};

// One process of a node.
struct NodeRun {
  Incarnation incarnation;
  bool stopped = false;  // It announced its end.
  auto operator<=>(const NodeRun&) const = default;
  static constexpr auto fields = Fields<&NodeRun::incarnation, &NodeRun::stopped>{};
};
using NodeRuns = List<NodeRun, 8>;

// The body of a statement of type node_record. A neighbour signs it for a node of an older release.
// The statement's incarnation is always that of the node.
struct NodeRecord {
  PeerId node;
  std::string_view name, release;
  std::uint32_t flags = 0;  // PeerFlags
  bool stores = false;
  std::uint64_t seniority = 0;  // A later admission has a higher number. 0: it is not admitted.
  NodePhase phase{};
  std::uint64_t since_us = 0;  // the start of the phase, for people
  AddressList addresses{};
  Bytes attributes{};
  PeerId authority{};
  std::string_view key_prints{};
  NodeRuns runs{};  // the last earlier processes that its data folder knows, oldest first
  static constexpr auto fields =
      Fields<&NodeRecord::node, &NodeRecord::name, &NodeRecord::release, &NodeRecord::flags,
             &NodeRecord::stores, &NodeRecord::seniority, &NodeRecord::phase, &NodeRecord::since_us,
             &NodeRecord::addresses, &NodeRecord::attributes, &NodeRecord::authority, &NodeRecord::key_prints,
             &NodeRecord::runs>{};
};

enum class NodeVerdict : std::uint8_t {
  none = 0,
  down = 1,
  forgetting = 2,  // A decision needs a majority both with the node and without it.
  forgotten = 3,
};

// The body of a statement of type node_remark: what the issuer has found out about another node. The
// statement's incarnation and version are those of the record that the issuer knew.
struct NodeRemark {
  PeerId node;
  NodeVerdict verdict{};
  std::uint64_t seniority = 0;
  std::uint64_t since_us = 0;
  static constexpr auto fields =
      Fields<&NodeRemark::node, &NodeRemark::verdict, &NodeRemark::seniority, &NodeRemark::since_us>{};
};

// A remark whose issuer knows that the node's process has ended. Release 0.3.0 reads it as a NodeRemark.
struct FinalNodeRemark {
  NodeRemark remark;
  bool has_ended = true;
  static constexpr auto fields = Fields<&FinalNodeRemark::remark, &FinalNodeRemark::has_ended>{};
};

// Receiver: if your digest differs, send NODE_PULL.
struct NodeDigest {
  static constexpr Kind kind = Kind::node_digest;
  std::uint64_t digest = 0;
  static constexpr auto fields = Fields<&NodeDigest::digest>{};
};

// `hashes` has four bytes for each of up to 256 equal parts of the ring.
// Receiver: push the entries of the parts that differ, beginning with part `first`.
struct NodePull {
  static constexpr Kind kind = Kind::node_pull;
  Bytes hashes;
  std::uint32_t first = 0;
  static constexpr auto fields = Fields<&NodePull::hashes, &NodePull::first>{};
};

// Receiver: merge the statements, and pass the changed entries on.
struct NodePush {
  static constexpr Kind kind = Kind::node_push;
  Bytes statements;
  bool ends_answer = false;  // It is the last answer to a NODE_PULL.
  std::uint32_t next = 0;    // the part at which the next NODE_PULL continues; 0: none is left
  static constexpr auto fields = Fields<&NodePush::statements, &NodePush::ends_answer, &NodePush::next>{};
};

// The sender has had no neighbour for a while. Receiver: answer OUTAGE_ANSWER.
struct OutageQuery {
  static constexpr Kind kind = Kind::outage_query;
  std::uint64_t since_ms = 0;     // The outage began so long ago.
  Incarnation last_run{};         // of the receiver, if it was a neighbour until then
  bool is_first_contact = false;  // The outage began with the sender's start.
  bool saw_no_silence = false;    // Until the first contact, hosts have accepted or refused all its dials.
  static constexpr auto fields = Fields<&OutageQuery::since_ms, &OutageQuery::last_run,
                                        &OutageQuery::is_first_contact, &OutageQuery::saw_no_silence>{};
};

// A node that has lost the traces of an outage also sends it unasked, to neighbours that are no nodes.
// `running_ms` is then the time since the outage began.
struct OutageAnswer {
  static constexpr Kind kind = Kind::outage_answer;
  bool is_unbroken = false;       // The overlay has not lost its memory of any part of that time.
  std::uint64_t running_ms = 0;   // It has run for at most so long in that time.
  bool is_first_contact = false;  // as in the query
  static constexpr auto fields =
      Fields<&OutageAnswer::is_unbroken, &OutageAnswer::running_ms, &OutageAnswer::is_first_contact>{};
};

enum class VoteStep : std::uint8_t {
  store_node = 0,  // Merge `statements` into the register.
  attend = 1,      // Only answer.
  removed = 2,     // Confirm that no declared topic has the name.
  prepare = 3,     // The same, and promise to accept no lower ballot.
  accept = 4,      // Accept the creation in `statements`.
};

using NameRecords = List<TopicVersion, 8>;

// The ballot is `round` and the sender. Receiver: answer when everything that the answer rests on is on disk.
struct VoteRequest {
  static constexpr Kind kind = Kind::vote_request;
  std::uint64_t token = 0;
  VoteStep step{};
  std::string_view name;         // of the topic; empty for store_node
  std::uint64_t electorate = 0;  // the hash of the nodes that decide, as the sender knows them
  std::uint64_t round = 0;
  Bytes statements;
  NameRecords records{};  // the sender's records of the name
  static constexpr auto fields =
      Fields<&VoteRequest::token, &VoteRequest::step, &VoteRequest::name, &VoteRequest::electorate,
             &VoteRequest::round, &VoteRequest::statements, &VoteRequest::records>{};
};

enum class Vote : std::uint8_t {
  granted = 0,
  later = 1,   // The registers or the directories differ, and are being compared.
  outbid = 2,  // `round` was promised to another ballot.
};

struct VoteReply {
  static constexpr Kind kind = Kind::vote_reply;
  std::uint64_t token = 0;
  Vote vote{};
  std::uint64_t first_life = 0;  // The earlier lives of the name are used up.
  std::uint64_t round = 0;       // with `proposer`, the ballot in which `accepted` was accepted
  PeerId proposer{};
  Bytes accepted{};
  NameRecords records{};
  static constexpr auto fields =
      Fields<&VoteReply::token, &VoteReply::vote, &VoteReply::first_life, &VoteReply::round,
             &VoteReply::proposer, &VoteReply::accepted, &VoteReply::records>{};
};

}  // namespace boato::wire
