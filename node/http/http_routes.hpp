// SPDX-License-Identifier: Apache-2.0
// What the node answers over HTTP. Nothing here changes the node.
//
// /metrics                     Prometheus text
// /healthz                     the event loop responds, and the store has not failed
// /readyz                      joined, and without a severe problem
// /, and the console's files   need a login beyond loopback
// /api/...                     the same; see console_api.hpp
#pragma once

#include "node/http/console_api.hpp"
#include "node/http/http_message.hpp"
#include "node/http/page_login.hpp"
#include "node/server/hub/hub.hpp"

namespace boato {

class HttpRoutes {
 public:
  // Without `login` there is no console.
  HttpRoutes(Hub& hub, bool loopback, PageLogin* login)
      : hub_{hub}, loopback_{loopback}, login_{login}, api_{hub} {}

  [[nodiscard]] HttpAnswer answer(const HttpRequest& request);
  // Call it every second while it returns true.
  bool tidy() { return api_.tidy(); }

 private:
  [[nodiscard]] MessageBrowser::Reader reader_of(const HttpRequest& request) const;

  Hub& hub_;
  const bool loopback_;
  PageLogin* const login_;
  ConsoleApi api_;
};

}  // namespace boato
