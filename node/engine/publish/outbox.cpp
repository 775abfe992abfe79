// SPDX-License-Identifier: Apache-2.0
#include "node/engine/publish/outbox.hpp"

#include "overlay/base/check.hpp"
#include "overlay/wire/event_topic.hpp"
#include "overlay/wire/preview.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>

namespace boato {

OutboxHub::OutboxHub(WakerPort& waker, std::size_t bytes_max)
    : waker_{waker},
      bytes_max_{bytes_max},
      spares_{Spares{Outbox::small_slab_bytes, 2, 64}, Spares{Outbox::slab_bytes, 0, 64}} {}

bool OutboxHub::reserve(std::size_t bytes, bool may_exceed) {
  const std::size_t before = bytes_.fetch_add(bytes);
  if (before == 0 || before + bytes <= bytes_max_ + (may_exceed ? bytes_max_ / 8 : 0)) return true;
  release(bytes);
  return false;
}

bool OutboxHub::reserve_again(std::size_t bytes) {
  std::size_t before = bytes_.load();
  while (before == 0 || before + bytes <= bytes_max_)
    if (bytes_.compare_exchange_weak(before, before + bytes)) return true;
  return false;
}

void OutboxHub::release(std::size_t bytes) {
  bytes_.fetch_sub(bytes);
  room_.notify();
}

void OutboxHub::close() {
  closed_.store(true);
  room_.notify();
}

SlabRef OutboxHub::take_spare(std::size_t bytes, Slab*& fresh) {
  fresh = nullptr;
  {
    std::lock_guard lock{mutex_};
    Spares& spares = *std::ranges::find(spares_, bytes, &Spares::bytes);
    if (!spares.slabs.empty()) {
      SlabRef slab = std::move(spares.slabs.back());
      spares.slabs.pop_back();
      return slab;
    }
    spares.wanted = std::min(std::max<std::size_t>(spares.wanted * 2, 2), spares.wanted_max);
  }
  fresh = SlabPool::make(bytes);
  return SlabRef{fresh};
}

void OutboxHub::mark(std::shared_ptr<Outbox> outbox, bool wake) {
  {
    std::lock_guard lock{mutex_};
    marked_.push_back(std::move(outbox));
  }
  if (wake) waker_.wake();
}

void OutboxHub::refill(SlabPool& slabs) {
  std::lock_guard lock{mutex_};
  for (Spares& spares : spares_)
    while (spares.slabs.size() < spares.wanted) spares.slabs.push_back(slabs.take(spares.bytes));
}

void OutboxHub::drop_spares() {
  std::vector<std::shared_ptr<Outbox>> marked;  // an outbox and its hub hold each other while it is marked
  std::lock_guard lock{mutex_};
  for (Spares& spares : spares_) {
    spares.slabs.clear();
    spares.wanted = spares.wanted_max = 0;
  }
  marked.swap(marked_);
}

void OutboxHub::take_marked(std::vector<std::shared_ptr<Outbox>>& out) {
  std::lock_guard lock{mutex_};
  for (auto& outbox : marked_) out.push_back(std::move(outbox));
  marked_.clear();
}

// Room for an event of so many bytes, in a batch of its own or with those behind it.
void Outbox::begin(std::size_t bytes, bool aimed) {
  Batch& open = open_.batch;
  // Even one that has taken nothing, only a rest of a slab: that may be freed by the loop thread alone.
  if (open.builder) full_.push_back(std::exchange(open_, Entry{}));
  const std::size_t alone = wire::batch_header_bytes + bytes;
  const bool is_first = std::exchange(starts_small_, false);
  if (alone > slab_bytes || is_first || aimed) {
    open_.fresh = is_first && alone <= first_slab_bytes ? SlabPool::make_exact(first_slab_bytes)
                                                        : SlabPool::make(alone);
    open.builder = wire::BatchBuilder{SlabRef{open_.fresh}};
    return;
  }
  const bool small = wire::batch_header_bytes + wire::batch_events_max * bytes <= small_slab_bytes;
  open.builder = wire::BatchBuilder{hub_->take_spare(small ? small_slab_bytes : slab_bytes, open_.fresh)};
}

Result<Seq, Errc> Outbox::add(const wire::EventView& event) {
  const Bytes target = wire::target_of(event);
  std::unique_lock lock{mutex_};
  if (closed_) return Errc::closed;
  return put(lock, event, target);
}

Result<Seq, Errc> Outbox::add_lone(const wire::EventView& event) {
  const Bytes target = wire::target_of(event);
  std::unique_lock lock{mutex_};
  if (closed_) return Errc::closed;
  return put(lock, event, target, false);
}

Result<Seq, Errc> Outbox::add_batch(std::span<const wire::EventView> events, Seq last_max) {
  std::unique_lock lock{mutex_};
  if (closed_) return Errc::closed;
  if (last_ + events.size() > last_max.raw()) return Errc::would_block;
  push_batch(events);
  return mark_and_unlock(lock);
}

Result<Seq, Errc> Outbox::add_group(std::span<const wire::EventView> events) {
  std::unique_lock lock{mutex_};
  if (closed_) return Errc::closed;
  for (std::size_t count = 0; !events.empty(); events = events.subspan(std::exchange(count, 0))) {
    for (std::size_t size = 0; count < std::min(events.size(), wire::batch_events_max); ++count) {
      size += wire::BatchBuilder::event_bytes(events[count]);
      if (count > 0 && size > wire::batch_bytes_soft) break;
    }
    push_batch(events.first(count));
  }
  group_end_.store(last_, std::memory_order_relaxed);
  return mark_and_unlock(lock);
}

void Outbox::push_batch(std::span<const wire::EventView> events) {
  Entry entry;
  Batch& batch = entry.batch;
  for (const wire::EventView& event : events) batch.reserved += wire::BatchBuilder::event_bytes(event);
  entry.fresh = SlabPool::make(wire::batch_header_bytes + batch.reserved);
  batch.builder = wire::BatchBuilder{SlabRef{entry.fresh}};
  for (const wire::EventView& event : events) {
    const bool added = batch.builder.add(event);
    BOATO_CHECK(added);
  }
  batch.first = Seq{last_ + 1};
  batch.count = batch.builder.count();
  if (open_.batch.count > 0) full_.push_back(std::exchange(open_, Entry{}));
  full_.push_back(std::move(entry));
  waiting_ += events.size();
  last_ += events.size();
}

Seq Outbox::mark_and_unlock(std::unique_lock<std::mutex>& lock) {
  const Seq last{last_};
  const bool mark = !std::exchange(marked_, true);
  lock.unlock();
  if (mark) hub_->mark(shared_from_this());
  return last;
}

bool Outbox::holds_little(std::size_t more) {
  constexpr std::size_t events_max = 32, bytes_max = std::size_t{16} << 10;
  const std::lock_guard lock{mutex_};
  if (waiting_ > events_max || signing_.is_held() || !signed_.empty()) return false;
  for (std::size_t i = 0; i < full_.size(); ++i) more += full_[i].batch.reserved;
  return more + open_.batch.reserved <= bytes_max;
}

Seq Outbox::last() {
  std::lock_guard lock{mutex_};
  return Seq{last_};
}

Seq Outbox::add_again(const wire::EventView& event) {
  const Bytes target = wire::target_of(event);
  std::unique_lock lock{mutex_};
  return put(lock, event, target);
}

Seq Outbox::put(std::unique_lock<std::mutex>& lock, const wire::EventView& event, Bytes target, bool wake) {
  const std::size_t bytes = wire::BatchBuilder::event_bytes(event);
  Batch& open = open_.batch;
  const std::string_view name = separates_names_ ? wire::topic_of(event).name : std::string_view{};
  const bool goes_on = std::ranges::equal(target, target_) && name == name_;
  const bool roomy =
      open.builder && (open.count == 0 || (goes_on && open.builder.size() + bytes <= wire::batch_bytes_soft));
  if (!goes_on) {
    target_.assign(target.begin(), target.end());
    name_ = name;
  }
  if (!roomy || !open.builder.add(event)) {
    begin(bytes, !target.empty());
    const bool added = open.builder.add(event);
    BOATO_CHECK(added);
  }
  if (open.count == 0) open.first = Seq{last_ + 1};
  ++open.count;
  open.reserved += bytes;
  ++waiting_;
  const Seq seq{++last_};
  const bool mark = !std::exchange(marked_, true);
  if (may_sign_ && !signing_.is_held() && full_.size() >= signed_at_once && hub_->much_waits())
    sign_some(lock);
  lock.unlock();
  if (mark) hub_->mark(shared_from_this(), wake);
  return seq;
}

// The oldest full batches, with the lock released meanwhile.
void Outbox::sign_some(std::unique_lock<std::mutex>& lock) {
  std::array<Entry, signed_at_once> entries;
  for (Entry& entry : entries) entry = full_.take_front();
  signing_.take();
  lock.unlock();
  std::array<wire::BatchBuilder*, signed_at_once> builders;
  std::size_t count = 0;
  for (Entry& entry : entries)
    if (entry.batch.count > 0) builders[count++] = &entry.batch.builder;
  const Self& self = *signer_.self;
  const bool divisible = divisible_.load(std::memory_order_relaxed);
  if (!divisible) wire::BatchBuilder::hash(*self.crypto, std::span{builders}.first(count));
  for (Entry& entry : entries)
    if (entry.batch.count > 0)
      entry.batch.builder.sign({self.crypto, self.secret, &self.network, &signer_.topic, self.id,
                                self.incarnation, entry.batch.first, divisible});
  lock.lock();
  for (Entry& entry : entries) signed_.push_back(std::move(entry));
  signing_.release();
  if (std::exchange(awaited_, false)) hub_->mark(shared_from_this());
}

void Outbox::adopt(Entry& entry, SlabPool& slabs) {
  if (entry.fresh) slabs.adopt(std::exchange(entry.fresh, nullptr));
}

bool Outbox::take(Batch& batch, SlabPool& slabs) {
  batch = Batch{};
  previewed_bytes_ = previewed_events_ = 0;
  std::unique_lock lock{mutex_};
  while (!signed_.empty() || (!signing_.is_held() && !full_.empty())) {
    Entry entry = signed_.empty() ? full_.take_front() : signed_.take_front();
    adopt(entry, slabs);
    if (entry.batch.count == 0) continue;
    batch = std::move(entry.batch);
    waiting_ -= batch.count;
    return true;
  }
  if (signing_.is_held()) {  // what is open comes later; the thread that signs marks the outbox
    awaited_ = true;
    return false;
  }
  if (open_.batch.count > 0) {
    Entry entry = std::exchange(open_, Entry{});
    adopt(entry, slabs);
    use_rest(entry.batch.builder);
    batch = std::move(entry.batch);
    waiting_ -= batch.count;
    return true;
  }
  marked_ = false;
  return false;
}

bool Outbox::preview(const std::function<bool(Bytes events, Seq first)>& send) {
  const std::lock_guard lock{mutex_};
  if (closed_ || signing_.is_held() || !signed_.empty() || !full_.empty()) return false;
  const Batch& open = open_.batch;
  const Bytes events = open.builder.events().subspan(previewed_bytes_);
  if (events.empty() || events.size() > wire::preview_bytes_max ||
      !send(events, Seq{open.first.raw() + previewed_events_}))
    return false;
  previewed_bytes_ += events.size();
  previewed_events_ = open.count;
  marked_ = false;
  return true;
}

// The rest of the slab takes the next batch, unless little is left of it. The cache counts a batch's bytes,
// and would hold a whole slab for each lone event unawares.
void Outbox::use_rest(const wire::BatchBuilder& taken) {
  const std::uint32_t end = (taken.end() + 7U) & ~7U;
  const std::uint32_t whole = taken.slab().capacity();
  if (closed_ || whole > slab_bytes ||
      whole - end <= std::max<std::size_t>(whole / 16, wire::batch_header_bytes))
    return;
  open_.batch.builder = wire::BatchBuilder{taken.slab().share(), end};
}

void Outbox::stop_signing() {
  std::lock_guard lock{mutex_};
  may_sign_ = false;
}

void Outbox::close() {
  std::lock_guard lock{mutex_};
  closed_ = true;
}

std::uint64_t Outbox::drop(SlabPool& slabs) {
  {
    std::unique_lock lock{mutex_};
    signing_.exclude_others(lock);
  }
  std::uint64_t events = 0;
  Batch batch;
  while (take(batch, slabs)) {
    events += batch.count;
    hub_->release(batch.reserved);
  }
  std::lock_guard lock{mutex_};
  adopt(open_, slabs);
  open_ = Entry{};
  return events;
}

std::uint64_t Outbox::waiting() {
  std::lock_guard lock{mutex_};
  return waiting_;
}

}  // namespace boato
