// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/names/name_process.hpp"

#include "node/engine/api/topic_calls.hpp"
#include "overlay/membership/directory.hpp"

namespace boato::sim {
namespace {

constexpr Duration name_tick = std::chrono::milliseconds{100};
constexpr Duration name_publish_every = std::chrono::seconds{2};
constexpr Duration name_declaration_within = std::chrono::seconds{5};

}  // namespace

bool NameProcess::is_working() const {
  return stage_.world.now() < Time{stage_.plan.scenario.duration + NamePlan::publishing_after};
}

bool NameProcess::draws_removal() {
  const Scenario& scenario = stage_.plan.scenario;
  const auto ticks = static_cast<std::uint64_t>(stage_.plan.remove_every / name_tick) * scenario.peers;
  return stage_.world.now() < Time{scenario.duration} && rng_.below(ticks) == 0;
}

void NameProcess::log(const std::string& text) const {
  stage_.world.trace().log(stage_.world.peers().index_of(peer_.id), text);
}

Async<> NameProcess::run() {
  const std::optional<Contract> contract = stage_.plan.contract;
  while (is_working()) {
    const auto topic = co_await open_topic_call(peer_, name_, contract, name_declaration_within);
    stage_.oracle.count(topic ? "declarations" : "refused_declarations");
    log(topic ? "declares " + name_ : topic.error().detail);
    if (topic) co_await use(*topic);
    co_await sleep(name_tick);
  }
}

Async<> NameProcess::use(Topic topic) {
  while (is_working() && !TopicAccess::handle(topic)->gone) {
    if (draws_removal()) {
      stage_.oracle.on_removal_requested(name_);
      const auto removed = co_await remove_topic_call(peer_, name_);
      stage_.oracle.count(removed ? "removals" : "refused_removals");
      log(removed ? "removes " + name_ : removed.error().detail);
    } else if (peer_.engine->now() >= publish_at_ && !publish(topic)) {
      co_return;
    }
    co_await sleep(name_tick);
  }
}

// A receipt does not name its log, so the oracle is given the declaration that the peer has at that moment.
bool NameProcess::publish(const Topic& topic) {
  publish_at_ = peer_.engine->now() + name_publish_every;
  PublishOptions options{.on_minority = OnMinority::wait};
  options.on_receipt = [this, published = stage_.world.now()](const Result<Receipt>& receipt) {
    if (const TopicRecord* record = peer_.engine->core().directory().find(name_); receipt && record)
      stage_.oracle.on_acknowledged(stage_.world.now(), {name_, record->life, record->genesis_hash},
                                    published);
  };
  const auto sent = TopicAccess::publish(topic, {}, options);
  return sent || sent.error().code != Errc::closed;
}

}  // namespace boato::sim
