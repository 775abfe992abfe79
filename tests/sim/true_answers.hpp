// SPDX-License-Identifier: Apache-2.0
// The fixture of the scripted cases in which a peer is out of touch, and must not mistake that for a fact.
#pragma once

#include "node/engine/api/name_calls.hpp"
#include "tests/sim/engine_site.hpp"

#include <gmock/gmock.h>

#include <variant>

namespace boato::sim {

using std::chrono::milliseconds;
using std::chrono::minutes;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

class TrueAnswers : public testing::Test {
 protected:
  // An event, without the batch that holds it.
  struct SeenEvent {
    std::string topic, text;
    EventId id;
    std::uint64_t number = 0;
  };
  struct Seen {
    Time at;
    std::variant<SeenEvent, Gap, Status> item;
  };
  struct Heard {
    std::vector<Seen> items;
    std::vector<std::string> events, gaps, waits;
    std::optional<std::size_t> history;  // the number of events before the status `live`
    std::vector<std::uint64_t> numbers;  // since the last status `topic_refused`
    bool is_subscribed = false, is_ready = false;
    std::map<std::string, Time> last_gap_at;  // by topic or pattern
    Subscription subscription;
  };
  static constexpr Duration within = seconds{20};
  static inline const Contract on_disk{.durability = Durability::disk};
  static inline const Contract ordered{.order = Order::total, .durability = Durability::disk};

  explicit TrueAnswers(const CoreConfig& core = {}, std::uint32_t nodes = 3, Duration age = seconds{20})
      : site{nodes, core, age} {}

  Result<Topic> open(std::uint32_t peer, const std::string& name,
                     const std::optional<Contract>& contract = {}) {
    return site.await(peer, open_name_call(site.peer(peer), name, contract, within));
  }
  void publish(const Result<Topic>& topic, const std::string& text, int count = 1) {
    ASSERT_TRUE(topic) << topic.error().detail;
    for (int i = 0; i < count; ++i) {
      const std::string key = std::to_string(i);
      const auto receipt = site.receipt(TopicAccess::publish(*topic, bytes(text), {.key = key}));
      ASSERT_TRUE(receipt) << receipt.error().detail;
    }
  }
  Heard& subscribe(std::uint32_t peer, const std::string& pattern, const SubscribeOptions& options = {}) {
    Heard& heard = heard_.emplace_back();
    auto subscription =
        site.await(peer, subscribe_name_call(site.peer(peer), pattern, options, recorder(heard)));
    EXPECT_TRUE(subscription);
    if (subscription) heard.subscription = std::move(*subscription);
    return heard;
  }
  // It does not wait for the call to return.
  Heard& begin_subscription(std::uint32_t peer, const std::string& pattern) {
    Heard& heard = heard_.emplace_back();
    start_call<Subscription>(site.peer(peer),
                             subscribe_name_call(site.peer(peer), pattern, {}, recorder(heard)),
                             [&heard](Result<Subscription> made) {
                               heard.is_subscribed = made.has_value();
                               if (made) heard.subscription = std::move(*made);
                             });
    return heard;
  }
  void restart_cut_off(std::uint32_t peer) {
    site.crash(peer);
    site.pass(seconds{5});
    site.cut_off({peer});
    site.lifecycle().start(peer);
  }
  void reconnect() {
    site.cut_off({});
    site.pass(minutes{2});
  }
  void pause_servers(bool paused) {
    for (std::uint32_t server = 0; server < 3; ++server)
      paused ? site.lifecycle().pause(server) : site.lifecycle().resume(server);
  }

 private:
  std::function<void(const Item&)> recorder(Heard& heard) {
    return [this, &heard](const Item& item) {
      if (const auto* event = std::get_if<Event>(&item)) {
        heard.events.emplace_back(event->text());
        heard.numbers.push_back(event->number());
        heard.items.push_back({site.now(), SeenEvent{std::string{event->topic()}, heard.events.back(),
                                                     event->id(), event->number()}});
      }
      if (const auto* gap = std::get_if<Gap>(&item)) {
        heard.gaps.push_back(gap->cause);
        heard.last_gap_at[gap->topic] = site.now();
        heard.items.push_back({site.now(), *gap});
      }
      const auto* status = std::get_if<Status>(&item);
      if (status) heard.items.push_back({site.now(), *status});
      if (status && status->kind == Status::Kind::ready) heard.is_ready = true;
      if (status && status->kind == Status::Kind::lagging) heard.waits.push_back(status->detail);
      if (status && status->kind == Status::Kind::topic_refused) heard.numbers.clear();
      if (status && status->kind == Status::Kind::live) heard.history = heard.events.size();
    };
  }

  std::deque<Heard> heard_;

 protected:
  EngineSite site;
};

}  // namespace boato::sim
