// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/leaf_reporter.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration backlog_sample_every = std::chrono::seconds{1},
                   backlog_pause_max = std::chrono::minutes{5};

}  // namespace

std::optional<report::DeviceBacklog> LeafReporter::backlog() const {
  if ((core_.self().flags & wire::flag_outbox) == 0) return std::nullopt;
  report::DeviceBacklog sum;
  for (const OutboxView& topic : core_.outbox()) {
    sum.events += topic.events;
    sum.bytes += topic.bytes;
    sum.is_stuck = sum.is_stuck || (topic.events > 0 && !topic.obstacle.empty());
  }
  return sum;
}

// Events that are only on their way are no backlog, so two samples in a row must find some. The end of a
// backlog is reported at once, because the device may go to sleep then.
bool LeafReporter::has_outbox_news(Time now) {
  if (!reported_) return false;
  const bool is_empty = core_.outbox_bytes() == 0;
  if (is_empty) had_backlog_ = false;
  if (is_empty && reported_->bytes > 0) return backlog() != reported_;
  if (now < sample_at_) return false;
  sample_at_ = now + backlog_sample_every;
  if (!std::exchange(had_backlog_, !is_empty) || now < quiet_until_ || backlog() == reported_) return false;
  const bool was_calm = now >= quiet_until_ + 2 * pause_;
  pause_ = was_calm ? backlog_sample_every : std::min(2 * pause_, backlog_pause_max);
  quiet_until_ = now + pause_;
  return true;
}

void LeafReporter::step(Time now, bool is_closing) {
  const Self& self = core_.self();
  const LinkInfo* parent = core_.links().parent();
  if (!parent || !holds_devices(parent->flags)) return;
  if (parent->id == parent_ && self.key_prints == key_prints_ && is_closing == was_closing_ &&
      !has_outbox_news(now))
    return;
  parent_ = parent->id;
  key_prints_ = self.key_prints;
  was_closing_ = is_closing;
  reported_ = backlog();
  const report::DeviceFacts facts{std::string{self.name}, std::string{self.release}, key_number(key_prints_),
                                  reported_, traits_.keeps_identity};
  const bool is_last = is_closing && !traits_.keeps_identity && !traits_.has_name;
  send_(PeerId{parent->peer}, device_message(wire::LeafReport{is_last}, report::encode(facts)));
}

}  // namespace boato
