// SPDX-License-Identifier: Apache-2.0
#include "node/store/store.hpp"

#include "node/util/start_threads.hpp"

#include <cstring>

namespace boato {
namespace {

constexpr std::size_t op_bytes = 128;  // what an op costs beside its events

std::size_t event_bytes(const Persist& batch) {
  std::size_t bytes = 0;
  for (const PersistOp& op : batch.ops)
    if (const auto* append = std::get_if<AppendBatch>(&op)) bytes += append->bytes.size();
  return bytes;
}

// The count of a slab is a plain integer of its own thread, so the events go over in a slab of the writer's.
Persist copied(const Persist& batch, std::size_t bytes) {
  Persist copy{batch.batch, batch.now, {}};
  copy.ops.reserve(batch.ops.size());
  const SlabRef slab{SlabPool::make(bytes)};
  std::uint32_t at = 0;
  for (const PersistOp& op : batch.ops) {
    const auto* append = std::get_if<AppendBatch>(&op);
    if (append == nullptr) {
      copy.ops.push_back(op);
      continue;
    }
    const Bytes from = append->bytes.bytes();
    if (!from.empty()) std::memcpy(slab.data() + at, from.data(), from.size());
    const auto size = static_cast<std::uint32_t>(from.size());
    copy.ops.push_back(AppendBatch{append->log, append->topic, append->publisher, append->incarnation,
                                   append->first, append->count, append->time_us, append->ttl, append->keys,
                                   slab.slice(at, size), false, append->kind});
    at += size;
  }
  return copy;
}

}  // namespace

Result<std::unique_ptr<Store>> Store::open(LogStoreOptions options, const StoreConfig& config,
                                           OnAnswer on_answer) {
  const std::string folder = options.folder;
  const char* vfs = options.vfs;
  auto log = LogStore::open(std::move(options));
  if (!log) return log.error();
  std::unique_ptr<Store> store;
  const auto started = start_threads([&] {
    store.reset(new Store{std::move(*log), folder, vfs, config, std::move(on_answer)});
    store->writer_ = std::thread{&Store::write_loop, store.get()};
    store->reader_ = std::thread{&Store::read_loop, store.get()};
  });
  if (!started) return started.error();
  return store;
}

Store::Store(std::unique_ptr<LogStore> log, std::string folder, const char* vfs, const StoreConfig& config,
             OnAnswer on_answer)
    : config_{config},
      folder_{std::move(folder)},
      vfs_{vfs},
      on_answer_{std::move(on_answer)},
      log_{std::move(log)} {
  view_.incarnation = log_->incarnation();
  view_.full = log_->full();
  scarce_ = log_->scarce();
  chores_at_ = Clock::now() + config_.flush_after;
  scrubber_.emplace(WalFolder{folder_, vfs_}, config_.scrub, [this](const Scrubber::Findings& found) {
    const std::lock_guard lock{mutex_};
    faults_.insert(faults_.end(), found.suspects.begin(), found.suspects.end());
    reviews_ |= found.has_faults;
    if (view_.damage.empty() && !view_.failed) view_.damage = found.damage;
    write_work_.notify_one();
  });
}

Store::~Store() {
  {
    const std::lock_guard lock{mutex_};
    stopping_ = true;
  }
  read_work_.notify_all();
  if (reader_.joinable()) reader_.join();
  scrubber_.reset();
  {
    const std::lock_guard lock{mutex_};
    ending_ = true;  // after the reader, so that what it found is kept
  }
  write_work_.notify_all();
  if (writer_.joinable()) writer_.join();
}

Result<void, Errc> Store::submit(const Persist& batch) {
  const std::size_t bytes = event_bytes(batch);
  const std::size_t cost = bytes + op_bytes * batch.ops.size();
  {
    const std::lock_guard lock{mutex_};
    if (view_.failed || stopping_) return Errc::closed;
    if (waiting_bytes_ > 0 && waiting_bytes_ + cost > config_.waiting_bytes_max) return Errc::would_block;
    waiting_bytes_ += cost;
  }
  Persist copy = copied(batch, bytes);
  {
    const std::lock_guard lock{mutex_};
    if (view_.failed) return Errc::closed;
    waiting_.push_back({std::move(copy), cost});
  }
  write_work_.notify_one();
  return {};
}

Result<void, Errc> Store::read(Read task) {
  {
    const std::lock_guard lock{mutex_};
    if (view_.failed || stopping_) return Errc::closed;
    if (reads_.size() >= config_.reads_max) return Errc::would_block;
    reads_.push_back({std::move(task), answered_});
  }
  read_work_.notify_one();
  return {};
}

Store::View Store::view() const {
  const std::lock_guard lock{mutex_};
  View view = view_;
  view.waiting_bytes = waiting_bytes_;
  if (busy_since_) view.busy_for = std::chrono::duration_cast<Duration>(Clock::now() - *busy_since_);
  return view;
}

// What the next commit takes: all that waits, as far as it fits, and one persist in any case.
std::vector<Persist> Store::gather() {
  std::vector<Persist> group;
  for (std::size_t bytes = 0; !waiting_.empty();) {
    bytes += waiting_.front().bytes;
    if (!group.empty() && bytes > config_.commit_bytes_max) break;
    waiting_bytes_ -= waiting_.front().bytes;
    group.push_back(std::move(waiting_.front().batch));
    waiting_.pop_front();
  }
  return group;
}

void Store::wait_for_work(std::unique_lock<std::mutex>& lock) {
  const auto has_work = [this] {
    return !waiting_.empty() || !faults_.empty() || reviews_ || lost_ || reader_waits_ || ending_;
  };
  if (chores_at_ && !view_.failed)
    write_work_.wait_until(lock, *chores_at_, has_work);
  else
    write_work_.wait(lock, has_work);
}

void Store::do_chores(bool stops) {
  const auto now = Clock::now();
  // After a failure, the chores wait for their timer.
  if (stops || (chores_at_ && *chores_at_ <= now) || (!failed_chores_ && log_->has_chores())) {
    chores_at_.reset();
    log_->idle();
    failed_chores_ = !log_->is_flushed();
  }
  if (stops) log_->checkpoint();
  const auto due_in = [&](Clock::duration time) {
    chores_at_ = std::min(chores_at_.value_or(now + time), now + time);
  };
  if (!log_->is_flushed() || log_->wants_mark_sync()) due_in(config_.flush_after);
  // The operator may free space.
  if (failed_chores_ || log_->scarce() || log_->may_shrink()) due_in(config_.retry_after);
  if (!failed_chores_ && log_->has_chores()) due_in(std::chrono::milliseconds{1});
}

void Store::tell_changes() {
  if (log_->fenced()) return;
  Persisted changes{};
  log_->report(changes);
  if (std::exchange(told_full_, changes.is_full) != changes.is_full || !changes.floors.empty() ||
      !changes.damage.empty())
    on_answer_(std::move(changes));
}

void Store::write_loop() {
  std::vector<Persisted> answers;
  std::unique_lock lock{mutex_};
  for (;;) {
    busy_since_.reset();
    wait_for_work(lock);
    busy_since_ = Clock::now();
    if (std::exchange(reader_waits_, false)) {
      lock.unlock();
      const bool flushed = log_->flush();
      lock.lock();
      if (flushed) visible_ = answered_;
      read_work_.notify_one();
    }
    const std::vector<Persist> group = gather();
    const auto faults = std::exchange(faults_, {});
    const bool reviews = std::exchange(reviews_, false);
    const bool lost = std::exchange(lost_, false), stop = ending_ && waiting_.empty();
    lock.unlock();

    if (lost) log_->fence("data read from the store is corrupt", true);
    log_->quarantine(faults, reviews);
    for (const Persist& batch : group) note_slots(batch);
    if (!group.empty() && commit(group, answers)) {
      for (Persisted& answer : answers) on_answer_(std::move(answer));
      for (const Persist& batch : group) forget_slots(batch);
    }
    log_->settle();
    do_chores(stop);
    tell_changes();

    lock.lock();
    if (!stopping_ && log_->counts().quarantined > view_.counts.quarantined) scrubber_->hurry();
    view_.counts = log_->counts();
    view_.full = log_->full();
    scarce_ = log_->scarce();
    view_.blocked = false;
    if (log_->is_flushed() && std::exchange(visible_, answered_) != answered_ && !reads_.empty())
      read_work_.notify_one();
    if (log_->fenced() && !view_.failed) {
      view_.failed = true;
      if (log_->is_damaged()) view_.damage = log_->why();
      view_.why = log_->why();
      for (const Waiting& waiting : waiting_) note_slots(waiting.batch);
      lock.unlock();
      tell_failed();
      lock.lock();
    }
    if (view_.failed) {  // what waits is not answered
      waiting_.clear();
      waiting_bytes_ = 0;
      read_work_.notify_one();
    }
    if (stop) return;
  }
}

// Retries while the store is locked or has no space at all. Answers keep their order, so nothing overtakes.
bool Store::commit(const std::vector<Persist>& group, std::vector<Persisted>& answers) {
  const auto start = std::chrono::steady_clock::now();
  while (!log_->commit(group, answers)) {
    if (!log_->checkpoint()) return false;  // a restarted WAL needs no new space
    std::unique_lock lock{mutex_};
    view_.blocked = true;
    view_.why = log_->why();
    if (log_->is_flushed()) visible_ = answered_;
    read_work_.notify_one();
    if (write_work_.wait_for(lock, config_.retry_after, [this] { return ending_; })) {
      log_->fence(view_.why);
      return false;
    }
  }
  const std::lock_guard lock{mutex_};
  ++answered_;
  view_.commit_time.add(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - start));
  return true;
}

void Store::note_slots(const Persist& batch) {
  for (const PersistOp& op : batch.ops)
    if (const auto* open = std::get_if<OpenLog>(&op)) slots_.insert(open->log);
}

// One slot stays, so that a failure is still reported.
void Store::forget_slots(const Persist& batch) {
  for (const PersistOp& op : batch.ops)
    if (const auto* drop = std::get_if<DropLog>(&op); drop && slots_.size() > 1) slots_.erase(drop->log);
}

void Store::tell_failed() {
  for (const LogSlot slot : slots_) on_answer_(StoreFailed{slot});
}

void Store::read_loop() {
  LogReader reader{folder_, vfs_};
  std::unique_lock lock{mutex_};
  for (;;) {
    read_work_.wait(lock, [this] { return !reads_.empty() || stopping_; });
    if (reads_.empty()) return;
    // A read sees all that was answered before it. If the flush finds no space, the writer retries.
    const std::uint64_t needed = reads_.front().after;
    if (visible_ < needed) {
      reader_waits_ = true;
      write_work_.notify_one();
      read_work_.wait(lock, [&] {
        return visible_ >= needed || view_.failed || (stopping_ && (!reader_waits_ || view_.blocked));
      });
    }
    reader.set_available(visible_ >= needed);
    const Read task = std::move(reads_.front().task);
    reads_.pop_front();
    lock.unlock();
    task(reader);
    auto faults = reader.take_faults();
    lock.lock();
    if (reader.has_lost()) lost_ = true;
    faults_.insert(faults_.end(), faults.begin(), faults.end());
    if (lost_ || !faults_.empty()) write_work_.notify_one();
  }
}

}  // namespace boato
