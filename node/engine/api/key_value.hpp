// SPDX-License-Identifier: Apache-2.0
// The calls of a KeyValue. <boato/key_value.hpp> documents their errors.
#pragma once

#include "node/engine/api/calls.hpp"

namespace boato {

ApiCall<Topic> open_keys_call(PeerCommon& peer, std::string name, bool create, Duration within);
ApiCall<Event> get_key_call(Topic topic, std::string key, Duration within);
// The value, and what the options refer to, must outlive the call.
ApiCall<std::uint64_t> write_key_call(Topic topic, Bytes value, PublishOptions options,
                                      std::optional<std::uint64_t> expect, Duration within);

}  // namespace boato
