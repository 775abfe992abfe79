// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/keeper_choice.hpp"

namespace boato::queue {

// The own keeper comes first. Other clients spread over the keepers by their IDs.
std::optional<PeerId> KeeperChoice::choose() const {
  const TopicRecord* record = context_.core.directory().find(context_.tag);
  if (!record) return std::nullopt;
  const PeerId& self = context_.core.self().id;
  std::vector<PeerId> reachable;
  std::size_t first = ring_place(self) % 360;
  for (const PeerId& replica : record->replicas.voters()) {
    if (replica == self) first = reachable.size();
    if (replica == self || context_.core.links().find(replica)) reachable.push_back(replica);
  }
  if (reachable.empty()) return std::nullopt;
  return reachable[(first + turn_) % reachable.size()];
}

void KeeperChoice::run(Time now, Hello known) {
  if (keeper_) {
    const bool linked = *keeper_ == context_.core.self().id || context_.core.links().find(*keeper_);
    if (!linked || context_.is_overdue(now - heard_, 2)) switch_keeper(now);
  }
  if (now < hello_at_) return;
  known.starts = !keeper_;
  if (known.starts) {
    keeper_ = choose();
    ++session_;
    counter_ = 0;
    heard_ = now;
  }
  if (!keeper_) return switch_keeper(now);
  known.session = session_;
  context_.core.send_direct(now, *keeper_, context_.tag, wire::Service::queue_keeper, encode(known));
  hello_at_ = now + context_.config.hello_every;
}

bool KeeperChoice::accept(Time now, const PeerId& from, const Update& update) {
  if (keeper_ != from || update.session != session_) return false;
  if (update.counter != counter_ + 1) {
    switch_keeper(now);
    return false;
  }
  ++counter_;
  heard_ = now;
  failures_ = 0;
  return true;
}

void KeeperChoice::switch_keeper(Time now) {
  keeper_.reset();
  ++turn_;
  hello_at_ = now + std::chrono::milliseconds{1} * (1 << std::min(failures_++, 7U));
}

void KeeperChoice::rest() {
  keeper_.reset();
  turn_ = failures_ = 0;
  hello_at_ = {};
}

}  // namespace boato::queue
