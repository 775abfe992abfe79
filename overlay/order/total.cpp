// SPDX-License-Identifier: Apache-2.0
#include "overlay/order/total.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/effects/unknown_loss.hpp"

#include <algorithm>

namespace boato {

TotalOrder::~TotalOrder() {
  for (const StreamIndex stream : waiting_)
    while (!queues_[stream.raw()].held.empty()) drop_front(queues_[stream.raw()]);
}

TotalOrder::Queue& TotalOrder::queue_of(StreamIndex stream) {
  if (stream.raw() >= queues_.size()) queues_.resize(std::size_t{stream.raw()} + 1);
  Queue& q = queues_[stream.raw()];
  if (std::exchange(q.is_new, false) && !retired_.empty()) {
    const auto earlier =
        std::ranges::find(retired_, (*streams_)[stream].tag(), &std::pair<StreamTag, Seq>::first);
    if (earlier == retired_.end()) return q;
    q.done = earlier->second;
    retired_.erase(earlier);
  }
  return q;
}

void TotalOrder::drop_front(Queue& q) {
  budget_->give(cost(q.held.front()));
  batches_ -= q.held.front().bytes ? 1 : 0;
  q.held.pop_front();
}

void TotalOrder::insert(StreamIndex stream, Held item) {
  Queue& q = queue_of(stream);
  std::size_t at = q.held.size();
  while (at > 0 && q.held[at - 1].range.first > item.range.first) --at;
  batches_ += item.bytes ? 1 : 0;
  q.held.insert(at, std::move(item));
  if (!std::exchange(q.listed, true)) waiting_.push_back(stream);
}

// --- payload

bool TotalOrder::on_batch(const Arrival& arrival, std::span<const SeqRange> fresh, Effects& fx) {
  if (next_ == 0) return true;  // the cache has it, should it be due one day
  bool all = true;
  const Seq done = queue_of(arrival.stream).passed();
  for (SeqRange piece : fresh) {
    if (piece.last <= done) continue;  // from before this member began
    piece.first = std::max(piece.first, next(done));
    Held item{piece, arrival.batch->first, *arrival.bytes, {}, arrival.hops};
    if (budget_->take(cost(item))) {
      insert(arrival.stream, std::move(item));
    } else {
      fx.count(Counter::held_overflow, piece.count());
      all = false;
    }
  }
  return all;
}

void TotalOrder::on_gap(StreamIndex stream, SeqRange range, GapReason reason) {
  Queue& q = queue_of(stream);
  if (next_ == 0 || range.last <= q.passed()) return;
  // A publisher can return, and get numbers for events that counted as lost. They are recalled then.
  if (reason == GapReason::lost) {
    Seq numbered;
    for (std::size_t i = 0; i < runs_.size(); ++i)
      if (runs_[i].stream == (*streams_)[stream].tag()) numbered = std::max(numbered, runs_[i].last());
    if (range.last > numbered) q.doubted = std::max(q.doubted, std::exchange(range.last, numbered));
  }
  Seq from = std::max(range.first, next(q.passed()));
  std::size_t i = q.held.size();
  while (i > 0 && q.held[i - 1].range.last >= from) --i;
  for (; i < q.held.size() && from <= range.last; ++i) {  // what is held inside stays
    const SeqRange have = q.held[i].range;
    if (have.last < from) continue;
    if (have.first > range.last) break;
    if (have.first > from) {
      insert(stream, Held{{from, Seq{have.first.raw() - 1}}, {}, {}, reason, 0});
      ++i;
    }
    from = next(have.last);
  }
  if (from <= range.last) insert(stream, Held{{from, range.last}, {}, {}, reason, 0});
}

// --- what has left the cache

bool TotalOrder::recall(StreamIndex stream, Seq first) {
  if (queue_of(stream).nowhere >= first) return false;
  if (recall_ && recall_->stream == stream && recall_->range.holds(first)) {
    recall_->range.first = first;
  } else {
    const Seq most{first.raw() + config_.recall_events - 1};
    recall_ = {stream, {first, std::max(first, std::min(most, (*streams_)[stream].frontier()))}};
    queue_of(stream).recalled = std::max(queue_of(stream).recalled, recall_->range.last);
  }
  return recall_->awaited = true;
}

std::optional<std::pair<StreamIndex, SeqRange>> TotalOrder::recalls(Time now) {
  if (!recall_ || !recall_->awaited || recall_->ask_at > now) return std::nullopt;
  recall_->ask_at = now + config_.recall_after;
  ++recall_->tries;
  return std::pair{recall_->stream, recall_->range};
}

void TotalOrder::on_recalled(Time now, SeqRange came) {
  if (!recall_ || came.last < recall_->range.first || came.first > recall_->range.last) return;
  if (came.first > recall_->range.first) {  // what is missing ends there, if nobody has it any more
    recall_->range.last = Seq{came.first.raw() - 1};
    return;
  }
  if (came.last >= recall_->range.last) return recall_.reset();
  recall_->range.first = next(came.last);
  recall_->tries = 0;
  recall_->ask_at = now + config_.recall_after;
}

bool TotalOrder::gives_up(Time now, const std::function<Seq(StreamTag, SeqRange)>& lost_upto) {
  if (!recall_ || !recall_->awaited || recall_->ask_at > now || recall_->tries < config_.recalls_max)
    return false;
  const Seq lost = lost_upto((*streams_)[recall_->stream].tag(), recall_->range);
  if (lost == Seq{}) return false;
  queue_of(recall_->stream).nowhere = lost;
  recall_.reset();
  return true;
}

void TotalOrder::start_at(StreamIndex stream, Seq frontier) {
  Queue& q = queue_of(stream);
  if (frontier <= q.passed()) return;
  q.before = frontier;
  while (!q.held.empty() && q.held.front().range.last <= frontier) drop_front(q);
  if (!q.held.empty() && q.held.front().range.first <= frontier) q.held[0].range.first = next(frontier);
}

void TotalOrder::forget(StreamIndex stream) {
  if (stream.raw() >= queues_.size()) return;
  Queue& q = queues_[stream.raw()];
  while (!q.held.empty()) drop_front(q);
  if (q.listed) std::erase(waiting_, stream);
  constexpr std::size_t retired_max = 256;
  if (next_ != 0 && q.done > Seq{}) retired_.emplace_back((*streams_)[stream].tag(), q.done);
  if (retired_.size() > retired_max) retired_.erase(retired_.begin());
  q = Queue{};
  if (recall_ && recall_->stream == stream) recall_.reset();
}

void TotalOrder::forget_filtered() {
  for (const StreamIndex stream : waiting_) {
    Ring<Held>& held = queues_[stream.raw()].held;
    Ring<Held> kept;
    for (std::size_t i = 0; i < held.size(); ++i)
      if (held[i].bytes || held[i].reason != GapReason::not_for_you) kept.push_back(std::move(held[i]));
    held = std::move(kept);
  }
}

// --- numbers

void TotalOrder::begin(std::uint64_t number, std::uint64_t generation) {
  BOATO_CHECK(number > 0);
  if (generation > 0 && (!heard_ || generation > generation_)) {
    runs_.clear();  // of an older one, if any
    refused_.clear();
    generation_ = generation;
    heard_ = true;
  }
  next_ = begun_at_ = number;
  first_ = true;
  may_miss_log_ = number == 1;
  subscribed_at_ = never;
  old_.reset();
  expected_.reset();
  old_below_ = newest_ = waiting_below_ = waited_below_ = 0;
  while (!runs_.empty() && runs_.front().number < next_) {  // their payload is not waited for
    NumberedRun& run = runs_[0];
    const std::uint64_t before = std::min<std::uint64_t>(run.count, next_ - run.number);
    if (const auto stream = streams_->find(run.stream)) start_at(*stream, Seq{run.first.raw() + before - 1});
    run.skip(before);
    if (run.count == 0) runs_.pop_front();
  }
}

void TotalOrder::end() {
  for (const StreamIndex stream : waiting_) {
    Queue& q = queues_[stream.raw()];
    while (!q.held.empty()) drop_front(q);
    q.listed = false;
  }
  waiting_.clear();
  retired_.clear();
  runs_.clear();
  refused_.clear();
  old_.reset();
  voter_query_.reset();
  next_ = 0;
  ask_at_ = hole_at_ = never;
  recall_.reset();
}

void TotalOrder::follow_others() {
  end();
  generation_ = notified_generation_ = 0;
  heard_ = false;
}

bool TotalOrder::OldLog::includes(const NumberedRun& run) const {
  if (run.generation == generation) return run.number >= begins;
  return run.generation == earlier_generation && run.end() <= begins;
}

void TotalOrder::OldLog::continue_with(std::uint64_t next_generation, const Ring<NumberedRun>& next_runs) {
  const std::uint64_t end = runs.empty() ? due : std::max(due, runs[runs.size() - 1].end());
  if (next_runs.empty() || next_runs[0].number != end) return;
  earlier_generation = std::exchange(generation, next_generation);
  begins = end;
  for (std::size_t i = 0; i < next_runs.size(); ++i) place_run(runs, next_runs[i]);
}

// Too few were left who knew the old one. What went out under an old number does not go out again.
void TotalOrder::begin_new_log(std::uint64_t generation, Effects& fx) {
  refused_.clear();
  Ring<NumberedRun> runs = std::exchange(runs_, {});
  if (next_ == 0) return;
  // The notice is repeated if events of the old log have followed it.
  if (generation != notified_generation_ || next_ != notified_at_) notify_renumbered(generation, fx);
  // The log that ends here may have delivered nothing yet, because it still waited for its start.
  if (old_) old_->continue_with(generation_, runs);
  OldLog old = old_ ? std::move(*old_) : OldLog{generation_, next_, std::move(runs)};
  begin(1);
  old_ = std::move(old);
}

void TotalOrder::expect_log(std::uint64_t generation_max, std::uint64_t since_us) {
  if (!heard_) expected_ = ExpectedLog{generation_max, since_us};
}

void TotalOrder::check_first_log(std::uint64_t generation, Effects& fx) {
  if (next_ == 0 || !expected_ || generation <= expected_->generation_max) return;
  UnknownLoss{LossCause::other_log, outlet_.topic, expected_->since_us}.report(fx);
  expected_.reset();
  may_miss_log_ = false;
}

void TotalOrder::report_new_log(std::uint64_t generation, Effects& fx) {
  if (!heard_) check_first_log(generation, fx);
  if (heard_ && next_ != 0 && runs_.empty() && generation > std::max(generation_, notified_generation_))
    notify_renumbered(generation, fx);
}

void TotalOrder::notify_renumbered(std::uint64_t generation, Effects& fx) {
  notified_generation_ = generation;
  notified_at_ = next_;
  fx.tell({TopicNotice::Kind::renumbered,
           outlet_.topic,
           {},
           generation,
           "too many voters lost their state: sequence numbers may restart at 1, and the most recent events "
           "may be missing"});
}

// No lower number of the new log has come, so one who knew the old log has founded it: those below are the
// old one's, and a record of them that came late is as good as one that came in time.
void TotalOrder::go_on_from_old_log() {
  if (std::exchange(voter_query_, std::nullopt)) missed_log_start_ = true;
  old_below_ = runs_.front().number;
  next_ = std::max(next_, std::min(old_->due, old_below_));
  for (std::size_t i = 0; i < old_->runs.size(); ++i) {
    NumberedRun run = old_->runs[i];
    if (run.end() <= next_ || run.number >= old_below_) continue;
    if (run.number < next_) run.skip(next_ - run.number);
    run.count = static_cast<std::uint32_t>(std::min(run.end(), old_below_) - run.number);
    place_run(runs_, run);
  }
  old_.reset();
}

void TotalOrder::on_newest(std::uint64_t generation, std::uint64_t number) {
  if (next_ == 0 || old_) return;
  // A voter that has restarted names no generation until it sees an announcement.
  if (generation > 0 && generation >= generation_ && std::exchange(voter_query_, std::nullopt))
    missed_log_start_ = heard_ && generation > generation_ && number > 0;
  if (heard_ && generation != generation_) return;
  newest_ = std::max(newest_, number);
  // A gap for these numbers must not cover those of a later log.
  if (number >= next_ && generation > 0 && !std::exchange(heard_, true)) generation_ = generation;
}

void TotalOrder::on_run(NumberedRun run, Effects& fx) {
  if (heard_ && run.generation < generation_) {
    if (old_ && old_->includes(run) && old_->runs.size() < config_.runs_max) place_run(old_->runs, run);
    return;
  }
  if (heard_ && run.generation > generation_) begin_new_log(run.generation, fx);
  generation_ = run.generation;
  heard_ = true;
  if (run.refused()) {
    if (refused_.size() >= config_.refused_max) refused_.erase(refused_.begin());
    return refused_.push_back(run);
  }
  // A second holder repeats what it has not seen there. 553: that is taken for new.
  if (next_ != 0 && run.end() <= next_ && !BOATO_MUTANT(553)) return;
  if (next_ != 0 && run.number < next_ && !BOATO_MUTANT(553)) run.skip(next_ - run.number);
  place_run(runs_, run);
  if (runs_.size() <= config_.runs_max) return;
  NumberedRun& oldest = runs_[0];
  if (next_ != 0) {
    const std::uint64_t lost = oldest.end() - next_;
    fx.count(Counter::events_lost, lost);
    fx.drop(DropReason::hold_full, outlet_.topic, {}, lost);
    tell_gap(next_, lost, GapReason::overflow, fx);
    next_ = oldest.number;
    advance(oldest, oldest.count);
  }
  runs_.pop_front();
}

// --- handing out

void TotalOrder::advance(NumberedRun& run, std::uint64_t count) {
  if (const auto index = streams_->find(run.stream)) {
    Queue& q = queue_of(*index);
    q.done = std::max(q.done, Seq{run.first.raw() + count - 1});
  }
  run.skip(count);
  next_ += count;
  old_.reset();
}

void TotalOrder::tell_gap(std::uint64_t number, std::uint64_t count, GapReason reason, Effects& fx,
                          std::uint64_t generation) const {
  if (BOATO_MUTANT(555)) return;  // loses in silence
  GapNotice gap{outlet_.topic, {}, {}, Seq{number}, Seq{number + count - 1}, reason, outlet_.order};
  gap.by_number = true;
  gap.generation = generation;
  fx.deliver(gap);
}

void TotalOrder::hand_out(StreamIndex stream, const NumberedRun& run, std::uint32_t count, const Held& item,
                          Effects& fx) {
  // This log has too few numbers for the stream's earlier events, so they were in one that this member has
  // never heard of.
  if (subscribed_at_ != never && refused_.empty() &&
      run.first.raw() > queue_of(stream).passed().raw() + run.number && may_miss_log_)
    UnknownLoss{LossCause::other_log, outlet_.topic, (*streams_)[stream].key().incarnation.raw()}.report(fx);
  first_ = false;
  if (item.bytes.empty()) return tell_gap(run.number, count, item.reason, fx, run.generation);
  // Batches have at most 256 events.
  Delivery out{outlet_.topic,
               stream,
               item.bytes,
               static_cast<std::uint16_t>(run.first.raw() - item.batch_first.raw()),
               static_cast<std::uint16_t>(count),
               item.hops,
               outlet_.order};
  if (!outlet_.by_number) {
    out.number = run.number;
    out.generation = run.generation;
  }
  fx.deliver(std::move(out));
}

// Some of a run whose number is due. False: its payload is not here.
bool TotalOrder::serve(NumberedRun& run, StreamIndex stream, const Shelf& shelf, Effects& fx) {
  Queue& q = queue_of(stream);
  // It came under an old log's number, or it is from before this member began. After the first delivery
  // no number may be skipped.
  if (const Seq skipped = first_ ? q.passed() : q.done; run.first <= skipped) {
    const auto count = std::min<std::uint64_t>(run.count, skipped.raw() - run.first.raw() + 1);
    if (!first_ && (outlet_.order == Order::total || outlet_.order == Order::total_causal))
      tell_gap(run.number, count, GapReason::repeated, fx, run.generation);
    advance(run, count);
    return true;
  }
  while (!q.held.empty() && q.held.front().range.last < run.first) drop_front(q);
  if (q.held.empty() || q.held.front().range.first > run.first) return serve_cached(run, stream, shelf, fx);
  const Seq last = std::min(run.last(), q.held.front().range.last);
  const auto count = static_cast<std::uint32_t>(last.raw() - run.first.raw() + 1);
  hand_out(stream, run, count, q.held.front(), fx);
  if (last == q.held.front().range.last)
    drop_front(q);
  else
    q.held[0].range.first = next(last);
  advance(run, count);
  return true;
}

// What came before it could be held, or when too much was.
bool TotalOrder::serve_cached(NumberedRun& run, StreamIndex stream, const Shelf& shelf, Effects& fx) {
  const Stream& s = (*streams_)[stream];
  if (!s.accounted(run.first)) return false;
  const Queue& q = queue_of(stream);
  Seq last = run.last();
  if (!q.held.empty()) last = std::min(last, Seq{q.held.front().range.first.raw() - 1});
  s.each_hole({run.first, last}, [&](SeqRange hole) {
    last = Seq{hole.first.raw() - 1};
    return false;
  });
  const CachedBatch* batch = nullptr;
  shelf.cache.each(shelf.topic, stream, {run.first, last}, [&](const CachedBatch& b) {
    batch = &b;
    return false;
  });
  Held item{{run.first, last}, {}, {}, GapReason::overflow, 0};
  EventRef kept;
  if ((!batch || batch->first > run.first) && shelf.kept) kept = shelf.kept(stream, {run.first, last});
  if (batch && batch->first <= run.first) {
    item = {{run.first, std::min(last, batch->last)}, batch->first, batch->bytes, {}, batch->hops};
  } else if (kept) {
    const auto parsed = wire::parse_batch(kept.bytes(), wire::payload_bytes_limit);
    BOATO_CHECK(parsed.has_value());  // it parsed when it was kept
    item = {{run.first, std::min(last, parsed->last())}, parsed->first, kept, {}, 0};
  } else if ((shelf.elsewhere || (shelf.at_other_replicas && run.first <= q.doubted)) &&
             recall(stream, run.first)) {
    return false;
  } else {
    if (batch) item.range.last = Seq{batch->first.raw() - 1};
    fx.count(Counter::events_lost, item.range.count());
    fx.drop(DropReason::evicted, outlet_.topic, s.key().publisher, item.range.count());
  }
  const auto count = static_cast<std::uint32_t>(item.range.count());
  hand_out(stream, run, count, item, fx);
  advance(run, count);
  return true;
}

void TotalOrder::drain(Time now, const Shelf& shelf, Effects& fx) {
  if (recall_) recall_->awaited = false;
  check_first_log(generation_, fx);
  while (next_ != 0 && !runs_.empty()) {
    NumberedRun& run = runs_[0];
    if (run.number > next_) {  // a record is missing
      if (!BOATO_MUTANT(551)) break;
      next_ = run.number;  // 551: does not wait for it
    }
    const auto stream = streams_->find(run.stream);
    if (!stream || !serve(run, *stream, shelf, fx)) {
      if (!BOATO_MUTANT(552) || runs_.size() == 1) break;
      next_ = run.end();  // 552: what is late is left out
      runs_.pop_front();
      continue;
    }
    if (run.count == 0) runs_.pop_front();
  }
  if (!refused_.empty()) let_go_refused();
  plan(now);
}

// All of its stream before it has a lower number, so that has had its turn.
void TotalOrder::let_go_refused() {
  std::erase_if(refused_, [&](const NumberedRun& run) {
    const auto stream = streams_->find(run.stream);
    if (next_ == 0 || run.number > next_ || !stream) return false;
    start_at(*stream, run.first);
    return true;
  });
}

// --- time

constexpr unsigned old_log_waits = 2;  // further waits of hole_at_first

void TotalOrder::plan(Time now) {
  if (next_ == 0 || (runs_.empty() && newest_ < next_)) {
    ask_at_ = hole_at_ = never;
    return;
  }
  const bool hole = first_known() > next_;
  if (planned_for_ == next_ && (hole ? hole_at_ != never : ask_at_ != never && hole_at_ == never)) return;
  planned_for_ = next_;
  // Who begins later than at 1 was told where, and is owed all from there on.
  const bool awaits_first = subscribed_at_ < now - config_.hole_at_first;
  const bool beginning = (first_ && next_ == 1 && !awaits_first) || next_ < old_below_;
  hole_at_ = hole ? now + (beginning ? config_.hole_at_first : config_.hole_wait) : never;
  ask_at_ = now + (hole ? config_.hole_at_first : config_.ask_after);
  if (hole && next_ < waited_below_)
    hole_at_ = now;
  else if (hole && !beginning && !runs_.empty())
    waiting_below_ = runs_[runs_.size() - 1].number;
}

void TotalOrder::on_deadline(Time now, Effects& fx) {
  if (ask_at_ <= now) ask_at_ = now + std::chrono::seconds{1};
  if (voter_query_ && voter_query_->at <= now)
    voter_query_ = VoterQuery{now + voter_query_->repeat_after,
                              std::min(2 * voter_query_->repeat_after, config_.ask_voter_after_max)};
  // A process that has slept has asked nobody meanwhile.
  if (hole_at_ < now - std::chrono::seconds{1}) hole_at_ = now + config_.hole_at_first;
  if (hole_at_ > now) return;
  // Records of the old log may come from voters that are gone. Only anti-entropy finds those, which is slow.
  if (old_ && old_->due < runs_.front().number && old_->runs.empty() && old_->waits < old_log_waits) {
    ++old_->waits;
    hole_at_ = now + config_.hole_at_first;
    return;
  }
  hole_at_ = never;
  const GapReason reason = first_ && next_ == 1 && !old_ ? GapReason::expired : GapReason::lost;
  if (old_) go_on_from_old_log();
  const std::uint64_t upto = first_known();
  // Who is not shown numbers has begun here, and is told of none before.
  const bool begins = outlet_.by_number && reason == GapReason::expired;
  if (const std::uint64_t lost = upto - next_; lost > 0 && !begins) {
    fx.count(Counter::events_lost, lost);
    fx.drop(DropReason::lost, outlet_.topic, {}, lost);
    tell_gap(next_, lost, reason, fx);
  }
  next_ = upto;
  first_ = false;
  waited_below_ = waiting_below_;
}

// --- looking

HeldBack TotalOrder::held() const {
  HeldBack sum;
  sum.streams = waiting_.size();
  for (const StreamIndex stream : waiting_) {
    const Queue& q = queues_[stream.raw()];
    for (std::size_t i = 0; i < q.held.size(); ++i) {
      if (q.held[i].bytes.empty()) continue;
      sum.events += q.held[i].range.count();
      sum.bytes += q.held[i].bytes.size();
    }
  }
  return sum;
}

// All wait for one number, or for their own.
void TotalOrder::explain(std::vector<Waiting>& out, std::optional<StreamIndex> only) const {
  constexpr std::size_t looked_at = 4096;  // numbers further off are as good as none
  const bool known = !runs_.empty() && runs_.front().number <= next_;
  for (const StreamIndex stream : waiting_) {
    if (only && *only != stream) continue;
    const Queue& q = queues_[stream.raw()];
    std::size_t first = 0;
    while (first < q.held.size() && q.held[first].bytes.empty()) ++first;
    if (first == q.held.size() || out.size() >= waiting_max) continue;
    Waiting waiting{stream, q.held[first].range, WaitsFor::number, {}, {}, next_};
    const StreamTag tag = (*streams_)[stream].tag();
    for (std::size_t i = 0; known && i < runs_.size() && i < looked_at; ++i) {
      if (runs_[i].stream != tag || runs_[i].last() < waiting.range.first) continue;
      waiting.what = WaitsFor::payload;
      waiting.of = runs_.front().stream;
      waiting.awaited = runs_.front().first;
      break;
    }
    out.push_back(waiting);
  }
}

std::string_view TotalOrder::waits_for() const {
  if (next_ == 0) return "";
  if (runs_.empty()) return held().events > 0 ? "number" : "";
  return runs_.front().number > next_ ? "number" : "payload";
}

void TotalOrder::check_invariants() const {
  std::size_t cost_held = 0;
  for (std::size_t s = 0; s < queues_.size(); ++s) {
    const Queue& q = queues_[s];
    Seq last = q.done;
    for (std::size_t i = 0; i < q.held.size(); ++i) {
      BOATO_CHECK(q.held[i].range.first > last && q.held[i].range.first <= q.held[i].range.last);
      last = q.held[i].range.last;
      cost_held += cost(q.held[i]);
    }
    BOATO_CHECK(q.held.empty() || q.listed);
  }
  BOATO_CHECK(cost_held <= budget_->used);
  std::uint64_t above = next_;
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    BOATO_CHECK(runs_[i].count > 0 && runs_[i].number >= above);
    above = runs_[i].end();
  }
  BOATO_CHECK(next_ == 0 || runs_.empty() || next_deadline() != never);
}

}  // namespace boato
