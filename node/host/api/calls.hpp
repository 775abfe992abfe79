// SPDX-License-Identifier: Apache-2.0
// Runs API calls on the loop thread. A call that waits is one coroutine. Its blocking form and its form with
// a callback differ only in where its result goes.
#pragma once

#include <boato/completion.hpp>

#include "node/host/base/answer.hpp"
#include "node/host/host.hpp"
#include "node/util/units.hpp"

#include <memory>
#include <type_traits>
#include <utility>

namespace boato {

// It starts on the loop thread, so it may use PeerCommon::host. It is cancelled when the peer closes.
template <class T>
using ApiCall = Async<Result<T>>;

[[nodiscard]] inline Error peer_closed_error() { return {Errc::closed, "the peer is closed"}; }

// Loop thread.
[[nodiscard]] inline Time deadline_after(const PeerCommon& peer, Duration within) {
  return peer.host->now() + bounded(within);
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
  peer.inbox.post([&peer, posted = std::move(root)] { peer.host->calls().start(std::move(*posted)); });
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

// The blocking form. It does not pass through the delivery thread, so that a handler can use it.
template <class T>
Result<T> await_call(PeerCommon& peer, ApiCall<T> call) {
  const auto answer = std::make_shared<Answer<std::shared_ptr<Result<T>>>>();
  post_call(peer, std::move(call),
            [answer](std::shared_ptr<Result<T>> result) { answer->give(std::move(result)); });
  return std::move(*answer->take());
}

// The blocking form of a call that returns a list, which is empty if the peer is closed.
template <class T>
std::vector<T> await_list(PeerCommon& peer, ApiCall<std::vector<T>> call) {
  auto list = await_call(peer, std::move(call));
  return list ? std::move(*list) : std::vector<T>{};
}

// Completes a call that does not reach the loop thread.
template <class T>
void complete_at_once(const Completion<T>& done, std::type_identity_t<Result<T>> result) {
  if (done) done(std::move(result));
}

}  // namespace boato
