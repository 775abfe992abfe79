// SPDX-License-Identifier: Apache-2.0
// The state of this instance of the module: one peer, and the objects that JavaScript has handles for.
//
// Every exported call takes its number and reads its arguments with Arguments. It completes exactly once,
// before it returns or in a later turn.
#pragma once

#include "node/engine/api/calls.hpp"
#include "node/util/printable.hpp"
#include "node/wasm/boundary/arguments.hpp"
#include "node/wasm/boundary/results.hpp"
#include "node/wasm/calls/request_inbox.hpp"
#include "node/wasm/leaf/leaf.hpp"

#include <map>
#include <variant>

namespace boato::wasm {

using Object = std::variant<Topic, Publication, Subscription, Queue, Lease, Request, Responder>;

struct Instance {
  std::unique_ptr<LeafSetup> setup;  // from peer_prepare until peer_start
  std::unique_ptr<Leaf> leaf;
  std::map<std::uint32_t, Object> objects;
};

[[nodiscard]] inline Instance& instance() {
  static Instance only;  // NOLINT(bugprone-dynamic-static-initializers): the module has one thread
  return only;
}

[[nodiscard]] inline PeerCommon& peer() { return instance().leaf->common(); }

// JavaScript never uses a handle that it has dropped.
template <class T>
[[nodiscard]] T& object(std::uint32_t handle) {
  const auto found = instance().objects.find(handle);
  BOATO_CHECK(found != instance().objects.end() && std::holds_alternative<T>(found->second));
  return *std::get_if<T>(&found->second);
}

// The parent says nothing about a topic beyond a ticket's rights, so opening it would only time out.
[[nodiscard]] inline Result<void> check_reach(const std::string& topic) {
  const PeerCore& core = instance().leaf->engine().core();
  const Rights* own = core.access().grant_of(core.self().id);
  if (!core.self().holds_ticket || !own || own->overlaps(topic) || own->overlaps(topic + "/0")) return {};
  return Error{Errc::not_allowed, "this peer's ticket, or its issuer, has no right on " + printable(topic)};
}

// Completes the call with its own number as the handle.
inline void hand_out(Call call, Object made) {
  instance().objects.emplace(call, std::move(made));
  answer(call, Result<std::uint64_t>{call});
}

// Runs the engine's call, and completes `call` with its value, or with a handle for it.
template <class T>
void run(Call call, ApiCall<T> body) {
  post_call<T>(peer(), std::move(body), [call](const std::shared_ptr<Result<T>>& result) {
    if constexpr (std::is_constructible_v<Object, T>) {
      if (*result)
        hand_out(call, std::move(**result));
      else
        fail(call, result->error());
    } else {
      answer(call, *result);
    }
  });
}

// Completes `call` when the event is accepted or refused, and then `outcome` with its receipt. Until then,
// `outcome` is a handle of the publication.
void follow_publication(Call call, Call outcome, const Result<Publication>& sent);

}  // namespace boato::wasm
