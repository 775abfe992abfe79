// SPDX-License-Identifier: Apache-2.0
// The writing half of the durable store, on one thread: takes what the core wants kept, one transaction at a
// time. The store is one SQLite file for all logs of a peer, behind a write-ahead log and with a mark.
// Rules: (1) what is answered is on disk, synced; (2) what was refused leaves no trace; (3) after an error of
// reading, writing or syncing nothing is tried again: the store is fenced until it has been opened anew;
// (4) a database behind its mark, or one whose sums do not hold, is never taken for a shorter one.
// Knows rows and numbers; does not know signatures, the wire, links or threads.
#pragma once

#include <boato/result.hpp>

#include "node/store/book.hpp"
#include "node/store/damage_keeper.hpp"
#include "node/store/file_shrinker.hpp"
#include "node/store/logged_database.hpp"
#include "node/store/mark.hpp"
#include "node/store/number_indexer.hpp"
#include "node/store/orders.hpp"
#include "node/store/reserve.hpp"
#include "node/store/row_packer.hpp"
#include "node/store/schema.hpp"
#include "node/store/segments.hpp"
#include "node/store/space.hpp"
#include "overlay/base/agenda.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace boato {

struct LogStoreOptions {
  std::string folder;                   // exists; the caller has locked it
  const char* vfs = nullptr;            // a registered SQLite VFS; null: the system's
  std::uint64_t fresh_incarnation = 0;  // of a store that is made; above every one before
  SpaceLimits limits{};
  SpaceProbe space{};  // empty: the file system's own answer
  SegmentLimits segments{};
};

struct StoreCounts {
  std::uint64_t appended = 0, duplicates = 0, conflicts = 0, repaired = 0, quarantined = 0;
  std::uint64_t expired = 0;  // events that retention let go
  std::uint64_t full = 0;     // appends refused for want of room
  std::uint64_t commits = 0;
  std::uint64_t misread = 0;  // batches that stayed in their segment, because a read did not give their bytes
};

class LogStore {
 public:
  // Opens or makes the store of a folder. Errors: disk_full, would_block (another process holds a lock),
  // bad_config (a newer format), internal (it cannot be read or written), conflict (it has lost something,
  // and `detail` says what: keep the folder under another name, and let rescue() fill a new one from it).
  [[nodiscard]] static Result<std::unique_ptr<LogStore>> open(LogStoreOptions options);
  LogStore(const LogStore&) = delete;
  LogStore& operator=(const LogStore&) = delete;
  ~LogStore();

  // Keeps all of these in one transaction, or none. False: nothing is answered, and why() has the reason.
  // Unless the store is fenced, it was locked or had no space at all, and the same call may succeed later.
  [[nodiscard]] bool commit(std::span<const Persist> batches, std::vector<Persisted>& answers);
  // After the answers of a commit have gone out: its mark. The next commit does it if nobody has. False:
  // fenced, or no space for the mark.
  bool settle();
  // Lets readers see all commits. False: fenced, locked or without space.
  bool flush();
  [[nodiscard]] bool is_flushed() const { return logged_.is_flushed(); }
  // Takes a step of retention and of freeing space, flushes, and syncs the mark. False: fenced.
  bool idle();
  // Flushes, and moves the log of SQLite into the database. False: fenced.
  bool checkpoint();
  [[nodiscard]] bool has_chores() const;  // idle() is due at once
  // idle() may free space later, without another commit.
  [[nodiscard]] bool may_shrink() const { return shrinker_.watching() || segments_.has_garbage(); }
  [[nodiscard]] bool wants_mark_sync() const { return mark_.unsynced() > 0; }

  // Adds the floors and the damage that have changed since the last call, and the state of the store.
  void report(Persisted& answer);
  // Floors that have risen since they were taken last, and when retention has work again (0: no age runs).
  [[nodiscard]] std::vector<FloorRaised> take_floors();
  [[nodiscard]] Duration due();

  // A reader has found that these rows do not check. They are faulty from now on, if they still do not.
  // `reviews` also examines the known faults again.
  void quarantine(std::span<const RowId> places, bool reviews = false);
  // Somebody else found that the store is not what it should be.
  void fence(const std::string& why, bool is_damage = false);
  // It is fenced because of what it holds, so a restart would not help.
  [[nodiscard]] bool is_damaged() const { return is_damaged_; }
  [[nodiscard]] bool fenced() const { return fenced_; }
  [[nodiscard]] const std::string& why() const { return why_; }  // fenced, or the last commit failed
  [[nodiscard]] bool full() const { return full_; }
  [[nodiscard]] bool scarce() const { return full_ || scarce_; }  // it is full, or will be soon
  [[nodiscard]] std::uint64_t incarnation() const { return book_.store.incarnation; }
  [[nodiscard]] const StoreCounts& counts() const { return counts_; }
  [[nodiscard]] Book& book() { return book_; }

 private:
  explicit LogStore(LogStoreOptions options);
  std::optional<Error> prepare();
  [[nodiscard]] Errc obstacle_to_opening() const;
  std::optional<Error> make();
  void migrate();
  void load();
  void shrink();
  void evacuate();
  void pack();
  void release_quiet_caches();

  bool attempt(std::span<const Persist> batches, std::vector<Persisted>& answers);
  bool begin();
  bool end_commit();
  bool roll_back();
  void release_reserve();
  [[nodiscard]] Space device_space() const;
  [[nodiscard]] bool fits_reserve(const Space& device) const;
  void look_at_space();

  std::optional<Refusal> apply(const OpenLog& op);
  std::optional<Refusal> apply(const KeepTopic& op);
  std::optional<Refusal> apply(const AppendBatch& op);
  std::optional<Refusal> apply(const RaiseFloor& op);
  std::optional<Refusal> apply(const SaveMeta& op);
  std::optional<Refusal> apply(const KeepOrder& op);
  std::optional<Refusal> apply(const SaveCursor& op);
  std::optional<Refusal> apply(const DropCursor& op);
  std::optional<Refusal> apply(const HoldFrom& op);
  std::optional<Refusal> apply(const AdvanceClock& op);
  std::optional<Refusal> apply(const DropLog& op);
  std::optional<Refusal> apply(const ForgetStream& op);
  std::optional<Refusal> apply(const ListEnded& op);
  void add_ended_table(std::span<const Persist> batches);
  void erase_dropped_logs();
  void erase_log(RowId id);

  [[nodiscard]] LogRow* log_of(LogSlot slot);
  [[nodiscard]] TopicRow* topic_of(LogSlot slot, const TopicId& topic);
  std::optional<Refusal> held_already(StreamRow& stream, const AppendBatch& op);
  std::optional<Refusal> repair(StreamRow& stream, const AppendBatch& op);
  std::optional<Refusal> keep_last_value(StreamRow& stream, const AppendBatch& op);
  std::size_t append_packed(std::span<const PersistOp> ops);
  void note_key(const StreamRow& stream, const AppendBatch& op, const EventKey& key, RowId at);
  void insert(StreamRow& stream, const AppendBatch& op, RowId at);
  void note_keys(const StreamRow& stream, const AppendBatch& op, RowId at);
  [[nodiscard]] bool newer(const StreamRow& stream, const AppendBatch& op, const EventKey& key,
                           const LastValueRow& than);

  void retain();  // as far as one transaction may
  [[nodiscard]] bool needed(const TopicRow& topic, const StreamRow& stream, Seq last) const;
  bool retain(TopicRow& topic);  // false: nothing of it has to go
  void raise_floor(StreamRow& stream, Seq floor);
  void pass(StreamRow& stream, const IndexEntry& entry);
  void expire(std::size_t& budget);
  void unpin(RowId at);
  void drop(TopicRow& topic, RowId at);
  void on_freed(RowId at, std::uint64_t size);

  const LogStoreOptions options_;
  Database db_;
  const WalFolder folder_{options_.folder, options_.vfs};
  LoggedDatabase logged_{db_, folder_};
  ChangeList& changes_ = logged_.changes();
  Segments segments_{db_, logged_, folder_, options_.segments};
  Tables tables_;
  OrderWriter orders_{db_, changes_};
  FileShrinker shrinker_{db_};
  MarkFile mark_;
  Reserve reserve_;
  Book book_;
  DamageKeeper damage_{db_, tables_, book_, folder_};
  RowPacker packer_{db_, tables_, book_, folder_};
  NumberIndexer indexer_{db_, folder_};
  Agenda<RowId, std::uint64_t> schedule_;  // when retention looks at each topic, by its clock
  std::uint64_t next_expiry_ = 0;          // no row expires before this time of the retention clock
  std::map<LogSlot, RowId> slots_;
  std::map<RowId, Seq> risen_, committed_floors_;  // by stream
  // By topic that is held for cursors: what they have passed, by stream. A topic that is not here is held
  // whole.
  std::map<RowId, std::optional<std::map<std::pair<PeerId, Incarnation>, Seq>>> holds_;
  StoreCounts counts_;
  std::optional<Time> seen_;  // protocol time of the last persist
  bool full_ = false, scarce_ = false;
  bool has_ended_table_ = false;
  bool no_room_ = false;  // a write found none: no events until the probe and the reserve say otherwise
  bool has_dropped_logs_ = true;  // retention is still emptying them
  bool mark_due_ = false;         // of the last commit
  bool fenced_ = false, is_damaged_ = false;
  bool retaining_ = false;  // more to let go than one transaction took
  int log_pages_ = 0;       // in the log of SQLite since the last checkpoint
  std::string why_;
  std::optional<Time> period_began_;  // for release_quiet_caches()
  std::uint64_t commits_before_period_ = 0;
};

}  // namespace boato
