// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/numbered_reader.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/placeholder.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr Duration reader_retry = std::chrono::milliseconds{100};  // for a link to any replica
constexpr std::size_t early_max = 1024;                            // batches of the channel, x 16 KiB at most

}  // namespace

// --- numbers

void NumberedReader::continue_generation(std::uint64_t generation, bool outdated) {
  continues_ = true;
  generation_ = generation;
  if (outdated) channel_start_.value = 1;  // only the channel shows where the later generation begins
}

void NumberedReader::take_numbers(Time now, bool whole, bool read,
                                  const std::function<bool(const PeerId&)>& voted) {
  whole_ = whole_ || whole;
  std::vector<Delivery> early;
  for (const Delivery& d : std::exchange(channel_, {})) {
    const auto batch = wire::parse_batch(d.batch.bytes(), wire::payload_bytes_limit);
    BOATO_CHECK(batch.has_value());
    if (!voted(batch->publisher)) {
      // Whoever is no voter may say what it likes there; but the word that it is one may come later.
      if (early.size() < early_max) early.push_back(d);
      continue;
    }
    wire::EventCursor events{batch->events};
    wire::EventView event;
    for (std::size_t i = 0; i < std::size_t{d.index} + d.count && events.next(event); ++i) {
      if (i < d.index || !well_formed_runs(event.payload)) continue;
      RunReader reader{event.payload};
      for (NumberedRun run; reader.next(run);) {
        take_run(run);
      }
    }
  }
  channel_ = std::move(early);
  if (read && !std::exchange(read_, true)) past_ = known_;
  wake(now);
}

void NumberedReader::take_run(NumberedRun run) {
  if (const auto [start, fresh] = generations_.try_emplace(run.generation, run.number);
      fresh || run.number < start->second) {
    start->second = run.number;
    void_older_numbers(run.generation, run.number);
  }
  if (!clip(run)) return;
  known_ = std::max(known_, run.end() - 1);
  whole_ = whole_ || (run.number <= next_ && channel_start_.kind != PastKind::time);
  if (run.end() <= next_) return;  // a second holder repeats what it has not seen told
  if (run.number < next_) run.skip(next_ - run.number);
  place_run(runs_, run);
}

// Removes the numbers that a later generation has assigned again. False: none is left.
bool NumberedReader::clip(NumberedRun& run) const {
  for (auto later = generations_.upper_bound(run.generation); later != generations_.end(); ++later) {
    if (run.number >= later->second) return false;
    run.count = static_cast<std::uint32_t>(std::min(run.end(), later->second) - run.number);
  }
  return true;
}

// A generation continues the log of a survivor, which may have lacked the last numbers.
void NumberedReader::void_older_numbers(std::uint64_t generation, std::uint64_t from) {
  if (generations_.begin()->first == generation && (!continues_ || generation <= generation_)) return;
  const Ring<NumberedRun> runs = std::exchange(runs_, {});
  if (generation_ < generation) next_ = std::max(continues_ || live_ ? 1 : from_, std::min(next_, from));
  known_ = next_ - 1;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    NumberedRun run = runs[i];
    if (!clip(run)) continue;
    place_run(runs_, run);
    known_ = std::max(known_, run.end() - 1);
  }
  past_ = std::min(past_, known_);
}

void NumberedReader::begin_anew(Time now) {
  generations_.clear();
  channel_.clear();
  runs_.clear();
  next_ = continues_ ? 1 : from_;
  if (continues_ && channel_start_.kind == PastKind::beginning) channel_start_.value = 1;
  generation_ = known_ = past_ = 0;
  whole_ = read_ = begun_ = false;
  waits_for_ = 0;
  floor_ = {};
  wake(now);
}

void NumberedReader::on_floor(Time now, const LogFloor& floor) {
  if (floor <= floor_) return;
  floor_ = floor;
  wake(now);
}

// A reader that has begun continues below the floor for as long as it has the events.
void NumberedReader::skip_to_floor(Effects& fx) {
  const std::uint64_t floor = floor_.keep_from;
  if (next_ >= floor || generations_.upper_bound(floor_.generation) != generations_.end()) return;
  if (tells_expired()) tell_gap(floor - next_, GapReason::expired, fx);
  while (!runs_.empty() && runs_.front().number < floor)
    pass(std::min<std::uint64_t>(runs_.front().count, floor - runs_.front().number));
  next_ = floor;
  generation_ = floor_.generation;
  whole_ = channel_start_.kind != PastKind::time;
}

// Whether the next number is known; else whether it may be passed over.
bool NumberedReader::find_next(Time now, Effects& fx) {
  if (runs_.empty()) return false;
  if (knows_next()) return true;
  const std::uint64_t missing = runs_.front().number - next_;
  // The beginning is not kept any more: the first that is known is the first there is, once enough have come
  // that none from below can follow.
  if (!begun_ && !whole_ && (read_ || runs_.size() >= context_.config.runs_max)) {
    if (tells_expired()) tell_gap(missing, GapReason::expired, fx);
    next_ += missing;
    return true;
  }
  if (!read_ || now - waits_since_ < context_.config.give_up_after || !context_.is_unannounced(now, next_))
    return false;
  fx.count(Counter::events_lost, missing);
  fx.drop(DropReason::lost, context_.tag, {}, missing);
  tell_gap(missing, GapReason::lost, fx);
  next_ += missing;
  return true;
}

// --- payload

void NumberedReader::name(const StreamKey& key, Seq floor) {
  const StreamTag tag =
      wire::stream_tag(*context_.self.crypto, context_.topic, key.publisher, key.incarnation);
  sources_[tag].key = key;
  if (floor > Seq{}) expire(tag, {Seq{1}, floor});
}

void NumberedReader::expire(StreamTag tag, SeqRange range) {
  range.first = std::max(range.first, next(sources_[tag].done));
  if (range.first <= range.last) keep(tag, range.first, {range.last, {}});
}

void NumberedReader::on_filtered(Time now, StreamTag stream, SeqRange events) {
  if (context_.where.empty() || !read_ || given_.size() >= context_.config.runs_max) return;
  const bool served = served_;
  keep(stream, events.first, {events.last, {}, true});
  served_ = served;
  if (!runs_.empty()) wake(now);
}

void NumberedReader::keep(StreamTag tag, Seq first, Given given) {
  if (given.last <= sources_[tag].done) return;
  const auto [at, fresh] = given_.try_emplace({tag, first}, given);
  if (!fresh && at->second.last >= given.last) return;
  served_ = true;  // a replica that lacks the next event gives the same later ones again and again
  if (!fresh) given_bytes_ -= at->second.bytes.size();
  given_bytes_ += given.bytes.size();
  at->second = std::move(given);
}

const NumberedReader::Given* NumberedReader::given(StreamTag tag, Seq seq) const {
  auto at = given_.upper_bound({tag, seq});
  if (at == given_.begin()) return nullptr;
  --at;
  return at->first.first == tag && at->second.last >= seq ? &at->second : nullptr;
}

void NumberedReader::tell_gap(std::uint64_t count, GapReason reason, Effects& fx) {
  GapNotice gap{context_.tag, {}, {}, Seq{next_}, Seq{next_ + count - 1}, reason, context_.order, id_};
  gap.by_number = true;
  // Where the application knows no numbers it is told which events they stand for, if a record has said so.
  if (!wire::is_total(context_.order) && knows_next())
    if (const auto& key = sources_[runs_.front().stream].key) {
      gap.by_number = false;
      gap.publisher = key->publisher;
      gap.incarnation = key->incarnation;
      gap.first = runs_.front().first;
      gap.last = Seq{gap.first.raw() + count - 1};
    }
  fx.deliver(gap);
}

// So many of the run in front have had their turn.
void NumberedReader::pass(std::uint64_t count) {
  NumberedRun& run = runs_[0];
  generation_ = run.generation;
  Source& source = sources_[run.stream];
  source.done = std::max(source.done, Seq{run.first.raw() + count - 1});
  for (auto at = given_.lower_bound({run.stream, Seq{}});
       at != given_.end() && at->first.first == run.stream && at->second.last <= source.done;
       at = given_.erase(at))
    given_bytes_ -= at->second.bytes.size();
  run.skip(count);
  next_ += count;
  if (run.count == 0) runs_.pop_front();
}

// The events of the first run up to the first one that a replica has given.
SeqRange NumberedReader::missing_front() const {
  const NumberedRun& run = runs_.front();
  const auto later = given_.upper_bound({run.stream, run.first});
  const bool within = later != given_.end() && later->first <= GivenAt{run.stream, run.last()};
  return {run.first, within ? Seq{later->first.second.raw() - 1} : run.last()};
}

// How many events of the first run are lost. Members get some time to send them to the replicas again.
std::uint64_t NumberedReader::count_lost(Time now) const {
  const bool is_absent = has_lost_ && absent_at_.any();
  if (!is_absent && now - waits_since_ < context_.config.unsure_after) return 0;
  const SeqRange missing = missing_front();
  const Seq lost = context_.lost_upto(now, runs_.front().stream, missing);
  return lost < missing.first ? 0 : SeqRange{missing.first, lost}.count();
}

// Some of the run whose number is due. False: its payload is not here.
bool NumberedReader::serve(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                           Effects& fx) {
  const NumberedRun run = runs_.front();
  const Seq done = sources_[run.stream].done;
  if (run.first <= done) {  // it went out under a number of other voters
    const auto count = std::min<std::uint64_t>(run.count, done.raw() - run.first.raw() + 1);
    if (wire::is_total(context_.order)) tell_gap(count, GapReason::repeated, fx);
    pass(count);
    return true;
  }
  Delivery out{.topic = context_.tag,
               .batch = {},
               .order = context_.order,
               .reader = id_,
               .number = run.number,
               .generation = run.generation};
  Seq first, last;
  if (const Given* here = given(run.stream, run.first)) {
    out.batch = here->bytes;
    last = here->last;
    if (here->filtered) {
      const std::uint64_t count = std::min(run.last(), last).raw() - run.first.raw() + 1;
      tell_gap(count, GapReason::not_for_you, fx);
      begun_ = true;
      pass(count);
      return true;
    }
    if (here->bytes.empty()) {
      skip_to_floor(fx);
      if (next_ != run.number) return true;
      const std::uint64_t count = std::min(run.last(), last).raw() - run.first.raw() + 1;
      if (tells_expired()) tell_gap(count, GapReason::expired, fx);
      pass(count);
      return true;
    }
    first = wire::first_of(here->bytes.bytes());
  } else if (const auto index = streams.find(run.stream)) {
    cache.each(slot, *index, {run.first, run.first}, [&](const CachedBatch& cached) {
      out.batch = cached.bytes;
      out.hops = cached.hops;
      first = cached.first;
      last = cached.last;
      return false;
    });
  }
  if (out.batch.empty()) {
    const std::uint64_t count = count_lost(now);
    if (count == 0) return false;
    fx.count(Counter::events_lost, count);
    fx.drop(DropReason::lost, context_.tag, {}, count);
    tell_gap(count, GapReason::lost, fx);
    pass(count);
    begun_ = has_lost_ = true;
    return true;
  }
  out.index = static_cast<std::uint16_t>(run.first.raw() - first.raw());
  out.count = static_cast<std::uint16_t>(std::min(run.last(), last).raw() - run.first.raw() + 1);
  const std::uint64_t count = out.count;
  fx.deliver(std::move(out));
  begun_ = true;
  pass(count);
  return true;
}

std::optional<LinkId> NumberedReader::any_link() {
  const auto voters = context_.set.voters();
  std::size_t reachable = 0;
  std::optional<LinkId> chosen;
  ++turn_;
  const bool own_first = context_.set.has(context_.self.id) && !own_store_lacks_;
  if (own_first) chosen = LinkId{};
  own_store_lacks_ = own_first;  // until it answers with something
  for (std::size_t i = 0; i < voters.size(); ++i) {
    const PeerId& voter = voters[(turn_ + i) % voters.size()];
    const LinkInfo* link = context_.links.find(voter);
    if (voter != context_.self.id && !link) continue;
    ++reachable;
    if (!chosen && link &&
        (asks_front_ || asks_all_ || !has_nearer_replica(*link, context_.set, context_.links, PeerId{})))
      chosen = link->id;
  }
  if (!chosen && reachable > 0) chosen = LinkId{};  // a replica on this peer is spoken to over link zero
  if (reachable < (channel_start_.minority ? 1 : context_.set.quorum()))
    waits_since_ = never;  // those who are away may have it
  return chosen;
}

// One question at a time, for what is due next: of each stream the numbers that lie ahead, as far as they are
// known. While much of that waits for its turn, only for the very next.
void NumberedReader::ask(Time now, const StreamSet& streams, Effects& fx) {
  if (asked_ && is_answer_arriving(context_.links, *asked_))
    asked_until_ = now + 2 * context_.config.again_after;
  if (asked_ && now < asked_until_) return wake(asked_until_);
  asks_all_ = asked_.has_value();
  asked_.reset();
  if (now < ask_at_) return wake(ask_at_);
  const NumberedRun& front = runs_.front();
  // The copy of a live event is on its way.
  const auto index = streams.find(front.stream);
  const bool came = index && streams[*index].accounted(front.first);
  if (read_ && next_ > past_ && !came && now >= eager_until_ &&
      now - waits_since_ < context_.config.hole_wait)
    return wake(waits_since_ + context_.config.hole_wait);
  std::size_t unnamed = 0, left_out = 0;
  spans_.clear();
  std::size_t looked_at = context_.config.runs_asked * (1 + (window_.bytes() >> 20));
  const std::size_t buffer_max = std::min(context_.config.cached_bytes, buffered_.allowance());
  // One stream may have filled the buffer. The others must not need a round trip for each run then.
  if (given_bytes_ >= buffer_max) looked_at = std::min<std::size_t>(looked_at, 64);
  if (asks_front_ || given_bytes_ >= 2 * buffer_max + window_.bytes()) looked_at = 1;
  for (std::size_t i = 0; i < runs_.size() && i < looked_at; ++i) {
    const NumberedRun& run = runs_[i];
    Source& source = sources_[run.stream];
    if (const auto known = streams.find(run.stream); !source.key && known && streams[*known].named())
      source.key = streams[*known].key();
    if (!source.key) {
      ++unnamed;
      if (i == 0) break;
      continue;
    }
    Seq from = run.first;
    for (const Given* here = given(run.stream, from); here && from <= run.last();
         here = given(run.stream, from))
      from = next(here->last);
    if (from > run.last()) continue;
    const auto same = std::ranges::find_if(spans_, [&](const StreamSpan& s) {
      return s.publisher == source.key->publisher && s.incarnation == source.key->incarnation;
    });
    if (same != spans_.end())
      same->upto = run.last();
    else if (spans_.size() < context_.config.spans_max)
      spans_.push_back({source.key->publisher, source.key->incarnation, Seq{from.raw() - 1}, run.last()});
    else if (++left_out == context_.config.spans_max)
      break;
  }
  if (asks_front_ && !spans_.empty()) spans_.front().upto = missing_front().last;
  answer_is_empty_ = true;
  asked_ = any_link();
  if (!asked_) return wake(now + reader_retry);
  asked_until_ = now + 2 * context_.config.again_after;
  wake(asked_until_);
  fx.count(Counter::pulls_sent);
  if (spans_.empty() && unnamed > 0)
    return fx.send(
        *asked_, Flow::control,
        wire::PastAsk{context_.tag, id_.raw(), static_cast<std::uint8_t>(PastKind::beginning), 0, {}});
  std::array<std::byte, spans_part_bytes> room;
  SpanWriter writer{room};
  for (const StreamSpan& span : spans_)
    if (!writer.add(span)) break;
  window_.send(now, *asked_, {context_.tag, id_.raw(), 0, writer.written(), context_.where}, fx);
}

void NumberedReader::on_deadline(Time now, TopicSlot slot, const StreamSet& streams, const EventCache& cache,
                                 Effects& fx) {
  if (due_ > now) return;
  due_ = never;
  std::size_t bytes = 0;  // They count until the subscription's queue has them.
  while (room_) {
    if (!begun_ || !knows_next()) skip_to_floor(fx);
    if (std::exchange(waits_for_, next_) != next_ || waits_since_ == never) {
      waits_since_ = now;
      absent_at_.reset();
      asks_front_ = false;
    }
    if (!find_next(now, fx)) {
      if (!runs_.empty()) wake(now + context_.config.again_after);
      break;
    }
    const std::size_t before = fx.deliveries().size();
    if (!serve(now, slot, streams, cache, fx)) {
      skip_to_floor(fx);
      if (next_ != waits_for_) continue;
      ask(now, streams, fx);
      break;
    }
    if (fx.deliveries().size() > before) bytes += fx.deliveries().back().batch.size();
    if (bytes >= std::min(context_.config.cached_bytes,
                          buffered_.allowance())) {  // the owner says whether it has room for more
      wake(now + std::chrono::milliseconds{1});
      break;
    }
  }
  if (!asked_) window_.on_end();
  if (runs_.empty() && runs_.capacity() * sizeof(NumberedRun) > ReadShare::bytes_least) runs_ = {};
  buffered_.hold(bytes + given_bytes_ + runs_.capacity() * sizeof(NumberedRun));
  if (bytes >= ReadShare::bytes_least && context_.config.budget) wake(now + reader_retry);
  if (live_ || !read_ || next_ <= past_) return;
  live_ = true;
  fx.tell({TopicNotice::Kind::live, context_.tag, {}, 0, {}, id_});
}

void NumberedReader::set_room(Time now, bool room) {
  if (std::exchange(room_, room) == room) return;
  waits_since_ = never;
  if (room)
    wake(now);
  else
    window_.on_backpressure();
}

// --- answers

// A replica that had nothing lacks the events. Another one is asked: at once after the own store, else later.
void NumberedReader::plan_request(Time now, LinkId answered, bool served) {
  if (answered == LinkId{}) own_store_lacks_ = !served;
  asks_front_ = !served;
  const bool has_others =
      answered == LinkId{} && std::ranges::any_of(context_.set.voters(), [&](const PeerId& voter) {
        return context_.links.find(voter) != nullptr;
      });
  ask_at_ = served || has_others ? now : now + context_.config.hole_wait;
}

bool NumberedReader::on(Time now, const LinkInfo& from, const wire::PastTell& tell) {
  if (!context_.set.has(from.peer)) return true;
  if (!read_spans(tell.spans, spans_)) return false;
  for (const StreamSpan& s : spans_) {
    if (sources_.size() >= context_.config.streams_max) break;
    name({s.publisher, s.incarnation}, s.from);
  }
  if (asked_ == from.id) asked_until_ = now + 2 * context_.config.again_after;
  if (!tell.more && asked_ == from.id) {
    asked_.reset();
    const bool named = !runs_.empty() && sources_[runs_.front().stream].key;
    absent_at_[*context_.set.index_of(from.peer)] = !named;
    plan_request(now, from.id, named);
  }
  wake(now);
  return true;
}

bool NumberedReader::on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx) {
  if (!context_.set.has(from.peer)) return true;
  if (!read_spans(give.spans, spans_)) return false;
  const bool filtered = (give.flags & wire::past_passed) != 0;
  if (filtered && context_.where.empty()) return false;
  if (asked_ == from.id) {
    window_.on_part(now, give);
    asked_until_ = now + 2 * context_.config.again_after;
    if (window_.bytes() > 0) wake(now);
  }
  for (const StreamSpan& s : spans_) {
    const StreamTag tag = wire::stream_tag(*context_.self.crypto, context_.topic, s.publisher, s.incarnation);
    if (filtered)
      keep(tag, next(s.from), {s.upto, {}, true});
    else
      expire(tag, {next(s.from), s.upto});
  }
  if (body.size() > 0) {
    const auto batch = wire::parse_batch(body.bytes(), wire::payload_bytes_limit);
    if (!batch) return false;
    if (from.id != LinkId{} && from.peer != batch->publisher && !wire::is_placeholder(*batch)) {
      fx.count(Counter::signatures_checked);
      if (!wire::signature_holds(*context_.self.crypto, context_.self.network, context_.topic, *batch))
        return false;
    }
    fx.count(Counter::events_pulled, batch->count);
    keep(wire::stream_tag(*context_.self.crypto, context_.topic, batch->publisher, batch->incarnation),
         batch->first, {batch->last(), body});
  }
  answer_is_empty_ = answer_is_empty_ && body.size() == 0 && spans_.empty();
  if ((give.flags & wire::past_last) != 0 && asked_ == from.id) {
    asked_.reset();
    absent_at_[*context_.set.index_of(from.peer)] = answer_is_empty_ && (give.flags & wire::past_more) == 0;
    plan_request(now, from.id, std::exchange(served_, false));
    wake(now);
  }
  return true;
}

void NumberedReader::on_link_down(Time now, LinkId link) {
  if (link == LinkId{} || asked_ != link) return;
  asked_.reset();
  wake(now);
}

void NumberedReader::check_invariants() const {
  std::size_t bytes = 0;
  for (const auto& [at, given] : given_) bytes += given.bytes.size();
  BOATO_CHECK(bytes == given_bytes_);
  std::uint64_t above = next_;
  for (std::size_t i = 0; i < runs_.size(); ++i) {
    BOATO_CHECK(runs_[i].count > 0 && runs_[i].number >= above);
    above = runs_[i].end();
  }
  BOATO_CHECK(runs_.empty() || !room_ || due_ != never);
}

}  // namespace boato
