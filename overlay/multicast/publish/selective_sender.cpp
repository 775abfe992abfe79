// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/publish/selective_sender.hpp"

#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <utility>

namespace boato {

bool SelectiveSender::send(Time now, const CachedBatch& cached, Effects& fx) {
  const auto portions = router_.choose(now, cached.bytes);
  if (!portions) return false;
  sparse_.make_sparse(cached.stream);
  voucher_.hear(now, cached.stream, cached.last);

  const wire::BatchView batch = wire::view_of(cached.bytes.bytes());
  Duty duty = make_duty(context_, cached.bytes);
  duty.flags = log_.cast_flags(cached.first);
  const std::span<const Recipient> list = portions->front().members;
  const wire::Target target = context_.basic() && wire::begins_for_some(cached.bytes.bytes())
                                  ? wire::target_of_batch(batch)
                                  : wire::Target{};
  if (portions->size() > 1)
    send_divided(now, batch, duty, *portions, fx);
  else if (target.count() > 0)
    send_direct(now, batch, duty, target.key(0), list, fx);
  else if (list.empty())
    log_.complete_unwanted({cached.first, cached.last}, fx);
  else
    courier_.bring(now, list, duty, context_.self.id, fx);
  return true;
}

// Members that want every event get the whole batch. The others get a slice for each run that they want.
void SelectiveSender::send_divided(Time now, const wire::BatchView& batch, const Duty& whole,
                                   std::span<const Chooser::Portion> portions, Effects& fx) {
  const std::span<const Recipient> want_all = portions.front().members;
  courier_.bring(now, want_all, whole, context_.self.id, fx);
  runs_.clear();
  for (const Chooser::Portion& run : portions.subspan(1)) runs_.push_back(run.events);
  log_.split(runs_);
  for (const Chooser::Portion& run : portions.subspan(1)) {
    if (!run.members.empty()) {
      Duty duty = make_duty(context_, signatures_.slice(batch, whole.batch, run.events));
      duty.flags = whole.flags;
      courier_.bring(now, run.members, duty, context_.self.id, fx);
    } else if (want_all.empty()) {
      log_.complete_unwanted(run.events, fx);
    }
  }
  signatures_.finish_slicing();
}

void SelectiveSender::send_direct(Time now, const wire::BatchView& batch, Duty duty, const PeerId& recipient,
                                  std::span<const Recipient> list, Effects& fx) {
  const std::uint64_t name = name_of(ring_place(recipient));
  const auto listed = std::ranges::find(list, name, &Recipient::name);
  if (list.size() > (listed == list.end() ? 0U : 1U)) {
    std::vector<Recipient> replicas{list.begin(), list.end()};
    std::erase_if(replicas, [&](const Recipient& entry) { return entry.name == name; });
    courier_.bring(now, replicas, duty, context_.self.id, fx);
  }
  if (listed != list.end()) {
    duty.in_person = true;
    courier_.hand(now, *listed, duty, context_.self.id, fx);
    return drain_unreachable(now, fx);
  }
  // The recipient has just left or unsubscribed, or else its filter does not match.
  if (const MemberRecord* member = context_.roster.find(recipient); !member || !member->subscribes())
    return on_direct_failed(now, std::move(duty), fx);
  if (list.empty()) log_.complete_unwanted({batch.first, batch.last()}, fx);
}

void SelectiveSender::on_direct_failed(Time now, Duty duty, Effects& fx) {
  const wire::BatchView batch = wire::view_of(duty.batch.bytes());
  const wire::Target target = wire::target_of_batch(batch);
  if (target.count() < 2) {
    duty.in_person = false;
    return courier_.take_over(now, duty, context_.self.id, fx);
  }
  if (BOATO_MUTANT(mutant::refused_anycast_not_reported)) return;
  router_.withdraw(batch.first);
  log_.abandon(batch.first);
  // This notice makes the host publish the event again for the next candidate.
  for (Seq seq = batch.first; seq <= batch.last(); seq = next(seq))
    fx.tell({TopicNotice::Kind::untaken, context_.tag, target.key(0), seq.raw(), {}});
}

void SelectiveSender::drain_unreachable(Time now, Effects& fx) {
  while (!courier_.refused().empty()) {
    Duty duty = std::move(courier_.refused().back());
    courier_.refused().pop_back();
    on_direct_failed(now, std::move(duty), fx);
  }
}

}  // namespace boato
