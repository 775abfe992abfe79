// SPDX-License-Identifier: Apache-2.0
// The consumers of a queue, their credit and their leases. A consumer is one run of one peer.
#pragma once

#include "overlay/queue/operations.hpp"

#include <map>
#include <set>

namespace boato::queue {

struct Consumer {
  std::uint64_t credit = 0;
  std::uint64_t granted = 0;  // counts its grants
  std::uint64_t leases = 0;
};

struct LeaseEntry {
  std::uint64_t number = 0;  // of the message
  std::uint64_t tries = 0;   // including this one
  std::uint64_t extensions = 0;
  Duration extended_by{};             // the longest extension
  std::optional<StreamKey> holder{};  // empty: detached
};

class LeaseTable {
 public:
  // Lease IDs of another epoch are void. There must be no leases.
  void begin_epoch(std::uint64_t seed);
  void want(const StreamKey& consumer, const Settle::Want& want);
  [[nodiscard]] bool has_credit() const;
  // Leases a message to the next consumer with credit, in turn. There must be one.
  LeaseId grant(std::uint64_t number, std::uint64_t tries);

  // These functions need a lease that exists.
  LeaseEntry end(LeaseId id);
  void extend(LeaseId id, Duration by);
  void detach(LeaseId id);

  [[nodiscard]] const LeaseEntry* find(LeaseId id) const;
  [[nodiscard]] std::vector<LeaseId> held_by(const StreamKey& consumer) const;
  [[nodiscard]] const std::map<LeaseId, LeaseEntry>& all() const { return leases_; }
  // A consumer without credit and leases has no entry, unless it is in line.
  [[nodiscard]] const std::map<StreamKey, Consumer>& consumers() const { return consumers_; }
  [[nodiscard]] LeaseId next_id() const { return next_id_; }

  void write(Writer& out) const;
  void read(Reader& in);
  void write_line(Writer& out) const;
  void read_line(Reader& in);

 private:
  void let_go(LeaseEntry& lease);
  [[nodiscard]] bool is_in_line(const StreamKey& consumer) const {
    return std::ranges::count(line_, consumer) > 0;
  }

  std::map<LeaseId, LeaseEntry> leases_;
  std::map<StreamKey, Consumer> consumers_;
  std::set<StreamKey> with_credit_;
  // In the order of their arrival. If there are any, only the first gets leases.
  std::vector<StreamKey> line_;
  StreamKey last_served_{};
  LeaseId next_id_ = 0;
};

}  // namespace boato::queue
