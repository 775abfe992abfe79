// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/leaves/leaf_feeder.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/leaf_messages.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

// The next parent can confirm only what is still retained, so a leaf must not fall further behind.
constexpr Duration leaf_report_least = std::chrono::seconds{10}, leaf_report_max = std::chrono::minutes{10};
constexpr std::size_t leaf_frontiers_bytes_max = std::size_t{8} << 10;

}  // namespace

SeqRange LeafFeeder::Progress::skipped(std::uint64_t place, const Leaf& leaf, Seq upto) const {
  const auto since = heads.lower_bound(leaf.epoch);
  const auto last = told.find(place);
  if (since == heads.end() || leaf.has_missed) return {next(upto), upto};
  return {next(last == told.end() ? since->second : std::max(since->second, last->second)), upto};
}

void LeafFeeder::attach(const LinkInfo& link, const MemberRecord& entry, StreamTag stream, bool resumes,
                        Effects& fx) {
  // A leaf does not fetch the announcements that were skipped for it, and its grant may be renewed unnoticed.
  const bool is_served =
      context_.to_all ? entry.interest != Interest::nothing : context_.roster.gets_events(entry);
  const std::uint16_t filter = is_served ? interest_tag(entry.interest_text()) : std::uint16_t{0};
  if (!follows({link.id, stream, filter})) return detach(link.peer);
  if (leaves_.empty())
    context_.streams.each([&](StreamIndex, const Stream& s) { streams_[s.tag()].head = s.highest(); });
  Leaf& leaf = leaves_[ring_place(link.peer)];
  leaf.polls = (entry.flags & wire::flag_polls) != 0;
  if (leaf.link == link.id && leaf.filter == filter) return;
  if (context_.to_all && leaf.link == link.id) report_skipped(std::nullopt, fx);
  leaf = {link.id, stream, filter, ++epoch_, false, leaf.polls};
  if (resumes) report_heads(leaf, fx);
}

void LeafFeeder::detach(const PeerId& leaf) {
  leaves_.erase(ring_place(leaf));
  if (leaves_.empty()) streams_.clear();
}

void LeafFeeder::advance(Time now, StreamIndex index, bool passes_holes, Effects& fx) {
  const Stream& stream = context_.streams[index];
  Progress& progress = streams_[stream.tag()];
  if (progress.head >= stream.highest()) return;
  const Seq passable = passes_holes || !context_.reliable ? stream.highest() : stream.frontier();
  // A replica that fills its store receives old events, which most leaves have.
  const bool refills = context_.kept && !judge_.is_intact();
  context_.cache.each(context_.slot, index, {next(progress.head), stream.highest()},
                      [&](const CachedBatch& cached) {
                        if (cached.last <= progress.head || (refills && cached.hops == 0)) return true;
                        if (cached.first > next(std::max(progress.head, passable))) return false;
                        pass_hole(stream.tag(), progress, seq_before(cached.first), fx);
                        feed(now, stream.tag(), progress, cached, fx);
                        return true;
                      });
  if (passes_holes) pass_hole(stream.tag(), progress, passable, fx);
  // The delivery of a numbered event waits until every lower number is accounted for.
  if (context_.decided && !context_.to_all) report_skipped(stream.tag(), fx);
}

std::vector<Audience> LeafFeeder::audiences(const wire::BatchView& batch) {
  // A leaf needs the causes of every event.
  if (!context_.to_all && context_.routes_by_content() && !context_.causal)
    return router_.leaf_audiences(batch);
  const std::vector<StreamTag> numbered =
      numbered_streams_ ? numbered_streams_(batch) : std::vector<StreamTag>{};
  Audience all{{batch.first, batch.last()}, {}};
  for (const auto& [place, leaf] : leaves_)
    if (leaf.filter != 0 || std::ranges::count(numbered, leaf.stream) > 0) all.places.push_back(place);
  return {all};
}

void LeafFeeder::feed(Time now, StreamTag stream, Progress& progress, const CachedBatch& cached,
                      Effects& fx) {
  const auto batch = signatures_.parse_verified(cached, fx);
  if (!batch) return pass_hole(stream, progress, cached.last, fx);
  progress.heads.try_emplace(epoch_, progress.head);
  for (const Audience& audience : audiences(*batch)) {
    EventRef slice;
    for (const std::uint64_t place : audience.places) {
      const auto at = leaves_.find(place);
      if (at == leaves_.end()) continue;
      Leaf& leaf = at->second;
      const LinkInfo* link = context_.links.find(leaf.link);
      leaf.has_missed = leaf.has_missed || !link || !ledger_.may_send(*link, context_.tag);
      if (leaf.has_missed) continue;
      if (const SeqRange run = progress.skipped(place, leaf, seq_before(audience.events.first));
          run.first <= run.last)
        send(leaf, SingleHaveEntry{stream, {}, std::span{&run, 1}}.bytes(), Flow::reliable, fx);
      progress.told[place] = audience.events.last;
      if (link->peer == batch->publisher) continue;
      if (!slice) slice = signatures_.slice(*batch, cached.bytes, audience.events);
      cast(now, *link, slice, cached.hops, fx);
    }
  }
  signatures_.finish_slicing();
  progress.head = cached.last;
}

// The interval holds only the leaf. Its acknowledgement is the receipt of an event that the parent published.
void LeafFeeder::cast(Time now, const LinkInfo& to, const EventRef& batch, std::uint8_t hops, Effects& fx) {
  Duty duty = make_duty_for(context_, batch, ring_place(to.peer));
  duty.is_for_leaf = true;
  fx.send(to.id, context_.reliable ? Flow::reliable : Flow::unreliable,
          wire::Cast{context_.tag, 1, 1, {}, wire::cast_no_duty, hops, ledger_.next_number(to.id)}, batch);
  fx.count(Counter::casts_sent);
  ledger_.sent(now, to, std::move(duty));
}

void LeafFeeder::pass_hole(StreamTag stream, Progress& progress, Seq upto, Effects& fx) {
  if (upto <= progress.head) return;
  report_skipped(stream, fx);
  progress.head = upto;
  const SingleHaveEntry exists{stream, upto, {}};
  for (const auto& [place, leaf] : leaves_) send(leaf, exists.bytes(), Flow::reliable, fx);
}

void LeafFeeder::report_skipped(std::optional<StreamTag> only, Effects& fx) {
  const auto [first, end] = only ? streams_.equal_range(*only) : std::pair{streams_.begin(), streams_.end()};
  std::vector<std::pair<StreamTag, Progress*>> moved;
  for (auto at = first; at != end; ++at)
    if (!at->second.heads.empty()) moved.emplace_back(at->first, &at->second);
  if (moved.empty()) return;
  std::array<std::byte, leaf_frontiers_bytes_max> buffer;
  for (const auto& [place, leaf] : leaves_) {
    if (leaf.polls) continue;
    HaveWriter writer{buffer};
    for (const auto& [stream, progress] : moved) {
      const SeqRange run = progress->skipped(place, leaf, progress->head);
      while (run.first <= run.last && stream != leaf.stream && !writer.add(stream, {}, std::span{&run, 1})) {
        send(leaf, writer.written(), Flow::reliable, fx);
        writer = HaveWriter{buffer};
      }
    }
    if (!writer.empty()) send(leaf, writer.written(), Flow::reliable, fx);
  }
  for (const auto& [stream, progress] : moved) {
    progress->heads.clear();
    progress->told.clear();
  }
}

void LeafFeeder::report_heads(const Leaf& leaf, Effects& fx) const {
  std::array<std::byte, leaf_frontiers_bytes_max> buffer;
  HaveWriter writer{buffer};
  const auto add = [&](StreamTag stream, Seq head) {
    while (head > Seq{} && !writer.add(stream, head, {})) {
      send(leaf, writer.written(), Flow::control, fx);
      writer = HaveWriter{buffer};
    }
  };
  for (const auto& [stream, progress] : streams_) add(stream, progress.head);
  for (const Tombstone& retired : context_.streams.retired().all()) add(retired.tag, retired.frontier);
  send(leaf, writer.written(), Flow::control, fx);
}

void LeafFeeder::send(const Leaf& leaf, Bytes streams, Flow flow, Effects& fx) const {
  fx.send(leaf.link, flow,
          wire::LeafFrontiers{context_.tag, leaf.filter, streams, starts_.mark().generation,
                              starts_.mark().number});
}

void LeafFeeder::on_lag_ended(LinkId link) {
  for (auto& [place, leaf] : leaves_) leaf.has_missed = leaf.has_missed || leaf.link == link;
}

void LeafFeeder::sweep(Time now, Effects& fx) {
  if (leaves_.empty()) return;
  // A leaf may have started above a hole of its parent, so no hole delays it for long.
  context_.streams.each([&](StreamIndex index, const Stream& stream) {
    Progress& progress = streams_[stream.tag()];
    if (progress.head < stream.highest())
      advance(now, index, std::exchange(progress.stuck_at, progress.head) == progress.head, fx);
  });
  for (auto& [place, leaf] : leaves_) {
    const LinkInfo* link = context_.links.find(leaf.link);
    if (!leaf.has_missed || !link || !ledger_.may_send(*link, context_.tag)) continue;
    leaf.has_missed = false;
    leaf.epoch = ++epoch_;
    report_heads(leaf, fx);
  }
  if (now < report_at_) return;
  report_at_ = now + (context_.retain_for == Duration{0}
                          ? leaf_report_max
                          : std::clamp(context_.retain_for / 3, leaf_report_least, leaf_report_max));
  report_skipped(std::nullopt, fx);
  std::erase_if(streams_, [&](const auto& entry) { return !context_.streams.find(entry.first); });
}

}  // namespace boato
