// SPDX-License-Identifier: Apache-2.0
// AuditPublisher publishes this peer's refusals in the audit topic, if a subscriber has created that topic.
// Otherwise it discards them. Loop thread only.
#pragma once

#include "node/engine/topics/topic_opener.hpp"

#include <memory>
#include <optional>

namespace boato {

class AuditPublisher {
 public:
  AuditPublisher(PeerCommon& common, PeerCore& core, TopicOpener& opener)
      : common_{common}, core_{core}, opener_{opener} {}

  // Returns true if the core may have new effects.
  bool process_pending(Time now);

 private:
  // Looks for the topic and opens it. Returns false while that is not finished.
  bool try_open(Time now);
  void publish(Time now, const RefusalLog::Taken& taken);
  void publish_one(Time now, const std::string& text, std::vector<Attribute> attributes);

  PeerCommon& common_;
  PeerCore& core_;
  TopicOpener& opener_;
  std::shared_ptr<TopicRequest> opening_;
  std::optional<Topic> topic_;
  std::optional<Publication> last_;  // until it is acknowledged
  Time published_at_{};
};

}  // namespace boato
