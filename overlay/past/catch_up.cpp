// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/catch_up.hpp"

#include "overlay/past/spans.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/event_messages.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

// The caller asks the LossJudge about stubborn holes at each deadline, which keeps its inquiries open.
constexpr Duration catch_up_review = std::chrono::seconds{10};

constexpr Duration catch_up_retry = std::chrono::seconds{1},
                   catch_up_poll_least = std::chrono::milliseconds{5};
constexpr std::size_t catch_up_spans_max = spans_part_bytes / span_bytes_max, catch_up_pulls_max = 16;
constexpr std::uint64_t catch_up_pulled_max = 4096;  // events of one PULL
// Repair closes a smaller hole with a request or two.
constexpr std::uint64_t catch_up_hole_least = 1024;
constexpr std::uint32_t repair_attempts_max = 8;

std::uint64_t count_events(std::span<const SeqRange> runs) {
  std::uint64_t sum = 0;
  for (const SeqRange& run : runs) sum += run.count();
  return sum;
}

}  // namespace

bool CatchUp::Need::is_lacked_by(const PeerId& source, Seq last) const {
  const auto at = lacks.find(source);
  return at != lacks.end() && at->second.upto >= last;
}

Seq CatchUp::Need::denied_by(const PeerId& source) const {
  const auto at = lacks.find(source);
  return at != lacks.end() && at->second.is_proven ? at->second.upto : Seq{};
}

void CatchUp::Need::postpone(Time now) {
  ++tries;
  due = now + catch_up_retry * (tries <= 10 ? 1 : tries <= 16 || is_refused ? 10 : 120);
}

// --- What is needed.

CatchUp::Need& CatchUp::need_of(Time now, StreamTag stream, Seq upto) {
  if (needs_.empty()) progress_at_ = now;
  const auto [at, is_new] = needs_.try_emplace(stream);
  Need& need = at->second;
  if (is_new) need.due = now;
  if (upto > need.upto && !need.is_refused) need.due = std::min(need.due, now + catch_up_retry);
  need.upto = std::max(need.upto, upto);
  due_ = std::min(due_, std::max(need.due, now + catch_up_poll_least));
  // The long wait for a silent source must not delay other events.
  if (is_new && request_ && sources_.is_silent(request_->source)) abandon_request(now);
  return need;
}

void CatchUp::want(Time now, StreamTag stream, const StreamKey& key, Seq upto) {
  if (upto > context_.log.stored_upto(stream) && context_.log.add_stream(stream, key))
    need_of(now, stream, upto);
}

void CatchUp::on_unstored(Time now, StreamTag stream, Seq upto, bool is_refused) {
  if (upto == Seq{} && !wants(stream)) return;
  if (is_refused && !std::exchange(needs_[stream].is_refused, true)) needs_[stream].postpone(now);
  need_of(now, stream, upto).lacks.clear();
  if (is_refused) place_ = 0;
}

void CatchUp::on_damage(Time now, StreamTag stream, std::vector<SeqRange> damaged) {
  if (!context_.log.kept().find(stream)) return;
  const Seq last = damaged.empty() ? Seq{} : damaged.back().last;
  context_.log.on_damage(stream, std::move(damaged));
  Need& need = need_of(now, stream, last);
  need.lacks.clear();
  need.tries = 0;
  due_ = need.due = now;
  if (request_) request_->unserved.erase(stream);
  judge_damage(stream, need);
}

void CatchUp::on_floor(Time now, StreamTag stream, Seq floor) {
  const KeptStream* kept = context_.log.kept().find(stream);
  if (!kept || floor <= std::max(kept->stored.frontier(), kept->expiring)) return;
  Need& need = need_of(now, stream, floor);
  if (context_.has_values)
    need.last_values = {need.last_values ? need.last_values->first : next(kept->stored.frontier()), floor};
  context_.log.on_expired(stream, floor, context_.journal);
  if (request_) request_->unserved.erase(stream);
}

bool CatchUp::takes_over(Time now, StreamTag stream, SeqRange events, std::uint32_t attempts) {
  const KeptStream* kept = context_.log.kept().find(stream);
  if (!context_.reads_history || !kept || events.first > events.last ||
      (!wants(stream) && events.count() < catch_up_hole_least && attempts <= repair_attempts_max))
    return false;
  // Subscribers that are ahead of the store must not wait for it.
  const std::vector<SeqRange> runs = Holder::missing(*kept, {Seq{1}, events.last});
  if (runs.empty() || runs.front().first != events.first) return false;
  need_of(now, stream, events.last);
  return now - progress_at_ < catch_up_retry;
}

// Damage that no replica could repair is requested last, or it would hide the rest.
std::vector<SeqRange> CatchUp::runs_of(StreamTag stream, const Need& need) const {
  const KeptStream& kept = stored(stream);
  std::vector<SeqRange> runs = Holder::missing(kept, {Seq{1}, need.upto});
  if (runs.size() >= catch_up_spans_max / 2 && runs.back().last > kept.destroyed_upto)
    std::erase_if(runs, [&](SeqRange run) { return kept.destroyed_from(run.first) >= run.last; });
  if (need.last_values) runs.insert(runs.begin(), *need.last_values);
  return runs;
}

bool CatchUp::is_met(StreamTag stream, const Need& need) const {
  const KeptStream* kept = context_.log.kept().find(stream);
  return !kept || (kept->stored.frontier() >= need.upto && kept->damaged.empty() && !need.last_values);
}

// --- Requests.

bool CatchUp::take_cached(Time now, StreamTag stream, std::span<const SeqRange> runs, Effects& fx) {
  const auto index = context_.streams.find(stream);
  const std::size_t writing = stored(stream).in_flight.size();
  context_.log.retry_unstored(now, stream, context_.journal);
  // Events above the first hole could be refused again.
  Seq wanted = runs.front().first;
  if (index)
    context_.cache.each(context_.slot, *index, runs.front(), [&](const CachedBatch& cached) {
      if (cached.first > wanted || cached.trust != Trust::verified || !context_.journal.has_spare_room())
        return false;
      context_.log.keep(now, stream, wire::view_of(cached.bytes.bytes()), cached.bytes, context_.journal, fx);
      wanted = std::max(wanted, next(cached.last));
      return true;
    });
  if (stored(stream).in_flight.size() == writing) return false;
  progress_at_ = now;
  return true;
}

void CatchUp::pull(const LinkInfo& source, StreamTag stream, std::span<const SeqRange> runs,
                   Effects& fx) const {
  std::vector<SeqRange> asked;
  for (const SeqRange& run : runs)
    if (const std::uint64_t room = catch_up_pulled_max - count_events(asked);
        room > 0 && asked.size() < RangeSet::ranges_max)
      asked.push_back({run.first, Seq{run.first.raw() + std::min(run.count(), room) - 1}});
  std::array<std::byte, have_entry_bytes_max> buffer;
  HaveWriter writer{buffer};
  static_cast<void>(writer.add(stream, Seq{asked.front().first.raw() - 1}, asked));
  fx.send(source.id, Flow::control, wire::Pull{context_.tag, writer.written()});
  fx.count(Counter::pulls_sent);
}

// The sources take turns, and so do the needs. Without a look at the need, each could meet the same source
// for ever, and the replica would count as behind because the others have not denied its missing events.
const LinkInfo* CatchUp::choose_source(Time now, std::span<const LinkInfo* const> linked) const {
  if (linked.empty()) return nullptr;
  const auto due = std::ranges::find_if(needs_, [&](const auto& entry) { return entry.second.due <= now; });
  if (place_ > 0 || due == needs_.end()) return linked.front();
  const auto lacks = [&need = due->second](const LinkInfo* source) {
    return need.is_lacked_by(source->peer, need.upto);
  };
  if (!lacks(linked.front())) return linked.front();
  const auto untried = std::ranges::find_if(
      linked, [&](const LinkInfo* source) { return !lacks(source) && !sources_.is_late(source->peer); });
  return untried == linked.end() ? linked.front() : *untried;
}

void CatchUp::request(Time now, Effects& fx) {
  const std::vector<const LinkInfo*> linked = sources_.linked();
  const LinkInfo* source = choose_source(now, linked);
  if (place_ > 1 && (!source || source->id != place_at_)) place_ = 0;
  std::array<std::byte, spans_part_bytes> buffer;
  SpanWriter spans{buffer};
  std::map<StreamTag, Seq> asked;
  std::size_t room = context_.reads_history ? catch_up_spans_max / 2 : catch_up_pulls_max;
  for (auto& [stream, need] : needs_) {
    if (need.due > now || room == 0) continue;
    const KeptStream& kept = stored(stream);
    if (std::exchange(need.frontier, kept.stored.frontier()) != kept.stored.frontier()) need.tries = 0;
    need.is_refused = false;
    std::vector<SeqRange> runs = runs_of(stream, need);
    const std::uint64_t missing = count_events(runs);
    if (kept.in_flight.empty())
      need.repeats = std::exchange(need.missing, missing) == missing ? need.repeats + 1 : 0;
    if (need.is_stuck() && std::exchange(need.was_served, false)) {
      need.postpone(now);
      continue;
    }
    if (runs.empty() || (place_ == 0 && take_cached(now, stream, runs, fx))) continue;
    if (!source || !context_.reads_history) {
      if (source) pull(*linked[need.tries % linked.size()], stream, runs, fx);
      room -= source ? 1 : 0;
      need.postpone(now);
      continue;
    }
    const bool is_cut = runs.size() > catch_up_spans_max / 2;
    if (is_cut) runs.resize(catch_up_spans_max / 2);
    room -= std::min(room, runs.size());
    asked[stream] = is_cut ? runs.back().last : need.upto;
    for (const SeqRange& run : runs)
      spans.add({kept.key.publisher, kept.key.incarnation, Seq{run.first.raw() - 1}, run.last});
  }
  if (!source || asked.empty()) return;
  if (place_ > 0) {
    asked.clear();
    spans.clear();
  }
  place_at_ = source->id;
  reader_ = wire::catch_up_reader_first + (reader_ + 1) % wire::catch_up_readers;
  request_ = {source->id, source->peer, now, std::move(asked)};
  timer_.on_request(now, source->id);
  window_.send(now, source->id, {context_.tag, reader_, place_, spans.written(), {}}, fx);
  fx.count(Counter::pulls_sent);
}

void CatchUp::abandon_request(Time now) {
  sources_.on_silence(request_->source);
  timer_.on_timeout(request_->link);
  for (const auto& [stream, upto] : request_->unserved)
    if (const auto need = needs_.find(stream); need != needs_.end())
      need->second.postpone(now - catch_up_retry);
  request_.reset();
  if (place_ > 1) place_ = 0;
}

void CatchUp::on_links_changed(Time now) {
  if (needs_.empty()) return;
  if (!request_) sources_.forget();
  for (auto& [stream, need] : needs_) {
    need.due = std::min(need.due, now + catch_up_retry / 10);
    need.tries = std::min(need.tries, 5U);
  }
  due_ = std::min(due_, now + catch_up_poll_least);
}

void CatchUp::on_deadline(Time now, Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  std::erase_if(needs_, [&](const auto& entry) { return is_met(entry.first, entry.second); });
  if (needs_.empty() || context_.journal.failed()) {
    request_.reset();
    place_ = 0;
    return;
  }
  const auto answer_due = [&] {
    const LinkInfo* link = context_.links.find(request_->link);
    return link ? request_->heard_at + std::max(sources_.patience(*link), timer_.timeout(link->id)) : now;
  };
  if (request_ && is_answer_arriving(context_.links, request_->link)) request_->heard_at = now;
  if (request_ && answer_due() <= now) abandon_request(now);
  if (!context_.journal.has_spare_room())
    window_.on_backpressure();
  else if (!request_)
    request(now, fx);
  if (request_) {
    due_ = answer_due();
    return;
  }
  due_ = now + catch_up_review;
  for (const auto& [stream, need] : needs_) due_ = std::min(due_, need.due);
  // The other needs wait for the store.
  due_ = std::max(due_, now + std::clamp((now - progress_at_) / 4, catch_up_poll_least, catch_up_retry));
}

// --- Answers.

void CatchUp::note_served(Time now, StreamTag stream) {
  Need& need = needs_.at(stream);
  need.was_served = true;
  if (!need.is_stuck()) progress_at_ = now;
  if (!request_) return;
  request_->unserved.erase(stream);
  request_->has_helped = true;
}

void CatchUp::on_expired(Time now, const StreamSpan& span, bool is_floor) {
  const StreamTag stream =
      wire::stream_tag(*context_.self.crypto, context_.topic, span.publisher, span.incarnation);
  const auto need = needs_.find(stream);
  if (need == needs_.end() || !context_.log.kept().find(stream)) return;
  const SeqRange events{next(span.from), std::min(span.upto, need->second.upto)};
  // Release 0.3.0 sends nothing from below a floor.
  if (!is_floor && need->second.last_values && span.from < need->second.last_values->first)
    need->second.last_values.reset();
  if (events.first > events.last || Holder::missing(stored(stream), events).empty()) return;
  if (!is_floor && context_.has_values)
    context_.log.keep_expired(stream, events, context_.journal);
  else if (events.last > stored(stream).stored.frontier())
    on_floor(now, stream, events.last);
  else
    return;
  note_served(now, stream);
}

bool CatchUp::store(Time now, const LinkInfo& from, const EventRef& body, bool is_verified, Effects& fx) {
  const auto batch = wire::parse_batch(body.bytes(), wire::payload_bytes_limit);
  if (!batch || !wire::suits(*batch, context_.signing)) return false;
  const StreamTag stream =
      wire::stream_tag(*context_.self.crypto, context_.topic, batch->publisher, batch->incarnation);
  const SeqRange events{batch->first, batch->last()};
  const auto need = needs_.find(stream);
  if (need == needs_.end() || !context_.log.kept().find(stream)) return true;
  std::optional<SeqRange>& values = need->second.last_values;
  const bool is_value = values && values->holds(events.last) && place_ == 0;
  const bool is_missing = context_.log.lacks(stream, events);
  if ((is_value || is_missing) && !batch->is_unsigned() && !is_verified && from.peer != batch->publisher) {
    fx.count(Counter::signatures_checked);
    if (!wire::signature_holds(*context_.self.crypto, context_.self.network, context_.topic, *batch))
      return false;
  }
  if (is_value || is_missing) fx.count(Counter::events_pulled, batch->count);
  // Repair has got the batch first if it is being written.
  if (is_value || is_missing || stored(stream).in_hands(events)) note_served(now, stream);
  if (!is_value) {
    if (is_missing) {
      context_.log.keep(now, stream, *batch, body, context_.journal, fx);
      context_.log.note_copied(now, stream, events);
    }
  } else if (!context_.journal.has_room()) {
    request_.reset();  // The rest of the answer must not pass this value.
    due_ = now;
  } else if (request_ && request_->link == from.id) {
    context_.log.keep_last_value(stream, *batch, body, context_.journal);
    values->first = next(events.last);
    if (values->first > values->last) values.reset();
  }
  return true;
}

bool CatchUp::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                 Effects& fx) {
  std::vector<StreamSpan> expired;
  if (!read_spans(give.spans, expired) || (body.size() > 0 && !store(now, from, body, give.is_verified, fx)))
    return false;
  if ((give.flags & wire::past_last) != 0) timer_.on_answer(now, from.id);
  if (!request_ || request_->link != from.id) return true;
  request_->heard_at = now;
  if (give.reader != reader_) return true;
  window_.on_part(now, give);
  if (!body.empty()) ++request_->batches;
  for (const StreamSpan& span : expired) on_expired(now, span, (give.flags & wire::past_floor) != 0);
  if ((give.flags & wire::past_last) == 0) return true;
  end_request(now, from, give);
  due_ = now;
  on_deadline(now, fx);
  return true;
}

void CatchUp::end_request(Time now, const LinkInfo& from, const wire::PastGive& last) {
  const Request request = *std::exchange(request_, std::nullopt);
  // A full queue drops batches and may still pass the end. Such an answer does not show what the source
  // lacks.
  const bool has_more = (last.flags & wire::past_more) != 0 || (place_ == 0 && request.batches < last.place);
  if (place_ > 0) place_ = has_more && last.place > place_ ? last.place : 0;
  const bool goes_on = place_ > 0 || (request.has_helped && (has_more || request.unserved.empty()));
  sources_.on_answer(request.source, goes_on);
  if (goes_on) return;
  // Release 0.3.0 does not count its batches.
  const bool is_proven = (from.flags & wire::flag_denials) != 0 || (last.flags & wire::past_absent) != 0;
  const std::vector<const LinkInfo*> linked = sources_.linked();
  for (const auto& entry : request.unserved) {
    const auto at = needs_.find(entry.first);
    if (at == needs_.end() || !context_.log.kept().find(entry.first)) continue;
    Need& need = at->second;
    const bool is_news = !has_more && !need.is_lacked_by(request.source, entry.second);
    if (!has_more)
      need.lacks[request.source] = {entry.second, (last.flags & wire::past_damaged) != 0, is_proven};
    judge_damage(entry.first, need);
    const bool all_lack = std::ranges::all_of(linked, [&](const LinkInfo* source) {
      return need.is_lacked_by(source->peer, entry.second) || sources_.is_silent(source->peer);
    });
    if (all_lack) need.last_values.reset();
    if (all_lack || !is_news) need.postpone(now);
  }
}

// An unreachable replica may have the events.
void CatchUp::judge_damage(StreamTag stream, const Need& need) {
  Seq upto = need.upto;
  for (const PeerId& replica : context_.replicas.voters())
    if (replica != context_.self.id) upto = std::min(upto, need.denied_by(replica));
  context_.log.on_destroyed(stream, std::max(upto, stored(stream).destroyed_upto));
}

// --- Questions.

bool CatchUp::has_all_of(std::span<const PeerId> peers, StreamTag stream, Seq upto) const {
  const auto at = needs_.find(stream);
  if (at == needs_.end() || is_met(stream, at->second)) return true;
  const Need& need = at->second;
  const KeptStream& kept = stored(stream);
  if (need.last_values || kept.expiring > kept.stored.frontier()) return false;
  if (kept.stored.frontier() >= upto) return true;
  for (std::size_t i = 0; i < kept.in_flight.size(); ++i)
    if (kept.in_flight[i].first <= upto) return false;
  return std::ranges::all_of(peers, [&](const PeerId& peer) {
    return need.denied_by(peer) >= upto && !need.lacks.at(peer).may_end;
  });
}

std::map<StreamTag, SeqRange> CatchUp::stubborn_holes() const {
  std::map<StreamTag, SeqRange> holes;
  for (const auto& entry : needs_) {
    const Need& need = entry.second;
    if (need.tries < 3 || need.is_refused || is_met(entry.first, need)) continue;
    stored(entry.first).stored.each_hole({Seq{1}, need.upto}, [&](SeqRange hole) {
      holes.emplace(entry.first, hole).first->second.last = hole.last;
      return true;
    });
  }
  return holes;
}

CatchUp::Progress CatchUp::progress() const {
  Progress sum;
  // It is called often. A replica that lacks so many streams is behind in any case, and estimates the rest.
  constexpr std::size_t counted_holes_max = 1024;
  std::size_t holes = 0;
  const auto linked = needs_.empty() ? std::vector<const LinkInfo*>{} : sources_.linked();
  for (const auto& entry : needs_) {
    const Need& need = entry.second;
    if (holes >= counted_holes_max) {
      sum.missing += need.upto.raw() - std::min(need.upto, need.frontier).raw();
      continue;
    }
    if (is_met(entry.first, need)) continue;
    const KeptStream& kept = stored(entry.first);
    for (const SeqRange& run : kept.damaged)
      (kept.awaits_repair(run) ? sum.damaged : sum.destroyed) += run.count();
    const bool may_come = context_.reads_history
                              ? std::ranges::any_of(linked,
                                                    [&](const LinkInfo* source) {
                                                      return need.denied_by(source->peer) < need.upto &&
                                                             !sources_.is_silent(source->peer);
                                                    })
                              : need.tries < 2;
    if (may_come || need.is_refused)
      kept.stored.each_hole({Seq{1}, need.upto}, [&](SeqRange hole) {
        sum.missing += hole.count();
        ++holes;
        return true;
      });
  }
  return sum;
}

}  // namespace boato
