// SPDX-License-Identifier: Apache-2.0
// Events of ours for one member: handed to it by a link of its own, so that its word alone says that it has
// them. If it does not take them, another one that the target names gets its turn, as a new event, since
// numbers that somebody was told to be for others cannot come back; without any, other members bring them.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>

namespace boato {
namespace {

// Of a batch that parses, whose events all have one target.
wire::Target target_of(const wire::BatchView& batch) {
  wire::EventCursor cursor{batch.events};
  wire::EventView first;
  wire::Target target;
  if (cursor.next(first)) static_cast<void>(wire::parse_target(wire::target_of(first), target));
  return target;
}

}  // namespace

const std::vector<const MemberRecord*>& Multicast::wanting(const wire::EventView& event,
                                                           std::string_view where) {
  const Subject subject = chooser().reader().read(context_.self.id, next(cast_upto_).raw(), event);
  chooser().interests().wanting(subject, where, wanting_);
  return wanting_;
}

bool Multicast::in_person(const wire::BatchView& batch) { return target_of(batch).count() > 0; }

bool Multicast::absent(const wire::BatchView& batch) const {
  const wire::Target target = target_of(batch);
  if (target.count() == 0) return false;
  const MemberRecord* member = context_.roster.find(target.key(0));
  return !member || !member->subscribes();
}

// The batch is for one member, and `list` is that one and replicas.
void Multicast::hand_in_person(Time now, std::span<const Recipient> list, const wire::BatchView& batch,
                               Duty duty, Effects& fx) {
  const std::uint64_t name = name_of(ring_place(target_of(batch).key(0)));
  const auto it = std::ranges::find(list, name, &Recipient::name);
  if (list.size() > (it == list.end() ? 0U : 1U)) {
    std::vector<Recipient> replicas{list.begin(), list.end()};
    std::erase_if(replicas, [&](const Recipient& r) { return r.name == name; });
    courier_.bring(now, replicas, duty, context_.self.id, fx);
  }
  if (it != list.end()) {
    duty.in_person = true;
    courier_.hand(now, *it, duty, context_.self.id, fx);
    return hand_refused(now, fx);
  }
  if (absent(batch)) return not_taken(now, std::move(duty), fx);
  if (list.empty()) nobody_takes({batch.first, batch.last()}, fx);
}

void Multicast::hand_refused(Time now, Effects& fx) {
  while (!courier_.refused().empty()) {
    const Duty duty = std::move(courier_.refused().back());
    courier_.refused().pop_back();
    not_taken(now, duty, fx);
  }
}

void Multicast::not_taken(Time now, Duty duty, Effects& fx) {
  const auto batch = wire::parse_batch(duty.batch.bytes(), context_.config.payload_max);
  BOATO_CHECK(batch.has_value());  // it is ours
  const wire::Target target = target_of(*batch);
  if (target.count() < 2) {
    duty.in_person = false;
    return courier_.take_over(now, duty, context_.self.id, fx);
  }
  if (BOATO_MUTANT(242)) return;  // and nobody hears of it
  chooser().withdraw(batch->first);
  settle_own(batch->first);
  for (Seq seq = batch->first; seq <= batch->last(); seq = next(seq))
    fx.tell({TopicNotice::Kind::untaken, context_.tag, target.key(0), seq.raw(), {}});
}

// Nobody will take it any more.
void Multicast::settle_own(Seq first) {
  const std::size_t at = own_from(first);
  if (at < own_.size() && own_[at].first == first) own_[at].holders = std::max(own_[at].holders, 1U);
}

}  // namespace boato
