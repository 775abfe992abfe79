// SPDX-License-Identifier: Apache-2.0
// The calls of request/reply. Peer documents their errors.
#pragma once

#include "node/engine/api/calls.hpp"

namespace boato {

// Any thread. `progress` runs on the loop thread.
Result<void> post_request(PeerCommon& peer, std::string_view name, Bytes payload,
                          const RequestOptions& options, LocalRequests::Progress progress);
// Any thread. The callbacks run where the application's code does.
Result<void> start_request(PeerCommon& peer, std::string_view name, Bytes payload,
                           const RequestOptions& options, std::function<void(const Event&)> on_reply,
                           std::function<void(const Result<void>&)> on_end);
ApiCall<Subscription> respond_call(PeerCommon& peer, std::string pattern,
                                   std::function<void(Request)> handler, std::string group,
                                   std::function<void(const Error&)> on_end);

}  // namespace boato
