// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/engine/disk.hpp"

#include "overlay/order/merged_runs.hpp"
#include "overlay/order/number_index.hpp"
#include "overlay/stream/stream.hpp"

#include <algorithm>

namespace boato::sim {
namespace {
constexpr std::size_t read_bytes_max = std::size_t{256} << 10;

bool names(const EndedEntry& entry, const StreamKey& key) {
  return StreamKey{entry.publisher, entry.incarnation} == key;
}
}  // namespace

// False: other bytes are held under these numbers.
bool Disk::append(const AppendBatch& op) {
  Topic& topic = topics_[op.topic];
  const StreamKey key{op.publisher, op.incarnation};
  Stream& stream = topic.streams[key];
  const Seq last{op.first.raw() + op.count - 1};
  if (last <= stream.floor) return true;
  const Bytes bytes = op.bytes.bytes();
  // Like the real store, the disk takes no event twice, and so refuses a part of a batch that it holds.
  if (auto at = stream.batches.upper_bound(last);
      at != stream.batches.begin() && (--at)->second.last >= op.first)
    return std::ranges::equal(at->second.bytes, bytes);
  stream.batches.emplace(op.first, Batch{last, {bytes.begin(), bytes.end()}, topic.arrived.size() + 1});
  topic.arrived.push_back({key, op.first, clock_});
  topic.events += op.count;
  return true;
}

Persisted Disk::commit() {
  const Persist persist = std::move(waiting_.front());
  waiting_.pop_front();
  if (seen_ && persist.now > *seen_) clock_ += static_cast<std::uint64_t>((persist.now - *seen_).count());
  seen_ = persist.now;
  Persisted answer{persist.batch};
  for (std::uint32_t i = 0; i < persist.ops.size(); ++i) {
    const PersistOp& op = persist.ops[i];
    if (const auto* keep = std::get_if<KeepTopic>(&op)) {
      topics_[keep->topic].retain = keep->retain;
      slots_[keep->log] = keep->topic;
    }
    if (const auto* save = std::get_if<SaveMeta>(&op)) metas_[slots_[save->log]] = save->meta;
    if (const auto* save = std::get_if<SaveCursor>(&op))
      topics_[save->cursor.topic].cursors[save->cursor.name] = save->cursor;
    if (const auto* drop = std::get_if<DropCursor>(&op)) topics_[slots_[drop->log]].cursors.erase(drop->name);
    if (const auto* drop = std::get_if<DropLog>(&op)) {
      topics_.erase(slots_[drop->log]);
      metas_.erase(slots_[drop->log]);
    }
    if (const auto* forget = std::get_if<ForgetStream>(&op)) {
      Topic& topic = topics_[forget->topic];
      if (const StreamKey key{forget->publisher, forget->incarnation}; topic.streams[key].batches.empty()) {
        topic.streams.erase(key);
        std::erase_if(topic.ended, [&](const auto& entry) { return names(entry.second, key); });
      }
    }
    if (const auto* list = std::get_if<ListEnded>(&op))
      for (const EndedEntry& entry : list->entries) {
        topics_[list->topic].streams.try_emplace({entry.publisher, entry.incarnation});
        topics_[list->topic].ended[entry.position] = entry;
      }
    if (const auto* hold = std::get_if<HoldFrom>(&op)) topics_[hold->topic].hold = *hold;
    if (const auto* raise = std::get_if<RaiseFloor>(&op)) {
      Stream& stream = topics_[raise->topic].streams[{raise->publisher, raise->incarnation}];
      stream.floor = std::max(stream.floor, raise->floor);
      answer.floors.push_back({raise->topic, raise->publisher, raise->incarnation, stream.floor});
    }
    if (const auto* order = std::get_if<KeepOrder>(&op)) {
      auto& records = topics_[slots_[order->log]].order;
      if (order->anew) records.clear();
      records.push_back(order->record);
    }
    const auto* append = std::get_if<AppendBatch>(&op);
    if (!append) continue;
    if (full_)
      answer.refused.push_back({i, Refusal::disk_full});
    else if (!this->append(*append))
      answer.refused.push_back({i, Refusal::conflict});
  }
  for (auto& [id, topic] : topics_) retain(id, topic, answer);
  return answer;
}

// Some cursor has not passed it.
bool Disk::Topic::needs(const StreamKey& stream, Seq last) const {
  if (!retain.held || !hold) return retain.held;
  const auto passed = std::ranges::find_if(hold->passed, [&](const StreamSpan& s) {
    return s.publisher == stream.publisher && s.incarnation == stream.incarnation;
  });
  return hold->needed && (passed == hold->passed.end() || passed->upto < last);
}

// The oldest in order of arrival first, and everything under them; the newest stays in any case.
void Disk::retain(const TopicId& id, Topic& topic, Persisted& answer) {
  const auto age = static_cast<std::uint64_t>(topic.retain.age.count());
  while (topic.oldest + 1 < topic.arrived.size()) {
    const Arrival& oldest = topic.arrived[topic.oldest];
    Stream& stream = topic.streams[oldest.key];
    const auto batch = stream.batches.find(oldest.first);
    if (batch != stream.batches.end()) {
      const std::uint64_t count = batch->second.last.raw() - oldest.first.raw() + 1;
      const bool many = topic.retain.events > 0 && topic.events >= topic.retain.events + count;
      const bool old = age > 0 && clock_ - oldest.stored > age;
      if ((many || old) && topic.needs(oldest.key, batch->second.last)) return;
      if (!many && !old) {
        if (age == 0) return;
        const Duration due{static_cast<Duration::rep>(oldest.stored + age + 1 - clock_)};
        answer.due = answer.due.count() == 0 ? due : std::min(answer.due, due);
        return;
      }
      stream.floor = std::max(stream.floor, batch->second.last);
      while (!stream.batches.empty() && stream.batches.begin()->second.last <= stream.floor) {
        topic.events -= stream.batches.begin()->second.last.raw() - stream.batches.begin()->first.raw() + 1;
        stream.batches.erase(stream.batches.begin());
      }
      answer.floors.push_back({id, oldest.key.publisher, oldest.key.incarnation, stream.floor});
      Seq& evicted = evicted_[{id, oldest.key}];
      evicted = std::max(evicted, stream.floor);
    }
    ++topic.oldest;
  }
}

void Disk::crash(Rng& rng) {
  for (std::uint64_t n = rng.below(waiting_.size() + 1); n > 0; --n) commit();
  waiting_.clear();
  slots_.clear();
  seen_.reset();
  for (auto& [id, topic] : topics_) topic.hold.reset();
}

void Disk::wipe(Time now) {
  made_by_.reset();
  wiped_at_ = now;
  lost_ = std::exchange(topics_, {});
  metas_.clear();
  slots_.clear();
  waiting_.clear();
}

StoredStream Disk::Stream::state(const StreamKey& key) const {
  boato::Stream numbers;
  numbers.skip(floor);
  Fresh fresh;
  for (const auto& [first, batch] : batches) numbers.account({first, batch.last}, fresh);
  const auto above = numbers.above().ranges();
  return {key, floor, numbers.frontier(), {above.begin(), above.end()}};
}

EndedAnswer Disk::Topic::read(const EndedQuery& query) const {
  EndedAnswer answer{{}, ended.empty() ? 0 : ended.begin()->first, events};
  for (const auto& listed : ended) {
    EndedEntry entry = listed.second;
    if (query.is_by_tag() ? entry.position > query.position || std::ranges::count(query.tags, entry.tag) == 0
                          : entry.position <= query.position || answer.entries.size() == list_page_entries)
      continue;
    if (query.is_by_tag())
      std::erase_if(answer.entries, [&](const EndedEntry& older) { return older.tag == entry.tag; });
    const StoredStream stream = streams.at({entry.publisher, entry.incarnation}).state({});
    entry.floor = stream.floor;
    entry.held = stream.upto;
    answer.entries.push_back(entry);
  }
  return answer;
}

Seq Disk::held_of_listed(const TopicId& topic, const StreamKey& key) const {
  const auto at = topics_.find(topic);
  const bool is_listed = at != topics_.end() && std::ranges::any_of(at->second.ended, [&](const auto& entry) {
                           return names(entry.second, key);
                         });
  return is_listed ? at->second.streams.at(key).state(key).upto : Seq{};
}

std::vector<StoredTopic> Disk::state() const {
  std::vector<StoredTopic> state;
  for (const auto& [id, topic] : topics_) {
    StoredTopic& stored = state.emplace_back();
    stored.topic = id;
    if (const auto meta = metas_.find(id); meta != metas_.end()) {
      stored.genesis = meta->second.config;
      stored.promised = meta->second.promised;
      stored.whole = meta->second.applied;
      stored.floor = meta->second.floor();
    }
    stored.order = topic.order;
    for (const auto& [name, cursor] : topic.cursors) stored.cursors.push_back(cursor);
    for (const auto& [key, stream] : topic.streams) {
      StoredStream one = stream.state(key);
      for (const auto& [position, entry] : topic.ended) {
        stored.list_horizon = std::max(stored.list_horizon, entry.incarnation);
        if (names(entry, key)) one.listed = entry.last, one.listed_at = position;
      }
      if (one.listed_at == 0 || one.listed_at == topic.ended.rbegin()->first || one.listed != one.upto ||
          !one.above.empty())
        stored.streams.push_back(std::move(one));
    }
  }
  return state;
}

std::optional<Announcement> Disk::Stream::announcement(Seq seq) const {
  auto at = batches.upper_bound(seq);
  if (at == batches.begin() || (--at)->second.last < seq) return std::nullopt;
  return parse_announcement(at->second.bytes, at->second.place);
}

// The index lacks the newest announcements and has short pages, so that small worlds change their source
// often.
std::vector<StoredNumbers> Disk::Topic::numbers(const ReadWish& wish) const {
  constexpr std::size_t unindexed = 3, page_blocks = 4;
  std::multimap<std::uint64_t, StoredNumbers> by_end;
  for (const auto& [key, stream] : streams) {
    std::vector<NumberBlock> blocks;
    for (auto batch = stream.announcement(next(stream.floor));
         batch && batch->place + unindexed <= arrived.size();
         batch = stream.announcement(next(batch->events.last)))
      extend_blocks(blocks, *batch);
    for (const NumberBlock& block : blocks)
      if (block.generation() == wish.index_generation && block.end() > wish.start.value)
        by_end.emplace(block.end(), StoredNumbers{key.publisher, merge_runs(block.runs, {})});
  }
  std::vector<StoredNumbers> page;
  for (auto& [end, block] : by_end)
    if (page.size() < page_blocks) page.push_back(std::move(block));
  return page;
}

std::pair<ReadAnswer, std::vector<std::vector<std::byte>>> Disk::read(const ReadWish& wish) const {
  ReadAnswer answer;
  std::vector<std::vector<std::byte>> batches;
  const auto found = topics_.find(wish.id);
  if (found == topics_.end()) return {answer, batches};
  const Topic& topic = found->second;
  if (wish.ended) {
    answer.ended = topic.read(*wish.ended);
    return {answer, batches};
  }
  if (wish.index_generation > 0) return {{.numbers = topic.numbers(wish)}, {}};
  const auto announcement = [&](const StreamSpan& span, Seq seq) {
    const auto stream = topic.streams.find({span.publisher, span.incarnation});
    return stream == topic.streams.end() ? std::nullopt : stream->second.announcement(seq);
  };
  if (wish.seeks_number()) return {seek_number(wish, announcement), {}};
  const std::size_t page_bytes = std::min(read_bytes_max, wish.page_bytes);
  std::size_t bytes = 0;
  if (wish.place > 0) {
    std::size_t at = std::max<std::size_t>(wish.place - 1, topic.oldest);
    for (; at < topic.arrived.size() && bytes < page_bytes; ++at) {
      const Stream& stream = topic.streams.at(topic.arrived[at].key);
      const auto batch = stream.batches.find(topic.arrived[at].first);
      if (batch == stream.batches.end()) continue;
      bytes += batch->second.bytes.size();
      batches.push_back(batch->second.bytes);
    }
    answer.place = at + 1;
    answer.more = at < topic.arrived.size();
    return {answer, batches};
  }
  if (wish.start.kind == PastKind::events) {
    std::size_t at = topic.arrived.size();
    std::map<StreamKey, Seq> firsts;
    for (std::uint64_t events = 0; at > topic.oldest && events < wish.start.value;) {
      const Arrival& arrival = topic.arrived[--at];
      const Stream& stream = topic.streams.at(arrival.key);
      const auto batch = stream.batches.find(arrival.first);
      if (batch == stream.batches.end()) continue;
      const std::uint64_t count = batch->second.last.raw() - arrival.first.raw() + 1;
      const std::uint64_t skip = events + count > wish.start.value ? events + count - wish.start.value : 0;
      events += count;
      const Seq first{arrival.first.raw() + skip};
      const auto [known, fresh] = firsts.try_emplace(arrival.key, first);
      if (!fresh) known->second = std::min(known->second, first);
    }
    for (const auto& [key, first] : firsts)
      answer.starts.push_back({key.publisher, key.incarnation, Seq{first.raw() - 1}, first});
    answer.place = at + 1;
    return {answer, batches};
  }
  for (const StreamSpan& span : wish.ranges) {
    const auto stream = topic.streams.find({span.publisher, span.incarnation});
    if (stream == topic.streams.end()) continue;
    for (const auto& [first, batch] : stream->second.batches) {
      if (batch.last <= span.from || first > span.upto) continue;
      if (bytes >= page_bytes) {
        answer.more = true;
        return {answer, batches};
      }
      bytes += batch.bytes.size();
      batches.push_back(batch.bytes);
    }
  }
  return {answer, batches};
}

Seq Disk::floor(const TopicId& topic, const StreamKey& key) const {
  const auto t = topics_.find(topic);
  if (t == topics_.end()) return {};
  const auto s = t->second.streams.find(key);
  return s == t->second.streams.end() ? Seq{} : s->second.floor;
}

bool Disk::holds(const Topics& topics, const TopicId& topic, const StreamKey& key, SeqRange range) {
  const auto t = topics.find(topic);
  if (t == topics.end()) return false;
  const auto s = t->second.streams.find(key);
  if (s == t->second.streams.end()) return false;
  Seq want = std::max(range.first, next(s->second.floor));
  if (want > range.last) return true;
  const auto& batches = s->second.batches;
  auto at = batches.upper_bound(want);
  if (at != batches.begin()) --at;
  for (; at != batches.end() && at->first <= want; ++at) {
    if (at->second.last >= range.last) return true;
    want = std::max(want, next(at->second.last));
  }
  return false;
}

}  // namespace boato::sim
