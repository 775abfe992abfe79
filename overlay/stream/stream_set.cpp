// SPDX-License-Identifier: Apache-2.0
#include "overlay/stream/stream_set.hpp"

#include "overlay/base/mix.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>

namespace boato {
namespace {

using TagOf = std::pair<StreamTag, StreamIndex>;

}  // namespace

// A stream of which nothing is left above the floor counts like one that was never met, else members who came
// after it expired could never agree with those who saw it.
std::uint64_t StreamSet::digest(const Stream& stream, Among what) {
  const Seq highest = stream.highest();
  if (highest.raw() == 0 || highest < stream.floor() || (stream.sparse() && what == Among::common)) return 0;
  const std::uint64_t base = mix(stream.tag().raw() + 0x9e3779b97f4a7c15ULL);
  std::uint64_t sum = mix(base + stream.frontier().raw());
  for (const SeqRange& run : stream.above().ranges())
    sum += mix(mix(base ^ run.first.raw()) + run.last.raw());
  return sum;
}

std::vector<StreamIndex>::const_iterator StreamSet::key_position(const StreamKey& key) const {
  return std::ranges::lower_bound(
      by_key_, key, {}, [&](StreamIndex i) -> auto& { return (*this)[i].key(); });
}

std::optional<StreamIndex> StreamSet::find(const StreamKey& key) const {
  if (last_used_ != none && slots_[last_used_].stream.key() == key) return StreamIndex{last_used_};
  const auto at = key_position(key);
  if (at == by_key_.end() || (*this)[*at].key() != key) return std::nullopt;
  return *at;
}

std::span<const StreamIndex> StreamSet::streams_of(const PeerId& publisher) const {
  return std::ranges::equal_range(
      by_key_, publisher, {}, [&](StreamIndex i) -> auto& { return (*this)[i].key().publisher; });
}

bool StreamSet::has_room_for(const StreamKey& key) const {
  return !full() || find(key) || find(wire::stream_tag(*crypto_, topic_, key.publisher, key.incarnation));
}

StreamSet::Place StreamSet::find_or_add(Time now, const StreamKey& key, Room room) {
  if (const auto known = find(key)) {
    last_used_ = known->raw();
    return {Found::known, *known};
  }
  const StreamTag tag = wire::stream_tag(*crypto_, topic_, key.publisher, key.incarnation);
  std::optional<StreamIndex> index = find(tag);
  if (index && slots_[index->raw()].stream.named()) return {Found::full, {}};
  if (index) {
    --unnamed_;
  } else {
    if (full() && room == Room::shared) return {Found::full, {}};
    index = take_slot(now, tag);
  }
  by_key_.insert(key_position(key), *index);
  slots_[index->raw()].stream.name(key);
  slots_[index->raw()].incarnation = key.incarnation;
  touch(now, index->raw());
  last_used_ = index->raw();
  return {Found::added, *index, take_heard(tag)};
}

std::optional<StreamIndex> StreamSet::find(StreamTag tag) const {
  if (last_used_ != none && slots_[last_used_].stream.tag() == tag) return StreamIndex{last_used_};
  const auto at = std::ranges::lower_bound(by_tag_, tag, {}, &TagOf::first);
  if (at == by_tag_.end() || at->first != tag) return std::nullopt;
  return at->second;
}

StreamIndex StreamSet::take_slot(Time now, StreamTag tag) {
  std::uint32_t slot = static_cast<std::uint32_t>(slots_.size());
  if (free_.empty()) {
    slots_.emplace_back();
  } else {
    slot = free_.back();
    free_.pop_back();
  }
  slots_[slot].stream = Stream{tag};
  by_tag_.insert(std::ranges::lower_bound(by_tag_, tag, {}, &TagOf::first), {tag, StreamIndex{slot}});
  if (const auto tombstone = retired_.take(tag)) {
    slots_[slot].incarnation = tombstone->incarnation;
    skip(now, StreamIndex{slot}, tombstone->frontier);
    revived_.emplace_back(StreamIndex{slot}, tombstone->frontier);
  }
  return StreamIndex{slot};
}

void StreamSet::add_tombstone(const Tombstone& tombstone) {
  BOATO_CHECK(!find(tombstone.tag));
  if (tombstone.frontier > Seq{} && !retired_.find(tombstone.tag)) retired_.add(tombstone);
}

void StreamSet::retire(Time now, StreamIndex index) {
  Slot& slot = slots_[index.raw()];
  const Tombstone tombstone{slot.stream.tag(), slot.stream.frontier(), slot.incarnation, now};
  if (slot.stream.named())
    by_key_.erase(key_position(slot.stream.key()));
  else
    --unnamed_;
  std::erase_if(revived_, [&](const auto& revived) { return revived.first == index; });
  digest_ -= digest(slot.stream);
  digest_all_ -= digest(slot.stream, Among::all);
  unlink(index.raw());
  by_tag_.erase(std::ranges::lower_bound(by_tag_, slot.stream.tag(), {}, &TagOf::first));
  if (last_used_ == index.raw()) last_used_ = none;
  slot = Slot{};
  free_.push_back(index.raw());
  if (!BOATO_MUTANT(165)) add_tombstone(tombstone);
}

void StreamSet::unlink(std::uint32_t slot) {
  const Slot& s = slots_[slot];
  if (s.version == 0) return;  // was not linked
  (s.newer == none ? newest_ : slots_[s.newer].older) = s.older;
  if (s.older != none) slots_[s.older].newer = s.newer;
}

void StreamSet::touch(Time now, std::uint32_t slot) {
  Slot& s = slots_[slot];
  if (newest_ != slot) {
    unlink(slot);
    s.newer = none;
    s.older = newest_;
    if (newest_ != none) slots_[newest_].newer = slot;
    newest_ = slot;
  }
  s.version = ++version_;
  s.last_change = now;
}

// `before`: its digest among all.
void StreamSet::redigest(const Stream& stream, std::uint64_t before) {
  const std::uint64_t change = digest(stream, Among::all) - before;
  digest_all_ += change;
  if (!stream.sparse()) digest_ += change;
}

void StreamSet::account(Time now, StreamIndex index, SeqRange range, Fresh& fresh) {
  Stream& stream = slots_[index.raw()].stream;
  const std::uint64_t before = digest(stream, Among::all);
  stream.account(range, fresh);
  if (fresh.empty()) return;
  redigest(stream, before);
  touch(now, index.raw());
}

void StreamSet::skip(Time now, StreamIndex index, Seq upto) {
  Stream& stream = slots_[index.raw()].stream;
  if (upto <= stream.frontier()) return;
  const std::uint64_t before = digest(stream, Among::all);
  stream.skip(upto);
  redigest(stream, before);
  touch(now, index.raw());
}

bool StreamSet::raise_floor(Time now, StreamIndex index, Seq floor) {
  Stream& stream = slots_[index.raw()].stream;
  const std::uint64_t before = digest(stream, Among::all);
  if (!stream.raise_floor(floor)) return false;
  redigest(stream, before);
  touch(now, index.raw());
  return true;
}

void StreamSet::make_sparse(StreamIndex index) {
  Stream& stream = slots_[index.raw()].stream;
  digest_ -= digest(stream);
  stream.make_sparse();
}

void StreamSet::refit(Time now, StreamIndex index, std::span<const SeqRange> held) {
  Stream& stream = slots_[index.raw()].stream;
  BOATO_CHECK(stream.sparse());
  const std::uint64_t before = digest(stream, Among::all);
  stream.refit(held);
  redigest(stream, before);
  touch(now, index.raw());
}

std::optional<StreamIndex> StreamSet::start_at(Time now, StreamTag tag, Seq frontier) {
  std::optional<StreamIndex> index = find(tag);
  if (!index) {
    if (unnamed_ >= config_.unnamed_max || by_tag_.size() >= config_.streams_max) return std::nullopt;
    index = take_slot(now, tag);
    ++unnamed_;
    touch(now, index->raw());
  }
  const bool ahead = frontier > slots_[index->raw()].stream.frontier();
  skip(now, *index, frontier);
  if (ahead) slots_[index->raw()].stream.start_at(frontier);  // else what came before it goes on
  return index;
}

bool StreamSet::hear(StreamTag tag, Seq upto) {
  if (const auto index = find(tag); index && slots_[index->raw()].stream.named()) return true;
  if (Heard* known = find_heard(tag)) {
    known->upto = std::max(known->upto, upto);
    return true;
  }
  if (heard_.size() >= config_.heard_max) return false;
  heard_.insert(std::ranges::lower_bound(heard_, tag, {}, &Heard::tag), {tag, upto});
  return true;
}

StreamSet::Heard* StreamSet::find_heard(StreamTag tag) {
  const auto at = std::ranges::lower_bound(heard_, tag, {}, &Heard::tag);
  return at == heard_.end() || at->tag != tag ? nullptr : &*at;
}

Seq StreamSet::take_heard(StreamTag tag) {
  const Heard* known = find_heard(tag);
  if (!known) return Seq{};
  const Seq upto = known->upto;
  heard_.erase(heard_.begin() + (known - heard_.data()));
  return upto;
}

void StreamSet::check_invariants() const {
  std::uint64_t sum = 0, all = 0;
  std::size_t unnamed = 0, linked = 0;
  for (std::size_t i = 0; i < by_tag_.size(); ++i) {
    const Stream& stream = (*this)[by_tag_[i].second];
    BOATO_CHECK(stream.tag() == by_tag_[i].first);
    BOATO_CHECK(i == 0 || by_tag_[i - 1].first < by_tag_[i].first);
    stream.check_invariants();
    BOATO_CHECK(!retired_.find(stream.tag()));
    sum += digest(stream);
    all += digest(stream, Among::all);
    unnamed += stream.named() ? 0 : 1;
  }
  BOATO_CHECK(sum == digest_ && all == digest_all_ && unnamed == unnamed_);
  BOATO_CHECK(by_tag_.size() <= config_.streams_max + 1 && unnamed_ <= config_.unnamed_max);
  BOATO_CHECK(heard_.size() <= config_.heard_max);
  BOATO_CHECK(by_tag_.size() + free_.size() == slots_.size());
  std::uint64_t version = version_;
  for (std::uint32_t i = newest_; i != none; i = slots_[i].older, ++linked) {
    BOATO_CHECK(slots_[i].version <= version);
    version = slots_[i].version - 1;
  }
  BOATO_CHECK(linked == by_tag_.size());
  BOATO_CHECK(by_key_.size() + unnamed == by_tag_.size());
  for (std::size_t i = 1; i < by_key_.size(); ++i)
    BOATO_CHECK((*this)[by_key_[i - 1]].key() < (*this)[by_key_[i]].key());
}

}  // namespace boato
