// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/presence.hpp"

#include <algorithm>

namespace boato::gateway {

Result<std::unique_ptr<Presence>> Presence::join(Context& context, std::string_view protocol) {
  std::unique_ptr<Presence> presence{new Presence{context}};
  const std::string name = "boato/" + std::string{protocol} + "/gateways";
  auto topic = context.peer.topic(name);
  if (!topic) return topic.error();
  presence->topic_ = std::move(*topic);
  Presence* self = presence.get();
  auto subscription =
      context.peer.subscribe(name, {}, context.loop.here([self](const Item& item) { self->on_item(item); }));
  if (!subscription) return subscription.error();
  presence->subscription_ = std::move(*subscription);
  presence->running_.on_roster(presence->topic_.members());
  presence->seconds_ = context.loop.every(std::chrono::seconds{1}, [self] { self->on_second(); });
  return presence;
}

bool Presence::is_first() const {
  return std::ranges::none_of(gateways(),
                              [this](const Member& other) { return other.id < context_.peer.id(); });
}

void Presence::read_members() {
  topic_.members_async(context_.loop.here([this](const Result<std::vector<Member>>& members) {
    std::vector<Member> listed = members ? *members : std::vector<Member>{};
    std::erase_if(listed, [](const Member& member) { return !member.receives; });
    running_.on_roster(std::move(listed));
    std::erase_if(versions_, [&](const auto& entry) { return !is_running(entry.first); });
    release_waiters();
  }));
}

void Presence::on_item(const Item& item) {
  const auto* event = std::get_if<Event>(&item);
  if (event == nullptr) return read_members();
  if (event->id().publisher == context_.peer.id()) return;
  versions_[event->id().publisher] = parse_count(event->text()).value_or(0);
  release_waiters();
  const bool is_note = !event->attributes().empty();
  if (is_note && on_note_) on_note_(*event);
  if (!is_note && on_announcement_) on_announcement_();
}

// If it cannot be published, the writer asks again.
void Presence::announce(std::uint64_t version) {
  announced_ = version;
  send_note({});
}

void Presence::send_note(std::vector<Attribute> attributes) {
  static_cast<void>(
      topic_.try_publish(bytes(std::to_string(announced_)),
                         {.attributes = std::move(attributes), .receipt = ReceiptLevel::accepted}));
}

void Presence::await(std::uint64_t version, std::function<void(const Result<void>&)> done) {
  waiters_.push_back({version, std::move(done)});
  release_waiters();
}

void Presence::on_second() {
  constexpr int seconds_max = 30;
  running_.on_second();
  read_members();
  for (Waiter& waiter : waiters_) ++waiter.seconds;
  while (!waiters_.empty() && waiters_.front().seconds > seconds_max) {
    const Waiter waiter = std::move(waiters_.front());
    waiters_.pop_front();
    std::string detail = "the change is stored, but these gateways have not applied it:";
    for (const PeerId& gateway : running_.all())
      if (gateway != context_.peer.id() && versions_[gateway] < waiter.version)
        detail += ' ' + to_text(gateway);
    context_.log("warn", "table.lagging", detail);
    waiter.done(Error{Errc::timeout, detail});
  }
}

void Presence::release_waiters() {
  if (waiters_.empty()) return;
  std::uint64_t everywhere = UINT64_MAX;
  for (const PeerId& gateway : running_.all())
    if (gateway != context_.peer.id()) everywhere = std::min(everywhere, versions_[gateway]);
  while (!waiters_.empty() && waiters_.front().version <= everywhere) {
    const auto done = std::move(waiters_.front().done);
    waiters_.pop_front();
    done({});
  }
}

}  // namespace boato::gateway
