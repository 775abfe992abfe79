// SPDX-License-Identifier: Apache-2.0
#include "node/engine/keys/endorsement_exchange.hpp"

#include <boato/compaction.hpp>

#include "overlay/membership/directory.hpp"

namespace boato {

bool EndorsementExchange::on_direct(const DirectMessage& message) {
  if (wire::Endorsed answer; wire::decode(message.body.bytes(), answer)) {
    if (message.from == asked_.replica.id && message.topic == asked_.topic &&
        answer.time_us == asked_.terms.time_us)
      answer_ = answer.digest;
    return true;
  }
  wire::Endorse terms;
  if (!wire::decode(message.body.bytes(), terms) || terms.horizon == 0 || terms.time_us >> 62 != 0)
    return false;
  const auto from = outbox_.sender_of(message);
  if (!from) return true;
  const Request request{*from, message.topic, terms};
  const TopicRecord* record = core_.directory().find(message.topic);
  std::erase_if(requests_, [&](const Request& earlier) { return earlier.replica.id == from->id; });
  if (record && is_compacted(record->contract) && record->replicas.has(from->id) &&
      record->replicas.has(core_.self().id))
    requests_.push_back(request);
  else
    reply(request, {});
  return true;
}

void EndorsementExchange::ask(const Request& request) {
  asked_ = request;
  answer_.reset();
  outbox_.send(request.replica, request.topic, wire::Service::keys, request.terms);
}

EndorsementExchange::Request EndorsementExchange::take_request() {
  const Request request = requests_.front();
  requests_.pop_front();
  return request;
}

void EndorsementExchange::reply(const Request& request, const Digest& digest) {
  outbox_.send(request.replica, request.topic, wire::Service::keys,
               wire::Endorsed{request.terms.time_us, digest});
}

}  // namespace boato
