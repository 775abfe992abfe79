// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/identity/identity_oracle.hpp"

namespace boato::sim {

EventNumber IdentityOracle::on_published(std::size_t topic, EventNumber previous) {
  events_.push_back({topic, previous});
  return static_cast<EventNumber>(events_.size() - 1);
}

void IdentityOracle::on_accepted(EventNumber last, EventNumber known) {
  for (EventNumber event = last; event > known; event = events_[event].previous)
    events_.at(event).is_accepted = true;
}

void IdentityOracle::on_stored(EventNumber event) {
  if (!std::exchange(events_.at(event).is_stored, true)) count("receipts");
}

void IdentityOracle::on_folder_reverted(EventNumber last, EventNumber kept) {
  while (last != kept) {
    EventNumber& later = last > kept ? last : kept;
    events_[later].is_accepted = &later == &kept;
    later = events_[later].previous;
  }
}

void IdentityOracle::on_read(Time now, std::uint32_t peer, Reading& reading, const EventPayload& payload) {
  const auto fault = [&](const char* rule, const char* what) {
    verdicts_.add(now, rule,
                  "peer " + std::to_string(peer) + " reads event " + std::to_string(payload.number) + what);
  };
  count("reads");
  if (!(payload.is_restored != 0 ? reading.restored : reading.events).insert(payload.number).second)
    return fault("once", " twice");
  if (payload.is_restored != 0) return;
  if (reading.overtaken.contains(payload.number)) fault("order", " after the next one of its device");
  reading.overtaken.insert(events_.at(payload.number).previous);
}

std::string IdentityOracle::first_missing(std::size_t topic, const Reading& reading) const {
  for (EventNumber number = 1; number < events_.size(); ++number) {
    const Event& event = events_[number];
    if (event.topic == topic && (event.is_accepted || event.is_stored) && !reading.events.contains(number) &&
        !reading.restored.contains(number))
      return "event " + std::to_string(number) + ", which was " + (event.is_stored ? "stored" : "accepted");
  }
  return {};
}

void IdentityOracle::on_log_receipt(Time now, const std::string& name, const Digest& genesis) {
  if (logs_.try_emplace(name, genesis).first->second != genesis)
    verdicts_.add(now, "one-log", "two logs of " + name + " give receipts");
}

}  // namespace boato::sim
