// SPDX-License-Identifier: Apache-2.0
// What is behind a Request. Any thread. It answers its request exactly once: the destructor declines.
#pragma once

#include <boato/request.hpp>

#include "overlay/request/responder_table.hpp"

#include <atomic>
#include <memory>
#include <vector>

namespace boato {

struct PeerCommon;

class RequestState {
 public:
  // Passes an answer to the loop thread. False: the peer is closed.
  using Post = bool (*)(const std::shared_ptr<PeerCommon>&, const RequestTicket&, wire::RequestOutcome,
                        std::vector<std::byte>);

  RequestState(std::shared_ptr<PeerCommon> peer, Post post, const RequestTicket& ticket, Event event,
               Duration within);
  ~RequestState();
  RequestState(const RequestState&) = delete;
  RequestState& operator=(const RequestState&) = delete;

  [[nodiscard]] static Request handle(std::shared_ptr<RequestState> state) {
    return Request{std::move(state)};
  }
  [[nodiscard]] const Event& event() const { return event_; }
  [[nodiscard]] Time deadline() const { return deadline_; }
  Result<void> reply(Bytes payload);
  Result<void> fail(std::string_view why);

 private:
  Result<void> answer(wire::RequestOutcome outcome, std::vector<std::byte> body);

  const std::shared_ptr<PeerCommon> peer_;
  const Post post_;
  const RequestTicket ticket_;
  const Event event_;
  const Time deadline_;
  std::atomic<bool> answered_{false};
};

}  // namespace boato
