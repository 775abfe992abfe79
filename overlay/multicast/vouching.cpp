// SPDX-License-Identifier: Apache-2.0
// Answering members that ask what of a selective stream was theirs.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/multicast.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t vouch_reads_max = 64;  // questions that wait for the store, x 1 KB at most
constexpr Duration vouch_read_patience = std::chrono::seconds{10};

// What of the run is not among what the asker holds.
void lacking(const HaveEntry& held, SeqRange run, std::vector<SeqRange>& out) {
  for (const SeqRange& has : held.runs) {
    if (has.last < run.first) continue;
    if (has.first > run.last) break;
    if (has.first > run.first) out.push_back({run.first, Seq{has.first.raw() - 1}});
    run.first = next(has.last);
    if (run.first > run.last) return;
  }
  out.push_back(run);
}

}  // namespace

// Whether we can say of a stream what was not the asker's: it is ours, we keep it, or we have had all of it
// from `asked` on. What others have to say is what they hold.
bool Multicast::knows_all(StreamIndex stream, Seq asked, Seq first_here) const {
  if (context_.streams[stream].tag() == own_tag_ || context_.kept) return true;
  if (context_.replicas) return false;
  const MemberRecord* self = context_.roster.find(context_.self.id);
  if (!taking_ || !started_ || !self || self->interest != Interest::everything) return false;
  return first_here <= next(asked) || asked >= voucher_.whole_from(stream) || BOATO_MUTANT(231);
}

// Sends the asker those events of the stream that it wants and lacks, and says which numbers were its own, if
// we know. have_entry_ is what it holds. `settled`: we know its interest, so what is new is on its way to it.
// `read`: what the store has had for it.
void Multicast::vouch(Time now, const wire::Vouch& m, bool settled, Effects& fx, const ReadAnswer* read) {
  const auto index = context_.streams.find(have_entry_.tag);
  if (!index || m.asker == context_.own_place()) return;
  const auto askers = members_in(context_.roster.receivers(), {m.asker, m.asker + 1});
  if (askers.empty() || askers.front().record->hash != m.entry) return;  // it will show its entry
  RosterInterests& interests = chooser().interests();

  const bool ours = have_entry_.tag == own_tag_;
  if (ours) heard_taken(have_entry_.runs.span(), fx);
  const Stream& s = context_.streams[*index];
  const Seq asked = have_entry_.upto;
  Seq upto = ours ? cast_upto_ : s.highest();
  // Caches forget what replicas keep.
  if (context_.replicas && !read && asked < upto && !BOATO_MUTANT(253)) {  // 253: what is gone here is gone
    const Seq first = first_held(*index, upto, next(asked));
    if (first > next(asked)) {
      if (ours && !context_.kept) return ask_replica(m, *askers.front().record, fx);
      if (context_.kept && ask_store(now, m, {next(asked), Seq{first.raw() - 1}}, fx)) return;
    }
  }
  const Seq held_from = first_held(*index, upto);
  const bool known = knows_all(*index, asked, held_from);
  Seq told = upto;  // what we can say goes up to here; what lies above is sent, and nothing said of it
  if (known && !ours) {
    told = s.frontier();
    if (std::ranges::any_of(have_entry_.runs, [&](const SeqRange& run) { return !s.accounted(run); }))
      voucher_.on_holder(now, *index, m.asker, fx);
  }
  // More than it can list it does not ask about.
  if (have_entry_.runs.full()) upto = std::min(upto, have_entry_.runs[have_entry_.runs.size() - 1].last);
  told = std::min(told, upto);
  if (upto < asked) return;
  // Below it nothing is left here. What was never here may have been for others: only its publisher knows.
  const Seq from = context_.kept ? let_go(*index, asked, read)
                   : ours        ? std::max(asked, std::min(upto, Seq{held_from.raw() - 1}))
                                 : asked;

  wire::List<SeqRange, RangeSet::ranges_max> wanted;
  std::vector<EventRef> missing;
  std::size_t events = 0, bytes = 0;
  Seq seen = from;  // up to here we hold all, or said that we do not
  const LinkInfo* link_to_asker = context_.links.find(askers.front().record->id);
  const auto comes = [&](const CachedBatch& b, Seq seq) {
    // An event may wait for links at several hops; but nothing that came later would be there before it.
    const bool overtaken = !have_entry_.runs.empty() && have_entry_.runs.span().back().last > seq;
    const Duration way = overtaken ? context_.config.vouch_after : context_.config.vouch_every;
    return (settled && ours && now - b.at < way) ||
           (link_to_asker && ledger_.under_way(link_to_asker->id, context_.tag, b.bytes, seq));
  };
  const bool in_a_row = !ours || context_.kept;  // else there are no holes
  const auto look_at = [&](const CachedBatch& b) {
    const SeqRange run{std::max(b.first, next(seen)), std::min(b.last, upto)};
    if (run.first > run.last) return true;  // pieces may overlap
    const auto stop_at = [&](Seq seq) {
      told = std::min(told, Seq{seq.raw() - 1});
      return false;
    };
    if (in_a_row && run.first > next(seen) && !BOATO_MUTANT(231)) told = std::min(told, seen);
    if (run.first > told && std::ranges::any_of(have_entry_.runs, [&](const SeqRange& has) {
          return has.first <= run.first && run.last <= has.last;
        }))
      return true;  // nothing to send or to say, so it does not count against vouch_events_max
    const auto batch = wire::parse_batch(b.bytes.bytes(), context_.config.payload_max);
    if (!batch || (b.trust == Trust::attested && !verify(*batch, fx))) return stop_at(run.first);
    if (events > context_.config.vouch_events_max) return stop_at(run.first);
    runs_.clear();
    const bool remembered = ours && chooser().wanted(m.asker, *batch, runs_);
    if (!ours && batch->divisible())
      interests.wanted(chooser().reader(), m.asker, *batch, runs_);
    else if (!ours && interests.wants(chooser().reader(), m.asker, *batch))
      runs_.push_back({batch->first, batch->last()});
    events += remembered ? 1 + batch->count / 16 : batch->count;
    seen = run.last;
    bool divided = false;
    for (SeqRange part : runs_) {
      part = {std::max(part.first, run.first), std::min(part.last, run.last)};
      if (part.first > part.last) continue;
      const bool joins = !wanted.empty() && next(wanted[wanted.size() - 1].last) == part.first;
      if (!joins && wanted.full()) return stop_at(part.first);
      const bool tells = part.last <= told;
      if (!tells) told = std::min(told, Seq{part.first.raw() - 1});
      lacked_.clear();
      lacking(have_entry_, part, lacked_);
      if (!lacked_.empty() && !batch->divisible()) lacked_.assign(1, {batch->first, batch->last()});
      for (const SeqRange& lack : lacked_) {
        if (comes(b, lack.first)) continue;
        EventRef lacks = b.bytes;
        if (lack.count() < batch->count) {
          if (!std::exchange(divided, true)) divider().begin(*context_.self.crypto, *batch);
          lacks = divider().cut(context_.slabs, lack);
        }
        bytes += lacks.size();
        if (bytes > context_.config.vouch_bytes_max && !missing.empty()) return stop_at(part.first);
        missing.push_back(std::move(lacks));
      }
      if (!tells) continue;
      if (joins)
        wanted[wanted.size() - 1].last = part.last;
      else
        wanted.push_back(part);
    }
    return true;
  };
  bool goes_on = from < upto;
  for (std::size_t i = 0; read && goes_on && i < read->batches.size(); ++i) {
    const auto batch = wire::parse_batch(read->batches[i].bytes(), context_.config.payload_max);
    if (!batch || batch->last() <= seen) continue;
    CachedBatch stored;
    stored.first = batch->first;
    stored.last = batch->last();
    stored.bytes = read->batches[i];
    stored.trust = Trust::verified;
    goes_on = look_at(stored);
  }
  if (goes_on && seen < upto) context_.cache.each(context_.slot, *index, {next(seen), upto}, look_at);
  if (divider_) divider_->end();
  if (!missing.empty()) voucher_.on_lacked(now, *index);
  const Recipient asker{name_of(m.asker), 0, 0};
  for (EventRef& batch : missing) {
    Duty duty;
    duty.topic = context_.tag;
    duty.batch = std::move(batch);
    courier_.bring(now, std::span{&asker, 1}, duty, s.key().publisher, fx);
  }
  if (in_a_row && !BOATO_MUTANT(231)) told = std::min(told, seen);
  if (!known || told < from) return;
  if (context_.kept && !ours && told == asked) return;  // another replica may know more
  std::array<std::byte, have_entry_bytes_max> room;
  HaveWriter writer{room};
  static_cast<void>(writer.add(have_entry_.tag, from, wanted.span()));
  fx.count(Counter::vouches_answered);
  if (const auto link = courier_.toward(m.asker, fx))
    fx.send(*link, Flow::control, wire::Vouched{context_.tag, m.asker, m.entry, told, writer.written(), 0});
}

// Up to here nothing above `asked` is kept any more.
Seq Multicast::let_go(StreamIndex stream, Seq asked, const ReadAnswer* read) const {
  const KeptStream* kept = context_.kept->find(context_.streams[stream].tag());
  Seq upto = kept ? std::max(asked, kept->floor) : asked;
  if (read)
    for (const ReadAnswer::Expired& e : read->expired)
      if (e.span.from <= upto) upto = std::max(upto, e.span.upto);
  return upto;
}

// A replica answers the asker instead of us.
void Multicast::ask_replica(const wire::Vouch& m, const MemberRecord& asker, Effects& fx) {
  const MemberRecord* replica = voucher_.one_that_has_all(&asker);
  if (!replica) return;  // it asks again
  wire::Vouch next = m;
  next.to = ring_place(replica->id);
  if (const auto link = courier_.toward(next.to, fx))
    fx.send(*link, Flow::control, next, context_.slabs.copy(asker.statement()));
}

// have_entry_ is what the asker holds. False: nothing of the range is stored.
bool Multicast::ask_store(Time now, const wire::Vouch& m, SeqRange range, Effects& fx) {
  const KeptStream* kept = context_.kept->find(have_entry_.tag);
  if (!kept || !context_.kept->any_stored(kept->tag, range)) return false;
  const StreamSpan span{kept->key.publisher, kept->key.incarnation,
                        std::max(Seq{range.first.raw() - 1}, kept->floor), range.last};
  std::erase_if(readings_, [&](const Reading& r) {
    return now - r.at > vouch_read_patience ||
           (r.question.asker == m.asker && r.span.publisher == span.publisher);
  });
  if (readings_.size() >= vouch_reads_max) {
    fx.drop(DropReason::put_off, context_.tag, {});
    return true;
  }
  const bool reads = std::ranges::find(readings_, span, &Reading::span) != readings_.end();
  Reading& reading = readings_.emplace_back(Reading{span, m, {m.held.begin(), m.held.end()}, now});
  reading.question.held = {};
  if (!reads) fx.read({LinkId{}, context_.tag, context_.id, vouches, {span}, 0, {}, {}});
  return true;
}

void Multicast::on_read(Time now, const StreamSpan& span, const ReadAnswer& answer, Effects& fx) {
  const auto its = std::ranges::stable_partition(readings_, [&](const Reading& r) { return r.span != span; });
  std::vector<Reading> done{std::make_move_iterator(its.begin()), std::make_move_iterator(its.end())};
  readings_.erase(its.begin(), its.end());
  for (Reading& reading : done) {
    reading.question.held = reading.held;
    HaveReader reader{reading.held};
    if (reader.next(have_entry_)) vouch(now, reading.question, false, fx, &answer);
  }
}

}  // namespace boato
