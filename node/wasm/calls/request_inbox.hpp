// SPDX-License-Identifier: Apache-2.0
// The requests that wait until JavaScript takes them.
#pragma once

#include <boato/request.hpp>
#include <boato/subscription.hpp>

#include <deque>
#include <optional>

namespace boato::wasm {

class RequestInbox {
 public:
  // A request that finds no room is declined, so its requester asks another responder or gets an error.
  void add(Request request) {
    drop_expired();
    if (bytes_ >= bytes_max) return;
    bytes_ += size_of(request);
    requests_.push_back(std::move(request));
  }
  [[nodiscard]] std::optional<Request> take() {
    drop_expired();
    return requests_.empty() ? std::nullopt : std::optional{take_first()};
  }

  std::optional<Error> end;

 private:
  static constexpr std::size_t bytes_max = std::size_t{8} << 20;

  static std::size_t size_of(const Request& request) { return request.event().payload().size() + 1024; }
  Request take_first() {
    Request first = std::move(requests_.front());
    requests_.pop_front();
    bytes_ -= size_of(first);
    return first;
  }
  void drop_expired() {
    while (!requests_.empty() && requests_.front().deadline() <= std::chrono::steady_clock::now())
      take_first();
  }

  std::deque<Request> requests_;
  std::size_t bytes_ = 0;
};

struct Responder {
  Subscription subscription;
  std::shared_ptr<RequestInbox> inbox;
};

}  // namespace boato::wasm
