// SPDX-License-Identifier: Apache-2.0
// What is behind the Subscription of a responder. It runs the handler on the delivery thread, one request at
// a time. Any thread.
#pragma once

#include <boato/request.hpp>

#include "node/engine/base/ports.hpp"
#include "node/engine/base/thread_claim.hpp"
#include "node/engine/delivery/item_source.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <mutex>

namespace boato {

class ResponderState final : public ItemSource, public std::enable_shared_from_this<ResponderState> {
 public:
  using Handler = std::function<void(Request)>;

  using OnEnd = std::function<void(const Error&)>;

  ResponderState(Handler handler, OnEnd on_end, std::function<void()> cancelled)
      : handler_{std::move(handler)}, on_end_{std::move(on_end)}, on_cancel_{std::move(cancelled)} {}

  void offer(Request request);
  // No further request comes. The application is told why.
  void end(Error why);
  void pause() override;
  void resume() override;
  // Declines the requests that the handler has not got.
  void cancel() override;

 private:
  void schedule(std::unique_lock<std::mutex>& lock);
  void run();

  const Handler handler_;
  const OnEnd on_end_;
  const std::function<void()> on_cancel_;
  std::mutex mutex_;
  std::deque<Request> queue_;  // guarded by mutex_, as all below
  ThreadClaim running_;
  bool scheduled_ = false, paused_ = false, cancelled_ = false;
};

}  // namespace boato
