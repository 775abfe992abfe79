// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/outlets.hpp"

#include "node/gateway/mqtt/events.hpp"
#include "node/gateway/mqtt/names.hpp"

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t open_natives_max = 1024;

}  // namespace

Outlets::Outlets(Context& context, Topic live, KeptLog& kept)
    : context_{context},
      live_{std::move(live)},
      kept_{kept},
      patterns_{context.settings.list("mqtt.native")} {}

const std::string* Outlets::native_pattern(std::string_view name) const {
  for (const std::string& pattern : patterns_)
    if (matches(pattern, name))
      return is_gateway_topic(name) || name.starts_with("boato/") ? nullptr : &pattern;
  return nullptr;
}

Result<void> Outlets::publish(const Message& message,
                              std::function<void(const Result<Receipt>&)> on_receipt) {
  const Result<Topic*> topic = native_pattern(message.name) != nullptr ? native(message.name)
                               : message.qos == 0                      ? &live_
                                                                       : kept();
  if (!topic) return topic.error();
  return publish_event(**topic, message, std::move(on_receipt));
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

Result<Topic*> Outlets::native(const std::string& name) {
  const auto [at, is_new] = natives_.try_emplace(name, Errc::would_block);
  if (is_new)
    context_.loop.work(
        [&peer = context_.peer, name] { return peer.topic(name); },
        [this, name](Result<Topic> topic) { natives_.insert_or_assign(name, std::move(topic)); });
  if (!at->second) return at->second.error();
  return &*at->second;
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
  const bool too_many = natives_.size() > open_natives_max;
  std::erase_if(natives_, [&](const auto& entry) { return too_many || !entry.second; });
}

}  // namespace boato::gateway::mqtt
