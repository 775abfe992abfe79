// SPDX-License-Identifier: Apache-2.0
// What the node answers over HTTP. Nothing here changes the node.
//
// /metrics                       Prometheus text
// /healthz                       the event loop responds, and the store has not failed
// /readyz                        joined, and without a severe problem
// /, and the page's files        the live page
// /api/node                      the node's status, problems and topics
// /api/topology                  a survey of the overlay; 202 until there is one
// /api/path?topic=NAME&event=E   the path of an event, or of a publisher's newest one; the same
#pragma once

#include "node/http/page_login.hpp"
#include "node/http/slow_answer.hpp"
#include "node/server/hub.hpp"

#include <string>

namespace boato {

struct HttpRequest {
  std::string_view method, path;
  std::string host, topic, event;
  std::string client{};                                        // its IP address
  std::optional<std::pair<std::string, std::string>> login{};  // name and password
};

struct HttpAnswer {
  unsigned status = 200;
  std::string body;
  const char* type = "text/plain; charset=utf-8";
};

class HttpRoutes {
 public:
  // Without `login` there is no page.
  HttpRoutes(Hub& hub, bool loopback, PageLogin* login) : hub_{hub}, loopback_{loopback}, login_{login} {}

  [[nodiscard]] HttpAnswer answer(const HttpRequest& request);

 private:
  [[nodiscard]] HttpAnswer answer_api(std::string_view path, const HttpRequest& request);

  Hub& hub_;
  const bool loopback_;
  PageLogin* const login_;
  SlowAnswer topology_, path_;
};

}  // namespace boato
