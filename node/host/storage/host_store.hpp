// SPDX-License-Identifier: Apache-2.0
// The store of a peer that has a data folder, between the core and node/store: what the core wants kept goes
// in, answers come back to the loop thread in the order of the questions. What the store has no room for just
// now waits here; the core asks for no more than its own bound. All methods on the loop thread, but open().
#pragma once

#include "node/host/storage/disk_store.hpp"
#include "node/store/store.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class HostStore final : public DiskStore {
 public:
  // See open_disk_store().
  [[nodiscard]] static Result<std::unique_ptr<HostStore>> open(const std::string& folder,
                                                               std::uint64_t fresh_incarnation, Inbox& inbox);

  [[nodiscard]] std::optional<Incarnation> ensure_created() override;
  void start(Calls calls) override { calls_ = std::move(calls); }
  [[nodiscard]] std::vector<StoredTopic>& state() override { return state_; }
  void persist(Persist batch) override;
  void read(const ReadWish& wish) override;
  void close() override;
  [[nodiscard]] const std::string& damage() const override { return damage_; }
  void set_obstacle(std::string text) override { obstacle_ = std::move(text); }
  [[nodiscard]] Result<std::string> set_aside(std::uint64_t fresh_incarnation) override;
  void tick(Time now, HostLog& log) override;
  [[nodiscard]] StoreStatus status() const override;
  [[nodiscard]] Histogram commit_time() const override {
    return store_ ? store_->view().commit_time : Histogram{};
  }
  [[nodiscard]] std::uint64_t file_bytes() const override;
  [[nodiscard]] std::uint64_t data_bytes() const override;
  [[nodiscard]] Space space() const override { return space_of(folder_); }
  [[nodiscard]] bool lacks_room() const override { return !why_.empty() || (store_ && store_->scarce()); }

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
