// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/membership.hpp"

#include <algorithm>

namespace boato {

void Membership::on_start(Time now, std::span<const Address> seeds, Effects&) {
  started_ = true;
  if (!context_.self.is_leaf()) {
    passive_.start(now);
    healer_.start(now);
  }
  edges_.start(now);
  finder_.start(now);
  seeds_.start(now, seeds);
}

void Membership::on_discovered(Time now, const wire::PeerSample& sample, Effects& fx) {
  if (!leaving_) healer_.on_discovered(now, sample, fx);
}

void Membership::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  liveness_.on_link_up(now, link);
  if (!leaving_) lifecycle_.on_link_up(now, link, fx);
}

void Membership::on_link_down(Time now, const LinkInfo& link, CloseReason why, Effects& fx) {
  liveness_.on_link_down(link.id);
  if (!leaving_) lifecycle_.on_link_down(now, link, why, fx);
}

void Membership::on_dial_failed(Time now, const DialWish& dial, Effects& fx) {
  if (!leaving_) lifecycle_.on_dial_failed(now, dial, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Neighbor& m, Effects& fx) {
  if (!leaving_) admission_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Accept& m, Effects& fx) {
  if (!leaving_) admission_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Refuse& m, Effects& fx) {
  admission_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Disconnect& m, Effects&) {
  lifecycle_.on(now, from, m);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Shuffle& m, Effects& fx) {
  if (!leaving_) passive_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo&, const wire::ShuffleReply& m, Effects&) {
  passive_.learn(now, m.samples.span());
}

void Membership::on(Time now, const LinkInfo& from, const wire::Join& m, Effects& fx) {
  if (!leaving_) join_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Samples& m, Effects& fx) {
  if (!leaving_) join_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Walk& m, Effects& fx) {
  if (!leaving_) join_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Splice& m, Effects& fx) {
  if (!leaving_) splicer_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::SpliceAnswer& m, Effects& fx) {
  if (!leaving_) splicer_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Ping& m, Effects& fx) {
  monitor_.on(now, from, m, fx);
}

Duration Membership::on(Time now, const LinkInfo& from, const wire::Pong& m, Effects& fx) {
  return monitor_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::Probe& m, Effects& fx) {
  if (!leaving_) monitor_.on(now, from, m, fx);
}

void Membership::on(Time now, const LinkInfo& from, const wire::ProbeResult& m, Effects&) {
  monitor_.on(now, from, m);
}

void Membership::on_deadline(Time now, Effects& fx) {
  if (leaving_ || !started_) return;
  monitor_.on_deadline(now, fx);
  splicer_.on_deadline(now, fx);
  finder_.expire_requests(now);
  join_.on_deadline(now, fx);
  seeds_.redial(now, fx);
  finder_.fill(now, fx);
  passive_.on_deadline(now, fx);
  healer_.on_deadline(now, fx);
  edges_.trim(now, fx);
  monitor_.expect_wakeup(std::max(now, next_deadline()));
}

Time Membership::next_deadline() const {
  if (leaving_ || !started_) return never;
  return std::min({passive_.next_deadline(), seeds_.next_deadline(), finder_.next_deadline(),
                   edges_.next_deadline(), splicer_.next_deadline(), join_.next_deadline(),
                   healer_.next_deadline(), monitor_.next_deadline()});
}

void Membership::leave(Time now, Effects& fx) {
  if (leaving_) return;
  leaving_ = true;
  edges_.leave(now, fx);
  splicer_.clear();
  monitor_.stop();
}

void Membership::check_invariants() const {
  active_.check_invariants();
  passive_.check_invariants();
  seeds_.check_invariants();
  finder_.check_invariants();
  splicer_.check_invariants();
  join_.check_invariants();
  monitor_.check_invariants();
}

}  // namespace boato
