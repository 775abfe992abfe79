// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/outlets.hpp"

#include "node/gateway/mqtt/events.hpp"
#include "node/gateway/mqtt/names.hpp"

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t open_topics_max = 1024;

}  // namespace

Outlets::Outlets(Context& context, Topic live, KeptLog& kept)
    : context_{context},

      kept_{kept},
      patterns_{context.settings.list("mqtt.native")} {
  topics_.emplace(live_topic, std::move(live));
}

const std::string* Outlets::native_pattern(std::string_view name) const {
  for (const std::string& pattern : patterns_)
    if (matches(pattern, name))
      return is_gateway_topic(name) || name.starts_with("boato/") ? nullptr : &pattern;
  return nullptr;
}

Result<void> Outlets::publish(const Message& message, bool to_live,
                              std::function<void(const Result<Receipt>&)> on_receipt) {
  const std::string_view name = native_pattern(message.name) != nullptr ? message.name
                                : to_live                               ? live_topic
                                                                        : kept_topic;
  const Result<Topic*> topic = name == kept_topic ? kept() : named(name);
  if (!topic) return topic.error();
  Result<void> published = publish_event(**topic, message, std::move(on_receipt));
  // The topic was removed. The next message opens it again.
  if (!published && (published.error().code == Errc::closed || published.error().code == Errc::no_such))
    topics_.erase(std::string{name});
  return published;
}

Result<Topic*> Outlets::kept() {
  if (Topic* topic = kept_.topic()) return topic;
  if (!kept_error_) {
    kept_error_ = Errc::would_block;
    kept_.open([this](const Result<void>& opened) {
      kept_error_ = opened ? std::optional<Error>{} : opened.error();
    });
  }
  return *kept_error_;
}

Result<Topic*> Outlets::named(std::string_view name) {
  if (const auto at = topics_.find(name); at != topics_.end())
    return at->second ? Result<Topic*>{&*at->second} : at->second.error();
  const std::string key{name};
  topics_.emplace(key, Errc::would_block);
  context_.loop.spawn(context_.calls.topic(key, std::nullopt),
                      [this, key](Result<Topic> topic) { topics_.insert_or_assign(key, std::move(topic)); });
  return Errc::would_block;
}

void Outlets::retry(Loop::Task task) {
  retries_.push_back(std::move(task));
  if (retries_.size() > 1) return;
  retry_timer_ = context_.loop.after(std::chrono::milliseconds{1}, [this] {
    for (const Loop::Task& waiting : std::exchange(retries_, {})) waiting();
  });
}

void Outlets::on_second() {
  if (kept_error_ && kept_error_->code != Errc::would_block) kept_error_.reset();
  const bool too_many = topics_.size() > open_topics_max;
  std::erase_if(topics_, [&](const auto& entry) { return too_many || !entry.second; });
}

}  // namespace boato::gateway::mqtt
