// SPDX-License-Identifier: Apache-2.0
// One compaction, at the replica that writes its checkpoint or at the one that endorses it. It reads the log
// twice, so that it needs memory only for the keys. Loop thread only.
#pragma once

#include <boato/compaction_policy.hpp>

#include "node/engine/api/calls.hpp"
#include "node/engine/delivery/compacted_part.hpp"
#include "overlay/stream/checkpoint_driver.hpp"
#include "overlay/wire/key_messages.hpp"

#include <deque>
#include <unordered_map>

namespace boato {

inline constexpr Duration compaction_stall_max = std::chrono::seconds{30};

struct CompactionRules {
  CompactionPolicy policy;
  std::uint64_t generation = 0;
  std::uint64_t first = 0;  // lower numbers are deleted
  bool operator==(const CompactionRules&) const = default;

  // Empty unless this peer is a replica of such a compacted topic.
  [[nodiscard]] static std::optional<CompactionRules> of(PeerCore& core, TopicTag tag);
};

class Compaction {
 public:
  // If the terms have no horizon, survey() sets it to the end of the log.
  Compaction(PeerCommon& peer, const TopicRecord& topic, const CompactionRules& rules,
             const wire::Endorse& terms, CheckpointDriver& driver)
      : peer_{peer}, tag_{topic.tag}, name_{topic.name}, rules_{rules}, terms_{terms}, driver_{driver} {}

  // The other functions need its results.
  ApiCall<void> survey();
  [[nodiscard]] const wire::Endorse& terms() const { return terms_; }
  [[nodiscard]] std::uint64_t survivors() const { return newest_.size() + protected_; }
  [[nodiscard]] bool may_have_checkpoint() const { return events_ < terms_.horizon; }
  [[nodiscard]] bool is_worthwhile() const;
  // The policy's delay has protected some events.
  [[nodiscard]] bool was_delayed() const {
    return protected_from_ != UINT64_MAX && !rules_.policy.keeps_outdated;
  }

  // Publishes the digests of the parts, and returns the digest of that list.
  ApiCall<Digest> endorse();
  // Publishes the parts. It releases the log only if they are the endorsed ones.
  ApiCall<void> write(std::optional<Digest> endorsed);

 private:
  enum class Role : std::uint8_t { endorser, endorsed_writer, sole_writer };
  using Visit = void (Compaction::*)(const Event&);

  [[nodiscard]] bool is_protected(const Event& event) const;
  void note_key(const Event& event);
  void copy_if_newest(const Event& event);
  void close_part(std::uint64_t upto);
  Result<bool> take(const Item& item, Visit visit);
  ApiCall<void> scan(Visit visit);
  ApiCall<void> make_parts(Role role);
  ApiCall<void> publish_parts(std::size_t unconfirmed_max);
  [[nodiscard]] bool is_outdated() const;
  Result<void> send_part();
  Result<void> confirm_part();

  PeerCommon& peer_;
  const TopicTag tag_;
  const std::string name_;
  const CompactionRules rules_;
  wire::Endorse terms_;
  CheckpointDriver& driver_;

  std::unordered_map<std::string, std::uint64_t> newest_;      // numbers by key
  std::uint64_t protected_from_ = UINT64_MAX, protected_ = 0;  // a number, and a count
  std::uint64_t events_ = 0, position_ = 0;
  std::uint64_t purged_ = 0;  // See purged_attribute.

  Role role_ = Role::endorser;
  Topic topic_;
  CompactedPart part_;
  std::vector<Event> part_events_;  // they own the bytes of its survivors
  std::size_t part_bytes_ = 0;
  std::vector<std::byte> digests_;
  std::deque<Publication> unconfirmed_;
};

}  // namespace boato
