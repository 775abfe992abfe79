// SPDX-License-Identifier: Apache-2.0
// Writes and reads the creation record of a topic, and decides between two of them.
#pragma once

#include "overlay/membership/topic_record.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace boato {

// The largest creation time. Raising a time up to it cannot overflow.
inline constexpr std::uint64_t creation_time_max = std::uint64_t{1} << 62;

// The first replicas of a topic, with the incarnations and addresses that the creator knew.
struct FirstReplicas {
  wire::ReplicaSet set;
  std::vector<Incarnation> incarnations;
  std::vector<wire::AddressList> addresses{};
};

struct GenesisDraft {
  std::string_view name;
  std::optional<Contract> contract;  // none: an implicit topic
  std::uint64_t life = 0, created_us = 0, nonce = 0;
  const TopicRecord* replaces = nullptr;  // an implicit topic with the same id
  FirstReplicas replicas{};
  std::uint64_t first_number = 1;
  TopicTag succeeds{};
};

// Returns the statement body, which lies in `buffer`.
[[nodiscard]] Bytes encode_genesis(const GenesisDraft& draft, std::span<std::byte> buffer);
// Returns null if the statement is malformed. The signature is not checked.
[[nodiscard]] std::unique_ptr<TopicRecord> decode_genesis(const Crypto& crypto,
                                                          const wire::StatementView& statement);
// A declaration beats an implicit topic, and one with replicas beats one without. A restored topic beats the
// one that it succeeds, which may be an earlier restore. Otherwise the older record wins, and then the
// smaller hash.
[[nodiscard]] bool genesis_wins(const TopicRecord& a, const TopicRecord& b);

}  // namespace boato
