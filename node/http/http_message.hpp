// SPDX-License-Identifier: Apache-2.0
// A request and an answer, without the protocol around them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace boato {

struct HttpRequest {
  std::string_view method, path;
  std::string host;
  std::map<std::string, std::string> query{};
  std::string client{};  // its IP address
  std::uint16_t client_port = 0, server_port = 0;
  std::optional<std::pair<std::string, std::string>> login{};  // name and password

  // Empty if the query lacks it.
  [[nodiscard]] std::string argument(const std::string& name) const {
    const auto found = query.find(name);
    return found == query.end() ? std::string{} : found->second;
  }
};

struct HttpAnswer {
  unsigned status = 200;
  std::string body;
  const char* type = "text/plain; charset=utf-8";
};

}  // namespace boato
