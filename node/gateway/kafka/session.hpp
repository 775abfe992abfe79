// SPDX-License-Identifier: Apache-2.0
// One connection: framing, login, and responses in the order of the requests.
#pragma once

#include "node/gateway/common/scram.hpp"
#include "node/gateway/kafka/call.hpp"

#include <deque>

namespace boato::gateway::kafka {

class KafkaSession : public Session, public std::enable_shared_from_this<KafkaSession> {
 public:
  struct Setup {
    std::uint64_t connection = 0;
    bool tls = false;
    std::size_t request_max = 0;
    std::size_t pipelined_bytes_max = 0;
    std::function<void(const CallPtr&)> serve;  // gets the requests of a client that has logged in
    ScramLogin::FindUser find_user;
  };

  KafkaSession(std::shared_ptr<Client> client, Setup setup)
      : client_{std::move(client)}, setup_{std::move(setup)} {}

  std::size_t on_bytes(std::string_view input) override;
  void on_writable() override { client_->set_reading(true); }

 private:
  enum class Login : std::uint8_t { none, awaits_request, awaits_token, done };
  struct Pending {
    std::string header;  // of the response
    std::size_t request_bytes = 0;
    std::optional<std::string> response{};
  };

  [[nodiscard]] bool may_start(bool produces) const;
  void start(std::string_view frame);
  void on_answer(std::uint64_t number, std::string response);
  void handshake(const Call& call, const SaslHandshakeRequest& request);
  void authenticate(const CallPtr& call, const SaslAuthenticateRequest& request);
  // `done` gets the answer to the token, or nothing if the login is refused.
  void check_token(std::string_view token, const std::function<void(Nullable)>& done);
  void check_plain(std::string_view token, const std::function<void(Nullable)>& done);

  const std::shared_ptr<Client> client_;
  const Setup setup_;
  Login login_ = Login::none;
  std::unique_ptr<ScramLogin> scram_;
  std::string refusal_ = "the user name or the password is wrong";
  bool logged_in_ = false, checking_ = false, labelled_ = false;
  std::deque<Pending> pending_;
  std::uint64_t answered_ = 0;
  std::size_t pending_bytes_ = 0;
  bool only_produces_ = true;  // of the pending requests
};

}  // namespace boato::gateway::kafka
