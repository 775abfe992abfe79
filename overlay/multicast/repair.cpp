// SPDX-License-Identifier: Apache-2.0
// What was missed: frontiers that neighbours tell, answers to PULL, and with whom to compare what the mesh
// may have missed.
#include "overlay/base/mutant.hpp"
#include "overlay/multicast/multicast.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/roster/member_dial.hpp"

#include <algorithm>
#include <array>

namespace boato {

void Multicast::on(Time now, const LinkInfo& from, const wire::Have& have, Effects& fx) {
  if (!well_formed_have(have.streams)) {
    return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
  }
  note_frontiers(now, from, have.streams, fx);
}

void Multicast::note_frontiers(Time now, const LinkInfo& from, Bytes streams, Effects& fx) {
  if (!taking_ || !context_.reliable) return;
  HaveReader reader{streams};
  bool heard = false;
  const bool replica = context_.replicas && context_.replicas->has(from.peer);
  std::vector<Tombstone> retired;
  while (reader.next(have_entry_)) {
    if (have_entry_.tag == own_tag_) {  // what others claim of it is nothing that we could miss
      if (const auto own = context_.streams.find(own_tag_)) mesh_.knows(from.id, *own, have_entry_.upto);
      continue;
    }
    const Seq highest =
        have_entry_.runs.empty() ? have_entry_.upto : have_entry_.runs[have_entry_.runs.size() - 1].last;
    if (const Tombstone* tombstone = context_.streams.retired().find(have_entry_.tag)) {
      context_.streams.retired().mention(now, have_entry_.tag);
      if (highest <= tombstone->frontier) {
        retired.push_back(*tombstone);
        continue;
      }
      if (!context_.streams.start_at(now, have_entry_.tag, Seq{})) continue;  // revives it if there is room
    }
    if (const auto index = context_.streams.find(have_entry_.tag)) {
      mesh_.knows(from.id, *index, have_entry_.upto);
      if (context_.streams[*index].sparse()) voucher_.hear(now, *index, highest);
      if (!vouched(*index) && started_ && !context_.streams[*index].accounted(SeqRange{Seq{1}, highest}) &&
          highest.raw() > 0) {
        if (replica || context_.streams[*index].key().publisher == from.peer)
          puller_.wanted(now, *index, highest, from.id);
        else
          puller_.claimed(now, *index, highest, from);
      }
    } else if (started_ && highest.raw() > 0 && context_.streams.hear(have_entry_.tag, highest)) {
      heard = true;
      Hearsay& hearsay = context_.streams.find_heard(have_entry_.tag)->hearsay;
      hearsay.claim(ring_place(from.peer), highest);
      if (replica || have_entry_.tag ==
                         wire::stream_tag(*context_.self.crypto, context_.id, from.peer, from.incarnation))
        hearsay.prove(highest);
    }
  }
  if (heard) puller_.on_heard(now, from.id);
  send_retired(from, context_.tag, retired, fx);
}

// True if this peer may have delivered a repaired batch before and has dropped the tombstone since. It cannot
// tell, so it reports the stream as a gap instead of risking a duplicate.
bool Multicast::may_be_retired(const StreamKey& key, SeqRange run) {
  StreamSet& streams = context_.streams;
  if (key.incarnation > streams.retired().horizon() || streams.find(key) ||
      publisher_is_present(context_.roster, context_.links, key))
    return false;
  const StreamTag tag = wire::stream_tag(*context_.self.crypto, context_.id, key.publisher, key.incarnation);
  const KeptStream* kept = context_.kept ? context_.kept->find(tag) : nullptr;
  if (streams.find(tag) || streams.retired().find(tag) || (kept && !kept->stored.accounted(run)))
    return false;
  if (StreamSet::Heard* heard = streams.find_heard(tag)) {
    heard->in_vain = context_.config.give_up_after;
    heard->hearsay.prove(heard->upto);  // a signed batch has shown that the stream exists
  }
  return true;
}

// Before any frontier of ours can speak of it.
void Multicast::announce_bulky(Time now, std::size_t bytes, Effects& fx) {
  if (bytes <= context_.config.bulky_bytes) return;
  puller_.on_bulky(now, bytes);
  if (context_.reliable && !BOATO_MUTANT(214))
    fx.send(mesh_.links(), Flow::control, wire::Coming{context_.tag, bytes});
}

bool Multicast::may_answer(const LinkInfo& to) const {
  if (to.repair_backlog > context_.config.answer_left_max) return false;
  std::size_t left = 0;
  for (const LinkInfo& link : context_.links.all()) left += link.repair_backlog;
  return left <= context_.config.answers_left_max;
}

// False: nothing of the range that could be given is here.
bool Multicast::answer_range(const LinkInfo& from, StreamIndex stream, SeqRange range, Answer& answer,
                             Effects& fx) {
  bool found = false;
  std::vector<CacheId> good, bad;
  context_.cache.each(context_.slot, stream, range, [&](const CachedBatch& b) {
    if (answer.bytes >= context_.config.answer_bytes_max) {
      found = true;
      return false;
    }
    if (b.trust == Trust::attested) {
      const auto batch = wire::parse_batch(b.bytes.bytes(), context_.config.payload_max);
      if (!batch || !verify(*batch, fx)) {
        bad.push_back(b.id);
        return true;
      }
      good.push_back(b.id);
    }
    found = true;
    if (!answer.next.empty())
      fx.send(from.id, Flow::repair, wire::Repair{context_.tag, false}, std::move(answer.next));
    answer.next = b.bytes;
    answer.bytes += b.bytes.size();
    return true;
  });
  for (CacheId id : good) context_.cache.upgrade(id);
  for (CacheId id : bad) context_.cache.drop(id);
  return found;
}

void Multicast::put_off_pull(const LinkInfo& from, Effects& fx) const {
  fx.count(Counter::pulls_put_off);
  fx.drop(DropReason::put_off, context_.tag, from.peer);
  if ((from.flags & wire::flag_lifecycle) != 0)
    fx.send(from.id, Flow::control, wire::HaveNot{context_.tag, {}});
}

void Multicast::on(Time, const LinkInfo& from, const wire::Pull& pull, Effects& fx) {
  if (!well_formed_have(pull.streams)) {
    return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
  }
  unread_.reset();
  if (BOATO_MUTANT(209)) return;  // never answers
  if (!may_answer(from)) return put_off_pull(from, fx);
  // The first of these ranges of which some lies on disk.
  const auto in_store = [&](std::span<const SeqRange> ranges) {
    if (!context_.kept || BOATO_MUTANT(406)) return false;
    const auto run = std::ranges::find_if(
        ranges, [&](SeqRange range) { return context_.kept->any_stored(have_entry_.tag, range); });
    if (run != ranges.end() && !unread_) unread_.emplace(Unread{have_entry_.tag, *run});
    return run != ranges.end();
  };
  Answer answer;
  tell_expired(from.id, pull.streams, fx);
  std::array<std::byte, 4 * have_entry_bytes_max> room;
  HaveWriter lacking{room};
  const auto send_lacking = [&] {
    if (!lacking.empty()) fx.send(from.id, Flow::control, wire::HaveNot{context_.tag, lacking.written()});
    lacking = HaveWriter{room};
  };
  const auto lacks = [&](Seq upto, std::span<const SeqRange> ranges) {
    if (in_store(ranges) || lacking.add(have_entry_.tag, upto, ranges)) return;
    send_lacking();
    static_cast<void>(lacking.add(have_entry_.tag, upto, ranges));
  };
  HaveReader reader{pull.streams};
  while (reader.next(have_entry_)) {
    const auto index = context_.streams.find(have_entry_.tag);
    if (!index) {
      lacks(have_entry_.upto, have_entry_.runs.span());
      continue;
    }
    std::uint64_t numbers = 0;
    for (const SeqRange& run : have_entry_.runs) {
      numbers += run.count();
      if (numbers > 4 * context_.config.pull_numbers_max) {  // no honest peer asks for so much at once
        fx.drop(DropReason::put_off, context_.tag, from.peer);
        break;
      }
      if (!answer_range(from, *index, run, answer, fx)) lacks(Seq{run.first.raw() - 1}, std::span{&run, 1});
    }
  }
  send_lacking();
  if (answer.next.empty()) return;
  fx.send(from.id, Flow::repair, wire::Repair{context_.tag, true}, std::move(answer.next));
  fx.count(Counter::pulls_answered);
}

// Up to here we have let go of the stream, if that is for us to say: a replica, or else its publisher. 0: no.
Seq Multicast::floor_of(StreamTag stream) const {
  if (context_.kept) {
    const KeptStream* kept = context_.kept->find(stream);
    // Else it came later, in memory: others may have what was before.
    return kept && kept->floor >= kept->begins ? kept->floor : Seq{};
  }
  const auto own = !context_.replicas && stream == own_tag_ ? context_.streams.find(stream) : std::nullopt;
  if (!own || BOATO_MUTANT(215)) return {};  // 215: who is far behind asks for a minute, hole by hole
  return Seq{first_held(*own, context_.streams[*own].frontier()).raw() - 1};
}

// Whoever lacks it need not look for long.
void Multicast::tell_expired(LinkId to, Bytes streams, Effects& fx) {
  std::array<std::byte, 4096> room;
  HaveWriter writer{room};
  HaveReader reader{streams};
  while (reader.next(have_entry_)) {
    const Seq floor = floor_of(have_entry_.tag);
    if (have_entry_.runs.empty() || have_entry_.runs[0].first > floor) continue;
    if (!writer.add(have_entry_.tag, floor, {})) break;  // the others are asked for again
  }
  if (!writer.empty()) fx.send(to, Flow::control, wire::Expired{context_.tag, writer.written()});
}

void Multicast::on(Time now, const LinkInfo& from, const wire::Expired& expired, Effects& fx) {
  if (!well_formed_have(expired.streams))
    return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
  if (context_.replicas && !context_.replicas->has(from.peer)) return;  // only they know
  HaveReader reader{expired.streams};
  while (reader.next(have_entry_)) {
    const auto index = context_.streams.find(have_entry_.tag);
    if (index && context_.replicas)
      puller_.on_expired(now, *index, have_entry_.upto);
    else if (index && context_.streams[*index].key().publisher == from.peer)
      puller_.on_forgotten(*index, have_entry_.upto);
  }
}

void Multicast::send_read(LinkId to, std::span<const EventRef> batches, Effects& fx) {
  for (std::size_t i = 0; i < batches.size(); ++i)
    fx.send(to, Flow::repair, wire::Repair{context_.tag, i + 1 == batches.size()}, batches[i]);
  fx.count(Counter::pulls_answered);
}

void Multicast::have_not(LinkId to, StreamTag stream, Seq upto, std::span<const SeqRange> ranges,
                         Effects& fx) const {
  std::array<std::byte, have_entry_bytes_max> room;
  HaveWriter writer{room};
  static_cast<void>(writer.add(stream, upto, ranges));
  fx.send(to, Flow::control, wire::HaveNot{context_.tag, writer.written()});
}

void Multicast::on(Time now, const LinkInfo& from, const wire::HaveNot& have_not, Effects& fx) {
  if (!well_formed_have(have_not.streams)) {
    return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
  }
  if (have_not.streams.empty() && taking_ && !started_) return knows_no_start(now, from.peer);
  if (have_not.streams.empty()) return puller_.on_busy(now, from.id);
  HaveReader reader{have_not.streams};
  while (reader.next(have_entry_)) {
    if (const auto index = context_.streams.find(have_entry_.tag)) puller_.on_have_not(now, *index, from.id);
    puller_.on_have_not(now, have_entry_.tag);
  }
}

// Half of the rounds with mesh neighbours, half with any linked member, and every fourth with a random one
// that is dialled: a mesh that has split agrees with itself.
std::optional<LinkId> Multicast::partner(std::uint64_t round, Effects& fx) {
  // Of streams that go to some alone replicas only hear from each other.
  if (const auto replica = context_.kept && round % 4 == 3 ? replica_link() : std::nullopt) return replica;
  const auto warm = caster_.warm().all();
  std::optional<LinkId> whom;
  if ((round % 2 == 0 || warm.empty()) && !mesh_.links().empty()) {
    whom = mesh_.links()[rng_.below(mesh_.links().size())];
  } else if (!warm.empty()) {
    whom = warm[rng_.below(warm.size())].link;
  }
  if (round % 4 == 1) {
    const MemberRecord* member = context_.roster.random(rng_, context_.self.id);
    if (member && !context_.links.find(member->id) && member->dialable &&
        !context_.roster.suspected(member->id))
      fx.dial(dial_member(*member));  // compared when the link is up
  }
  return whom;
}

}  // namespace boato
