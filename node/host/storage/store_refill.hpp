// SPDX-License-Identifier: Apache-2.0
// Replaces a damaged store by an empty one, when the other replicas have confirmed that they hold everything.
#pragma once

#include "node/host/storage/disk_store.hpp"
#include "overlay/peer_core.hpp"

#include <string>

namespace boato {

class StoreRefill {
 public:
  StoreRefill(PeerCore& core, DiskStore& store, HostLog& log, std::string data_dir)
      : core_{core}, store_{store}, log_{log}, data_dir_{std::move(data_dir)} {}

  // Call it when the core knows the stored declarations. Errors: bad_config, if no other replica can help.
  [[nodiscard]] Result<void> start(Time now);
  void tick(Time now);

 private:
  [[nodiscard]] std::string advice(const std::string& obstacle) const;

  PeerCore& core_;
  DiskStore& store_;
  HostLog& log_;
  const std::string data_dir_;
  Time began_ = never, due_{};
  std::uint64_t incarnation_ = core_.self().incarnation.raw();
};

}  // namespace boato
