// SPDX-License-Identifier: Apache-2.0
// The HTTP exchange that opens a WebSocket (RFC 6455, section 4), for both ends. It does no I/O.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace boato::transport {

// Which web pages may connect. A client that sends no Origin header is no page.
struct OriginRule {
  std::vector<std::string> listed;  // if it is not empty, no others may
  bool needs_password = false;      // without a list: any page may, and else only those of the server's host
};

// What a listener accepts.
struct UpgradeRule {
  std::string subprotocol;
  bool needs_subprotocol = false;
  std::string path{};  // empty: any
  OriginRule origins{};
  // The texts of two refusals.
  std::string other_protocol{}, other_origin{};
};

struct Upgrade {
  std::size_t size = 0;  // of the request; 0: it is incomplete
  std::string response{};
  std::string refusal{};        // empty: the connection is a WebSocket now
  std::string forwarded_for{};  // the header X-Forwarded-For
};

// `local_address` is the "host:port" at which the connection has arrived.
[[nodiscard]] Upgrade answer_upgrade(std::string_view input, const UpgradeRule& rule,
                                     std::string_view local_address);
// A whole response that has `reason` as its body.
[[nodiscard]] std::string refusal_response(std::string_view status, std::string_view reason);

// A client's request, and the check of the response to it.
class UpgradeRequest {
 public:
  struct Verdict {
    std::size_t size = 0;   // of the response's head; 0: it is incomplete
    std::string refusal{};  // empty: the connection is a WebSocket now
  };

  UpgradeRequest(std::string_view host, std::string_view target, std::string_view subprotocol);
  [[nodiscard]] const std::string& text() const { return text_; }
  [[nodiscard]] Verdict judge(std::string_view response) const;

 private:
  std::string key_, text_;
};

}  // namespace boato::transport
