// SPDX-License-Identifier: Apache-2.0
// Runs API calls on the loop thread. A call that waits is one coroutine. Its form with a callback, and its
// blocking form in node/host/api/blocking.hpp, differ only in where its result goes.
#pragma once

#include <boato/completion.hpp>

#include "node/engine/base/answer.hpp"
#include "node/engine/engine.hpp"
#include "node/util/units.hpp"

#include <memory>
#include <type_traits>
#include <utility>

namespace boato {

// Loop thread.
[[nodiscard]] inline Time deadline_after(const PeerCommon& peer, Duration within) {
  return peer.engine->now() + bounded(within);
}

// Passes on exactly one result. If it is destroyed without a result, it passes on Errc::closed.
template <class T>
class OneResult {
 public:
  // The pointer lets a result that cannot be copied travel in a std::function.
  using Sink = std::function<void(std::shared_ptr<Result<T>>)>;

  explicit OneResult(Sink sink) : sink_{std::move(sink)} {}
  OneResult(OneResult&& other) noexcept : sink_{std::exchange(other.sink_, nullptr)} {}
  ~OneResult() {
    if (sink_) (*this)(peer_closed_error());
  }
  void operator()(Result<T> result) {
    std::exchange(sink_, nullptr)(std::make_shared<Result<T>>(std::move(result)));
  }

 private:
  Sink sink_;
};

// The sink runs on the loop thread, or at once if the loop has ended.
template <class T>
void post_call(PeerCommon& peer, ApiCall<T> call, typename OneResult<T>::Sink sink) {
  auto root = std::make_shared<Async<>>(pass_result(std::move(call), OneResult<T>{std::move(sink)}));
  peer.waker->post([&peer, posted = std::move(root)] { peer.engine->calls().start(std::move(*posted)); });
}

// The form with a callback.
template <class T>
void start_call(PeerCommon& peer, ApiCall<T> call, Completion<T> done) {
  post_call(
      peer, std::move(call),
      [delivery = peer.delivery, callback = std::move(done)](std::shared_ptr<Result<T>> result) mutable {
        if (!callback) return;
        delivery->post_completion(
            [user = std::exchange(callback, nullptr), held = std::move(result)] { user(std::move(*held)); });
      });
}

// Completes a call that does not reach the loop thread.
template <class T>
void complete_at_once(const Completion<T>& done, std::type_identity_t<Result<T>> result) {
  if (done) done(std::move(result));
}

}  // namespace boato
