// SPDX-License-Identifier: Apache-2.0
// Updates and recoveries: the statements with which any peer changes the record of a declared topic.
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/membership/genesis.hpp"
#include "overlay/membership/topic_record.hpp"

#include <vector>

namespace boato {

// The genesis, followed by the rest of a long note and by the placement.
[[nodiscard]] std::vector<std::byte> sign_creation(const Self& self, const GenesisDraft& draft);
[[nodiscard]] std::vector<std::byte> sign_tombstone(const Self& self, const TopicRecord& record,
                                                    std::uint64_t removed_us);
// Whether the topic can get a log start and a compaction policy.
[[nodiscard]] bool may_change_cleanup(const Contract& contract);
// Takes the retention, the number of replicas and the compaction from `contract`.
[[nodiscard]] std::vector<std::byte> sign_update(const Self& self, const TopicRecord& record,
                                                 const Contract& contract);
[[nodiscard]] std::vector<std::byte> sign_recovery(const Self& self, const TopicRecord& record,
                                                   const PeerId& survivor);
// The part of `note` that the genesis has no room for.
[[nodiscard]] std::vector<std::byte> sign_note(const Self& self, const TopicRecord& record,
                                               std::string_view note);

// The record's update after this statement. Null: the statement is malformed, outdated, or belongs to another
// genesis. The signature is not checked.
struct DecodedUpdate {
  std::unique_ptr<const ContractUpdate> update;
  Contract contract;
};
[[nodiscard]] DecodedUpdate decode_update(const TopicRecord& record, const wire::StatementView& statement);
// The same for a recovery. Its number is 0 if the statement changes nothing.
[[nodiscard]] ReplicaChange decode_recovery(const TopicRecord& record, const wire::StatementView& statement);

}  // namespace boato
