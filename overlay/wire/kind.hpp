// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace boato::wire {

// First field of every frame. Wire values: never renumber, never reuse. A kind that is not known is skipped
// and counted.
enum class Kind : std::uint8_t {
  // membership: the overlay graph
  neighbor = 1,
  accept = 2,
  refuse = 3,
  disconnect = 4,
  shuffle = 5,
  shuffle_reply = 6,
  join = 7,
  samples = 8,
  walk = 9,
  splice = 10,
  splice_answer = 11,
  ping = 12,
  pong = 13,
  probe = 14,
  probe_result = 15,
  // directory: which topics there are
  topic_push = 16,
  topic_names = 17,
  topic_fetch = 18,
  directory_ranges = 19,
  name_query = 20,
  name_answer = 21,
  topic_leases = 26,
  // roster: who is in a topic
  roster_join = 32,
  roster_welcome = 33,
  roster_page = 34,
  roster_fetch = 35,
  roster_ranges = 36,
  roster_spread = 37,
  roster_want = 39,
  roster_gather = 40,
  // multicast: events and their repair
  cast = 48,
  taken = 49,
  mesh = 50,
  have = 51,
  pull = 52,
  repair = 53,
  have_not = 54,  // 55 was SUMMARY
  start_ask = 56,
  start_tell = 57,
  reconcile = 58,
  frontiers = 59,
  cast_to = 60,
  news = 61,
  vouch = 62,
  vouched = 63,
  // replicas and receipts
  held = 64,
  // the past of topics that replicas keep
  past_ask = 65,
  past_tell = 66,
  past_read = 67,
  past_give = 68,
  cursor_ask = 69,
  cursor_tell = 70,
  expired = 71,
  // sequencer: the voters' log of a total order
  order = 72,
  ordered = 73,
  grant_turn = 74,
  canvass = 75,
  canvassed = 76,
  prepare = 77,
  promise = 78,
  order_snapshot = 79,
  settled = 80,
  // who the replicas are next
  nominate = 81,
  nominated = 82,
  decided = 83,  // of a uniform topic
  offer = 84,    // multicast: what a publisher that is gone has left
  coming = 85,   // multicast: a large batch is on its way
  transfer_query = 86,
  transfer_done = 87,
  trimmed = 88,  // a checkpoint has released the start of a log
  retired = 91,  // multicast: streams that the sender has retired
  no_room = 92,  // multicast: a stream limit made the sender drop a batch
  ended = 93,    // the list of the ended streams of a disk topic
  direct = 96,   // queues and replies: a message for the peer at the other end of the link
  // 88 to 95: replicas, order and receipts; 96 to 111: queues; 112 to 127: tools
  view_ask = 112,
  view_tell = 113,
  // relay: circuits, and the search for their paths
  circuit_open = 128,
  circuit_data = 129,
  circuit_close = 130,
  circuit_credit = 131,
  carrier_ack = 132,
  path_query = 133,
  path_answer = 134,
  dial_back = 135,
  link_move = 136,
  link_moved = 137,
  punch = 138,
  // addresses and diagnostics
  introduction = 144,
  shared_identity = 145,
  address_check = 146,
  address_verdict = 147,
  known_generation = 148,  // sequencer: the highest log generation that a member knows
  numbers_ask = 149,       // sequencer: a filtering member polls for sequence numbers
  numbers = 150,
  // access control
  access_digest = 152,
  access_fetch = 153,
  access_rules = 154,
  access_query = 155,
  access_scope = 156,
  network_key_request = 157,
  network_key_offer = 158,
  access_verdict = 159,
  // the node register, and decisions by its majority
  node_digest = 160,
  node_pull = 161,
  node_push = 162,
  vote_request = 163,
  vote_reply = 164,
  outage_query = 165,
  outage_answer = 166,
  name_undecided = 167,
  // multicast: summaries of many filters
  summary_ask = 168,
  summary_part = 169,
  // multicast: events that all members have
  received = 170,
  stable = 171,
  taken_runs = 172,  // multicast: TAKEN on a link that interleaves topics
  taken_ask = 173,
  // leaves and their parents
  leaf_hello = 176,
  leaf_watch = 177,
  leaf_join = 178,
  leaf_roster = 179,
  leaf_frontiers = 180,
  leaf_former_members = 181,
  leaf_absence = 182,
  // delivery: who was present while a subscriber was absent
  witness_query = 184,
  witness_answer = 185,
  // the list of devices; these travel inside DIRECT
  leaf_report = 183,
  device_digest = 186,
  device_fetch = 187,
  device_entries = 188,
  device_ask = 189,
  device_reply = 190,
  // history: the index by number
  index_read = 200,
  index_page = 201,
};

// CIRCUIT_OPEN, CIRCUIT_DATA or CIRCUIT_CLOSE. Circuits have their own flow control and cannot repair a lost
// frame, so a send queue never refuses these.
[[nodiscard]] constexpr bool is_circuit_frame(std::span<const std::byte> envelope) {
  constexpr std::byte msgpack_uint8{0xcc};
  if (envelope.size() < 3 || envelope[1] != msgpack_uint8) return false;
  const auto kind = static_cast<Kind>(envelope[2]);
  return kind >= Kind::circuit_open && kind <= Kind::circuit_close;
}

}  // namespace boato::wire
