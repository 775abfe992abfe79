// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/strong.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace boato {

struct JournalConfig {
  std::size_t waiting_bytes_max = std::size_t{32} << 20;  // asked of the store and not answered
  std::size_t window_bytes = std::size_t{2} << 20;  // of them at the store: one commit syncs, and one gathers
  Duration idle_least = std::chrono::milliseconds{500};  // between two empty persists, which cost a sync each
  Duration defer_for = std::chrono::milliseconds{2};     // a write whose companion is on its way
  // An announcement or a commit position waits so long for another write. The voters' logs can restore both.
  Duration ride_for = std::chrono::milliseconds{250};
  Duration stalled_after = std::chrono::seconds{2};  // without an answer of the store
};

struct RamStoreConfig {
  std::size_t bytes_max = std::size_t{64} << 20;  // of all topics that are kept in memory; see RamStore
  std::size_t read_bytes_max = std::size_t{256} << 10;
};

struct HolderConfig {
  std::size_t streams_max = 131'072;  // x 250 B; beyond it new streams are not kept
  std::size_t reads_max = 64;         // pulls that wait for the store at a time, one per link
};

struct SettlingConfig {
  std::size_t window_bytes = std::size_t{16} << 20;  // that no quorum holds
  std::size_t entries_max = 65536;                   // x 72 B, held by a quorum and not by all
  Duration push_after = std::chrono::seconds{1};     // a replica that does not hold it by then gets it again
  std::size_t push_bytes = std::size_t{1} << 20;     // at a time and replica
};

struct ReplicaLinksConfig {
  Duration dial_every = std::chrono::seconds{1};
  Duration quorum_grace = std::chrono::seconds{1};  // below a quorum so long before it is said
};

struct SuccessionConfig {
  // Longer than a host takes to start anew: its events need not be copied for that (Ceph waits as long).
  Duration replace_after = std::chrono::minutes{10};
  Duration grow_after = std::chrono::seconds{30};  // more could keep the topic, so long
  Duration look_every = std::chrono::seconds{5};
  Duration again_after = std::chrono::seconds{1};
  Duration give_up_after = std::chrono::seconds{10};
};

struct ReplicationConfig {
  JournalConfig journal;
  RamStoreConfig ram;
  HolderConfig holder;
  SettlingConfig settling;
  ReplicaLinksConfig links;
  SuccessionConfig succession;
};

}  // namespace boato
