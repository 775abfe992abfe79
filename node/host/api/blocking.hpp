// SPDX-License-Identifier: Apache-2.0
// The blocking form of an API call: the call and a wait.
#pragma once

#include "node/engine/api/calls.hpp"
#include "node/host/base/waits.hpp"

namespace boato {

// The blocking form. It does not pass through the delivery thread, so that a handler can use it.
template <class T>
Result<T> await_call(PeerCommon& peer, ApiCall<T> call) {
  const auto answer = std::make_shared<Answer<std::shared_ptr<Result<T>>>>();
  post_call(peer, std::move(call),
            [answer](std::shared_ptr<Result<T>> result) { answer->give(std::move(result)); });
  return std::move(*await_answer(*answer));
}

// The blocking form of a call that returns a list, which is empty if the peer is closed.
template <class T>
std::vector<T> await_list(PeerCommon& peer, ApiCall<std::vector<T>> call) {
  auto list = await_call(peer, std::move(call));
  return list ? std::move(*list) : std::vector<T>{};
}

// For Topic::publish and Topic::try_publish.
[[nodiscard]] PublishWaits publish_waits(bool for_room = true);

}  // namespace boato
