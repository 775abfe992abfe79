// SPDX-License-Identifier: Apache-2.0
// The read-only JSON API below /api, which the console shows. docs/http-api.md describes it. One thread may
// use it.
#pragma once

#include "node/http/message_browser.hpp"
#include "node/http/slow_answer.hpp"
#include "node/server/hub/hub.hpp"

namespace boato {

class ConsoleApi {
 public:
  explicit ConsoleApi(Hub& hub) : hub_{hub}, browser_{hub.peer()} {}

  // `route` is the path after "/api/". `reader` says whose rights apply to messages, and is called only for
  // those.
  [[nodiscard]] HttpAnswer answer(std::string_view route, const HttpRequest& request,
                                  const std::function<MessageBrowser::Reader()>& reader);
  // Call it every second while it returns true.
  bool tidy() { return browser_.end_idle_tails(); }

 private:
  HttpAnswer answer_devices(const HttpRequest& request);
  [[nodiscard]] HttpAnswer answer_from_survey(std::string_view route, const HttpRequest& request);

  Hub& hub_;
  MessageBrowser browser_;
  SlowAnswers slow_;
};

}  // namespace boato
