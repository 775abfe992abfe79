// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/session.hpp"

#include <utility>

namespace boato::gateway::kafka {
namespace {

constexpr std::size_t length_bytes = 4, pipelined_requests_max = 1024;

}  // namespace

std::size_t KafkaSession::on_bytes(std::string_view input) {
  Reader in{input};
  const std::size_t size = in.be<std::uint32_t>();
  if (!in.ok()) return 0;
  if (!logged_in_ && login_ == Login::none) logged_in_ = client_->log_in_silently();
  const std::size_t size_max =
      logged_in_ ? setup_.request_max : Client::bytes_before_login_max - length_bytes;
  if (size > size_max && !checking_) {
    client_->close("a request has " + std::to_string(size) + " bytes, and at most " +
                   std::to_string(size_max) + " are allowed");
    return 0;
  }
  const std::string_view frame = in.bytes(size);
  if (!in.ok() && !checking_) return 0;
  if (!may_start(static_cast<Api>(Reader{frame}.int16()) == Api::produce)) {
    client_->set_reading(false);
    return 0;
  }
  if (login_ != Login::awaits_token)
    start(frame);
  else
    check_token(frame, [this](Nullable answer) {
      if (answer) client_->write(Writer{}.blob(*answer).take());
    });
  return length_bytes + size;
}

// Each request sees the effects of the earlier ones. Only Produce requests overlap: a partition keeps their
// order.
bool KafkaSession::may_start(bool produces) const {
  if (checking_ || client_->congested()) return false;
  return pending_.empty() || (produces && only_produces_ && pending_.size() < pipelined_requests_max &&
                              pending_bytes_ < setup_.pipelined_bytes_max);
}

void KafkaSession::start(std::string_view frame) {
  const auto call = std::make_shared<Call>();
  call->frame = frame;
  if (const std::string error = decode_request(call->frame, call->header, call->body); !error.empty())
    return client_->close(error);
  call->client = client_;
  call->connection = setup_.connection;
  call->tls = setup_.tls;
  call->answer = [weak = weak_from_this(), number = answered_ + pending_.size()](std::string response) {
    if (const auto self = weak.lock()) self->on_answer(number, std::move(response));
  };
  pending_.push_back({response_header(call->header), frame.size()});
  pending_bytes_ += frame.size();
  only_produces_ = call->header.api == Api::produce;
  if (!std::exchange(labelled_, true)) client_->set_label(std::string{call->header.client_id.substr(0, 128)});

  if (call->header.api == Api::api_versions) return call->answer(api_versions_response(call->header));
  if (const auto* request = std::get_if<SaslHandshakeRequest>(&call->body)) return handshake(*call, *request);
  if (const auto* request = std::get_if<SaslAuthenticateRequest>(&call->body))
    return authenticate(call, *request);
  if (!logged_in_) return client_->close("a request came before the login: use SASL");
  setup_.serve(call);
}

void KafkaSession::on_answer(std::uint64_t number, std::string response) {
  pending_[number - answered_].response = std::move(response);
  for (; !pending_.empty() && pending_.front().response; pending_.pop_front(), ++answered_) {
    const Pending& first = pending_.front();
    pending_bytes_ -= first.request_bytes;
    if (first.response->empty()) continue;
    client_->write(Writer{}.count(first.header.size() + first.response->size()).raw(first.header).take());
    client_->write(*first.response);
  }
  client_->set_reading(true);
}

// After version 0 of the handshake, the token follows without a request header.
void KafkaSession::handshake(const Call& call, const SaslHandshakeRequest& request) {
  const bool scram = request.mechanism == scram_mechanism;
  Code code = scram || request.mechanism == "PLAIN" ? Code::none : Code::unsupported_sasl_mechanism;
  if (login_ != Login::none) code = Code::illegal_sasl_state;
  call.answer(sasl_handshake_response(code, {"PLAIN", scram_mechanism}));
  if (code != Code::none)
    return client_->close("only one SASL handshake, for PLAIN or SCRAM-SHA-256, is allowed");
  if (scram) scram_ = std::make_unique<ScramLogin>(setup_.find_user);
  login_ = call.since(1) ? Login::awaits_request : Login::awaits_token;
}

void KafkaSession::authenticate(const CallPtr& call, const SaslAuthenticateRequest& request) {
  const auto answer = [call](Code code, std::string_view detail, std::string_view token = {}) {
    call->answer(sasl_authenticate_response(call->header, {code, std::string{detail}}, token));
  };
  if (login_ != Login::awaits_request) {
    answer(Code::illegal_sasl_state, "a SASL handshake must come first");
    return client_->close("SaslAuthenticate came without a handshake");
  }
  check_token(request.token, [weak = weak_from_this(), answer](Nullable token) {
    if (token) return answer(Code::none, {}, *token);
    answer(Code::sasl_authentication_failed, weak.lock()->refusal_);
  });
}

void KafkaSession::check_token(std::string_view token, const std::function<void(Nullable)>& done) {
  if (!scram_) return check_plain(token, done);
  const auto answer = scram_->step(token);
  if (answer && !scram_->is_complete()) return done(*answer);
  if (!client_->conclude_login(scram_->name(), answer ? Result<void>{} : answer.error())) {
    if (!answer && answer.error().code == Errc::bad_config) refusal_ = answer.error().detail;
    done(std::nullopt);
    return client_->close();
  }
  logged_in_ = true;
  login_ = Login::done;
  done(*answer);
}

// The token is "IDENTITY NUL NAME NUL PASSWORD". An identity must be the name.
void KafkaSession::check_plain(std::string_view token, const std::function<void(Nullable)>& done) {
  const std::size_t first = token.find('\0'), second = token.find('\0', first + 1);
  const std::string_view name = token.substr(first + 1, second - first - 1);
  if (second == std::string_view::npos || (first > 0 && token.substr(0, first) != name)) {
    done(std::nullopt);
    return client_->close("the SASL PLAIN token is malformed");
  }
  checking_ = true;
  client_->log_in(std::string{name}, std::string{token.substr(second + 1)},
                  [weak = weak_from_this(), done](const Result<void>& result) {
                    const auto self = weak.lock();
                    if (!self) return;
                    // Clients give up after a refusal, but connect again after a closed connection.
                    if (result || result.error().code != Errc::would_block)
                      done(result ? Nullable{""} : std::nullopt);
                    if (!result) return self->client_->close();
                    self->checking_ = false;
                    self->logged_in_ = true;
                    self->login_ = Login::done;
                    self->client_->set_reading(true);
                  });
}

}  // namespace boato::gateway::kafka
