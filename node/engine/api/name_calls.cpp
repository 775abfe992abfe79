// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/name_calls.hpp"

#include "node/engine/api/name_checks.hpp"
#include "node/engine/api/partition_router.hpp"
#include "node/engine/api/partitioned_source.hpp"
#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/engine/topics/known_partitions.hpp"
#include "node/engine/topics/topic_errors.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/domains.hpp"

namespace boato {
namespace {

constexpr Duration partitions_lookup_within = std::chrono::seconds{5};

bool may_have_partitions(const std::string& name) {
  return is_topic_name(name + "/0") && !name.starts_with("boato/");
}

// `plain` is null if the name is split.
ApiCall<Topic> open_with_router(PeerCommon& peer, std::string name, std::shared_ptr<TopicHandle> plain,
                                Duration within) {
  const PartitionLayout layout = known_partitions(peer.engine->core(), name);
  if (layout.count == 0 && !plain) co_return Error{Errc::no_such, name + " was removed meanwhile"};
  // Only a Kafka client gives partitions to an existing topic, and its names have one level.
  if (layout.count == 0 && name.find('/') != std::string::npos && !plain->opened_blind)
    co_return TopicAccess::make(plain);
  const auto router = std::make_shared<PartitionRouter>(name, plain);
  if (layout.count > 0) {
    const auto opened = co_await router->follow(peer, layout, within);
    for (const PartitionRouter::Part& part : router->parts())
      if (part && !plain) plain = *part;
    if (!plain) co_return opened.error();
  }
  PartitionWatch::add(peer, router);
  co_return TopicAccess::make(plain, router);
}

ApiCall<Topic> declare_name(PeerCommon& peer, std::string name, std::optional<Contract> contract,
                            Duration within) {
  const Time deadline = deadline_after(peer, within);
  // The declaration asks again if this lookup has no result, and fails if that finds partitions.
  std::ignore = co_await look_up_partitions(peer, name, within / 2);
  Result<Topic> declared{Errc::conflict};
  const auto is_conflict = [&] { return !declared && declared.error().code == Errc::conflict; };
  if (!known_partitions(peer.engine->core(), name).split)
    declared = co_await open_topic_call(peer, name, contract, deadline - peer.engine->now());
  if (const PartitionLayout layout = known_partitions(peer.engine->core(), name);
      layout.split && is_conflict()) {
    contract = PartitionLayout::labelled(*contract, layout.original);
    const std::string first = layout.name_of(name, 0);
    declared = co_await open_topic_call(peer, first, contract, deadline - peer.engine->now());
    if (is_conflict()) co_return has_partitions_error(name, layout.count, ", and " + declared.error().detail);
  }
  if (!declared) co_return declared;
  co_return co_await open_with_router(peer, name, TopicAccess::handle(*declared), within);
}

// The first partition comes last, because it makes the others count. It succeeds if any partition has the
// object.
template <class Act>
ApiCall<void> on_each_partition(PeerCommon& peer, const std::string& name, const Act& act) {
  const auto layout = co_await look_up_partitions(peer, name, partitions_lookup_within);
  if (!layout) co_return layout.error();
  Result<void> outcome{Errc::no_such};
  for (std::uint32_t index = std::max(layout->count, 1U); index-- > 0;) {
    const std::string part = layout->name_of(name, index);
    const auto done = co_await act(part);
    if (!done && done.error().code != Errc::no_such) co_return done;
    if (!outcome) outcome = done;
  }
  co_return outcome;
}

}  // namespace

ApiCall<PartitionLayout> look_up_partitions(PeerCommon& peer, std::string name, Duration within) {
  const PeerCore& core = peer.engine->core();
  if (!may_have_partitions(name)) co_return PartitionLayout{};
  if (within > Duration{0} && !is_declared_topic(core, name) && !known_partitions(core, name).split) {
    const auto request = topic_request(name, within);
    request->find_only = request->resolves = true;
    const auto found = co_await ask_opener(peer, request);
    if (!found && found.error().code != Errc::no_such) co_return found.error();
  }
  co_return known_partitions(core, name);
}

ApiCall<Topic> open_name_call(PeerCommon& peer, std::string name, std::optional<Contract> contract,
                              Duration within) {
  if (!may_have_partitions(name)) co_return co_await open_topic_call(peer, name, contract, within);
  if (contract) co_return co_await declare_name(peer, name, contract, within);
  if (const auto distinct = check_no_lookalike(peer.engine->core(), name); !distinct)
    co_return distinct.error();
  const auto request = topic_request(name, within);
  request->resolves = true;
  const auto plain = co_await ask_opener(peer, request);
  if (!plain) co_return plain.error();
  co_return co_await open_with_router(peer, name, *plain, within);
}

ApiCall<Topic> find_name_call(PeerCommon& peer, std::string name, Duration within) {
  if (!may_have_partitions(name)) co_return co_await find_topic_call(peer, name, within);
  const auto request = topic_request(name, within);
  request->existing = request->resolves = true;
  const auto plain = co_await ask_opener(peer, request);
  if (!plain) co_return plain.error();
  if (*plain) co_return TopicAccess::make(*plain);
  co_return co_await open_with_router(peer, name, nullptr, within);
}

ApiCall<Topic> declare_partitions_call(PeerCommon& peer, std::string name, std::uint32_t count,
                                       Contract contract, Duration within) {
  auto existing = co_await look_up_partitions(peer, name, within);
  // The storage nodes decide on partitions with replicas, and others may be declared out of touch.
  if (!existing && existing.error().code == Errc::no_quorum) existing = PartitionLayout{};
  if (!existing) co_return existing.error();
  if (existing->count > 0 && count != existing->count && count != existing->original)
    co_return has_partitions_error(name, existing->count);
  if (count == 0 || count > PartitionLayout::count_max)
    co_return Error{Errc::bad_config, "a topic has 1 to 1024 partitions"};
  if (!contract.domain.empty() || name.ends_with('#') || name.starts_with("boato/"))
    co_return Error{Errc::not_allowed,
                    "a prefix topic, a topic in a domain or a topic under boato/ cannot have partitions"};
  const PeerCore& core = peer.engine->core();
  if (existing->count == 0 && (core.directory().find(name) || core.domains().prefix_of(name)))
    co_return Error{Errc::conflict,
                    name + " already exists without partitions: remove it first, or choose another name"};
  const PartitionLayout layout = existing->count > 0 ? *existing : PartitionLayout{count, count, true};
  const std::optional<Contract> each =
      layout.split ? PartitionLayout::labelled(contract, layout.original) : contract;
  for (std::uint32_t index = layout.original; index-- > 0;) {
    const std::string part = layout.name_of(name, index);
    const auto declared = co_await open_topic_call(peer, part, each, within);
    if (!declared) co_return declared;
  }
  co_return co_await open_with_router(peer, name, nullptr, within);
}

ApiCall<void> remove_name_call(PeerCommon& peer, std::string name) {
  const auto remove = [&](const std::string& part) { return remove_topic_call(peer, part); };
  co_return co_await on_each_partition(peer, name, remove);
}

ApiCall<void> forget_name_call(PeerCommon& peer, std::string name, std::string durable, Duration within) {
  const auto forget = [&](const std::string& part) { return forget_call(peer, part, durable, within); };
  co_return co_await on_each_partition(peer, name, forget);
}

ApiCall<Subscription> subscribe_name_call(PeerCommon& peer, std::string pattern, SubscribeOptions options,
                                          std::function<void(const Item&)> handler) {
  options.all_partitions = options.all_partitions && may_have_partitions(pattern) &&
                           !(options.also_for_others && is_declared_topic(peer.engine->core(), pattern));
  if (!options.all_partitions)
    co_return co_await subscribe_call(peer, pattern, std::move(options), std::move(handler));
  // Any other subscription returns before the peer has joined, and finds its partitions later.
  if (!options.group.empty())
    std::ignore = co_await look_up_partitions(peer, pattern, partitions_lookup_within);
  const auto source = std::make_shared<PartitionedSource>(pattern, std::move(options), std::move(handler));
  const auto started = co_await source->start(peer);
  if (!started) {
    source->cancel();
    co_return started.error();
  }
  PartitionWatch::add(peer, source);
  co_return SubscriptionAccess::make(peer, source);
}

}  // namespace boato
