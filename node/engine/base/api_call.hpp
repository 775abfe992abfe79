// SPDX-License-Identifier: Apache-2.0
// The one form in which the engine implements a call that completes later.
#pragma once

#include <boato/result.hpp>

#include "node/util/async.hpp"

namespace boato {

// It starts on the loop thread, so it may use PeerCommon::engine. It is cancelled when the peer closes.
template <class T>
using ApiCall = Async<Result<T>>;

[[nodiscard]] inline Error peer_closed_error() { return {Errc::closed, "the peer is closed"}; }

}  // namespace boato
