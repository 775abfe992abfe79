// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/direct_messages.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/core/base/topic_table.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/wire/records.hpp"

namespace boato {

bool DirectMessages::send(const PeerId& to, TopicTag topic, wire::Service service, Bytes body) {
  if (to == peer_.self.id) {
    received_.push_back({to, peer_.self.incarnation, topic, service, peer_.slabs.copy(body)});
    return true;
  }
  if (const LinkInfo* link = peer_.links.find(to)) {
    peer_.fx.send(link->id, Flow::reliable, wire::Direct{topic, static_cast<std::uint8_t>(service)},
                  peer_.slabs.copy(body));
    return true;
  }
  const TopicState* state = topics_.find(topic);
  const MemberRecord* member = state ? state->members().find(to) : nullptr;
  if (member && member->dialable)
    peer_.fx.dial(dial_member(*member, true));
  else if (const TopicRecord* record = peer_.directory.find(topic);
           !member && record && record->replicas.has(to))
    peer_.dial_replica(*record, to);
  return false;
}

void DirectMessages::dial(Time now, Bytes statement, bool is_likely_alive) {
  constexpr Duration forgotten_after = std::chrono::seconds{60};
  std::erase_if(dials_, [&](const auto& entry) { return entry.second.at + forgotten_after < now; });
  DialWish wish = dial_member(statement);
  wish.awaited = wish.paced = true;
  wish.is_likely_alive = is_likely_alive;
  const bool dialable =
      !wish.addresses.empty() || (wish.relayable && (peer_.self.flags & wire::flag_circuits) != 0);
  dials_[wish.peer] = {now, !dialable};
  if (dialable) peer_.fx.dial(wish);
}

bool DirectMessages::dial_failed(const PeerId& peer) const {
  const auto at = dials_.find(peer);
  return at != dials_.end() && at->second.failed;
}

void DirectMessages::on_dial_failed(const PeerId& peer) {
  if (const auto at = dials_.find(peer); at != dials_.end()) at->second.failed = true;
}

void DirectMessages::on(Time, const LinkInfo& from, const wire::Direct& message, const EventRef& body) {
  received_.push_back(
      {from.peer, from.incarnation, message.topic, static_cast<wire::Service>(message.service), body});
}

}  // namespace boato
