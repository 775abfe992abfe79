// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/host/api/catalog_wait.hpp"
#include "node/server/base/request_fields.hpp"

namespace boato {

[[nodiscard]] inline bool lists_names(const Json& request) {
  const std::string verb = text_in(request, "do");
  return verb == "topics" || verb == "health" || verb == "overlay" ||
         (verb == "queue" && text_in(request, "action") == "list");
}

// For a request `topic`.
[[nodiscard]] inline bool changes_topic(const Json& request) {
  return flag_in(request, "create") || flag_in(request, "update") || flag_in(request, "recover") ||
         flag_in(request, "remove") || !text_in(request, "forget").empty();
}

// Delays a request that lists topics or queues until its list is complete. Errors: timeout, closed.
[[nodiscard]] inline Result<void> prepare_listing(const Peer& peer, const Json& request) {
  return lists_names(request) ? await_catalog(peer) : Result<void>{};
}

}  // namespace boato
