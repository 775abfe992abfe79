// SPDX-License-Identifier: Apache-2.0
// The engine's store port. It connects the core to the peer's store and catalog, each of which is optional.
// Loop thread only.
#pragma once

#include "node/host/inspect/healing_watch.hpp"
#include "node/host/own_description.hpp"
#include "node/host/storage/catalog_keeper.hpp"
#include "node/host/storage/disk_store.hpp"
#include "node/host/storage/store_refill.hpp"

namespace boato {

// The store decides some flags of the peer, so it opens before the core exists. Null: the peer needs none.
Result<std::unique_ptr<DiskStore>> open_own_store(const HostParts& parts, OwnDescription& own);

class Persistence final : public StorePort {
 public:
  using PendingRead = std::shared_ptr<std::optional<DiskStore::Read>>;

  Persistence(const HostParts& parts, PeerCore& core, HostLog& log, std::unique_ptr<DiskStore> store)
      : parts_{parts}, core_{core}, log_{log}, store_{std::move(store)} {}

  // Passes the stored state to the core. True: the catalog names former neighbours.
  Result<bool> load(Time now, Loop& loop);
  void persist(Persist&& batch) override { store_->persist(std::move(batch)); }
  void read(const ReadWish& wish) override { store_->read(wish); }
  bool store_state(Time now) override;
  Result<void> store_rules(std::string_view content) override;
  Result<void> append_rules(std::string_view content) override;
  void tick(Time now);
  void heal(Time now);

  [[nodiscard]] DiskStore* store() const { return store_.get(); }
  [[nodiscard]] const HealingWatch& healing() const { return healing_; }
  [[nodiscard]] StoreStatus store_status() const;
  [[nodiscard]] bool lacks_room() const override { return store_ && store_->lacks_room(); }
  // The store fills the result later. Null: no event follows.
  [[nodiscard]] PendingRead read_outbox(TopicTag topic, const EventId& after);
  [[nodiscard]] bool has_tried_to_store(std::uint64_t revision) const override {
    return !catalog_ || catalog_->has_tried(revision);
  }
  [[nodiscard]] std::optional<Error> catalog_failure() const override {
    return catalog_ ? catalog_->failure() : std::nullopt;
  }

 private:
  Result<bool> open_catalog(Time now, Loop& loop);
  void on_read(const DiskStore::Read& read);

  const HostParts& parts_;
  PeerCore& core_;
  HostLog& log_;
  std::unique_ptr<DiskStore> store_;
  std::optional<StoreRefill> refill_;
  HealingWatch healing_{core_, log_};
  // The reads that read_outbox() has started. A replaced store leaves some without an answer.
  std::vector<std::pair<ReadWish, PendingRead>> exports_;
  std::unique_ptr<CatalogKeeper> catalog_;
  std::uint64_t stored_state_ = 0;  // the last revision that the core was told is on disk
};

}  // namespace boato
