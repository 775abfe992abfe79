// SPDX-License-Identifier: Apache-2.0
// Contracts in JSON, from the words people give, and in words.
#pragma once

#include <boato/result.hpp>
#include <boato/types.hpp>

#include "node/util/json.hpp"

#include <string>

namespace boato {

[[nodiscard]] bool has_replicas(const Contract& contract);
[[nodiscard]] Json to_json(const Contract& contract);

// Field by field over `start`: names and words of the contract, durations with unit or in microseconds.
[[nodiscard]] Result<Contract> contract_from(const Json& fields, Contract start = {});

// "reliable, fifo, memory, 3 replicas, retain 10m"
[[nodiscard]] std::string in_words(const Contract& contract);

// The argument for Peer::topic: `fields` are those that the user gave, and `contract` has their values. A
// limit that is given as 0 drops the default limits, which a Contract can only say through its age.
[[nodiscard]] Contract declared_by(Contract contract, const Json& fields);
// The contract that a new topic then gets.
[[nodiscard]] Contract with_default_retention(Contract contract, const Json& fields);

}  // namespace boato
