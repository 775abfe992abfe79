// SPDX-License-Identifier: Apache-2.0
#include "node/host/persistence.hpp"

#include "node/engine/access/rule_files.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/base/durable_files.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/storage/nodes_file.hpp"
#include "node/util/file_handle.hpp"
#include "overlay/core/outbox/outbox_log.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/records.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <functional>

namespace boato {

// A node that does not store opens its store for its outbox, or to hand over what that still holds.
Result<std::unique_ptr<DiskStore>> open_own_store(const HostParts& parts, OwnDescription& own) {
  if (parts.store_folder.empty()) return std::unique_ptr<DiskStore>{};
  auto store = open_disk_store(parts.store_folder, own.self().incarnation.raw(), parts.common->inbox);
  if (!store) return store.error();
  const Settings& settings = parts.settings;
  const bool stores = own.self().role == NodeRole::storage;
  if (!*store && (stores || settings.outbox))
    return Error{Errc::bad_config,
                 "this build of boato has no store (BOATO_STORE=OFF), so it can keep neither replicas nor an "
                 "outbox on disk: "
                 "omit the data folder, or set node.storage = false and outbox.enabled = false"};
  if (!*store) return store;
  const bool is_damaged = !(*store)->damage().empty();
  const bool has_replicas = !std::ranges::all_of((*store)->state(), OutboxLog::is_one);
  if (settings.leaf && has_replicas)
    return Error{Errc::bad_config, parts.store_folder +
                                       " holds replicas, which a leaf cannot keep: run this node with "
                                       "node.storage = false until it has handed them over"};
  if (stores || has_replicas || (is_damaged && !settings.leaf)) own.add_flags(wire::flag_storage);
  if (!stores && !has_replicas && settings.outbox) {
    own.add_flags(wire::flag_outbox);
    parts.common->disk_outbox.enable(settings.core.outbox_bytes_max, settings.core.outbox_drops_oldest);
  }
  if (stores || settings.outbox || is_damaged || !(*store)->state().empty()) return std::move(*store);
  return std::unique_ptr<DiskStore>{};
}

Result<bool> Persistence::load(Time now, Loop& loop) {
  if (store_) {
    core_.recover(now, std::move(store_->state()), store_->ensure_created());
    store_->start({[this](const Persisted& answer) { core_.on_persisted(monotonic_now(), answer); },
                   [this] {
                     store_->tick(monotonic_now(), log_);
                     core_.on_store_failed(monotonic_now());
                   },
                   std::bind_front(&Persistence::on_read, this)});
  }
  auto remembers_peers = open_catalog(now, loop);
  if (remembers_peers && store_)
    if (const auto usable = refill_.emplace(core_, *store_, log_, parts_.options.data_dir).start(now);
        !usable)
      return usable.error();
  return remembers_peers;
}

Result<bool> Persistence::open_catalog(Time now, Loop& loop) {
  if (parts_.catalog_path.empty()) return false;
  auto catalog = read_catalog(parts_.catalog_path);
  if (!catalog) return catalog.error();
  auto fleet = read_nodes_file(parts_.nodes_path);
  if (!fleet) return fleet.error();
  const bool remembers_peers = !catalog->peers.empty();
  core_.restore_fleet(now, *fleet);
  core_.remember(now, catalog->declarations, catalog->peers);
  catalog_ = std::make_unique<CatalogKeeper>(loop, log_, parts_.catalog_path, std::move(*catalog),
                                             parts_.nodes_path, std::move(*fleet));
  return remembers_peers;
}

void Persistence::on_read(const DiskStore::Read& read) {
  if (read.wish.reader == OutboxLog::export_reader && read.wish.to == LinkId{}) {
    for (const auto& [wish, result] : exports_)
      if (wish.topic == read.wish.topic && wish.ranges == read.wish.ranges) *result = read;
    std::erase_if(exports_, [](const auto& entry) { return entry.second->has_value(); });
    return;
  }
  ReadAnswer answer = read.answer;
  // A slab of the pool could be many times larger than its batch.
  for (const auto& bytes : read.batches) {
    const SlabRef slab{SlabPool::make_exact(bytes.size())};
    std::ranges::copy(bytes, slab.data());
    answer.batches.push_back(slab.slice(0, slab.capacity()));
  }
  core_.on_read(monotonic_now(), read.wish, answer);
}

Persistence::PendingRead Persistence::read_outbox(TopicTag topic, const EventId& after) {
  const auto wish = core_.read_outbox(topic, Incarnation{after.incarnation}, Seq{after.seq});
  if (!wish) return nullptr;
  return exports_.emplace_back(*wish, std::make_shared<std::optional<DiskStore::Read>>()).second;
}

bool Persistence::store_state(Time now) {
  if (!catalog_) return false;
  catalog_->update(now, core_);
  if (std::exchange(stored_state_, catalog_->stored_revision()) == stored_state_) return false;
  core_.on_state_stored(now, stored_state_);
  return true;
}

void Persistence::tick(Time now) {
  if (store_) store_->tick(now, log_);
  if ((core_.self().flags & wire::flag_outbox) != 0)
    parts_.common->disk_outbox.set_writable(store_->status().reason.empty());
}

void Persistence::heal(Time now) {
  if (!refill_) return;
  refill_->tick(now);
  healing_.tick(now);
}

StoreStatus Persistence::store_status() const {
  StoreStatus status = store_ ? store_->status() : StoreStatus{};
  status.healing = healing_.replicas();
  return status;
}

// Rules change rarely, so the loop waits for the disk.
Result<void> Persistence::store_rules(std::string_view content) {
  if (parts_.access_path.empty()) return {};
  if (auto replaced = replace_file(parts_.access_path, content); !replaced) return replaced;
  const std::string journal = parts_.access_path + std::string{rule_journal_suffix};
  if (::unlink(journal.c_str()) == 0 || errno == ENOENT) return {};
  return Error{Errc::bad_config, journal + " cannot be removed: " + std::strerror(errno)};
}

Result<void> Persistence::append_rules(std::string_view content) {
  if (parts_.access_path.empty()) return {};
  const std::string journal = parts_.access_path + std::string{rule_journal_suffix};
  const bool is_new = ::access(journal.c_str(), F_OK) != 0;
  const FileHandle file{::open(journal.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600)};
  if (file && write_all(file.get(), content) && ::fdatasync(file.get()) == 0 &&
      (!is_new || sync_parent(journal)))
    return {};
  return Error{Errc::bad_config, journal + " cannot be written: " + std::strerror(errno)};
}

}  // namespace boato
