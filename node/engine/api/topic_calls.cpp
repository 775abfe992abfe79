// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/topic_calls.hpp"

#include "node/engine/api/name_checks.hpp"
#include "node/engine/base/placement.hpp"
#include "node/engine/topics/topic_errors.hpp"
#include "node/util/default_retention.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/wire/contract.hpp"

namespace boato {
namespace {

constexpr Duration removal_within = std::chrono::seconds{5};

// Declaring a topic again as it is needs no right.
ApiCall<void> check_may_declare(PeerCommon& peer, const std::string& name, Duration within) {
  const auto allowed = peer.rights.check(Right::administer, name);
  if (allowed) co_return allowed;
  if (is_topic_name(name))
    if (const auto asked = co_await look_up_topic(peer, name, within); !asked) co_return asked.error();
  const TopicRecord* record = peer.engine->core().directory().find(name);
  co_return record && !record->implicit ? Result<void>{} : allowed;
}

Error topic_removal_error(const PeerCore& core, const std::string& name, Errc code) {
  if (code == Errc::would_block || code == Errc::no_quorum) {
    const char* outcome =
        core.directory().find(name) ? " cannot be removed: " : " may not be removed everywhere yet: ";
    return {Errc::no_quorum, name + outcome + core.obstacle_to(name)};
  }
  if (const TopicRecord* prefix = core.domains().prefix_of(name))
    return {Errc::not_allowed,
            name + " has no state of its own: it belongs to the prefix topic " + prefix->name};
  if (code == Errc::no_such) return {Errc::no_such, "there is no topic " + name + ": see boato topic ls"};
  return {Errc::conflict, "other topics belong to the domain " + name + ": remove them first"};
}

}  // namespace

std::shared_ptr<TopicRequest> topic_request(std::string name, Duration within) {
  auto request = std::make_shared<TopicRequest>();
  request->name = std::move(name);
  request->within = within;
  return request;
}

ApiCall<std::shared_ptr<TopicHandle>> ask_opener(PeerCommon& peer, std::shared_ptr<TopicRequest> request) {
  peer.engine->topics().open(peer.engine->now(), request, peer.shared_from_this());
  co_await peer.engine->calls().until([&] { return request->answer.given(); });
  const auto opened = request->answer.take();
  // A later run of a leaf needs the contract to publish offline. The catalog logs its own failures.
  if (peer.is_leaf && opened && *opened && peer.disk_outbox.takes((*opened)->contract()))
    std::ignore = co_await store_catalog(peer);
  co_return opened;
}

ApiCall<bool> look_up_topic(PeerCommon& peer, std::string name, Duration within) {
  const auto request = topic_request(std::move(name), within);
  request->find_only = true;
  const auto found = co_await ask_opener(peer, request);
  if (!found && found.error().code != Errc::no_such) co_return found.error();
  co_return found.has_value();
}

ApiCall<void> store_catalog(PeerCommon& peer) {
  Engine& engine = *peer.engine;
  const std::uint64_t revision = engine.core().state_revision();
  const bool current =
      co_await engine.calls().until([&] { return engine.store().has_tried_to_store(revision); },
                                    deadline_after(peer, std::chrono::seconds{10}));
  const std::optional<Error> failure = engine.store().catalog_failure();
  if (current && !failure) co_return {};
  const std::string cause = current ? failure->detail : "the data folder is too slow";
  co_return Error{Errc::timeout, "the change is in force, but a restart of this node may undo it: " + cause};
}

ApiCall<Topic> open_topic_call(PeerCommon& peer, std::string name, std::optional<Contract> contract,
                               Duration within) {
  if (const auto allowed = check_not_reserved(name); !allowed) co_return allowed.error();
  if (!contract) co_return co_await open_any_topic_call(peer, std::move(name), std::nullopt, within);
  const std::optional<Contract> resolved = with_default_retention(*contract);
  const auto opened = co_await open_any_topic_call(peer, name, resolved, within);
  const TopicRecord* existing = !opened && opened.error().code == Errc::conflict
                                    ? peer.engine->core().domains().carrier(name)
                                    : nullptr;
  const auto earlier = existing ? as_declared_earlier(*contract, existing->contract) : std::nullopt;
  if (!earlier || earlier == resolved) co_return opened;
  co_return co_await open_any_topic_call(peer, name, earlier, within);
}

ApiCall<Topic> open_any_topic_call(PeerCommon& peer, std::string name, std::optional<Contract> contract,
                                   Duration within) {
  if (!is_topic_name(name) && !is_prefix_name(name)) co_return open_error(Errc::bad_name, name);
  if (const auto distinct = check_no_lookalike(peer.engine->core(), name); !distinct)
    co_return distinct.error();
  if (contract) {
    auto place = canonical_placement(contract->place);
    if (!place) co_return place.error();
    contract->place = std::move(*place);
    if (!contract->place.empty() && !wire::has_replicas(*contract)) co_return placement_error(name);
    if (const auto sound = check_signing(name, *contract); !sound) co_return sound.error();
    const auto allowed = co_await check_may_declare(peer, name, within);
    if (!allowed) co_return allowed.error();
  }
  const auto request = topic_request(std::move(name), within);
  request->contract = std::move(contract);
  auto handle = co_await ask_opener(peer, request);
  if (!handle) co_return handle.error();
  if (request->contract) {
    const auto stored = co_await store_catalog(peer);
    if (!stored && request->declared) co_return stored.error();
  }
  co_return TopicAccess::make(std::move(*handle));
}

ApiCall<Topic> find_topic_call(PeerCommon& peer, std::string name, Duration within) {
  if (const auto allowed = check_not_reserved(name); !allowed) co_return allowed.error();
  const auto request = topic_request(std::move(name), within);
  request->existing = true;
  auto handle = co_await ask_opener(peer, request);
  if (!handle) co_return handle.error();
  co_return TopicAccess::make(std::move(*handle));
}

ApiCall<void> remove_topic_call(PeerCommon& peer, std::string name) {
  return remove_topic_call(peer, std::move(name), [] { return true; });
}

ApiCall<void> remove_topic_call(PeerCommon& peer, std::string name, std::function<bool()> is_meant) {
  if (const auto allowed = peer.rights.check(Right::administer, name); !allowed) co_return allowed;
  const auto lookup = topic_request(name, std::chrono::seconds{5});
  lookup->find_only = lookup->removes = true;
  const auto found = co_await ask_opener(peer, lookup);  // It brings the neighbours' records here.
  // The storage nodes decide while the call is repeated. A node that has just been dialled may still link.
  const Time patient_until = deadline_after(peer, removal_within / 2);
  // Once the tombstone is signed, one more step ends the decision. A successor shows that a majority has it.
  bool has_tombstone = false;
  const auto attempt = [&]() -> Result<void, Errc> {
    const bool has_successor = !is_meant();
    if (has_successor && !has_tombstone) return Errc::no_such;
    const auto step = peer.engine->remove_topic(name);
    const TopicRecord* record = peer.engine->core().directory().find(name);
    has_tombstone = has_tombstone || record == nullptr;
    return has_successor && record != nullptr && !record->replicas.empty() ? Result<void, Errc>{} : step;
  };
  Result<void, Errc> removed = attempt();
  const auto is_decided = [&] {
    return removed || (removed.error() != Errc::would_block &&
                       (removed.error() != Errc::no_quorum || peer.engine->now() >= patient_until));
  };
  const auto advance = [&] {
    removed = attempt();
    return is_decided();
  };
  if (!is_decided()) co_await peer.engine->calls().until(advance, deadline_after(peer, removal_within));
  if (!removed && removed.error() == Errc::no_such && !found && found.error().code != Errc::no_such)
    co_return found.error();
  if (!removed) co_return topic_removal_error(peer.engine->core(), name, removed.error());
  const PeerCore& core = peer.engine->core();
  if (!core.access().allows(peer.engine->now(), core.self().id, Right::administer, name))
    co_return Error{Errc::not_allowed,
                    "the other peers keep " + name + ", because this peer may not administer it"};
  co_return co_await store_catalog(peer);
}

ApiCall<void> learn_all_members(PeerCommon& peer, TopicTag topic) {
  Engine& engine = *peer.engine;
  const auto knows = [&] { return engine.core().knows_all_members(engine.now(), topic); };
  if (knows()) co_return {};
  const bool has_learned =
      co_await engine.calls().until(knows, deadline_after(peer, std::chrono::seconds{10}));
  if (!has_learned)
    co_return Error{Errc::timeout, "the parent of this leaf has not sent the topic's members in time"};
  co_return {};
}

}  // namespace boato
