// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/login.hpp"

#include "node/gateway/common/plain_login.hpp"

#include <proton/sasl.h>
#include <proton/sasl_plugin.h>

namespace boato::gateway::amqp::v1 {

Login::Login(Caller& caller, pn_transport_t* transport, std::function<void(bool)> done)
    : caller_{caller}, transport_{transport}, done_{std::move(done)} {
  using Transport = pn_transport_t*;
  using Bytes = const pn_bytes_t*;
  static constexpr pnx_sasl_implementation server{
      .free = [](Transport) {},
      .list_mechanisms =
          [](Transport own) { return static_cast<Login*>(pnx_sasl_get_context(own))->mechanisms(); },
      .init_server =
          [](Transport own) {
            pnx_sasl_set_desired_state(own, SASL_POSTED_MECHANISMS);
            return true;
          },
      .init_client = [](Transport) { return false; },
      .prepare_write = [](Transport) {},
      .process_init =
          [](Transport own, const char* mechanism, Bytes response) {
            static_cast<Login*>(pnx_sasl_get_context(own))
                ->begin(mechanism != nullptr ? mechanism : "", {response->start, response->size});
          },
      .process_response = [](Transport, Bytes) {},
      .process_mechanisms = [](Transport, const char*) { return false; },
      .process_challenge = [](Transport, Bytes) {},
      .process_outcome = [](Transport, Bytes) {},
      .can_encrypt = [](Transport) { return false; },
      .max_encrypt_size = [](Transport) { return ssize_t{0}; },
      .encode = [](Transport, pn_bytes_t, pn_bytes_t*) { return ssize_t{0}; },
      .decode = [](Transport, pn_bytes_t, pn_bytes_t*) { return ssize_t{0}; }};
  pn_sasl(transport_);
  pnx_sasl_set_implementation(transport_, &server, this);
}

// Proton's client takes EXTERNAL whenever it is offered, so only the mechanisms that can succeed are.
const char* Login::mechanisms() const {
  if (!caller_.client().log_in_silently()) return "PLAIN";
  return caller_.client().user().name.empty() ? "PLAIN ANONYMOUS" : "EXTERNAL PLAIN ANONYMOUS";
}

void Login::begin(std::string_view mechanism, std::string_view response) {
  if (std::exchange(begun_, true)) return;
  if (mechanism == "ANONYMOUS" || mechanism == "EXTERNAL") return finish(caller_.client().log_in_silently());
  const std::optional<NameAndPassword> login = mechanism == "PLAIN" ? read_plain(response) : std::nullopt;
  if (!login) return finish(false);
  hold_ = caller_.hold();
  caller_.client().log_in(login->name, login->password,
                          while_alive(this, [](Login& self, const Result<void>& accepted) {
                            self.finish(accepted.has_value());
                            self.hold_.reset();
                          }));
}

void Login::finish(bool accepted) {
  if (accepted)
    pnx_sasl_set_succeeded(transport_, caller_.client().user().name.c_str(), nullptr);
  else
    pnx_sasl_set_failed(transport_);
  pnx_sasl_set_desired_state(transport_, SASL_POSTED_OUTCOME);
  done_(accepted);
}

}  // namespace boato::gateway::amqp::v1
