// SPDX-License-Identifier: Apache-2.0
// Request/reply. See Peer::request and Peer::respond.
#pragma once

#include <boato/event.hpp>
#include <boato/result.hpp>
#include <boato/topic.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

namespace boato {

struct RequestOptions {
  static constexpr std::size_t all = SIZE_MAX;

  // Only the attributes, the key, the content type and Target::peer apply to a request.
  PublishOptions publish{};
  // 1: one responder gets the request. More, or `all`: every responder without a group gets it, and one
  // responder of each group.
  std::size_t replies = 1;
  Duration within = std::chrono::seconds{2};
};

// One request at its responder. It may be kept and answered later, from any thread. If the last copy is
// destroyed without an answer, the request is declined, and the requester asks another responder.
class Request {
 public:
  // topic() is the name that was requested. id() names the requester, and is the same in a retry.
  [[nodiscard]] const Event& event() const;
  // When the requester stops waiting.
  [[nodiscard]] std::chrono::steady_clock::time_point deadline() const;
  // Neither call waits for the requester. Errors: too_large, not_allowed (already answered), closed.
  Result<void> reply(Bytes payload);
  // The requester gets Errc::not_allowed with this reason, and does not ask another responder.
  Result<void> fail(std::string_view why);

 private:
  friend class RequestState;
  explicit Request(std::shared_ptr<class RequestState> state) : state_{std::move(state)} {}
  std::shared_ptr<class RequestState> state_;
};

}  // namespace boato
