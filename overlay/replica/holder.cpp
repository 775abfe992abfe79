// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/holder.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/replica_messages.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr std::size_t held_room = 16 * 1024;
constexpr std::size_t checkpoints_max = 256;

void note_entry(KeptStream& kept, const EndedEntry& entry) {
  kept.listed = std::max(kept.listed, entry.last);
  kept.listed_at = std::max(kept.listed_at, entry.position);
}

}  // namespace

void Holder::recover(const StoredStream& stored) {
  const StreamTag tag =
      wire::stream_tag(*context_.self.crypto, context_.id, stored.key.publisher, stored.key.incarnation);
  KeptStream& kept = kept_.make(tag, stored.key);
  kept.floor = stored.floor;
  kept.listed = stored.listed;
  kept.listed_at = stored.listed_at;
  kept.stored.skip(std::max(stored.floor, stored.upto));
  for (const SeqRange& run : stored.above) kept.stored.account(run, fresh_);
  kept.recovered = kept.stored.highest();
  if (kept.expired()) ++recovered_expired_;
  rise(kept);
}

Seq Holder::stored_upto(StreamTag tag) const {
  const KeptStream* kept = kept_.find(tag);
  return kept ? kept->stored.frontier() : Seq{};
}

void Holder::begin_behind(StreamTag tag, const StreamKey& key, Seq upto) {
  if (!has_room_for(tag)) return;
  KeptStream& kept = kept_.make(tag, key);
  if (kept.stored.frontier() > Seq{}) return;
  kept.floor = upto;
  kept.begins = next(upto);
  kept.stored.skip(upto);
  rise(kept);
}

void Holder::give_up(StreamTag tag, const StreamKey& key, Seq upto) {
  begin_behind(tag, key, upto);
  KeptStream* kept = kept_.find(tag);
  if (!kept || kept->stored.frontier() >= upto) return;
  kept->stored.skip(upto);
  rise(*kept);
}

// Nobody has the skipped events, so a number for them would be a hole in the log.
void Holder::skip_settled(StreamTag tag, const StreamKey& key, Seq upto) {
  if (KeptStream* kept = kept_.find(tag);
      kept && kept->stored.frontier() < kept->begins && kept->stored.frontier() < upto) {
    kept->floor = upto;
    kept->begins = next(upto);
  }
  give_up(tag, key, upto);
}

// --- asking the store

bool Holder::lacks(StreamTag tag, SeqRange range) const {
  const KeptStream* kept = kept_.find(tag);
  return !kept ||
         ((!kept->stored.accounted(range) || find_overlap(kept->damaged, range)) && !kept->in_hands(range));
}

void Holder::keep(Time now, StreamTag tag, const wire::BatchView& batch, const EventRef& bytes,
                  Journal& journal, Effects& fx) {
  const SeqRange range{batch.first, batch.last()};
  KeptStream* kept = kept_.find(tag);
  if (!kept && !has_room_for(tag))
    return fx.drop(DropReason::streams_full, context_.tag, batch.publisher, batch.count);
  if (!kept) {
    kept = &kept_.make(tag, {batch.publisher, batch.incarnation});
    // The stream may be a forgotten one that continues. The store answers a floor of 0 with the real floor.
    if (has_forgotten_ && !journal.failed()) journal.raise_floor(log_, context_.id, kept->key, Seq{});
  }
  // It came again: whoever sent it has not heard that it is held.
  if (kept->stored.accounted(range) && !find_overlap(kept->damaged, range)) return note(*kept);
  if (kept->in_hands(range)) return;
  if (journal.failed()) return fx.drop(DropReason::store_refused, context_.tag, batch.publisher, batch.count);
  ask_missing(now, *kept, batch, bytes, journal);
  if (BOATO_MUTANT(402)) {  // says HELD before the store has answered
    kept->stored.account(range, fresh_);
    note(*kept);
    tell(fx);
  }
}

void Holder::ask(Time now, KeptStream& kept, const wire::BatchView& batch, const EventRef& bytes,
                 Journal& journal) {
  const SeqRange range{batch.first, batch.last()};
  // A stored piece that `stored` has no room to record would conflict with its whole batch for ever.
  const bool may_be_forgotten = batch.total() > batch.count && range.first > next(kept.stored.frontier()) &&
                                kept.stored.above().size() + kept.in_flight.size() >= RangeSet::ranges_max;
  if (context_.deferred) unstored_.add(kept.tag, range, bytes);
  if (may_be_forgotten || !journal.has_room(log_))
    return context_.on_unstored(now, kept.tag, range.last, false);
  kept.in_flight.push_back(range);
  kept.asked_upto = std::max(kept.asked_upto, range.last);
  if (context_.pinned)
    journal.append_pinned(log_, context_.id, context_.tag, kept.tag, batch, bytes,
                          !context_.numbered || note_checkpoints(kept.tag, batch));
  else  // No reader of a log asks the store for last values, so they must not outlive the retention.
    journal.append(log_, context_.id, context_.tag, kept.tag, batch, bytes, BatchKind::events,
                   !context_.numbered);
  if (context_.deferred) journal.let_last_ride();
  if (context_.numbered) note_conditions(kept.tag, batch);
}

std::vector<SeqRange> Holder::missing(const KeptStream& kept, SeqRange range) {
  std::vector<SeqRange> runs;
  kept.stored.each_hole(range, [&](SeqRange hole) {
    if (hole.last > kept.expiring) runs.push_back({std::max(hole.first, next(kept.expiring)), hole.last});
    return true;
  });
  for (const SeqRange& bad : kept.damaged)
    if (bad.first <= range.last && range.first <= bad.last)
      runs.push_back({std::max(bad.first, range.first), std::min(bad.last, range.last)});
  for (std::size_t i = 0; i < kept.in_flight.size(); ++i) {
    const SeqRange run = kept.in_flight[i];
    for (std::size_t at = 0; at < runs.size(); ++at) {
      const SeqRange hole = runs[at];
      if (run.last < hole.first || run.first > hole.last) continue;
      if (run.last < hole.last) runs.push_back({next(run.last), hole.last});
      runs[at].last = Seq{std::max(run.first, hole.first).raw() - 1};  // empty if it begins there
    }
    std::erase_if(runs, [](const SeqRange& r) { return r.first > r.last; });
  }
  std::ranges::sort(runs, {}, &SeqRange::first);
  return runs;
}

void Holder::retry_unstored(Time now, StreamTag tag, Journal& journal) {
  KeptStream& kept = *kept_.find(tag);
  for (const EventRef& bytes : unstored_.take(tag)) {
    const wire::BatchView batch = wire::view_of(bytes.bytes());
    const SeqRange range{batch.first, batch.last()};
    if (kept.in_hands(range))
      unstored_.add(tag, range, bytes);
    else if (!kept.stored.accounted(range))
      ask(now, kept, batch, bytes, journal);
  }
}

// The store takes no number twice.
void Holder::ask_missing(Time now, KeptStream& kept, const wire::BatchView& batch, const EventRef& bytes,
                         Journal& journal) {
  const SeqRange range{batch.first, batch.last()};
  const bool above_all = range.first > std::max(kept.asked_upto, kept.stored.highest());
  // A slice of one event cannot be divided, but may lie within a larger one.
  if (!above_all && batch.total() > batch.count && missing(kept, range).empty()) return;
  if (!batch.divisible() || above_all) return ask(now, kept, batch, bytes, journal);
  const std::vector<SeqRange> runs = missing(kept, range);
  if (runs.size() == 1 && runs.front() == range) return ask(now, kept, batch, bytes, journal);
  if (runs.empty()) return;
  if (!divider_) divider_ = std::make_unique<Divider>();
  divider_->begin(*context_.self.crypto, batch);
  for (const SeqRange& run : runs) {
    const EventRef piece = divider_->cut(context_.slabs, run);
    const auto view = wire::parse_batch(piece.bytes(), wire::payload_bytes_limit);
    BOATO_CHECK(view.has_value());  // we have just cut it
    ask(now, kept, *view, piece, journal);
  }
  divider_->end();
}

void Holder::note_conditions(StreamTag tag, const wire::BatchView& batch) {
  KeptStream* kept = kept_.find(tag);
  if (!kept) return;
  wire::each_condition(batch, [&](const wire::Condition& c) {
    const auto at = std::ranges::lower_bound(kept->conditions, c.seq, {}, &wire::Condition::seq);
    if (at == kept->conditions.end() || at->seq != c.seq) kept->conditions.insert(at, c);
  });
}

// True if the batch has one.
bool Holder::note_checkpoints(StreamTag tag, const wire::BatchView& batch) {
  bool found = false;
  wire::EventCursor events{batch.events};
  Seq seq = batch.first;
  for (wire::EventView event; events.next(event); seq = next(seq)) {
    wire::EventExt ext;
    if (!wire::decode_ext(event.ext, ext) || ext.keep_from == 0) continue;
    if (checkpoints_.size() >= checkpoints_max) checkpoints_.erase(checkpoints_.begin());
    checkpoints_.push_back({tag, seq, ext.keep_from});
    found = true;
  }
  return found;
}

std::vector<Holder::Checkpoint> Holder::take_checkpoints(StreamTag stream, Seq upto) {
  std::vector<Checkpoint> taken;
  std::erase_if(checkpoints_, [&](const Checkpoint& checkpoint) {
    if (checkpoint.stream != stream || checkpoint.seq > upto) return false;
    taken.push_back(checkpoint);
    return true;
  });
  return taken;
}

void Holder::on_stored(Time now, const Journal::Asked& asked, std::optional<Refusal> refused) {
  KeptStream* kept = kept_.find(asked.stream);
  if (!kept) return;
  for (std::size_t i = 0; i < kept->in_flight.size(); ++i)  // the first, since answers come in order
    if (kept->in_flight[i] == asked.range) {
      kept->in_flight.erase(i);
      break;
    }
  // Of a conflict, what was there first stays.
  const bool may_fit_later = refused == Refusal::disk_full || refused == Refusal::too_many_holes;
  if (!may_fit_later) unstored_.remove(asked.stream, asked.range);
  if (refused && !BOATO_MUTANT(403)) {  // 403: what a full disk refused counts as held
    return context_.on_unstored(
        now, asked.stream, may_fit_later ? asked.range.last : Seq{},
        *refused != Refusal::too_many_holes || asked.range.first <= next(kept->stored.frontier()));
  }
  const Seq before = kept->stored.frontier();
  kept->stored.account(asked.range, fresh_);
  if (BOATO_MUTANT(404)) kept->stored.skip(asked.range.last);  // HELD steps over holes
  if (!kept->stored.accounted(asked.range))                    // more holes than are remembered
    return context_.on_unstored(now, asked.stream, asked.range.last, false);
  if (kept->stored.frontier() != before) rise(*kept);
}

void Holder::on_floor(StreamTag tag, Seq floor) {
  KeptStream* kept = kept_.find(tag);
  if (!kept || floor <= kept->floor) return;
  kept->floor = floor;
  if (floor > kept->stored.frontier() && !std::exchange(kept->risen, true)) risen_.push_back(tag);
  kept->stored.skip(floor);
}

void Holder::let_go(StreamTag tag, Seq upto) {
  if (KeptStream* kept = kept_.find(tag)) kept->floor = std::max(kept->floor, upto);
}

void Holder::on_expired(StreamTag tag, Seq floor, Journal& journal) {
  KeptStream* kept = kept_.find(tag);
  if (!kept || floor <= kept->stored.frontier() || journal.failed()) return;
  kept->expiring = std::max(kept->expiring, floor);
  journal.raise_floor(log_, context_.id, kept->key, floor);  // the store says where it stands then
}

void Holder::inherit(StreamTag tag, const StreamKey& key, Seq floor, Journal& journal) {
  if (add_stream(tag, key)) on_expired(tag, floor, journal);
}

void Holder::on_announced(StreamTag tag, Seq event) {
  if (KeptStream* kept = kept_.find(tag)) kept->announced = std::max(kept->announced, event);
}

// --- catching up

bool Holder::add_stream(StreamTag tag, const StreamKey& key) {
  if (!has_room_for(tag)) return false;
  kept_.make(tag, key);
  return true;
}

void Holder::keep_last_value(StreamTag tag, const wire::BatchView& batch, const EventRef& bytes,
                             Journal& journal) const {
  journal.append(log_, context_.id, context_.tag, tag, batch, bytes, BatchKind::last_value);
}

void Holder::keep_expired(StreamTag tag, SeqRange events, Journal& journal) {
  KeptStream& kept = *kept_.find(tag);
  for (SeqRange run : missing(kept, events)) {
    run.last = std::min(run.last, Seq{run.first.raw() + UINT16_MAX - 1});  // The rest is requested again.
    kept.in_flight.push_back(run);
    kept.asked_upto = std::max(kept.asked_upto, run.last);
    journal.append_expired(log_, context_.id, context_.tag, tag, kept.key, run);
  }
}

void Holder::on_damage(StreamTag tag, std::vector<SeqRange> damaged) {
  KeptStream* kept = kept_.find(tag);
  if (!kept) return;
  kept->damaged = std::move(damaged);
  kept->destroyed_upto = {};
}

void Holder::skip_lost(StreamTag tag, Seq upto) {
  KeptStream& kept = *kept_.find(tag);
  if (kept.is_loading || !kept.in_flight.empty() || kept.expiring > kept.stored.frontier()) return;
  const std::size_t first_new = kept.lost.size();
  kept.stored.each_hole({Seq{1}, upto}, [&](SeqRange hole) {
    kept.lost.push_back(hole);
    return true;
  });
  // A hole at the start raises the floor, which must stay below the stored events.
  for (const SeqRange& hole : std::span{kept.lost}.subspan(first_new)) give_up(tag, kept.key, hole.last);
}

// --- The list of ended streams.

void Holder::recover_list(Incarnation horizon) {
  ListSummary& list = kept_.list;
  for (const KeptStream& kept : kept_.all()) list.end = std::max(list.end, kept.listed_at);
  list.horizon = horizon;
  list.copied = context_.lost && *context_.lost ? 0 : list.end;
}

void Holder::list(std::vector<EndedEntry> entries, Journal& journal) {
  listing_ = entries;
  journal.list_ended(log_, context_.id, context_.tag, std::move(entries));
}

void Holder::on_listed(bool is_stored) {
  if (!is_stored) listing_.clear();
  for (const EndedEntry& entry : std::exchange(listing_, {})) {
    kept_.list.copied = entry.position;
    kept_.list.end = std::max(kept_.list.end, entry.position);
    kept_.list.horizon = std::max(kept_.list.horizon, entry.incarnation);
    if (KeptStream* kept = kept_.find(entry.tag)) note_entry(*kept, entry);
  }
}

void Holder::on_loaded(std::span<const StreamTag> tags, const EndedAnswer& answer) {
  for (const EndedEntry& entry : answer.entries) {
    if (!kept_.requested().contains(entry.tag)) continue;
    KeptStream& kept = kept_.make(entry.tag, {entry.publisher, entry.incarnation});
    kept.floor = std::max(kept.floor, entry.floor);
    kept.stored.skip(std::max(entry.floor, entry.held));
    note_entry(kept, entry);
    rise(kept);
  }
  for (const StreamTag tag : tags)
    if (kept_.requested().contains(tag)) kept_.on_looked_up(tag);
  kept_.list.first = answer.first;
  kept_.list.unloaded_events = 0;
  kept_.list.unloaded_events = answer.events - std::min(answer.events, kept_.events());
}

void Holder::unload(const std::function<bool(const KeptStream&)>& is_unused) {
  kept_.erase_if([&](const KeptStream& kept) {
    if (!kept.is_listed() || !kept.is_at_rest() || kept_.requested().contains(kept.tag) || !is_unused(kept))
      return false;
    kept_.list.unloaded_events += kept.events();
    return true;
  });
  drop_unknown_tags();
}

void Holder::forget_listed(const EndedEntry& entry, Journal& journal) {
  journal.forget_stream(log_, context_.id, {entry.publisher, entry.incarnation});
  kept_.on_looked_up(entry.tag);
  has_forgotten_ = true;
}

void Holder::drop_unknown_tags() {
  for (auto* tags : {&news_, &risen_}) std::erase_if(*tags, [&](StreamTag tag) { return !kept_.find(tag); });
}

// --- what is said

void Holder::note(KeptStream& kept) {
  if (std::exchange(kept.told, false)) news_.push_back(kept.tag);
}

void Holder::rise(KeptStream& kept) {
  note(kept);
  if (!std::exchange(kept.risen, true)) risen_.push_back(kept.tag);
}

void Holder::tell(Effects& fx) {
  if (news_.empty() || (context_.lost && *context_.lost)) return;
  std::erase_if(news_, [&](StreamTag tag) {
    KeptStream& kept = *kept_.find(tag);
    kept.told = true;
    return !context_.links.find(kept.key.publisher) || repeats_.withholds(tag);
  });
  std::ranges::sort(news_, {}, [&](StreamTag tag) { return kept_.find(tag)->key; });
  std::array<std::byte, held_room> room;
  HaveWriter writer{room};
  const LinkInfo* link = nullptr;
  const auto send = [&] {
    if (!writer.empty())
      fx.send(link->id, Flow::control, wire::Held{context_.tag, writer.written(), context_.configuration});
    writer = HaveWriter{room};
  };
  for (const StreamTag tag : news_) {
    const KeptStream& kept = *kept_.find(tag);
    if (!link || link->peer != kept.key.publisher) {
      send();
      link = context_.links.find(kept.key.publisher);
    }
    if (!link || kept.stored.frontier() == Seq{}) continue;  // it hears when its link comes up
    if (writer.add(tag, kept.stored.frontier(), {})) continue;
    send();
    static_cast<void>(writer.add(tag, kept.stored.frontier(), {}));
  }
  send();
  news_.clear();
}

// A publisher of an earlier release may have the incarnation of another run, so it must send its events
// first.
void Holder::on_link_up(const LinkInfo& link) {
  kept_.each_of(link.peer, [&](KeptStream& kept) {
    if ((link.flags & wire::flag_ranks) != 0 || kept.key.incarnation != link.incarnation) note(kept);
  });
}

// --- reading

bool Holder::read(LinkId link, StreamTag stream, SeqRange range, Effects& fx) {
  const KeptStream* kept = kept_.find(stream);
  if (!kept || reading_.size() >= context_.config.reads_max ||
      std::ranges::find(reading_, link) != reading_.end())
    return false;
  reading_.push_back(link);
  const StreamSpan span{kept->key.publisher, kept->key.incarnation, Seq{range.first.raw() - 1}, range.last};
  fx.read({link, context_.tag, context_.id, {}, {span}, 0, {}});
  return true;
}

}  // namespace boato
