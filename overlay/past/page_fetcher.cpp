// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/page_fetcher.hpp"

#include <array>

namespace boato {

void PageFetcher::begin_scan(LinkId replica, std::uint64_t offset) {
  if (scanned_ || offset == 0) return;
  scanned_ = replica;
  scan_offset_ = offset;
  positions_.defer_requests();
}

void PageFetcher::end_scan(Time now) {
  if (std::exchange(scan_offset_, 0) > 0) positions_.resume_requests(now);
}

void PageFetcher::request(Time now, Effects& fx) {
  constexpr unsigned scan_timeouts_max = 3;
  if (request_) {
    if (is_receiving()) request_->timeout_at = now + timer_.timeout(request_->link);
    if (now < request_->timeout_at) return reader_.wake(request_->timeout_at);
    asks_all_until_ = now + reader_.config.unsure_after;
    timer_.on_timeout(request_->link);
    if (++timeouts_ >= scan_timeouts_max && request_->is_scan) end_scan(now);
    request_.reset();
  }
  if (scanned_ && replicas_.is_far(*scanned_)) end_scan(now);
  std::array<std::byte, spans_part_bytes> buffer;
  SpanWriter spans{buffer};
  const Time retry_at = now + reader_.rng.jitter(reader_.config.again_after);
  add_due_holes(now, retry_at, spans);
  const bool is_scan = spans.empty();
  if (is_scan && scan_offset_ == 0) return;
  const std::optional<LinkId> link = is_scan ? scanned_ : replicas_.pick(now >= asks_all_until_);
  if (!link) return reader_.wake(now + ReaderState::poll_interval);
  timer_.on_request(now, *link);
  match_.on_request(spans.written());
  request_ = Request{*link, now + timer_.timeout(*link), retry_at, is_scan};
  reader_.wake(request_->timeout_at);
  window_.send(now, *link,
               {reader_.tag, reader_.id.raw(), is_scan ? scan_offset_ : 0, spans.written(), reader_.where},
               fx);
  fx.count(Counter::pulls_sent);
}

void PageFetcher::add_due_holes(Time now, Time retry_at, SpanWriter& spans) {
  std::size_t count = 0;
  for (ReadPosition* position : positions_.next_holes(now)) {
    if (!position->needs_events()) continue;
    if (position->request_at > now || count >= reader_.config.spans_max) {
      reader_.wake(std::max(position->request_at, now + ReaderState::next_turn));
      continue;
    }
    const StreamKey& key = position->key;
    Seq upto = output_.unbuffered_upto(*position, positions_.hole_end(*position));
    if (output_.has_overflowed()) upto = position->ahead.limit(position->done, upto);
    if (!spans.add({key.publisher, key.incarnation, position->done, upto})) return;
    ++count;
    if (now - position->missing_since > 2 * reader_.config.unsure_after)
      asks_all_until_ = now + reader_.config.again_after;
    position->request_at = retry_at;
    reader_.wake(retry_at);
  }
}

// An answer to a request for holes has the events of a stream in their order, so it shows the later holes
// too.
void PageFetcher::note_later_events(ReadPosition& position, SeqRange events) {
  position.note_later_event(events.first);
  position.was_passed_over = true;
  if (position.done < position.searched && request_ && !request_->is_scan && events.first <= events.last)
    later_holes_.on_seen(position.tag, events);
}

Seq PageFetcher::judge_known_holes(Time now, const ReadPosition& position) {
  Seq lost;
  // A wait limit and a minority read give verdicts without denials, so each hole needs its own wait.
  if (reader_.has_wait_limit || reader_.start.minority) return lost;
  for (const SeqRange& hole : later_holes_.after(position.tag, position.done)) {
    if (hole.first > position.searched) break;
    const Seq verdict = reader_.lost_upto(now, position.tag, hole);
    // The verdict may be old, so a replica's latest answer must lack the events too.
    if (hole.first == next(position.done) && position.was_passed_over)
      lost = std::min(verdict, positions_.hole_end(position));
  }
  return lost;
}

Seq PageFetcher::judge_hole(Time now, const ReadPosition& position, bool is_absent_everywhere) {
  const Duration waited = now - position.missing_since;
  const bool is_final = position.done < position.searched || is_absent_everywhere;
  // The judge requests the events from every replica, which would multiply the load of a slow transfer.
  const bool is_suspect = position.was_withheld || waited >= reader_.config.give_up_after;
  if (waited < reader_.config.again_after ||
      !(is_final || (is_suspect && reader_.has_searched(now, position.missing_since))))
    return {};
  return reader_.lost_upto(now, position.tag, {next(position.done), positions_.hole_end(position)});
}

void PageFetcher::skip_lost(Time now, Effects& fx) {
  if (is_receiving()) return;
  later_holes_.forget_passed([&](StreamTag stream) { return positions_.find(stream)->done; });
  // The answers of all replicas lead to a verdict sooner.
  const Duration patience =
      reader_.config.unsure_after * (replicas_.reachable() == reader_.set.size() ? 3 : 1);
  for (ReadPosition* position : positions_.next_holes(now)) {
    if (!position->needs_events()) continue;
    const Seq done = position->done;
    const std::size_t lacking = position->is_behind() ? position->absent_at.count() : 0;
    // No event from a hole that a quorum lacks was acknowledged, so the reader need not have it to be live.
    if (!reader_.is_bounded && lacking >= reader_.set.quorum() && now - position->missing_since >= patience)
      positions_.end_history(*position);
    Seq lost = judge_known_holes(now, *position);
    if (lost <= done) lost = judge_hole(now, *position, lacking == reader_.set.size());
    if (lost <= done) continue;
    if (done >= position->searched) position->searched = position->known;
    fx.count(Counter::events_lost, lost.raw() - done.raw());
    fx.drop(DropReason::lost, reader_.tag, position->key.publisher, lost.raw() - done.raw());
    output_.report_gap(now, *position, lost, GapReason::lost, fx);
  }
}

void PageFetcher::on_part(Time now, LinkId from, const wire::PastGive& part, bool is_empty) {
  timer_.on_part(now, from);
  if (!request_ || request_->link != from) return;
  window_.on_part(now, part);
  request_->timeout_at = now + timer_.timeout(from);
  request_->is_answer_empty = request_->is_answer_empty && is_empty;
}

void PageFetcher::expire(Time now, ReadPosition& position, Seq upto, Effects& fx) {
  if (upto > position.done) output_.report_gap(now, position, upto, GapReason::expired, fx);
}

void PageFetcher::on_late_start(Time now, const PeerId& replica, const StreamSpan& span, Effects& fx) {
  ReadPosition* position = positions_.find(StreamKey{span.publisher, span.incarnation});
  if (!position) return;
  asks_all_until_ = now + reader_.config.unsure_after;
  expire(now, *position, claims_.on_started_after(replica, position->tag, span.upto), fx);
}

void PageFetcher::on_omitted(Time now, const StreamSpan& span, bool is_filtered, Effects& fx) {
  const StreamKey key{span.publisher, span.incarnation};
  ReadPosition* position = positions_.find(key);
  if (!position && is_filtered && !reader_.is_bounded) position = positions_.add(now, key);
  if (!position || positions_.clamp(*position, span.upto) <= position->done) return;
  if (span.from <= position->done)
    return output_.report_gap(now, *position, span.upto,
                              is_filtered ? GapReason::not_for_you : GapReason::expired, fx);
  note_later_events(*position, {next(span.from), span.upto});
  if (is_filtered) positions_.request(now, *position, span.upto);
}

void PageFetcher::on_batch(Time now, LinkId from, const wire::BatchView& batch, const EventRef& bytes,
                           Effects& fx) {
  const StreamKey key{batch.publisher, batch.incarnation};
  ReadPosition* position = positions_.find(key);
  if (request_ && request_->link == from) match_.on_batch(batch);
  if (!position && reader_.is_bounded) return;
  if (!position) position = positions_.add(now, key);  // The stream is newer than the reader.
  if (!position) return fx.drop(DropReason::streams_full, reader_.tag, key.publisher, batch.count);
  if (positions_.clamp(*position, batch.last()) <= position->done) return;
  fx.count(Counter::events_pulled, batch.count);
  if (output_.try_deliver(now, *position, batch, bytes, 0, fx)) return claims_.forget(position->tag);
  if (batch.first > next(position->done)) note_later_events(*position, {batch.first, batch.last()});
  output_.buffer(*position, batch.first, bytes, 0);
  positions_.request(now, *position, batch.last());
}

// An empty answer may refer to an earlier request that ReadAhead had shortened.
bool PageFetcher::may_be_repeat(const wire::PastGive& last) {
  if (request_->is_scan) return (last.flags & wire::past_more) != 0 && last.place <= scan_offset_;
  return match_.take_mismatch() || (request_->is_answer_empty && output_.has_overflowed());
}

void PageFetcher::on_answer_end(Time now, const LinkInfo& from, const wire::PastGive& last, Effects& fx) {
  const bool is_awaited = request_ && request_->link == from.id;
  if (is_awaited && may_be_repeat(last) && timer_.take_repeat(from.id)) return;
  timer_.on_answer(now, from.id);
  if (!is_awaited) return;
  const Request answered = *std::exchange(request_, std::nullopt);
  const bool has_more = (last.flags & wire::past_more) != 0;
  timeouts_ = 0;
  if (answered.is_scan) {
    if (scan_offset_ > 0) scan_offset_ = std::max(scan_offset_, last.place);
    if (!has_more) end_scan(now);
  } else if (answered.is_answer_empty) {
    asks_all_until_ = now + reader_.config.unsure_after;
  }
  // What did not fit into the answer is requested at once. What the replica lacks is requested later.
  for (ReadPosition* position : positions_.next_holes(now)) {
    if (position->request_at != answered.retry_at) continue;
    // An answer about the start of a hole does not show that the replica lacks the rest.
    if (!has_more && position->needs_events() && position->ahead.lift(position->done)) {
      position->request_at = now;
      continue;
    }
    const Duration backoff = std::clamp((now - position->missing_since) / 8, reader_.config.hole_wait,
                                        2 * reader_.config.unsure_after);
    position->request_at = has_more ? now : now + backoff;
    position->was_withheld |= !has_more && position->needs_events();
    position->absent_at[*reader_.set.index_of(from.peer)] = (last.flags & wire::past_absent) != 0;
    if (!has_more && position->needs_events())
      expire(now, *position, claims_.on_lacking(from.peer, position->tag), fx);
  }
  reader_.wake(now);
}

void PageFetcher::on_link_down(Time now, LinkId link) {
  if (request_ && request_->link == link) request_.reset();
  if (scanned_ != link) return;
  scanned_.reset();
  end_scan(now);
}

void PageFetcher::on_replicas_changed(Time now) {
  for (auto& [key, position] : positions_.all()) position.absent_at.reset();
  scanned_.reset();
  request_.reset();
  timeouts_ = 0;
  end_scan(now);
}

}  // namespace boato
