// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/numbered_reader.hpp"

#include "overlay/wire/batch.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {

namespace {

constexpr std::size_t early_announcements_max = 1024;

}  // namespace

void NumberedReader::continue_generation(std::uint64_t generation, bool outdated) {
  queue_.continue_generation(generation);
  if (outdated) channel_start_.value = 1;  // Only the channel shows where the later generation begins.
}

std::optional<PastStart> NumberedReader::wanted_channel_start() {
  if (reads_channel_ || index_.is_source()) return std::nullopt;
  if (index_.generation() == 0) return channel_start_;
  return PastStart{PastKind::beginning, queue_.first_unknown(), {}, channel_start_.minority};
}

void NumberedReader::set_channel_reader(ReaderId id) {
  channel_.clear();
  channel_reader_ = id;
  reads_channel_ = true;
}

void NumberedReader::take_numbers(Time now, bool whole, bool read,
                                  const std::function<bool(const PeerId&)>& was_voter) {
  start_is_retained_ |= whole;
  for (const Delivery& announcement : std::exchange(channel_, {})) {
    const wire::BatchView batch = wire::view_of(announcement.batch.bytes());
    if (!was_voter(batch.publisher)) {  // Its configuration may arrive later.
      if (channel_.size() < early_announcements_max) channel_.push_back(announcement);
      continue;
    }
    wire::EventCursor events{batch.events};
    wire::EventView event;
    for (std::size_t i = 0; i < std::size_t{announcement.index} + announcement.count && events.next(event);
         ++i) {
      if (i < announcement.index || !well_formed_runs(event.payload)) continue;
      RunReader reader{event.payload};
      for (NumberedRun run; reader.next(run);) {
        // A later generation may begin in the part of the channel that the index has replaced.
        if (!has_read_ && index_.generation() > 0 && run.generation > index_.generation())
          return read_channel_again(now);
        start_is_retained_ |= queue_.add(run, is_live_) && channel_start_.kind != PastKind::time;
      }
    }
  }
  if (read && !std::exchange(has_read_, true)) queue_.end_history();
  wake(now);
}

bool NumberedReader::wants_numbers() const {
  return !queue_.knows_next() ||
         queue_.runs().size() < std::min(context_.config.runs_max, budget_.allowance() / sizeof(NumberedRun));
}

void NumberedReader::read_channel_again(Time now) {
  index_.stop();
  reads_channel_ = false;
  if (queue_.continues() && channel_start_.kind == PastKind::beginning) channel_start_.value = 1;
  wake(now);
}

void NumberedReader::begin_anew(Time now) {
  read_channel_again(now);
  queue_.clear();
  start_is_retained_ = has_read_ = has_delivered_ = false;
  awaited_ = 0;
  floor_ = {};
}

void NumberedReader::on_floor(Time now, const LogFloor& floor) {
  if (floor <= floor_) return;
  floor_ = floor;
  wake(now);
}

void NumberedReader::on_payload(Time now) {
  if (!queue_.empty()) wake(now);
  if (!context_.where.empty()) eager_until_ = now + context_.config.hole_wait;
}

void NumberedReader::on_filtered(Time now, StreamTag stream, SeqRange events) {
  if (context_.where.empty() || !has_read_ || buffer_.entries() >= context_.config.runs_max) return;
  buffer_.add(stream, events.first, {events.last, {}, true});
  if (!queue_.empty()) wake(now);
}

void NumberedReader::set_room(Time now, bool room) {
  if (std::exchange(has_room_, room) == room) return;
  waits_since_ = never;
  if (room)
    wake(now);
  else
    fetcher_.on_backpressure();
}

bool NumberedReader::on(Time now, const LinkInfo& from, const wire::PastTell& tell) {
  if (!context_.set.has(from.peer)) return true;
  wake(now);
  return fetcher_.on(now, from, tell);
}

bool NumberedReader::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx) {
  if (!context_.set.has(from.peer)) return true;
  if (fetcher_.awaits(from.id) && (fetcher_.has_long_window() || (give.flags & wire::past_last) != 0))
    wake(now);
  return fetcher_.on(now, from, give, body, fx);
}

bool NumberedReader::on(Time now, const LinkInfo& from, const wire::IndexPage& page, Bytes body) {
  if (has_read_) return true;
  wake(now);
  const bool is_valid = index_.on(from.id, page, body);
  if (index_.is_source()) reads_channel_ = false;
  start_is_retained_ |= index_.generation() > 0;
  return is_valid;
}

void NumberedReader::on_link_down(Time now, LinkId link) {
  if (link == LinkId{} || (!fetcher_.awaits(link) && !index_.awaits(link))) return;
  if (fetcher_.awaits(link)) fetcher_.cancel();
  if (index_.awaits(link)) index_.pause();
  wake(now);
}

void NumberedReader::report_gap(std::uint64_t count, GapReason reason, Effects& fx) {
  const bool takes_any_start = !has_delivered_ && !is_live_ && queue_.from() <= 1 && !context_.compacted;
  if (reason == GapReason::expired && takes_any_start) return;
  if (reason == GapReason::lost) {
    fx.count(Counter::events_lost, count);
    fx.drop(DropReason::lost, context_.tag, {}, count);
  }
  GapNotice gap{context_.tag,   {}, {}, Seq{queue_.next()}, Seq{queue_.next() + count - 1}, reason,
                context_.order, id_};
  gap.by_number = true;
  // A uniform topic hides its numbers, so the gap names the events if they are known.
  if (!wire::is_total(context_.order) && queue_.knows_next())
    if (const auto key = buffer_.key_of(queue_.front().stream)) {
      gap.by_number = false;
      gap.publisher = key->publisher;
      gap.incarnation = key->incarnation;
      gap.first = queue_.front().first;
      gap.last = Seq{gap.first.raw() + count - 1};
    }
  fx.deliver(gap);
}

void NumberedReader::pass(std::uint64_t count) {
  buffer_.pass(queue_.front().stream, Seq{queue_.front().first.raw() + count - 1});
  queue_.pass(count);
}

void NumberedReader::skip_to_floor(Effects& fx) {
  if (!queue_.is_below(floor_)) return;
  const std::uint64_t floor = floor_.keep_from;
  report_gap(floor - queue_.next(), GapReason::expired, fx);
  while (!queue_.empty() && queue_.front().number < floor)
    pass(std::min<std::uint64_t>(queue_.front().count, floor - queue_.front().number));
  queue_.skip_to(floor_);
  start_is_retained_ = channel_start_.kind != PastKind::time;
}

// False: the numbers before the first known run may still be announced.
bool NumberedReader::skip_unannounced(Time now, Effects& fx) {
  if (queue_.empty()) return false;
  const bool has_expired = queue_.front().number <= index_.expired_below() ||
                           (!has_delivered_ && !start_is_retained_ &&
                            (has_read_ || queue_.runs().size() >= context_.config.runs_max));
  const bool has_waited =
      (has_unannounced_ && queue_.is_in_history()) || now - waits_since_ >= context_.config.give_up_after;
  if (!has_expired && !(has_read_ && has_waited && context_.is_unannounced(now, queue_.next()))) return false;
  has_unannounced_ |= !has_expired;
  report_gap(queue_.front().number - queue_.next(), has_expired ? GapReason::expired : GapReason::lost, fx);
  queue_.skip_to_front();
  return true;
}

// Members get some time to send the events to the replicas again, before the judge is asked.
bool NumberedReader::skip_lost(Time now, Effects& fx) {
  if (!(has_lost_ && fetcher_.was_denied()) && now - waits_since_ < context_.config.unsure_after)
    return false;
  // The judge would request a second copy of what a thin link is still bringing.
  const auto brings_answer = [&](const LinkInfo& link) {
    return fetcher_.awaits(link.id) && is_answer_arriving(context_.links, link.id);
  };
  if (!fetcher_.was_denied() && std::ranges::any_of(context_.links.all(), brings_answer)) return false;
  SeqRange lost = buffer_.missing_start(queue_.front());
  lost.last = context_.lost_upto(now, queue_.front().stream, lost);
  if (lost.last < lost.first) return false;
  report_gap(lost.count(), GapReason::lost, fx);
  pass(lost.count());
  has_delivered_ = has_lost_ = true;
  return true;
}

// Delivers the start of the first run, or a gap for it. False: its payload is missing.
bool NumberedReader::deliver_next(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                                  Effects& fx) {
  const NumberedRun run = queue_.front();
  const auto count_upto = [&](Seq last) { return SeqRange{run.first, std::min(run.last(), last)}.count(); };
  if (const Seq passed = buffer_.passed(run.stream); run.first <= passed) {  // under an earlier number
    if (wire::is_total(context_.order)) report_gap(count_upto(passed), GapReason::repeated, fx);
    pass(count_upto(passed));
    return true;
  }

  const PayloadBuffer::Entry* fetched = buffer_.find(run.stream, run.first);
  if (fetched && fetched->batch.empty()) {
    if (!fetched->is_filtered && queue_.is_below(floor_)) return false;
    report_gap(count_upto(fetched->last), fetched->is_filtered ? GapReason::not_for_you : GapReason::expired,
               fx);
    has_delivered_ |= fetched->is_filtered;
    pass(count_upto(fetched->last));
    return true;
  }

  Delivery out{.topic = context_.tag,
               .batch = fetched ? fetched->batch : EventRef{},
               .order = context_.order,
               .reader = id_,
               .number = run.number,
               .generation = run.generation};
  if (const auto index = fetched ? std::nullopt : streams.find(run.stream))
    cache.each(slot, *index, {run.first, run.first}, [&](const CachedBatch& cached) {
      out.batch = cached.bytes;
      out.hops = cached.hops;
      return false;
    });
  if (out.batch.empty()) return skip_lost(now, fx);
  const wire::BatchView batch = wire::view_of(out.batch.bytes());
  out.index = static_cast<std::uint16_t>(run.first.raw() - batch.first.raw());
  out.count = static_cast<std::uint16_t>(count_upto(batch.last()));
  pass(out.count);
  fx.deliver(std::move(out));
  has_delivered_ = true;
  return true;
}

void NumberedReader::fetch(Time now, const StreamSet& streams, Effects& fx) {
  if (const Time at = fetcher_.next_request_at(now); now < at) return wake(at);
  // The copy of a live event is probably on its way.
  const auto index = streams.find(queue_.front().stream);
  const bool has_arrived = index && streams[*index].accounted(queue_.front().first);
  if (has_read_ && !queue_.is_in_history() && !has_arrived && now >= eager_until_ &&
      now - waits_since_ < context_.config.hole_wait)
    return wake(waits_since_ + context_.config.hole_wait);
  wake(fetcher_.request(now, streams, buffer_max(), fx));
  if (fetcher_.reachable_replicas() < (channel_start_.minority ? 1 : context_.set.quorum()))
    waits_since_ = never;
}

// The reader of the channel resolves a start time, and reports a missing quorum.
void NumberedReader::fetch_numbers(Time now, Effects& fx) {
  if (has_read_ || (channel_start_.kind == PastKind::time && !has_delivered_) ||
      fetcher_.reachable_replicas() < context_.set.quorum())
    index_.pause();
  else if (has_room_)
    wake(index_.advance(now, budget_.allowance(), fx));
}

void NumberedReader::on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                                 Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  std::size_t delivered = 0;  // These bytes count until the subscription's queue has them.
  while (has_room_) {
    // A reader that has begun continues below the floor for as long as it has the events.
    if (!has_delivered_ || !queue_.knows_next()) skip_to_floor(fx);
    if (std::exchange(awaited_, queue_.next()) != queue_.next() || waits_since_ == never) {
      waits_since_ = now;
      fetcher_.on_progress();
    }
    if (!queue_.knows_next() && !skip_unannounced(now, fx)) {
      if (!queue_.empty()) wake(now + context_.config.again_after);
      break;
    }
    const std::size_t before = fx.deliveries().size();
    if (!deliver_next(now, slot, streams, cache, fx)) {
      skip_to_floor(fx);
      if (queue_.next() != awaited_) continue;
      fetch(now, streams, fx);
      break;
    }
    if (fx.deliveries().size() > before) delivered += fx.deliveries().back().batch.size();
    if (delivered >= buffer_max()) {  // The owner then says whether it has room for more.
      wake(now + std::chrono::milliseconds{1});
      break;
    }
  }
  fetch_numbers(now, fx);
  fetcher_.release_unused_budget();
  budget_.hold(delivered + buffer_.bytes() + queue_.shrink(ReadShare::bytes_least));
  if (delivered >= ReadShare::bytes_least && context_.config.budget) wake(now + PayloadFetcher::retry_after);
  if (is_live_ || !has_read_ || queue_.is_in_history()) return;
  is_live_ = true;
  fx.tell({TopicNotice::Kind::live, context_.tag, {}, 0, {}, id_});
}

void NumberedReader::check_invariants() const {
  queue_.check_invariants();
  buffer_.check_invariants();
  BOATO_CHECK(queue_.empty() || !has_room_ || due_ != never);
}

}  // namespace boato
