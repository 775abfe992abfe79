// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/payload_fetcher.hpp"

#include "overlay/past/given_batch.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/past/tag_list.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace boato {

StreamTag PayloadFetcher::tag_of_stream(const PeerId& publisher, Incarnation incarnation) const {
  return wire::stream_tag(*context_.self.crypto, context_.topic, publisher, incarnation);
}

void PayloadFetcher::on_progress() {
  denied_by_.reset();
  unknown_at_.clear();
  asks_next_only_ = false;
}

void PayloadFetcher::release_unused_budget() {
  if (!asked_) window_.on_end();
}

std::size_t PayloadFetcher::reachable_replicas() const {
  return static_cast<std::size_t>(std::ranges::count_if(context_.set.voters(), [&](const PeerId& replica) {
    return replica == context_.self.id || context_.links.find(replica);
  }));
}

std::optional<LinkId> PayloadFetcher::choose_replica() {
  const bool asks_own = context_.set.has(context_.self.id) && !own_store_lacks_;
  if (!asks_own || claimed_in_row_ == 0) ++turn_;
  // Until it answers with something. The other replicas take their turns one by one while they name late
  // starts.
  own_store_lacks_ = asks_own || (claimed_in_row_ > 0 && claimed_in_row_ < context_.set.size());
  if (asks_own) return LinkId{};
  const auto replicas = context_.set.voters();
  for (std::size_t i = 0; i < replicas.size(); ++i)
    if (const LinkInfo* link = context_.links.find(replicas[(turn_ + i) % replicas.size()]);
        link && (asks_next_only_ || has_timed_out_ || claimed_in_row_ > 0 ||
                 !has_nearer_replica(*link, context_.set, context_.links, PeerId{}))) {
      turn_ += claimed_in_row_ > 0 ? i : 0;
      return link->id;
    }
  return reachable_replicas() > 0 ? std::optional{LinkId{}} : std::nullopt;
}

std::optional<StreamKey> PayloadFetcher::find_key(StreamTag stream, const StreamSet& streams) {
  if (const auto key = buffer_.key_of(stream)) return key;
  const auto index = streams.find(stream);
  if (!index || !streams[*index].named()) return std::nullopt;
  buffer_.set_key(stream, streams[*index].key());
  return streams[*index].key();
}

// One span for each stream. A fuller buffer shortens the look ahead.
std::vector<StreamSpan> PayloadFetcher::missing_spans(const StreamSet& streams, std::size_t buffer_max) {
  std::size_t ahead = context_.config.runs_asked * (1 + static_cast<std::size_t>(window_.bytes() >> 20));
  // One stream may have filled the buffer. The others must not need a round trip for each run then.
  if (buffer_.bytes() >= buffer_max) ahead = std::min<std::size_t>(ahead, 64);
  if (asks_next_only_ || buffer_.bytes() >= 2 * buffer_max + window_.bytes()) ahead = 1;

  std::vector<StreamSpan> spans;
  for (std::size_t i = 0, omitted = 0;
       i < std::min(queue_.runs().size(), ahead) && omitted < context_.config.spans_max; ++i) {
    const NumberedRun& run = queue_.runs()[i];
    const auto key = find_key(run.stream, streams);
    Seq from = run.first;
    while (const auto* entry = from <= run.last() ? buffer_.find(run.stream, from) : nullptr)
      from = next(entry->last);
    if (!key || from > run.last()) continue;
    const auto same = std::ranges::find(spans, *key, [](const StreamSpan& span) {
      return StreamKey{span.publisher, span.incarnation};
    });
    if (same != spans.end())
      same->upto = std::max(same->upto, run.last());  // A new log may number earlier events again.
    else if (spans.size() < context_.config.spans_max)
      spans.push_back({key->publisher, key->incarnation, Seq{from.raw() - 1}, run.last()});
    else
      ++omitted;
  }
  if (asks_next_only_ && !spans.empty()) spans.front().upto = buffer_.missing_start(queue_.front()).last;
  return spans;
}

// The tags of the next runs whose keys are not known.
std::string PayloadFetcher::unnamed_streams(const StreamSet& streams) {
  std::set<StreamTag> tags;
  for (std::size_t i = 0; i < std::min(queue_.runs().size(), asked_tags_max); ++i)
    if (const StreamTag stream = queue_.runs()[i].stream; !find_key(stream, streams)) tags.insert(stream);
  return pack_tags(tags);
}

Time PayloadFetcher::next_request_at(Time now) {
  if (asked_ && is_answer_arriving(context_.links, *asked_)) extend_timeout(now);
  if (asked_ && now < timeout_) return timeout_;
  if (asked_) timer_.on_timeout(*asked_);
  has_timed_out_ = std::exchange(asked_, std::nullopt).has_value();
  return pause_until_;
}

Time PayloadFetcher::request(Time now, const StreamSet& streams, std::size_t buffer_max, Effects& fx) {
  const bool knows_key = find_key(queue_.front().stream, streams).has_value();
  answer_is_empty_ = true;
  asked_ = choose_replica();
  if (!asked_) return now + retry_after;
  timer_.on_request(now, *asked_);
  extend_timeout(now);
  fx.count(Counter::pulls_sent);
  if (!knows_key) {
    fx.send(*asked_, Flow::control,
            wire::PastAsk{context_.tag, id_.raw(), static_cast<std::uint8_t>(PastKind::beginning), 0,
                          unnamed_streams(streams)});
    return timeout_;
  }
  std::array<std::byte, spans_part_bytes> room;
  SpanWriter writer{room};
  for (const StreamSpan& span : missing_spans(streams, buffer_max))
    if (!writer.add(span)) break;
  match_.on_request(writer.written());
  window_.send(now, *asked_, {context_.tag, id_.raw(), 0, writer.written(), context_.where}, fx);
  return timeout_;
}

// After a useless answer, another replica is asked: at once after the own one, and otherwise later.
void PayloadFetcher::end_request(Time now, const LinkInfo& from, bool has_helped, bool denies) {
  asked_.reset();
  denied_by_[*context_.set.index_of(from.peer)] = denies;
  // Each other replica gets the whole request at once, until one has the events or all agree.
  const bool has_claim = std::exchange(answer_has_claim_, false);
  claimed_in_row_ = has_helped || !has_claim ? 0 : claimed_in_row_ + 1;
  const bool tries_next = claimed_in_row_ > 0 && claimed_in_row_ <= context_.set.size();
  asks_next_only_ = !has_helped && !tries_next;
  const bool is_own = from.id == LinkId{};
  if (is_own) own_store_lacks_ = !has_helped;
  pause_until_ = has_helped || tries_next || (is_own && reachable_replicas() > 1)
                     ? now
                     : now + context_.config.hole_wait;
}

// True: the replica has not said so before.
bool PayloadFetcher::note_unknown(StreamTag stream, const PeerId& replica, std::uint64_t configuration) {
  if (std::exchange(unknown_in_, configuration) != configuration || unknown_at_.size() > 2 * asked_tags_max)
    unknown_at_.clear();
  auto& replicas = unknown_at_[stream];
  const std::size_t before = replicas.count();
  return replicas.set(*context_.set.index_of(replica)).count() > before;
}

// A quorum has stored each committed event. If a quorum does not know its stream, one replica has thus
// forgotten it, which it does only after all its events have expired.
void PayloadFetcher::expire_forgotten() {
  for (std::size_t i = 0; i < std::min(queue_.runs().size(), asked_tags_max); ++i) {
    const NumberedRun& run = queue_.runs()[i];
    if (const auto at = unknown_at_.find(run.stream);
        at != unknown_at_.end() && at->second.count() >= context_.set.quorum() && !buffer_.key_of(run.stream))
      buffer_.add_expired(run.stream, {run.first, run.last()});
  }
}

void PayloadFetcher::expire(StreamTag stream, Seq upto) {
  answer_has_news_ |= buffer_.add_expired(stream, {Seq{1}, upto});
}

bool PayloadFetcher::on(Time now, const LinkInfo& from, const wire::PastTell& tell) {
  std::vector<StreamSpan> spans;
  if (!read_spans(tell.spans, spans)) return false;
  bool has_new_denial = false;
  for (const StreamSpan& span : spans) {
    if (const StreamTag unknown{span.incarnation.raw()}; span == unknown_stream(unknown)) {
      has_new_denial |= note_unknown(unknown, from.peer, tell.configuration);
      continue;
    }
    const StreamTag stream = tag_of_stream(span.publisher, span.incarnation);
    buffer_.set_key(stream, {span.publisher, span.incarnation});
    // A list does not tell the events that have expired from those that precede the replica.
    if (buffer_.entries() < context_.config.runs_max && !context_.replicas_start_late)
      expire(stream, span.from);
  }
  if (has_new_denial) expire_forgotten();
  if (!tell.more) timer_.on_answer(now, from.id);
  if (!awaits(from.id)) return true;
  extend_timeout(now);
  const bool knows_key = !queue_.empty() && buffer_.key_of(queue_.front().stream);
  if (!tell.more) end_request(now, from, knows_key || has_new_denial, !knows_key);
  return true;
}

bool PayloadFetcher::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx) {
  std::vector<StreamSpan> spans;
  const bool is_filtered = (give.flags & wire::past_passed) != 0;
  if (!read_spans(give.spans, spans) || (is_filtered && context_.where.empty())) return false;
  for (const StreamSpan& span : spans) {
    const StreamTag stream = tag_of_stream(span.publisher, span.incarnation);
    if (context_.replicas_start_late && precedes_replica(give)) {
      answer_has_claim_ = true;
      expire(stream, claims_.on_started_after(from.peer, stream, span.upto));
      continue;
    }
    answer_has_news_ |= is_filtered ? buffer_.add(stream, next(span.from), {span.upto, {}, true})
                                    : buffer_.add_expired(stream, {next(span.from), span.upto});
  }
  if (body.size() > 0) {
    const auto batch =
        parse_given_batch(context_.self, context_.topic, context_.signing, from, give, body, fx);
    if (!batch) return false;
    fx.count(Counter::events_pulled, batch->count);
    if (awaits(from.id)) match_.on_batch(*batch);
    const StreamTag stream = tag_of_stream(batch->publisher, batch->incarnation);
    claims_.forget(stream);
    answer_has_news_ |= buffer_.add(stream, batch->first, {batch->last(), body});
  }
  answer_is_empty_ = answer_is_empty_ && body.size() == 0 && spans.empty();
  const bool is_last = (give.flags & wire::past_last) != 0;
  timer_.on_part(now, from.id);
  if (is_last && awaits(from.id) && match_.take_mismatch() && timer_.take_repeat(from.id)) return true;
  if (is_last) timer_.on_answer(now, from.id);
  if (!awaits(from.id)) return true;
  window_.on_part(now, give);
  extend_timeout(now);
  if (!is_last) return true;
  const bool denies = answer_is_empty_ && (give.flags & wire::past_more) == 0;
  if (denies && !queue_.empty())
    expire(queue_.front().stream, claims_.on_lacking(from.peer, queue_.front().stream));
  end_request(now, from, std::exchange(answer_has_news_, false), denies);
  return true;
}

}  // namespace boato
