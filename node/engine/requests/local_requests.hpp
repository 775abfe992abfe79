// SPDX-License-Identifier: Apache-2.0
// Connects the RequestService to the application's requests and responders. Loop thread only.
#pragma once

#include "node/engine/base/answer.hpp"
#include "node/engine/requests/request_state.hpp"
#include "node/engine/requests/responder_state.hpp"
#include "overlay/request/request_service.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

namespace boato {

class LocalRequests {
 public:
  // Runs on the loop thread. The last call has `end`.
  using Progress = std::function<void(std::optional<Event> reply, std::optional<Result<void>> end)>;
  struct Responder {
    std::shared_ptr<ResponderState> state;
    std::shared_ptr<Answer<Result<void>>> started;
    RequestState::Post post = nullptr;
    std::string pattern{};
  };

  LocalRequests(std::shared_ptr<PeerCommon> peer, PeerCore& core, Rng rng);

  void request(Time now, OutgoingRequest request, Progress progress);
  void add_responder(std::uint64_t id, std::string pattern, std::string group, Responder responder);
  void remove_responder(Time now, std::uint64_t id);
  // Ends the responders that this peer's grant no longer covers.
  void end_forbidden(Time now);
  void answer(const RequestTicket& ticket, wire::RequestOutcome outcome, Bytes body) {
    service_.responders().answer(ticket, outcome, body);
  }

  // False: the message is not for this class, or is malformed.
  bool on_direct(Time now, const DirectMessage& message) {
    return (message.service == wire::Service::responder || message.service == wire::Service::requester) &&
           service_.on_message(now, message);
  }
  void step(Time now);
  [[nodiscard]] Time next_deadline() const { return service_.next_deadline(); }
  [[nodiscard]] bool flushed() const { return service_.flushed(); }
  // Ends all requests with `closed`. Only the destructor may follow.
  void close();
  void check_limits(TightLimits& limits) {
    service_.requester().check_limits(limits);
    service_.responders().check_limits(limits);
  }

 private:
  struct Asking {
    std::shared_ptr<const std::string> name;
    Progress progress;
  };

  [[nodiscard]] Event event_of(const EventRef& batch, const std::shared_ptr<const std::string>& name) const;

  const std::shared_ptr<PeerCommon> peer_;
  const AccessTable& access_;
  RequestService service_;
  std::unordered_map<std::uint64_t, Asking> requests_;
  std::unordered_map<std::uint64_t, Responder> responders_;
};

}  // namespace boato
