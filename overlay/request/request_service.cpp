// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/request_service.hpp"

#include <algorithm>

namespace boato {

bool RequestService::on_message(Time now, const DirectMessage& message) {
  const Bytes frame = message.body.bytes();
  Bytes body;
  const auto shared_body = [&] {
    return message.body.part(static_cast<std::uint32_t>(frame.size() - body.size()),
                             static_cast<std::uint32_t>(body.size()));
  };
  if (wire::Reply reply; wire::decode(frame, reply, &body)) {
    requester_.on(now, message.from, reply, shared_body());
    return true;
  }
  const auto from = outbox_.sender_of(message);
  if (!from) return true;
  if (wire::Request request; wire::decode(frame, request, &body))
    responders_.on(*from, message.topic, request, shared_body());
  else if (wire::RequestProbe probe; wire::decode(frame, probe))
    responders_.on(*from, message.topic, probe);
  else if (wire::ResponderQuery query; wire::decode(frame, query))
    responders_.on(*from, message.topic, query);
  else if (wire::ResponderList list; wire::decode(frame, list, &body))
    requester_.on(now, *from, message.topic, list, body);
  else
    return false;
  return true;
}

void RequestService::step(Time now) {
  responders_.step(now);
  requester_.step(now);
  outbox_.flush(now);
}

Time RequestService::next_deadline() const {
  return std::min({responders_.next_deadline(), requester_.next_deadline(), outbox_.next_deadline()});
}

}  // namespace boato
