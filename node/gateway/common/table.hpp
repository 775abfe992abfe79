// SPDX-License-Identifier: Apache-2.0
// A map that all gateways of one protocol share, in the topic "boato/PROTOCOL/state". Reads are local.
// The first write creates the topic, and the other gateways then join it. Loop thread only.
#pragma once

#include <boato/machine.hpp>

#include "node/gateway/common/presence.hpp"
#include "node/gateway/common/table_state.hpp"

#include <chrono>
#include <deque>

namespace boato::gateway {

class Table {
 public:
  enum class Visible : std::uint8_t {
    here,        // a quorum has the write, and find() sees it
    everywhere,  // every other gateway has applied it too, or has left
  };
  // It gets the version of the write. It runs later, and may be empty.
  using Done = std::function<void(const Result<std::uint64_t>&)>;
  // The entry is null if the key was erased.
  using Watcher = std::function<void(const std::string& key, const TableEntry* entry)>;

  // For a ServiceFactory: it waits for the peer.
  [[nodiscard]] static Result<std::unique_ptr<Table>> open(Context& context, std::string_view protocol);

  // Applies all changes or none. Errors: expect_failed, too_large, would_block and no_quorum (nothing was
  // written); after any other the outcome is unknown. Writes of this gateway are applied in the order of the
  // calls.
  void write(const std::vector<TableChange>& changes, Done done = {}, Visible visible = Visible::here);
  // Afterwards find() sees every write that had completed anywhere before the call. It creates no table.
  // Calls share one round trip. Errors: those of write().
  void refresh(std::function<void(const Result<void>&)> done);
  // The same two calls for a coroutine.
  Async<Result<std::uint64_t>> await_write(std::vector<TableChange> changes, Visible visible = Visible::here);
  Async<Result<void>> await_refresh();
  // The watcher sees every change, of any gateway, before its writer's `done` runs.
  void watch(Watcher watcher) { watchers_.push_back(std::move(watcher)); }

  [[nodiscard]] const TableEntry* find(std::string_view key) const;
  [[nodiscard]] const TableEntries& entries() const { return entries_; }
  // Calls f(key, entry) in the order of the keys.
  template <class F>
  void each(std::string_view prefix, const F& f) const {
    for (auto at = entries_.lower_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at)
      f(at->first, *at->second);
  }
  [[nodiscard]] const std::vector<Member>& gateways() const { return presence_->gateways(); }
  [[nodiscard]] Presence& presence() { return *presence_; }
  // How often the topic was removed or created again. Entries then vanish without a write.
  [[nodiscard]] std::uint64_t restarts() const { return restarts_; }
  // By default, a write that is under way waits for a lost quorum to return. After this call it ends with
  // `timeout`.
  void end_writes_without_quorum() { ends_writes_ = true; }
  // No write or refresh is unanswered.
  [[nodiscard]] bool idle() const { return unanswered_.empty() && unsent_.empty() && posting_.empty(); }

 private:
  struct Write {
    std::string operation;
    Done done;
    Visible visible{};
    bool creates = true;                               // false: it is a refresh
    std::chrono::steady_clock::time_point deadline{};  // for room in the outbox
  };
  struct Replica;
  using Opened = Result<std::optional<Machine>>;  // empty: there is no table

  Table(Context& context, std::string topic, std::unique_ptr<Presence> presence);
  void connect();
  Async<Opened> open_machine(std::optional<Contract> contract, std::shared_ptr<Replica> replica);
  void on_opened(Opened opened, std::size_t asked_before);
  void send(Write write);
  void post_all();
  bool post(const Write& write);
  void send_refresh();
  void on_changes(const TableEntries& changed);
  void on_restored(const TableEntries& entries);
  void check_quorum();
  void on_second();

  Context& context_;
  const std::string topic_;
  std::unique_ptr<Presence> presence_;
  std::optional<Machine> machine_;
  bool connecting_ = false, announced_meanwhile_ = false, refreshing_ = false;
  std::vector<Write> unsent_;  // until there is a machine
  std::deque<Write> posting_;  // until the outbox has room
  std::vector<std::function<void(const Result<void>&)>> refreshes_;
  std::map<std::uint64_t, Done> unanswered_;  // by serial number
  std::uint64_t posted_ = 0, posted_a_second_ago_ = 0;
  bool ends_writes_ = false;
  std::uint64_t restarts_ = 0;
  TableEntries entries_;
  std::vector<Watcher> watchers_;
  Loop::Handle seconds_, retry_;
};

}  // namespace boato::gateway
