// SPDX-License-Identifier: Apache-2.0
// What is behind the Subscription of a responder. It runs the handler on the delivery thread, one request at
// a time. Any thread.
#pragma once

#include <boato/request.hpp>

#include "node/host/delivery/delivery_thread.hpp"
#include "node/host/delivery/item_source.hpp"

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>

namespace boato {

class ResponderState final : public ItemSource, public std::enable_shared_from_this<ResponderState> {
 public:
  using Handler = std::function<void(Request)>;

  using OnEnd = std::function<void(const Error&)>;

  ResponderState(std::shared_ptr<DeliveryThread> delivery, Handler handler, OnEnd on_end,
                 std::function<void()> cancelled)
      : delivery_{std::move(delivery)},
        handler_{std::move(handler)},
        on_end_{std::move(on_end)},
        on_cancel_{std::move(cancelled)} {}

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

  const std::shared_ptr<DeliveryThread> delivery_;
  const Handler handler_;
  const OnEnd on_end_;
  const std::function<void()> on_cancel_;
  std::mutex mutex_;
  std::condition_variable idle_;
  std::deque<Request> queue_;  // guarded by mutex_, as all below
  std::thread::id running_{};
  bool scheduled_ = false, paused_ = false, cancelled_ = false;
};

}  // namespace boato
