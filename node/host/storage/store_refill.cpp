// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/store_refill.hpp"

#include "node/engine/delivery/log.hpp"
#include "overlay/membership/directory.hpp"

#include <algorithm>

namespace boato {
namespace {

// A replica under overload is current only now and then, and seldom together with the others.
constexpr Duration refill_answers_within = std::chrono::seconds{30},
                   refill_ask_every = std::chrono::milliseconds{200};

}  // namespace

std::string StoreRefill::advice(const std::string& obstacle) const {
  return "; it cannot be refilled, because " + obstacle +
         ": start the other replicas, if there are any, or stop this node and run 'boato doctor " +
         data_dir_ + " --rescue'";
}

Result<void> StoreRefill::start(Time now) {
  if (store_.damage().empty()) return {};
  std::string obstacle;
  bool has_others = false;
  core_.directory().each([&](const TopicRecord& record) {
    if (record.contract.durability != Durability::disk || record.replicas.empty()) return;
    if (record.replicas.size() == 1 && record.replicas.has(core_.self().id))
      obstacle = "this node is the only replica of " + record.name;
    has_others = true;
  });
  if (!has_others) obstacle = "this node knows no other replica";
  if (!obstacle.empty()) return Error{Errc::bad_config, store_.damage() + advice(obstacle)};
  core_.on_store_failed(now);
  return {};
}

void StoreRefill::tick(Time now) {
  if (store_.damage().empty() || now < due_) return;
  began_ = std::min(began_, now);
  due_ = now + std::min((now - began_) / 4, refill_ask_every);
  if (const auto obstacle = core_.obstacle_to_refill(now, std::max(began_, now - refill_answers_within)))
    return store_.set_obstacle(advice(*obstacle));
  // A later process must not get this incarnation, even if the clock is behind.
  incarnation_ = std::max(incarnation_ + 1000, core_.self().wall_us(now));
  const auto aside = store_.set_aside(incarnation_);
  store_.set_obstacle(aside ? "" : advice(aside.error().detail));
  if (!aside) return;
  began_ = never;
  log_.write("store.set_aside",
             {.level = "warn",
              .reason = "the other replicas refill the store; the damaged files are in " + *aside +
                        ", and can be deleted when 'boato health' reports no problem"});
  if ((core_.self().flags & wire::flag_outbox) != 0)
    log_.write(
        "outbox.dropped",
        {.level = "error", .reason = "the events of the outbox are in the damaged files, and are not sent"});
  core_.on_store_replaced(now, Incarnation{incarnation_});
}

}  // namespace boato
