// SPDX-License-Identifier: Apache-2.0
// The durable store at work: one thread writes, one reads, and one scrubs. Group commit without a timer:
// while one commit syncs, the next gathers what comes, up to commit_bytes_max; an idle store commits at once.
// What readers find wrong goes to the writer by itself. Threads: submit() from one thread, the one that owns
// the slabs; read() from any. Answers come on the store's own threads, in the order of the questions.
#pragma once

#include "node/store/log_reader.hpp"
#include "node/store/log_store.hpp"
#include "node/store/scrubber.hpp"
#include "node/util/histogram.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

namespace boato {

using StoreAnswer = std::variant<Persisted, StoreFailed>;

struct StoreConfig {
  std::size_t commit_bytes_max = std::size_t{1} << 20;
  std::size_t waiting_bytes_max = std::size_t{64} << 20;  // not yet committed; beyond it submit() refuses
  std::size_t reads_max = 256;                            // that wait
  std::chrono::milliseconds flush_after{1000};            // then SQLite has a commit, and the mark is synced
  std::chrono::milliseconds retry_after{500};  // a blocked commit, and the free space of a full store
  ScrubLimits scrub{};
};

class Store {
 public:
  using OnAnswer = std::function<void(StoreAnswer&&)>;  // on the writer's thread
  using Read = std::function<void(LogReader&)>;         // on the reader's thread

  // Errors: those of LogStore::open.
  [[nodiscard]] static Result<std::unique_ptr<Store>> open(LogStoreOptions options, const StoreConfig& config,
                                                           OnAnswer on_answer);
  // Commits what was accepted, lets reads that wait run, and ends.
  ~Store();
  Store(const Store&) = delete;
  Store& operator=(const Store&) = delete;

  // Copies the events. Errors: would_block (waiting_bytes_max), closed (the store has failed).
  [[nodiscard]] Result<void, Errc> submit(const Persist& batch);
  // Errors: would_block (reads_max), closed.
  [[nodiscard]] Result<void, Errc> read(Read task);

  struct View {
    StoreCounts counts;
    std::uint64_t incarnation = 0;
    bool full = false, failed = false;
    bool blocked = false;  // a commit waits for a lock or for space
    std::string why;       // it has failed or is blocked
    std::string damage;    // Not empty: single batches cannot repair the store.
    Duration busy_for{};   // The writer has been in its present step for so long.
    std::size_t waiting_bytes = 0;
    Histogram commit_time;  // each commit ends with a sync
  };
  [[nodiscard]] View view() const;
  // The store refuses events, or will do so soon. It takes no lock.
  [[nodiscard]] bool scarce() const { return scarce_; }

 private:
  Store(std::unique_ptr<LogStore> log, std::string folder, const char* vfs, const StoreConfig& config,
        OnAnswer on_answer);
  using Clock = std::chrono::steady_clock;

  void write_loop();
  void wait_for_work(std::unique_lock<std::mutex>& lock);
  void do_chores(bool stops);
  void read_loop();
  std::vector<Persist> gather();
  bool commit(const std::vector<Persist>& group, std::vector<Persisted>& answers);
  void note_slots(const Persist& batch);
  void forget_slots(const Persist& batch);
  void tell_failed();
  void tell_changes();

  struct Waiting {
    Persist batch;
    std::size_t bytes = 0;
  };

  struct WaitingRead {
    Read task;
    std::uint64_t after = 0;  // so many groups were answered before it
  };

  const StoreConfig config_;
  const std::string folder_;
  const char* const vfs_;
  const OnAnswer on_answer_;
  std::unique_ptr<LogStore> log_;                   // the writer's
  std::set<LogSlot> slots_;                         // the writer's: who is told when it fails
  std::optional<Clock::time_point> chores_at_;      // the writer's
  bool failed_chores_ = false, told_full_ = false;  // the writer's

  mutable std::mutex mutex_;
  std::condition_variable write_work_, read_work_;
  std::deque<Waiting> waiting_;  // guarded by mutex_, as all below
  std::size_t waiting_bytes_ = 0;
  std::deque<WaitingRead> reads_;
  std::vector<RowId> faults_;
  bool reviews_ = false;  // the known faults
  std::optional<Clock::time_point> busy_since_;
  std::uint64_t answered_ = 0, visible_ = 0;  // groups; the reader sees the visible ones
  bool reader_waits_ = false;                 // for a flush
  bool lost_ = false;                         // a reader says so
  bool stopping_ = false;                     // nothing new is taken
  bool ending_ = false;                       // the reader has ended, and the writer is to
  View view_;
  std::atomic<bool> scarce_{false};
  std::optional<Scrubber> scrubber_;
  std::thread writer_, reader_;
};

}  // namespace boato
