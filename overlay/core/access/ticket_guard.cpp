// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/ticket_guard.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/core/access/frame_subjects.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/direct_message.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/leaf_messages.hpp"

#include <algorithm>

namespace boato {
namespace {

enum class Passage : std::uint8_t { closed, open, inward, outward, by_topic };

// The first field of a kind that passes `by_topic` is the tag of its topic.
Passage passage_of(wire::Kind kind) {
  using enum wire::Kind;
  switch (kind) {
    case neighbor:
    case accept:
    case ping:
    case pong:
    case taken:
    case taken_runs:
    case taken_ask:
    case reconcile:  // It names only the topics that both ends have joined.
    case leaf_hello:
    case leaf_watch:
    case access_query:
    case circuit_open:
    case circuit_data:
    case circuit_close:
    case circuit_credit:
    case carrier_ack:
    case path_query:
    case path_answer: return Passage::open;
    case access_rules: return Passage::inward;  // a renewed ticket
    case access_verdict: return Passage::outward;
    case topic_push:
    case roster_gather:
    case roster_spread:
    case cast:
    case cast_to:
    case coming:
    case have:
    case have_not:
    case pull:
    case repair:
    case start_ask:
    case start_tell:
    case frontiers:
    case news:
    case vouch:
    case vouched:
    case offer:
    case expired:
    case retired:
    case no_room:
    case ended:
    case received:
    case stable:
    case summary_ask:
    case summary_part:
    case held:
    case settled:
    case decided:
    case known_generation:
    case numbers_ask:
    case numbers:
    case past_ask:
    case past_tell:
    case past_read:
    case past_give:
    case index_read:
    case index_page:
    case cursor_ask:
    case cursor_tell:
    case trimmed:
    case leaf_join:
    case leaf_roster:
    case leaf_frontiers:
    case leaf_former_members:
    case leaf_absence:
    case witness_query:
    case witness_answer:
    case direct: return Passage::by_topic;
    default: return Passage::closed;
  }
}

// Reports and the list of devices describe the whole overlay.
bool is_service_for_holders(Bytes envelope) {
  wire::Direct direct;
  if (!wire::decode(envelope, direct)) return false;
  const wire::Service service{direct.service};
  return service <= wire::Service::starts && service != wire::Service::reports;
}

// Other members would dial the addresses in an entry, and rely on a member that offers to forward.
bool describes_plain_leaf(Bytes entry_body) {
  wire::RosterEntry entry;
  constexpr std::uint32_t needed = wire::flag_guest | wire::flag_no_inbound;
  constexpr std::uint32_t forbidden = wire::flag_storage | wire::flag_replica | wire::flag_relay;
  if (wire::RelayedRosterEntry relayed; wire::decode_record(entry_body, relayed) &&
                                        std::ranges::any_of(relayed.relays, [](const wire::RelayHint& hint) {
                                          return !hint.addresses.empty();
                                        }))
    return false;
  return wire::decode_record(entry_body, entry) && entry.addresses.empty() &&
         (entry.flags & (needed | forbidden)) == needed;
}

// A holder that cannot see the partitions of a name would create an implicit topic of it, and be alone there.
bool is_partition_within(const PeerContext& peer, const Rights& rights, std::string_view topic) {
  const TopicRecord* record = peer.directory.find(topic);
  return record && record->contract.note.starts_with("partitions=") &&
         rights.overlaps(topic.substr(0, topic.rfind('/')));
}

// Counts the frame as dropped, and returns false.
bool drop_as_not_allowed(PeerContext& peer, const LinkInfo& from, TopicTag topic = {}) {
  peer.fx.drop(DropReason::not_allowed, topic, from.peer);
  return false;
}

}  // namespace

bool rights_reach(const PeerContext& peer, const Rights& rights, std::string_view topic) {
  if (topic.starts_with(request_topics))
    return rights.overlaps(std::string{topic.substr(request_topics.size())} + "/#");
  bool is_reached = rights.overlaps(topic) || is_partition_within(peer, rights, topic);
  if (!is_reached)
    peer.domains.each_in(topic,
                         [&](const TopicRecord& carried) { is_reached |= rights.overlaps(carried.name); });
  return is_reached;
}

// An unknown tag tells nothing, and its handler answers that it is unknown.
bool TicketGuard::may_know(Time now, const LinkInfo& link, TopicTag topic) const {
  const Rights* rights = peer_.access.valid_grant(now, link.peer);
  if (!rights) return false;
  if (const TopicState* open = topics_.find(topic)) return rights_reach(peer_, *rights, open->name);
  const TopicRecord* record = peer_.directory.find(topic);
  if (!record) record = peer_.directory.find_removed(topic);
  return !record || rights_reach(peer_, *rights, record->name);
}

bool TicketGuard::lets_pass(Time now, const LinkInfo& link, Bytes envelope, Direction direction) {
  wire::Cursor in{envelope};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  if (!wire::open_frame(in, kind, fields)) return false;
  const Passage passage = passage_of(kind);
  if (passage == Passage::inward) return direction == Direction::in && link.relays == 0;
  if (passage == Passage::outward) return direction == Direction::out && link.relays == 0;
  if (passage != Passage::by_topic) return passage == Passage::open;
  if (kind == wire::Kind::direct && !is_service_for_holders(envelope)) return false;
  TopicTag topic;
  if (fields == 0 || !wire::get(in, topic)) return false;
  if (may_know(now, link, topic)) return true;
  if (direction == Direction::in) peer_.fx.drop(DropReason::not_allowed, topic, link.peer);
  return false;
}

bool TicketGuard::may_state(Time now, const LinkInfo& from, Bytes statements) const {
  const Rights* rights = peer_.access.valid_grant(now, from.peer);
  for (wire::StatementView statement; wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size())) {
    if (wire::TopicGenesis genesis; statement.type == wire::StatementType::topic_genesis &&
                                    !(rights && wire::decode_record(statement.body, genesis) &&
                                      rights_reach(peer_, *rights, genesis.name)))
      return drop_as_not_allowed(peer_, from);
    if (statement.type == wire::StatementType::roster_entry &&
        peer_.access.tickets().find(statement.issuer) && !describes_plain_leaf(statement.body))
      return drop_as_not_allowed(peer_, from);
  }
  return true;
}

// A topic counts while the holder is its member, or while the record that the holder has created exists.
bool TicketGuard::has_room_for(const LinkInfo& from, TopicTag topic, bool is_created) {
  std::map<TopicTag, bool>& used = used_topics_[from.id];
  const std::size_t topics_max = peer_.config.access.ticket_topics_max;
  if (used.size() >= topics_max && !used.contains(topic)) {
    std::erase_if(used, [&](const auto& entry) {
      const TopicState* open = topics_.find(entry.first);
      return entry.second ? !peer_.directory.find(entry.first)
                          : !open || !open->leaves || !open->leaves->all.contains(from.peer);
    });
    if (used.size() >= topics_max) {
      // A join of an unknown topic is only dropped, because its record may have been refused.
      if (is_created || peer_.directory.find(topic)) peer_.fx.close(from.id, CloseReason::ticket_limit);
      return drop_as_not_allowed(peer_, from, topic);
    }
  }
  used[topic] |= is_created;
  return true;
}

bool TicketGuard::admits_confined(Time now, const LinkInfo& from, const Frame& frame) {
  if (!lets_pass(now, from, frame.bytes, Direction::in)) return false;
  if (wire::TopicPush push; wire::decode(frame.bytes, push))
    return may_state(now, from, push.statements) &&
           (peer_.directory.find(push.topic) || has_room_for(from, push.topic, true));
  wire::Cursor in{frame.bytes};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  if (!wire::open_frame(in, kind, fields)) return false;
  if (wire::LeafJoin join; wire::decode(frame.bytes, join) && !has_room_for(from, join.topic, false))
    return false;
  if (!carries_members(kind) && kind != wire::Kind::leaf_join) return true;
  for (; fields > 0; --fields)
    if (!in.skip(1)) return false;
  return may_state(now, from, frame.body && !frame.whole ? frame.body.bytes() : in.rest());
}

void TicketGuard::withhold(Time now) {
  if (!peer_.links.has_keyless()) return;
  std::erase_if(peer_.fx.pending_sends(), [&](const Send& send) {
    const LinkInfo* link = peer_.links.find(send.link);
    return link && confines(*link) && !lets_pass(now, *link, peer_.fx.envelope(send), Direction::out);
  });
}

// A leaf leaves that to the nodes that carry its circuits.
void TicketGuard::sweep(Time now) {
  if (!peer_.links.has_keyless() || peer_.access.is_partial()) return;
  for (const LinkInfo& link : peer_.links.all())
    if (const CloseReason why =
            link.is_keyless ? peer_.access.judge_holder(now, link.peer) : CloseReason::none;
        why != CloseReason::none)
      peer_.fx.close(link.id, why);
}

}  // namespace boato
