// SPDX-License-Identifier: Apache-2.0
// The durable store of a peer, as the rest of the host sees it. host_store.cpp implements it on node/store. A
// build without a store has no_store.cpp instead. All methods are for the loop thread.
#pragma once

#include <boato/result.hpp>
#include <boato/storage.hpp>

#include "node/engine/delivery/log.hpp"
#include "node/loop/inbox.hpp"
#include "node/store/space.hpp"
#include "node/util/histogram.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/replica/stored.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class DiskStore : public Port {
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

  // Creates the store if there is none. Returns the process that created it.
  [[nodiscard]] virtual std::optional<Incarnation> ensure_created() = 0;
  virtual void start(Calls calls) = 0;
  // What it held when it was opened.
  [[nodiscard]] virtual std::vector<StoredTopic>& state() = 0;

  virtual void persist(Persist batch) = 0;
  virtual void read(const ReadWish& wish) = 0;
  // Commits what was accepted; answers nothing any more.
  virtual void close() = 0;

  // Not empty: the store must be replaced or rescued.
  [[nodiscard]] virtual const std::string& damage() const = 0;
  // The status adds this text to the damage.
  virtual void set_obstacle(std::string text) = 0;
  // Moves the files of a damaged store to the returned folder. The next write creates an empty store.
  [[nodiscard]] virtual Result<std::string> set_aside(std::uint64_t fresh_incarnation) = 0;

  // Logs changes of the status, and retries a creation that has failed.
  virtual void tick(Time now, HostLog& log) = 0;
  [[nodiscard]] virtual StoreStatus status() const = 0;
  [[nodiscard]] virtual Histogram commit_time() const = 0;
  [[nodiscard]] virtual std::uint64_t file_bytes() const = 0;
  // The size of the files without the reserve, which holds no data.
  [[nodiscard]] virtual std::uint64_t data_bytes() const = 0;
  [[nodiscard]] virtual Space space() const = 0;
  // True if the store refuses events, or if less than 256 MiB of further events would make it do so.
  [[nodiscard]] virtual bool lacks_room() const = 0;
};

// Opens the store in `folder`, which belongs to this process, if there is one. Errors: bad_config, with
// what to do. A damaged store is no error, but stays closed. Null: this build has no store.
[[nodiscard]] Result<std::unique_ptr<DiskStore>> open_disk_store(const std::string& folder,
                                                                 std::uint64_t fresh_incarnation,
                                                                 Inbox& inbox);

// Reads what the core needs at a start.
Result<void> read_stored_topics(const std::string& folder, std::vector<StoredTopic>& state);

}  // namespace boato
