// SPDX-License-Identifier: Apache-2.0
#include <boato/log_admin.hpp>

#include "node/engine/api/topic_calls.hpp"
#include "node/engine/delivery/shared_batch.hpp"
#include "node/engine/topics/topic_errors.hpp"
#include "node/host/api/peer_impl.hpp"
#include "overlay/fleet/node_register.hpp"
#include "overlay/membership/amendments.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/placement_rule.hpp"

namespace boato {
namespace {

Result<void> check_cleanup_allowed(PeerCommon& peer, const Topic& log) {
  if (may_change_cleanup(log.contract())) return peer.rights.check(Right::administer, log.name());
  return Error{Errc::not_allowed,
               log.name() + " is neither compacted, nor a totally ordered topic on disk without a hold"};
}

// The handle names the topic by its ID, so a topic that was created again meanwhile stays as it is.
ApiCall<void> update_log_call(PeerCommon& peer, Topic log, Contract contract) {
  PeerCore& core = peer.engine->core();
  const TopicRecord* record = core.directory().find(TopicAccess::handle(log)->tag);
  if (!record) co_return Error{Errc::no_such, log.name() + " was removed"};
  if (const auto sound = check_signing(log.name(), contract); !sound) co_return sound;
  contract.place = placement_of(*record);
  if (const auto updated = core.update_topic(peer.engine->now(), log.name(), contract); !updated)
    co_return Error{updated.error(), "the note of " + log.name() + " has no room for a compaction policy"};
  co_return co_await store_catalog(peer);
}

ApiCall<void> raise_start_call(PeerCommon& peer, Topic log, std::uint64_t generation, std::uint64_t first) {
  peer.engine->core().raise_log_start(peer.engine->now(), TopicAccess::handle(log)->tag, generation, first);
  co_return co_await store_catalog(peer);
}

// Release 0.4.0 has added both the flag and the compaction policy.
ApiCall<void> require_policy_support(PeerCommon& peer) {
  for (const auto& [id, node] : peer.engine->core().nodes().all())
    if (node.is_storage_node() && (node.flags & wire::flag_denials) == 0)
      co_return Error{Errc::conflict,
                      "starting or stopping compaction needs release 0.4.0 on every storage node"};
  co_return {};
}

Result<TopicOrigin> known_topic_origin(PeerCommon& peer, const std::string& name) {
  const TopicRecord* record = peer.engine->core().directory().find(name);
  if (!record) return Errc::no_such;
  return TopicOrigin{record->life, ByteReader{view(record->genesis_hash)}.be<std::uint64_t>()};
}

ApiCall<TopicOrigin> topic_origin_call(PeerCommon& peer, std::string name) {
  co_return known_topic_origin(peer, name);
}

}  // namespace

Result<void> delete_before(const Topic& log, std::uint64_t number) {
  const auto bounds = log.bounds();
  if (!bounds) return bounds.error();
  PeerCommon& common = *TopicAccess::handle(log)->peer;
  if (auto allowed = check_cleanup_allowed(common, log); !allowed) return allowed;
  const bool compacts = is_compacted(log.contract());
  number = std::min(number, bounds->last + (compacts ? 1 : 0));
  if (number <= bounds->first) return {};
  // A compacted log may end with a checkpoint, but its oldest event has that checkpoint's generation.
  auto page = log.read(bounds->last, 0);
  if (page && page->events.empty()) page = log.read(bounds->first, 0);
  if (!page) return page.error();
  if (page->events.empty()) return {};
  return await_call(
      common, raise_start_call(common, log, EventAccess::shared(page->events.front())->generation, number));
}

Result<void> set_compaction(Peer& peer, std::string_view topic, CompactionPolicy policy) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  if (std::min(policy.delay, policy.tombstones_for) < Duration{0})
    return Error{Errc::not_allowed, "the times of a compaction policy must not be negative"};
  const auto log = await_call(common, find_topic_call(common, std::string{topic}, std::chrono::seconds{5}));
  if (!log) return log.error();
  if (auto allowed = check_cleanup_allowed(common, *log); !allowed) return allowed;
  Contract contract = log->contract();
  if (!is_compacted(contract) || policy.keeps_outdated)
    if (auto supported = await_call(common, require_policy_support(common)); !supported) return supported;
  policy.since = compaction_policy(contract).since;
  if (!is_compacted(contract)) {
    // The retention ends first, so that it evicts no event from `since` on.
    contract.retain_for = Duration{0};
    contract.retain_bytes = contract.retain_count = 0;
    if (auto lifted = await_call(common, update_log_call(common, *log, contract)); !lifted) return lifted;
    const auto bounds = log->bounds();
    if (!bounds) return bounds.error();
    policy.since = bounds->last;
  }
  return await_call(common, update_log_call(common, *log, compacted(std::move(contract), policy)));
}

void topic_origin_async(const Peer& peer, std::string topic, Completion<TopicOrigin> done) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  start_call(common, topic_origin_call(common, std::move(topic)), std::move(done));
}

void remove_log_async(const Peer& peer, std::string topic, TopicOrigin origin, Completion<void> done) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  const auto is_meant = [&common, topic, origin] {
    const auto present = known_topic_origin(common, topic);
    return !present || (present->life == origin.life && present->creation == origin.creation);
  };
  start_call(common, remove_topic_call(common, std::move(topic), is_meant), std::move(done));
}

void report_log_groups(const Peer& peer, const std::vector<LogGroup>& groups) {
  std::vector<report::LogGroup> reports;
  for (const LogGroup& group : groups) {
    reports.push_back({group.protocol, group.name, group.members});
    for (const LogGroup::Position& position : group.positions)
      reports.back().positions.push_back({position.topic, position.partition, position.done});
  }
  const PeerImpl& impl = PeerAccess::impl(peer);
  impl.common->inbox.post(
      [&host = *impl.host, all = std::move(reports)] { host.reporter().set_log_groups(all); });
}

}  // namespace boato
