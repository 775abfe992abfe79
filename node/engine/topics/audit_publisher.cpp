// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/audit_publisher.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"

#include <chrono>
#include <utility>

namespace boato {
namespace {

constexpr Duration audit_handle_kept_for = std::chrono::seconds{10};
constexpr Duration audit_receipt_within = std::chrono::seconds{1};

}  // namespace

bool AuditPublisher::process_pending(Time now) {
  if (topic_ && (now >= published_at_ + audit_handle_kept_for || !core_.directory().find(audit_topic)))
    topic_.reset();
  if (!common_.refusals.busy()) return false;
  if (!topic_ && !try_open(now)) return true;
  if (const RefusalLog::Taken taken = common_.refusals.take(); topic_) publish(now, taken);
  if (last_ && (TopicAccess::receipt(*last_) || now >= published_at_ + audit_receipt_within)) last_.reset();
  if (!last_) common_.refusals.finish();
  return true;
}

bool AuditPublisher::try_open(Time now) {
  if (!opening_) {
    const auto has_members = [&] {
      const TopicRecord* record = core_.directory().find(audit_topic);
      return record && !record->contacts.empty();
    };
    if (!has_members() && !core_.look_up(now, audit_topic)) return false;
    if (!has_members()) return true;
    opening_ = std::make_shared<TopicRequest>();
    opening_->name = audit_topic;
    opening_->within = std::chrono::seconds{5};
    opener_.open_for_publishing(now, opening_, common_.shared_from_this());
    common_.waker->wake();
  }
  if (!opening_->answer.given()) return false;
  auto handle = std::exchange(opening_, nullptr)->answer.take();
  if (handle) topic_ = TopicAccess::make(std::move(*handle));
  published_at_ = now;
  return true;
}

void AuditPublisher::publish(Time now, const RefusalLog::Taken& taken) {
  for (const auto& [topic, error] : taken.refusals) {
    const std::string_view code = to_string(error.code);
    publish_one(
        now, "topic=" + topic + " code=" + std::string{code} + " reason=" + error.detail,
        {{"topic", std::string_view{topic}}, {"code", code}, {"reason", std::string_view{error.detail}}});
  }
  if (taken.suppressed > 0)
    publish_one(now, "suppressed=" + std::to_string(taken.suppressed),
                {{"suppressed", static_cast<std::int64_t>(taken.suppressed)}});
}

void AuditPublisher::publish_one(Time now, const std::string& text, std::vector<Attribute> attributes) {
  const std::string peer = to_text(common_.id);
  PublishOptions options;
  options.attributes = std::move(attributes);
  options.attributes.push_back({"peer", std::string_view{peer}});
  published_at_ = now;
  if (auto sent = TopicAccess::publish(*topic_, bytes("peer=" + peer + ' ' + text), options))
    last_ = std::move(*sent);
  else if (sent.error().code == Errc::closed)
    published_at_ = {};  // the topic was removed, so the next refusal opens it again
}

}  // namespace boato
