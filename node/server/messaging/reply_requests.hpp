// SPDX-License-Identifier: Apache-2.0
// The requests `req`, `respond` and `reply` of one client of the control socket. docs/control.md describes
// them.
#pragma once

#include "node/server/base/send_answer.hpp"
#include "node/server/hub/hub.hpp"

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

namespace boato {

class ReplyRequests {
 public:
  ReplyRequests(Hub& hub, SendAnswer send) : hub_{hub}, send_{std::move(send)} {}
  ReplyRequests(const ReplyRequests&) = delete;
  ReplyRequests& operator=(const ReplyRequests&) = delete;

  // `req` and `reply`, when all parts of the payload have come.
  void on_payload(std::int64_t id, const Json& request, const Result<std::string>& payload);
  void on_respond(std::int64_t id, const Json& request);
  // Ends the responder with this id. False: there is none.
  bool cancel(std::int64_t id);

 private:
  Result<void> ask(std::int64_t id, const Json& request, const std::string& payload);
  Result<void> reply(const Json& request, const Result<std::string>& payload);
  void pass_on(std::int64_t id, Request request);

  Hub& hub_;
  SendAnswer send_;
  std::mutex mutex_;
  std::map<std::uint64_t, Request> open_;  // guarded by mutex_, as is the number
  std::uint64_t last_number_ = 0;
  std::map<std::int64_t, Subscription> responders_;  // last, so that their handlers stop first
};

}  // namespace boato
