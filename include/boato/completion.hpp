// SPDX-License-Identifier: Apache-2.0
// The forms of blocking calls that do not wait. Their names end in `_async`. Such a form has all parameters
// of the blocking one, and then a Completion, which gets what the blocking form would return. The arguments
// are copied before the call returns.
//
// - The callback runs exactly once: with the result, after a timeout, or with Errc::closed when the peer
//   closes. It may be empty.
// - It runs on the delivery thread, or where Options::deliver_on says. If the peer is closed or the handle is
//   empty, it runs at once, inside the call.
// - Peer::close returns only after every callback has begun, or was given to Options::deliver_on. If the
//   delivery thread has not reached a callback by the deadline of close, the closing thread runs it.
// - It may call whatever a handler may: everything except Peer::close and ~Peer. A blocking call in it holds
//   up all handlers and callbacks of the peer.
// - Calls that are in progress together take effect and complete in any order.
#pragma once

#include <boato/result.hpp>

#include <functional>

namespace boato {

template <class T>
using Completion = std::function<void(Result<T>)>;

}  // namespace boato
