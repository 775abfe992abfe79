// SPDX-License-Identifier: Apache-2.0
// Streams that neighbours spoke of and no batch has named. They come by the thousand to a member whose start
// was told by somebody who knew little, so they are asked for together, from their beginning. Each refusal
// makes a stream wait longer, which gives the others their turn; time in which nobody answers does not count.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/multicast/repair/puller.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <array>
#include <functional>

namespace boato {
namespace {

constexpr std::size_t speakers_max = 16;
constexpr Duration widen_after = std::chrono::seconds{1};  // four refusals

}  // namespace

void Puller::on_heard(Time now, LinkId from) {
  if (std::ranges::find(speakers_, from) == speakers_.end() && speakers_.size() < speakers_max)
    speakers_.push_back(from);
  const LinkInfo* link = context_.links.find(from);
  const bool is_far = link && link->other_site && context_.sites().in_use();
  if (heard_due_ == never)
    heard_due_ =
        now + rng_.jitter(wait_for(now, from) + (is_far ? context_.config.pull_after_far : Duration{0}));
}

void Puller::on_have_not(Time now, StreamTag tag) {
  StreamSet::Heard* heard = context_.streams.find_heard(tag);
  if (!heard || now < heard->again) return;  // saying it more often makes nobody give up sooner
  const Duration wait =
      std::min(context_.config.pull_again + heard->in_vain / 2, context_.config.search_least / 8);
  heard->again = now + wait;
  heard->in_vain += wait;
}

// Who spoke of a stream need not hold its events: in the end every second question goes to a replica, or to
// any member.
LinkId Puller::whom_for_heard(const WarmLinks& warm, bool widen) {
  candidates_.clear();
  if (widen && rng_.below(2) == 0) {
    consider_replicas();
    if (candidates_.empty()) consider_warm(warm);
  }
  const std::vector<LinkId>& among = candidates_.empty() ? speakers_ : candidates_;
  return among[rng_.index(among.size())];
}

void Puller::ask_heard(Time now, const WarmLinks& warm, Effects& fx) {
  heard_due_ = never;
  std::erase_if(speakers_, [&](LinkId link) { return !context_.links.find(link); });
  if (context_.streams.heard().empty() || speakers_.empty()) {
    speakers_.clear();
    if (!context_.streams.heard().empty()) heard_due_ = now + widen_after;  // The LossJudge goes on asking.
    return;
  }
  std::array<std::byte, 16 * 1024> room;
  HaveWriter writer{room};
  bool widen = true;
  for (const StreamSet::Heard& heard : context_.streams.heard()) {
    if (now < heard.again) continue;
    const SeqRange all{Seq{1}, std::min(heard.upto, Seq{context_.config.pull_numbers_max})};
    if (heard.in_vain >= context_.config.search_least) continue;
    if (!writer.add(heard.tag, Seq{0}, std::span{&all, 1})) break;
    widen = widen && heard.in_vain >= widen_after;
  }
  Duration interval = context_.config.pull_again * 4 + for_bulk(now);
  if (!writer.empty()) {
    const LinkId asked = whom_for_heard(warm, widen);
    interval = std::max(interval, wait_for(now, asked));
    fx.send(asked, Flow::control, wire::Pull{context_.tag, writer.written()});
    fx.count(Counter::pulls_sent);
  }
  heard_due_ = now + rng_.jitter(interval);
}

// The stream stays without a name, and counts as had: so our frontiers agree with those of the others.
void Puller::give_up_heard(Time now, const WarmLinks& warm, Effects& fx, std::vector<Lost>& lost) {
  if (BOATO_MUTANT(216)) return;
  StreamSet& streams = context_.streams;
  const std::size_t before = lost.size();
  for (std::size_t i = streams.heard().size(); i-- > 0;) {
    const StreamSet::Heard heard = streams.heard()[i];
    const StreamTag tag = heard.tag;
    const Seq known = reportable(heard.hearsay, heard.upto, warm);
    if (const auto index = streams.find(tag)) {
      streams.take_heard(tag);
      if (!receives_subset(context_, *index)) wanted(now, *index, known, LinkId{});
      continue;
    }
    const Seq plausible = std::min(heard.upto, std::max(known, Seq{context_.config.pull_numbers_max}));
    // The stream has been retired with these events since it was heard of.
    if (const Tombstone* retired = streams.retired().find(tag); retired && retired->frontier >= plausible) {
      streams.take_heard(tag);
      continue;
    }
    const auto verdict = heard.is_retired ? LossJudge::Verdict{known}
                                          : judge_.judge_holes(now, tag, plausible, heard.claimants.span());
    if (verdict.upto == Seq{}) continue;
    streams.take_heard(tag);
    const Seq upto = verdict.expired ? verdict.upto : std::min(verdict.upto, known);
    if (upto < verdict.upto) {
      fx.drop(DropReason::unconfirmed, context_.tag, {}, heard.upto.raw() - upto.raw());
      unconfirmed_.add(tag, heard.upto, heard.hearsay, fx);
    }
    if (upto == Seq{}) continue;
    if (const auto index = streams.start_at(now, tag, Seq{})) {
      lost.push_back({*index, {Seq{1}, upto}, verdict.expired});
      if (upto < known) wanted(now, *index, known, LinkId{});
    } else {
      fx.drop(DropReason::streams_full, context_.tag, {}, upto.raw());
    }
  }
  if (lost.size() > before) name_by_roster(std::span{lost}.subspan(before));
}

// `lost`: by falling tag. A tag is a hash, so each member that is or was is tried, in its last incarnation.
void Puller::name_by_roster(std::span<Lost> lost) const {
  const auto tag_of_lost = [&](const Lost& l) { return context_.streams[l.stream].tag(); };
  const auto try_member = [&](const MemberRecord& m) {
    const StreamTag tag = wire::stream_tag(*context_.self.crypto, context_.id, m.id, m.incarnation);
    const auto at = std::ranges::lower_bound(lost, tag, std::greater{}, tag_of_lost);
    if (at != lost.end() && tag_of_lost(*at) == tag) at->key = {m.id, m.incarnation};
  };
  for (const RingMember& member : context_.roster.all()) try_member(*member.record);
  for (const Gone& gone : context_.roster.gone()) try_member(*gone.last);
}

}  // namespace boato
