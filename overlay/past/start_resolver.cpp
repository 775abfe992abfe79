// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/start_resolver.hpp"

#include <utility>

namespace boato {

std::size_t StartResolver::answers() const {
  return static_cast<std::size_t>(std::ranges::count_if(queries_, &Query::is_answered));
}

bool StartResolver::lacks_streams(Time now) const {
  return positions_.wants_unlisted() || causes_.needs_stream_list(now);
}

// A publisher gets its receipt before the replicas have stored the announcement. The logs of a quorum have
// the number by then, so one log in every quorum has it.
bool StartResolver::lacks_numbers() const {
  const auto is_covered = [&](const Query& query) {
    return query.is_answered && query.log_end <= known_number_;
  };
  return !reader_.is_live && has_quorum() &&
         std::cmp_less(std::ranges::count_if(queries_, is_covered), replicas_.quorum());
}

void StartResolver::on_log_end(std::size_t replica, std::uint64_t number) {
  Query& query = queries_[replica];
  if (!query.is_answered || lacks_numbers())
    query.log_end = query.is_answered ? std::min(query.log_end, number) : number;
}

bool StartResolver::on_known_number(std::uint64_t number) {
  const bool has_waited = lacks_numbers();
  known_number_ = number;
  return has_waited && !lacks_numbers();
}

bool StartResolver::awaits(Time now, std::size_t replica) const {
  return reader_.has_begun && !reader_.is_bounded &&
         (!queries_[replica].is_answered || lacks_streams(now) || lacks_numbers());
}

bool StartResolver::is_complete(Time now) const {
  // A stream that no quorum names has no acknowledged event. It delays `live` only briefly.
  const bool awaits_unlisted =
      positions_.wants_unlisted() && now - reader_.began_at < 2 * reader_.config.again_after;
  return !awaits_unlisted && postponed_.empty() && has_quorum() && !lacks_numbers();
}

void StartResolver::request(Time now, Effects& fx) {
  if (reader_.is_bounded || (has_quorum() && !lacks_streams(now) && !lacks_numbers())) return;
  const bool is_overdue = has_quorum() && now - reader_.began_at >= reader_.config.give_up_after;
  // Only the tags of these streams are known. The LossJudge has found that no replica has them.
  if (const std::size_t lost = is_overdue ? positions_.forget_unlisted(now) : 0; lost > 0) {
    fx.count(Counter::events_lost, lost);
    fx.drop(DropReason::lost, reader_.tag, {}, lost);
  }
  const Duration interval = is_overdue && !causes_.needs_stream_list(now) ? 2 * reader_.config.unsure_after
                                                                          : reader_.config.again_after;
  PastKind kind = reader_.is_resumed ? PastKind::beginning : reader_.start.kind;
  if (kind == PastKind::last) kind = PastKind::now;
  reader_.wake(now + ReaderState::poll_interval);
  for (std::size_t i = 0; i < reader_.set.size(); ++i) {
    const auto link = replicas_.link_to(reader_.set.voters()[i]);
    if (!link || queries_[i].repeat_at > now || !awaits(now, i)) continue;
    queries_[i].repeat_at = now + reader_.rng.jitter(interval);
    fx.send(*link, Flow::control,
            wire::PastAsk{
                reader_.tag, reader_.id.raw(), static_cast<std::uint8_t>(kind), reader_.start.value, {}});
  }
}

void StartResolver::on_answer(Time now, std::size_t replica, std::span<const StreamSpan> spans, bool has_more,
                              Effects& fx) {
  if (has_merged_ || reader_.is_resumed ||
      (reader_.start.kind == PastKind::beginning && !reader_.replicas_start_late))
    apply(now, spans, fx);
  else
    unmerged_.add(reader_.set.voters()[replica], spans, !has_more);
  if (has_more)
    queries_[replica].repeat_at = now + reader_.config.again_after;
  else
    queries_[replica].is_answered = true;
  merge(now, fx);
  had_quorum_ = had_quorum_ || has_quorum();
  reader_.is_listed = had_quorum_;
  add_postponed(now);
  reader_.wake(now);
}

void StartResolver::on_deadline(Time now, Effects& fx) {
  merge(now, fx);
  add_postponed(now);
}

void StartResolver::on_replicas_changed() {
  has_former_answer_ = has_former_answer_ || (answers() > 0 && unmerged_.empty());
  unmerged_.clear();
  queries_ = {};
}

// A replica resolves the start position when it answers. A late answer must not skip the first events of a
// stream that has begun since the earlier answers.
bool StartResolver::is_owed_whole(const StreamKey& key) const {
  if (reader_.is_resumed) return true;
  return had_quorum_ && !positions_.is_unlisted(reader_.tag_of(key));
}

void StartResolver::apply(Time now, std::span<const StreamSpan> spans, Effects& fx) {
  const bool reports_expiry = reader_.is_resumed && is_unanswered();
  // A late replica may still list an expired stream that the quorum has forgotten. That is no gap.
  const bool ignores_expired =
      !reader_.is_resumed && reader_.start.kind == PastKind::beginning && !lacks_streams(now);
  for (const StreamSpan& span : spans) {
    const StreamKey key{span.publisher, span.incarnation};
    ReadPosition* position = positions_.find(key);
    if (!position && ignores_expired && span.from == span.upto && is_owed_whole(key)) continue;
    if (!position) position = positions_.add(now, key, is_owed_whole(key) ? Seq{} : span.from);
    if (!position) {
      fx.drop(DropReason::streams_full, reader_.tag, span.publisher);
      continue;
    }
    if (reports_expiry && position->done < span.from)
      output_.report_gap(now, *position, span.from, GapReason::expired, fx);
    positions_.extend_history(*position, span.upto);
    positions_.learn(now, *position, span.upto);
  }
}

// A minority may lag, and would name a start that is too early. Only a start at a number that it has reached
// is certain.
void StartResolver::merge(Time now, Effects& fx) {
  if (unmerged_.empty() || answers() == 0 || answers() < std::min(replicas_.quorum(), replicas_.reachable()))
    return;
  const PastStart& start = reader_.start;
  // Any one of such replicas may be the only one with the oldest events. One without a link may be
  // connecting.
  const Duration patience =
      answers() < replicas_.reachable() ? reader_.config.unsure_after : reader_.config.again_after;
  if (reader_.replicas_start_late && answers() < reader_.set.size() && now - reader_.began_at < patience)
    return reader_.wake(now + ReaderState::poll_interval);
  const auto [furthest, spans] =
      unmerged_.merge(start.kind, {reader_.self.id, reader_.self.incarnation}, reader_.replicas_start_late);
  const auto ends_before_start = [&](const StreamSpan& span) { return next(span.upto) < Seq{start.value}; };
  if (answers() < replicas_.quorum() && start.kind != PastKind::beginning &&
      (start.kind != PastKind::number || std::ranges::any_of(spans, ends_before_start)))
    return;
  unmerged_.clear();
  values_.prefer(furthest);
  apply(now, spans, fx);
  has_merged_ = true;
}

bool StartResolver::takes_unknown_for_new() const {
  const bool reads_all = reader_.is_resumed || reader_.start.kind == PastKind::beginning;
  return unmerged_.empty() && answers() > 0 && (reads_all || had_quorum_ || answers() >= replicas_.quorum());
}

bool StartResolver::postpone(const wire::BatchView& batch) {
  if (takes_unknown_for_new()) return false;
  const auto same = std::ranges::find_if(postponed_, [&](const StreamSpan& span) {
    return span.publisher == batch.publisher && span.incarnation == batch.incarnation;
  });
  if (same != postponed_.end())
    same->upto = std::max(same->upto, batch.last());
  else if (postponed_.size() < reader_.config.streams_max)
    postponed_.push_back({batch.publisher, batch.incarnation, {}, batch.last()});
  return true;
}

void StartResolver::add_postponed(Time now) {
  const bool adds_all = takes_unknown_for_new();
  std::erase_if(postponed_, [&](const StreamSpan& span) {
    const StreamKey key{span.publisher, span.incarnation};
    ReadPosition* position = positions_.find(key);
    if (!position && adds_all) position = positions_.add(now, key);
    if (position) positions_.learn(now, *position, span.upto);
    return position != nullptr || adds_all;
  });
  // The events of an unlisted stream are on their way to the replicas, or in this peer's cache.
  if (has_quorum()) positions_.add_unlisted(now);
}

}  // namespace boato
