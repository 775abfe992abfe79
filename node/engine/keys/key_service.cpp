// SPDX-License-Identifier: Apache-2.0
#include "node/engine/keys/key_service.hpp"

#include "overlay/membership/topic_record.hpp"
#include "overlay/wire/records.hpp"

namespace boato {

std::shared_ptr<KeyService::Round> KeyService::ask(const TopicRecord& topic, std::string key) {
  auto round = std::make_shared<Round>(
      Round{topic.tag, {++last_query_, topic.configuration()}, std::move(key), topic.replicas});
  rounds_[last_query_] = round;
  ask_linked(*round);
  return round;
}

// A new link gets the query again.
void KeyService::ask_linked(Round& round) {
  round.awaited = round.unlinked = 0;
  for (const PeerId& replica : round.replicas.voters()) {
    const LinkInfo* link = core_.links().find(replica);
    if (round.votes.has(replica) || (link && (link->flags & wire::flag_indexes) == 0)) continue;
    const auto peer = outbox_.find(replica);
    ++(peer ? round.awaited : round.unlinked);
    if (peer && std::exchange(round.asked[replica], *peer) != *peer)
      outbox_.send(*peer, round.topic, wire::Service::keys, round.query, bytes(round.key));
  }
}

bool KeyService::on_direct(Time now, const DirectMessage& message) {
  if (message.service != wire::Service::keys) return false;
  Bytes body;
  if (wire::KeyQuery query; wire::decode(message.body.bytes(), query, &body)) {
    if (const auto from = outbox_.sender_of(message))
      server_.on_query(now, *from, message.topic, query, body);
    return true;
  }
  wire::KeyAnswer answer;
  if (!wire::decode(message.body.bytes(), answer, &body)) return endorsements_.on_direct(message);
  if (wire::EventView event; answer.number > 0 && !wire::EventCursor{body}.next(event)) return false;
  const auto found = rounds_.find(answer.query);
  const std::shared_ptr<Round> round = found == rounds_.end() ? nullptr : found->second.lock();
  if (round && round->asked.contains(message.from))
    round->votes.add(message.from,
                     {answer, message.body.part(static_cast<std::uint32_t>(message.body.size() - body.size()),
                                                static_cast<std::uint32_t>(body.size()))});
  return true;
}

void KeyService::step(Time now) {
  std::erase_if(rounds_, [](const auto& entry) { return entry.second.expired(); });
  for (const auto& [query, round] : rounds_) ask_linked(*round.lock());
  server_.step(now);
  outbox_.flush(now);
}

}  // namespace boato
