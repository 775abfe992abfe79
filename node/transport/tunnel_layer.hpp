// SPDX-License-Identifier: Apache-2.0
// A tunnel through an HTTP proxy, opened with the method CONNECT (RFC 9110, section 9.3.6).
#pragma once

#include "node/transport/http_head.hpp"
#include "node/transport/layer.hpp"

namespace boato::transport {

class TunnelLayer final : public Layer {
 public:
  // `target` is "host:port". `credentials` is "user:password", or empty. Messages call the proxy
  // `proxy_name`, and say that the user corrects it in the environment variable `variable`.
  TunnelLayer(std::string target, const std::string& credentials, std::string proxy_name,
              std::string variable);

  void receive(std::string_view bytes, std::string& payload) override;
  void send(std::string_view payload) override { output_ += payload; }
  [[nodiscard]] std::string opening_step() const override {
    return "the request for a tunnel to " + proxy_name_;
  }

 private:
  [[nodiscard]] std::string explain(const HttpHead& head) const;

  std::string target_, proxy_name_, variable_;
  bool has_credentials_;
  std::string head_;  // until the layer is open
};

}  // namespace boato::transport
