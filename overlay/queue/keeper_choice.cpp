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

void KeeperChoice::end_rest() {
  if (std::exchange(every_, context_.config.hello_every) > context_.config.hello_every)
    hello_at_ = std::min(hello_at_, said_hello_ + every_);
}

void KeeperChoice::run(Time now, Hello known, bool busy) {
  if (busy) end_rest();
  if (keeper_) {
    const bool is_silent =
        awaits_answer() &&
        context_.is_overdue(now - std::max(heard_, asked_at_ - context_.config.hello_every), 2);
    if (context_.link_to(*keeper_) != link_ || is_silent) switch_keeper(now);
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
  link_ = context_.link_to(*keeper_);
  const bool rests = !busy && established() && !awaits_answer() && context_.allows_silence(*keeper_);
  every_ = rests ? std::min(2 * every_, context_.config.hello_every_max) : context_.config.hello_every;
  asked_at_ = std::min(asked_at_, now);
  said_hello_ = now;
  hello_at_ = now + every_;
}

bool KeeperChoice::accept(Time now, const PeerId& from, const Update& update) {
  if (keeper_ != from || update.session != session_) return false;
  if (update.counter != counter_ + 1) {
    switch_keeper(now);
    return false;
  }
  ++counter_;
  // The keeper expects a hello soon after any news.
  if (std::exchange(asked_at_, never) == never || !update.grants.empty()) end_rest();
  heard_ = now;
  failures_ = 0;
  return true;
}

void KeeperChoice::switch_keeper(Time now) {
  keeper_.reset();
  asked_at_ = never;
  every_ = context_.config.hello_every;
  ++turn_;
  hello_at_ = now + std::chrono::milliseconds{1} * (1 << std::min(failures_++, 7U));
}

void KeeperChoice::rest() {
  keeper_.reset();
  asked_at_ = never;
  every_ = context_.config.hello_every;
  turn_ = failures_ = 0;
  hello_at_ = {};
}

}  // namespace boato::queue
