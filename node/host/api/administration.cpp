// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/administration.hpp"

#include <boato/admin.hpp>

#include "node/engine/api/topic_calls.hpp"
#include "node/engine/base/placement.hpp"
#include "node/engine/topics/topic_errors.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/util/units.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace boato {
namespace {

using AdminClock = std::chrono::steady_clock;
constexpr Duration admin_poll_interval = std::chrono::milliseconds{20};
// A peer that has just started needs this long to link to the replicas.
constexpr Duration linking_time = std::chrono::seconds{3};

Result<void> await_catalog(const PeerImpl& peer) {
  return await_call(*peer.common, store_catalog(*peer.common));
}

Error unknown_topic(std::string_view topic) {
  return {Errc::no_such, "there is no topic " + std::string{topic} + ": see boato topic ls"};
}

Error domain_error(const TopicInfo& info) {
  return {Errc::not_allowed, info.name + " belongs to the domain " + info.contract.domain +
                                 ": run the command for " + info.contract.domain};
}

Result<PeerId> named_survivor(const std::vector<ReplicaInfo>& replicas, std::string_view from) {
  constexpr std::size_t characters_min = 8;
  const auto named = [&](const ReplicaInfo& replica) { return to_text(replica.id).starts_with(from); };
  if (from.size() < characters_min || std::ranges::count_if(replicas, named) != 1)
    return Error{Errc::bad_name, std::string{from} +
                                     " does not identify a replica: give at least 8 characters of "
                                     "an id that 'boato topic info' lists"};
  const ReplicaInfo& replica = *std::ranges::find_if(replicas, named);
  if (replica.answered) return replica.id;
  return Error{Errc::no_quorum, "the replica " + replica.name + " does not answer"};
}

// Voters that have lost their logs answer, but cannot vote. Only another voter can tell.
bool too_few_can_vote(const Peer& peer, std::string_view topic) {
  for (const auto deadline = AdminClock::now() + linking_time; AdminClock::now() < deadline;
       std::this_thread::sleep_for(admin_poll_interval)) {
    const auto info = find_topic(peer, topic);
    if (!info || !info->order || !info->order->voter || info->order->seated >= info->order->needed ||
        std::ranges::count(info->replicas, peer.id()) == 0)
      return false;
  }
  return true;
}

// A node can have copied a topic without having become a replica, if the hand-over did not finish.
void add_other_copies(const Peer& peer, RecoveryPlan& plan) {
  constexpr std::size_t surveyed_max = 1024;
  if (std::ranges::any_of(plan.replicas, is_intact)) return;
  for (const Topology& answer : peer.survey(linking_time, surveyed_max, {.name = plan.topic}))
    if (answer.keeps.events > 0 && std::ranges::count(plan.replicas, answer.id, &ReplicaInfo::id) == 0)
      plan.replicas.push_back({answer.id, answer.name, true, answer.keeps});
}

std::string risk_of(const TopicInfo& info, const RecoveryPlan& plan) {
  const auto survivor = std::ranges::find(plan.replicas, plan.survivor, &ReplicaInfo::id);
  const Kept kept = survivor == plan.replicas.end() ? Kept{} : survivor->keeps;
  std::string text = "The topic continues with the " + std::to_string(kept.events) + " events of " +
                     (survivor == plan.replicas.end() ? "this peer" : survivor->name) + ".";
  if (survivor != plan.replicas.end() && !is_intact(*survivor))
    text +=
        " That replica has lost its data, or was not running when the topic was created, or has not finished "
        "its copy.";
  if (kept.behind > 0)
    text += " That replica knows of " + std::to_string(kept.behind) + " events that it lacks.";
  text += " Events that only the other replicas hold may be lost, even if they were acknowledged.";
  if (info.contract.durability == Durability::disk)
    text += " Durable subscriptions may receive events again.";
  if (wire::is_total(info.contract.order))
    text += " Sequence numbers above the survivor's last one are assigned again, in a new generation.";
  if (wire::is_total(info.contract.order) && survivor != plan.replicas.end() && !is_intact(*survivor))
    text += " Events whose numbers it lacks may change their order.";
  return text + " The unreachable replicas must not be running in another partition.";
}

Error handover_error(const HandoverStep& step) {
  const std::string stays = "; this node keeps running";
  switch (step.state) {
    case HandoverStep::State::no_successor:
      return {Errc::no_quorum,
              "too few other nodes can be replicas of " + step.topic +
                  ": start another node (with --data-dir for a disk topic), or remove the topic" + stays};
    case HandoverStep::State::no_quorum:
      return {Errc::no_quorum, "a quorum of the replicas of " + step.topic + " is not reachable" + stays};
    default:
      return {Errc::timeout, "the new replicas of " + step.topic + " have not caught up in time" + stays};
  }
}

}  // namespace

bool has_quorum(const std::vector<ReplicaInfo>& replicas) {
  return static_cast<std::size_t>(std::ranges::count_if(replicas, is_intact)) > replicas.size() / 2;
}

Result<std::vector<ReplicaInfo>> poll_replicas(const Peer& peer, std::string_view topic) {
  const auto deadline = AdminClock::now() + linking_time;
  for (;; std::this_thread::sleep_for(admin_poll_interval)) {
    auto replicas = peer.replicas(topic);
    if (!replicas || replicas->empty() || has_quorum(*replicas) || AdminClock::now() >= deadline)
      return replicas;
  }
}

Result<Contract> update_topic(Peer& peer, std::string_view topic, const ContractChange& change) {
  if (const auto fetched = fetch_record(peer, topic, LookupFor::administration); !fetched)
    return fetched.error();
  const PartitionLayout layout = find_partitions(peer, std::string{topic});
  for (std::uint32_t index = 1; index < layout.count; ++index)
    if (auto updated = update_topic(peer, layout.name_of(topic, index), change); !updated) return updated;
  if (layout.split) return update_topic(peer, layout.name_of(topic, 0), change);
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto info = find_topic(peer, topic);
  if (!info) return unknown_topic(topic);
  if (const auto allowed = impl.common->rights.check(Right::administer, topic); !allowed)
    return allowed.error();
  if (!info->contract.domain.empty()) return domain_error(*info);
  Contract contract = info->contract;
  contract.retain_for = change.retain_for.value_or(contract.retain_for);
  contract.retain_bytes = change.retain_bytes.value_or(contract.retain_bytes);
  contract.retain_count = change.retain_count.value_or(contract.retain_count);
  contract.replicas = change.replicas.value_or(contract.replicas);
  auto place = canonical_placement(change.place.value_or(contract.place));
  if (!place) return place.error();
  contract.place = std::move(*place);
  if (!contract.place.empty() && !wire::has_replicas(contract)) return placement_error(info->name);
  if (!wire::is_contract(contract) || !PeerCore::supports(contract))
    return Error{Errc::not_allowed,
                 "a topic needs 1 to 9 replicas, no fewer than its min_replicas, and a retention that is not "
                 "negative"};
  const auto updated = impl.common->inbox.call(
      [&] { return impl.host->core().update_topic(impl.host->now(), topic, contract); });
  if (!updated) return peer_closed_error();
  if (!*updated && updated->error() == Errc::no_such) return unknown_topic(topic);
  if (!*updated) {  // the topic is implicit
    if (const auto declared = open_any_topic(peer, topic, contract); !declared) return declared.error();
  }
  if (const auto stored = await_catalog(impl); !stored) return stored.error();
  return contract;
}

Result<RecoveryPlan> plan_recovery(Peer& peer, std::string_view topic, std::string_view from) {
  if (const auto fetched = fetch_record(peer, topic, LookupFor::administration); !fetched)
    return fetched.error();
  auto replicas = poll_replicas(peer, topic);
  if (!replicas) return replicas.error();
  const auto info = find_topic(peer, topic);
  if (!info) return unknown_topic(topic);
  if (!info->contract.domain.empty()) return domain_error(*info);
  if (replicas->empty())
    return Error{Errc::not_allowed, info->name + " has no replicas, so it needs no recovery"};
  const bool disk = info->contract.durability == Durability::disk;
  const bool cannot_vote = has_quorum(*replicas) && too_few_can_vote(peer, topic);
  if (has_quorum(*replicas) && !cannot_vote)
    return Error{Errc::not_allowed, "a quorum of the replicas of " + info->name +
                                        " is reachable, so it needs no recovery" +
                                        (wire::is_decided(info->contract) && !info->keeps
                                             ? "; if it commits no events, run this command at a replica"
                                             : "")};

  RecoveryPlan plan{info->name, peer.id(), std::move(*replicas), {}};
  if (disk) add_other_copies(peer, plan);
  const auto best = std::ranges::max_element(plan.replicas, {}, [&](const ReplicaInfo& replica) {
    return std::tuple{is_intact(replica), replica.answered, cannot_vote && replica.id == peer.id(),
                      replica.keeps.events};
  });
  if (!from.empty()) {
    const auto named = named_survivor(plan.replicas, from);
    if (!named) return named.error();
    plan.survivor = *named;
  } else if (disk ? best->answered : is_intact(*best)) {
    plan.survivor = best->id;
  } else if (disk || (PeerAccess::impl(peer).host->core().self().flags & wire::flag_guest) != 0) {
    return Error{Errc::no_quorum, "no replica of " + info->name +
                                      " is reachable: start one, or remove the topic and create it again"};
  }
  plan.risk = risk_of(*info, plan);
  return plan;
}

Result<void> recover_topic(Peer& peer, const RecoveryPlan& plan, Duration within) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  if (auto allowed = impl.common->rights.check(Right::administer, plan.topic); !allowed) return allowed;
  const auto deadline = AdminClock::now() + bounded(within);
  const auto configuration = impl.common->inbox.call([&]() -> Result<std::uint64_t> {
    PeerCore& core = impl.host->core();
    if (const auto recovered = core.recover_topic(impl.host->now(), plan.topic, plan.survivor); !recovered)
      return recovered.error() == Errc::no_such
                 ? unknown_topic(plan.topic)
                 : Error{Errc::not_allowed,
                         plan.topic + " cannot be recovered: remove it and create it again"};
    return core.directory().find(plan.topic)->configuration();
  });
  if (!configuration) return peer_closed_error();
  if (!*configuration) return configuration->error();
  if (const auto stored = await_catalog(impl); !stored) return stored.error();
  const auto follows = [&](const ReplicaInfo& replica) {
    return replica.keeps.configuration >= **configuration;
  };
  for (; AdminClock::now() < deadline; std::this_thread::sleep_for(admin_poll_interval)) {
    const auto replicas = peer.replicas(plan.topic);
    if (!replicas) return replicas.error();
    if (std::ranges::any_of(*replicas, follows)) return {};
  }
  return Error{Errc::timeout,
               "the survivor has not taken over " + plan.topic + " yet: check that it runs this release"};
}

bool awaits_seed(const Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto awaits =
      impl.common->inbox.call([&] { return impl.host->connectivity().seeds().awaits_answer(); });
  return awaits && *awaits;
}

void set_debug_log(Peer& peer, bool enabled) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  impl.common->inbox.call([&] { impl.host->engine().log().set_debug(enabled); });
}

Result<std::vector<HandedOver>> hand_over(Peer& peer, Duration within) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto start = AdminClock::now();
  auto blocked_since = start;
  for (;; std::this_thread::sleep_for(admin_poll_interval)) {
    const auto steps = impl.common->inbox.call([&] { return impl.host->core().hand_over(impl.host->now()); });
    if (!steps) return peer_closed_error();
    const auto slowest = std::ranges::min_element(*steps, {}, &HandoverStep::state);
    if (slowest == steps->end() || slowest->state == HandoverStep::State::done) {
      std::vector<HandedOver> topics;
      for (const HandoverStep& step : *steps)
        topics.push_back({step.topic, step.replicas_before, step.replicas});
      static_cast<void>(await_catalog(impl));  // the remaining nodes have the new replica sets
      return topics;
    }
    const auto now = AdminClock::now();
    if (slowest->state >= HandoverStep::State::deciding) blocked_since = now;
    if (std::chrono::duration_cast<Duration>(now - start) < within && now - blocked_since < linking_time)
      continue;
    impl.common->inbox.call([&] { impl.host->core().cancel_handover(impl.host->now()); });
    return handover_error(*slowest);
  }
}

}  // namespace boato
