// SPDX-License-Identifier: Apache-2.0
// Publishes each message in its boato topic: mqtt/live, mqtt/kept, or the topic of its name if that is
// native.
#pragma once

#include "node/gateway/mqtt/kept_log.hpp"
#include "node/gateway/mqtt/message.hpp"

namespace boato::gateway::mqtt {

class Outlets {
 public:
  Outlets(Context& context, Topic live, KeptLog& kept);

  // It can go to mqtt/live.
  [[nodiscard]] bool is_live(const Message& message) const {
    return message.qos == 0 && native_pattern(message.name) == nullptr;
  }
  // The first pattern of mqtt.native that matches, or null.
  [[nodiscard]] const std::string* native_pattern(std::string_view name) const;
  [[nodiscard]] const std::vector<std::string>& native_patterns() const { return patterns_; }

  // `on_receipt` runs on another thread. Errors: those of publish_event(); would_block also while the topic
  // opens.
  [[nodiscard]] Result<void> publish(const Message& message, bool to_live,
                                     std::function<void(const Result<Receipt>&)> on_receipt);
  // Runs the task a moment later, to try again after would_block.
  void retry(Loop::Task task);
  // Forgets why topics could not be opened, so that the next message tries again.
  void on_second();

 private:
  [[nodiscard]] Result<Topic*> kept();
  [[nodiscard]] Result<Topic*> named(std::string_view name);

  Context& context_;
  KeptLog& kept_;
  const std::vector<std::string> patterns_;
  std::map<std::string, Result<Topic>, std::less<>> topics_;  // would_block: it is opening
  std::optional<Error> kept_error_;                           // the same
  std::vector<Loop::Task> retries_;
  Loop::Handle retry_timer_;
};

}  // namespace boato::gateway::mqtt
