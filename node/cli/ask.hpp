// SPDX-License-Identifier: Apache-2.0
// One question to a peer, for commands that look and leave.
#pragma once

#include "node/cli/arguments.hpp"
#include "node/cli/client.hpp"
#include "node/util/table.hpp"

#include <functional>
#include <vector>

namespace boato {

// Connects, asks, leaves. A guest that has just joined may not have heard of everything yet: while `enough`
// says no it asks again, for at most `patience`. The exit is only set if something failed, and has been said
// then.
struct Asked {
  std::vector<Json> items{};
  std::optional<Exit> failed{};
};
Asked ask_once(const Arguments& arguments, const Config& config, Report& report, const Json& request,
               Duration within, const std::function<bool(const Result<std::vector<Json>>&)>& enough = {},
               Duration patience = std::chrono::seconds{1});

// For a request that the peer itself ends when it makes no progress.
inline constexpr Duration no_answer_limit = std::chrono::hours{24 * 365};
// Two surveys of a large overlay with silent nodes.
inline constexpr Duration health_answer_within = std::chrono::minutes{2};
// The problems of the overlay, as the local node finds them. Empty if no node runs, or one of an older
// release.
[[nodiscard]] std::optional<Json> ask_local_health(const Config& config);

// What events that are held back wait for: "q3f...:1764...:4, which comes before".
[[nodiscard]] std::string awaited_words(const Json& waiting);

struct Partitions {
  std::uint32_t count = 0;  // from NAME/0 on; 0 for a plain topic or a pattern
  bool resolved = false;    // the node takes the name for all of them, which an older one does not
};
[[nodiscard]] Partitions ask_partitions(Client& client, const std::string& name);
// True if the node takes a name for all of its partitions. It answers without a lookup.
[[nodiscard]] bool resolves_partitions(Client& client, const std::string& name);

}  // namespace boato
