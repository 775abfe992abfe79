// SPDX-License-Identifier: Apache-2.0
// The store of a peer that has a data folder, between the core and node/store: what the core wants kept goes
// in, answers come back to the loop thread in the order of the questions. What the store has no room for just
// now waits here; the core asks for no more than its own bound. All methods on the loop thread, but open().
#pragma once

#include <boato/result.hpp>
#include <boato/storage.hpp>

#include "node/engine/delivery/log.hpp"
#include "node/loop/inbox.hpp"
#include "node/store/store.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/replica/stored.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

// Reads what the core needs at a start.
Result<void> read_stored_topics(const std::string& folder, std::vector<StoredTopic>& state);

class HostStore {
 public:
  struct Read {
    ReadWish wish;
    ReadAnswer answer;  // but for the batches, which are the loop thread's to make:
    std::vector<std::vector<std::byte>> batches;
  };
  // What it calls, on the loop thread.
  struct Calls {
    std::function<void(const Persisted&)> persisted;
    std::function<void()> failed;
    std::function<void(const Read&)> read;
  };

  // Opens the store in `folder`, which belongs to this process, if there is one. Errors: bad_config, with
  // what to do. A damaged store is no error, but stays closed.
  [[nodiscard]] static Result<std::unique_ptr<HostStore>> open(const std::string& folder,
                                                               std::uint64_t fresh_incarnation, Inbox& inbox);
  // Creates the store if there is none. Returns the process that created it.
  [[nodiscard]] std::optional<Incarnation> ensure_created();
  void start(Calls calls) { calls_ = std::move(calls); }
  // What it held when it was opened.
  [[nodiscard]] std::vector<StoredTopic>& state() { return state_; }

  void persist(Persist batch);
  void read(const ReadWish& wish);
  // Commits what was accepted; answers nothing any more.
  void close();

  // Not empty: the store must be replaced or rescued.
  [[nodiscard]] const std::string& damage() const { return damage_; }
  // The status adds this text to the damage.
  void set_obstacle(std::string text) { obstacle_ = std::move(text); }
  // Moves the files of a damaged store to the returned folder. The next write creates an empty store.
  [[nodiscard]] Result<std::string> set_aside(std::uint64_t fresh_incarnation);

  // Logs changes of the status, and retries a creation that has failed.
  void tick(Time now, HostLog& log);
  [[nodiscard]] StoreStatus status() const;
  [[nodiscard]] Histogram commit_time() const { return store_ ? store_->view().commit_time : Histogram{}; }
  [[nodiscard]] std::uint64_t file_bytes() const;
  // The size of the files without the reserve, which holds no data.
  [[nodiscard]] std::uint64_t data_bytes() const;
  [[nodiscard]] Space space() const { return space_of(folder_); }
  // True if the store refuses events, or if less than 256 MiB of further events would make it do so.
  [[nodiscard]] bool lacks_room() const { return !why_.empty() || (store_ && store_->scarce()); }

 private:
  HostStore(std::string folder, std::uint64_t incarnation, Inbox& inbox)
      : folder_{std::move(folder)}, incarnation_{incarnation}, inbox_{inbox} {}
  Result<void> make();
  void create(Time now);
  void fail(std::string why);
  void submit();
  void on_answer(const StoreAnswer& answer);
  void answer_read(std::uint64_t store, Read read);
  void log_damage(const Store::View& view, HostLog& log);

  const std::string folder_;
  std::uint64_t incarnation_;  // of a store that is made
  Inbox& inbox_;
  Calls calls_;
  std::vector<StoredTopic> state_;
  std::deque<Persist> waiting_;
  bool failed_ = false, closed_ = false, is_moving_ = false;
  std::string why_;   // it has failed, or cannot be created
  Time create_at_{};  // the next attempt
  StoreStatus::State logged_ = StoreStatus::State::none;
  StoreCounts logged_counts_;
  std::string damage_, obstacle_;
  std::unique_ptr<Store> store_;
};

}  // namespace boato
