// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/reader.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/effects/unknown_loss.hpp"
#include "overlay/past/given_batch.hpp"
#include "overlay/past/page_fetcher.hpp"
#include "overlay/past/start_resolver.hpp"

namespace boato {

struct PastReader::Parts {
  explicit Parts(ReaderState initial) : state{std::move(initial)} {}

  ReaderState state;
  ReplicaPicker replicas{state};
  ReadPositions positions{state};
  CauseTracker causes{state, positions};
  ReaderOutput output{state, positions, causes};
  LastValueFetcher values{state, positions, replicas};
  PageFetcher pages{state, positions, replicas, output};
  StartResolver starts{state, positions, replicas, causes, output, values};
  std::vector<StreamSpan> spans;  // Those of the current message.
};

PastReader::PastReader(const Context& context, ReaderId id, PastStart start, Rng rng)
    : parts_{std::make_unique<Parts>(ReaderState{context, id, std::move(start), rng})},
      state_{parts_->state} {}
PastReader::PastReader(PastReader&& other) noexcept = default;
PastReader::~PastReader() = default;

void PastReader::go_on_behind(std::span<const StreamSpan> taken) {
  BOATO_CHECK(!begun());
  state_.is_resumed = true;
  for (const StreamSpan& span : taken)
    parts_->positions.add(Time{}, {span.publisher, span.incarnation}, span.upto);
}

void PastReader::read_only(std::span<const StreamSpan> spans) {
  BOATO_CHECK(!begun());
  state_.is_resumed = state_.is_bounded = true;
  for (const StreamSpan& span : spans)
    if (ReadPosition* position = parts_->positions.add(Time{}, {span.publisher, span.incarnation}, span.from))
      parts_->positions.extend_history(*position, span.upto);
}

void PastReader::begin(Time now, const StreamSet& known) {
  state_.has_begun = true;
  state_.began_at = now;
  parts_->positions.begin(now, known);
}

void PastReader::set_room(Time now, bool room) {
  if (std::exchange(state_.has_room, room) == room) return;
  if (!room) return parts_->pages.on_backpressure();
  parts_->positions.restart_waits(now);
  state_.wake(now);
}

void PastReader::on_live(Time now, const wire::BatchView& batch, const EventRef& bytes, std::uint8_t hops,
                         Effects& fx, std::optional<SeqRange> filtered) {
  if (!begun()) return;
  ReadPositions& positions = parts_->positions;
  const StreamKey key{batch.publisher, batch.incarnation};
  ReadPosition* position = positions.find(key);
  if (!position && (state_.is_bounded || parts_->starts.postpone(batch))) return;
  if (!position) position = positions.add(now, key);
  if (!position) return report_stream_limit(batch, fx);
  if (positions.clamp(*position, batch.last()) <= position->done) return;
  if (const SeqRange hole{next(position->done), Seq{batch.first.raw() - 1}}; hole.first < batch.first) {
    // A reader that has delivered all received events lacks only filtered ones. That does not hold before its
    // first event, because the topic may have started later than the reader.
    const bool is_current = position->done > position->start && position->known == position->done;
    if (filtered && filtered->holds(hole.first) && !state_.is_bounded && state_.has_room && is_current)
      parts_->output.report_gap(now, *position, hole.last, GapReason::not_for_you, fx);
    else if (BOATO_MUTANT(407))  // skips the hole between the history and the live events
      positions.advance(now, *position, hole.last);
  }
  if (state_.has_room && parts_->output.try_deliver(now, *position, batch, bytes, hops, fx))
    return finish_step(now, fx);
  parts_->output.buffer(*position, batch.first, bytes, hops);
  positions.learn(now, *position, batch.last());
}

void PastReader::on_missed(Time now, StreamTag stream, Seq upto, Effects& fx) {
  if (state_.is_bounded) return;
  for (auto& [key, position] : parts_->positions.all())
    if (position.tag == stream) return parts_->positions.learn(now, position, upto);
  report_unknown_loss(fx);
}

void PastReader::report_unknown_loss(Effects& fx) const {
  if (live() && !state_.is_bounded)
    UnknownLoss{LossCause::publisher_gone, state_.tag, state_.self.wall_us(state_.began_at), id()}.report(fx);
}

void PastReader::report_stream_limit(const wire::BatchView& batch, Effects& fx) const {
  if (!state_.inside)
    fx.tell({TopicNotice::Kind::reader_limit, state_.tag, batch.publisher, 0,
             "events are dropped: a history or durable subscription can read at most " +
                 std::to_string(state_.config.streams_max) + " streams",
             id()});
  fx.drop(DropReason::streams_full, state_.tag, batch.publisher, batch.count);
}

void PastReader::on_log_end(const PeerId& replica, std::uint64_t number) {
  if (const auto index = state_.set.index_of(replica)) parts_->starts.on_log_end(*index, number);
}

void PastReader::on_known_number(Time now, std::uint64_t number) {
  if (!live() && parts_->starts.on_known_number(number)) state_.wake(now);
}

void PastReader::retry_lost(Time now) {
  if (now - state_.lost_at >= state_.config.unsure_after) parts_->positions.retry_lost(now);
}

bool PastReader::on(Time now, const LinkInfo& from, const wire::PastTell& tell, Effects& fx) {
  const auto replica = state_.set.index_of(from.peer);
  if (!replica || !parts_->starts.awaits(now, *replica)) return true;
  if (!read_spans(tell.spans, parts_->spans)) return false;
  if (parts_->starts.is_unanswered() && !state_.is_resumed) parts_->pages.begin_scan(from.id, tell.place);
  parts_->starts.on_answer(now, *replica, parts_->spans, tell.more, fx);
  finish_step(now, fx);
  return true;
}

bool PastReader::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                    Effects& fx) {
  if (!state_.set.has(from.peer) || !begun()) return true;
  if (!read_spans(give.spans, parts_->spans)) return false;
  parts_->pages.on_part(now, from.id, give, body.size() == 0 && parts_->spans.empty());
  const bool is_value = (give.flags & wire::past_value) != 0;
  const bool is_filtered = (give.flags & wire::past_passed) != 0;
  if (is_filtered && where().empty()) return false;
  for (const StreamSpan& span : parts_->spans) {
    if (is_value)
      parts_->values.on_destroyed(span, fx);
    else if (state_.replicas_start_late && precedes_replica(give))
      parts_->pages.on_late_start(now, from.peer, span, fx);
    else
      parts_->pages.on_omitted(now, span, is_filtered, fx);
  }
  if (body.size() > 0) {
    const auto batch = parse_given_batch(state_.self, state_.topic, state_.signing, from, give, body, fx);
    if (!batch) return false;
    if (is_value)
      parts_->values.on_value(*batch, body, give.place, fx);
    else
      parts_->pages.on_batch(now, from.id, *batch, body, fx);
  }
  if ((give.flags & wire::past_last) != 0) {
    if (is_value)
      parts_->values.on_answer_end(now, from.id, (give.flags & wire::past_more) != 0);
    else
      parts_->pages.on_answer_end(now, from, give, fx);
  }
  finish_step(now, fx);
  return true;
}

void PastReader::on_link_down(Time now, LinkId link) {
  if (link == LinkId{}) return;
  parts_->values.on_link_down(link);
  parts_->pages.on_link_down(now, link);
  state_.wake(now);
}

void PastReader::ask_anew(Time now) {
  parts_->starts.on_replicas_changed();
  parts_->values.on_replicas_changed();
  parts_->pages.on_replicas_changed(now);
  state_.wake(now);
}

void PastReader::on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                             Effects& fx) {
  if (state_.due > now) return;
  state_.due = never;
  if (!begun()) return;
  parts_->starts.on_deadline(now, fx);
  parts_->causes.skip_lost(now, fx);
  parts_->starts.request(now, fx);
  std::size_t delivered = 0;
  if (state_.has_room && parts_->starts.has_positions()) {
    parts_->values.request(now, fx);
    delivered = parts_->output.deliver_cached(now, slot, streams, cache, fx);
    parts_->pages.skip_lost(now, fx);
    parts_->pages.request(now, fx);
  }
  parts_->pages.release_unused_budget();
  parts_->output.charge_budget(now, delivered);
  finish_step(now, fx);
}

void PastReader::finish_step(Time now, Effects& fx) {
  parts_->output.deliver_buffered(now, fx);
  if (live() || parts_->positions.is_behind() || !parts_->starts.is_complete(now) ||
      !parts_->values.is_done())
    return;
  parts_->pages.end_scan(now);
  state_.is_live = true;
  parts_->values.on_live();
  if (!state_.inside) fx.tell({TopicNotice::Kind::live, state_.tag, {}, 0, {}, id()});
}

bool PastReader::knows_starts() const { return parts_->starts.has_quorum(); }

std::vector<StreamSpan> PastReader::starts() const {
  std::vector<StreamSpan> spans;
  for (const auto& [key, position] : parts_->positions.all())
    if (position.start > Seq{}) spans.push_back({key.publisher, key.incarnation, {}, position.start});
  return spans;
}

std::uint64_t PastReader::behind() const {
  std::uint64_t events = 0;
  for (const auto& [key, position] : parts_->positions.all())
    events += position.known.raw() - position.done.raw();
  return events;
}

void PastReader::check_invariants() const {
  parts_->positions.check_invariants();
  parts_->causes.check_invariants();
}

}  // namespace boato
