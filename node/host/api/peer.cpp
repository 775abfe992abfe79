// SPDX-License-Identifier: Apache-2.0
#include <boato/peer.hpp>

#include "node/engine/api/name_calls.hpp"
#include "node/engine/base/placement.hpp"
#include "node/engine/queues/descriptions.hpp"
#include "node/engine/topics/topic_errors.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/read_share.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/host/api/validation.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/base/process.hpp"
#include "node/host/config/invited_peer.hpp"
#include "node/host/storage/device_store.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/wire/attributes.hpp"

#include <sodium.h>

#include <unistd.h>

namespace boato {

namespace {

ApiCall<std::vector<TopicInfo>> list_topics_call(Host& host) { co_return host.inspector().topics(); }

ApiCall<std::vector<TopicInfo>> describe_call(Host& host, std::vector<std::string> names) {
  std::vector<TopicInfo> known;
  for (const std::string& name : names)
    if (auto info = host.inspector().topic(name)) known.push_back(std::move(*info));
  co_return std::move(known);
}

Result<void> read_options(Options& options, HostParts& parts, std::optional<InvitedPeer>& invited) {
  if (!options.invitation.empty())
    if (auto read = invited.emplace().read(options); !read) return read;
  auto secrets = Secrets::make();
  if (!secrets) return secrets.error();
  parts.secrets = std::move(*secrets);
  auto settings = read_settings(options);
  if (!settings) return settings.error();
  parts.settings = std::move(*settings);
  if (invited) {
    parts.secrets->link.network_key = invited->network_key;
    parts.settings.own_grant = invited->grant;
  }
  if (auto read = parts.secrets->read_network_keys(options.network_key_file); !read) return read.error();
  if (auto encoded = encode_own(options.attributes, parts.attributes); !encoded)
    return Error{Errc::bad_config, encoded.error().detail};
  return {};
}

}  // namespace

Result<void> check_options(Options options) {
  HostParts parts;
  std::optional<InvitedPeer> invited;
  if (auto read = read_options(options, parts, invited); !read) return read;
  return WebLayers{parts.settings}.load();
}

Result<void> check_declaration(const std::string& name, const Contract& contract) {
  if ((!is_topic_name(name) && !is_prefix_name(name)) || from_wire_name(to_wire_name(name)) != name)
    return open_error(Errc::bad_name, name);
  if (const auto allowed = check_not_reserved(name); !allowed) return allowed.error();
  if (!wire::is_contract(contract))
    return Error{Errc::too_large, "the contract of " + name +
                                      " is out of range: a topic has at most 9 replicas, a note has at most "
                                      "2 KiB, and a domain is a topic name"};
  if (const auto place = canonical_placement(contract.place); !place) return place.error();
  if (!contract.place.empty() && !wire::has_replicas(contract)) return placement_error(name);
  if (const auto sound = check_signing(name, contract); !sound) return sound;
  if (contract.domain.empty() && !PeerCore::supports(contract)) return open_error(Errc::not_allowed, name);
  return {};
}

Peer::Peer(std::unique_ptr<PeerImpl> impl) : impl_{std::move(impl)} {}
Peer::Peer(Peer&&) noexcept = default;

Peer& Peer::operator=(Peer&& other) noexcept {
  Peer replaced{std::move(other)};
  std::swap(impl_, replaced.impl_);
  return *this;
}

Peer::~Peer() {
  if (!impl_) return;
  BOATO_CHECK(!impl_->common->delivery_thread->in_own_handler());  // it would wait for itself
  impl_->host->close(std::chrono::seconds{2});
}

Result<Peer> Peer::start(Options options) {
  occupy_standard_descriptors();
  auto impl = std::make_unique<PeerImpl>();
  HostParts parts;
  std::optional<InvitedPeer> invited;
  if (const auto read = read_options(options, parts, invited); !read) return read.error();

  Key32 seed{}, link_entropy{};
  randombytes_buf(seed.data(), seed.size());
  randombytes_buf(link_entropy.data(), link_entropy.size());
  if (invited) seed = invited->identity;
  Incarnation incarnation = fresh_incarnation({}, wall_now_us());
  if (!options.data_dir.empty()) {
    auto folder = DataFolder::open(options.data_dir);
    if (!folder) return folder.error();
    impl->folder = std::move(*folder);
    parts.restarted = ::access((impl->folder.path() + "/identity").c_str(), F_OK) == 0;
    auto kept = impl->folder.identity(seed);
    if (invited && (!kept || *kept != seed) && holds_only_outboxes(impl->folder.path() + "/store")) {
      if (const auto replaced = impl->folder.replace_identity(seed); !replaced) return replaced.error();
      kept = seed;
    }
    if (!kept) return kept.error();
    if (invited && *kept != seed)
      return Error{Errc::bad_config, "the data folder " + options.data_dir +
                                         " has another identity than the invitation: use an empty folder"};
    seed = *kept;
    const auto next = impl->folder.next_incarnation(wall_now_us());
    if (!next) return next.error();
    incarnation = *next;
    parts.access_path = impl->folder.path() + "/access";
    if (options.role == Role::full) {
      parts.store_folder = impl->folder.path() + "/store";
      parts.catalog_path = impl->folder.path() + "/catalog";
      parts.nodes_path = impl->folder.path() + "/nodes";
    }
  }
  parts.secrets->identity = make_identity(fast_crypto(), seed, link_entropy, incarnation);
  sodium_memzero(seed.data(), seed.size());
  sodium_memzero(link_entropy.data(), link_entropy.size());

  if (!parts.store_folder.empty())
    if (const auto same = impl->folder.confirm_identity(parts.secrets->identity.id); !same)
      return same.error();

  auto common = std::make_shared<HostCommon>(std::make_shared<HostWaker>(),
                                             std::make_shared<DeliveryThread>(options.deliver_on));
  common->name = options.name.empty() ? to_text(parts.secrets->identity.id).substr(0, 8) : options.name;
  if (parts.restarted) parts.settings.core.expect_guests_for = std::chrono::milliseconds{2500};
  parts.options = std::move(options);
  parts.common = common;
  impl->common = common;
  impl->host = std::make_unique<Host>(std::move(parts));
  const SignalBlock blocked;  // every thread of the peer descends from one that starts here
  if (auto started = impl->host->start(); !started) return started.error();
  return Peer{std::move(impl)};
}

ReadShare make_read_share(const Peer& peer) {
  return ReadShare{PeerAccess::impl(peer).common->read_budget.get()};
}

Result<void> Peer::ready(Duration within) { return impl_->host->ready(within); }
std::vector<Recovering> Peer::recovering() const {
  std::vector<Recovering> topics;
  impl_->common->inbox.call([&] {
    const PeerCore& core = impl_->host->core();
    // A peer with a new identity may still run in the place of a replica.
    const bool informed =
        impl_->host->restarted() ? core.settled() : core.settled() || core.directory().exchanged();
    if (!informed) topics.push_back({});
    for (Recovery& r : core.recoveries())
      topics.push_back({std::move(r.topic), r.reachable, r.replicas, r.progressing, r.state.missing});
  });
  return topics;
}

const PeerId& Peer::id() const { return impl_->common->id; }
const std::string& Peer::name() const { return impl_->common->name; }
std::vector<std::string> Peer::addresses() const { return impl_->common->addresses; }

Result<void> Peer::set_attribute(const Attribute& attribute) {
  const auto set = impl_->common->inbox.call([&] { return impl_->host->set_attribute(attribute); });
  return set ? *set : peer_closed_error();
}

Result<Topic> Peer::topic(std::string_view name, std::optional<Contract> contract, Duration within) {
  return await_call(*impl_->common,
                    open_name_call(*impl_->common, std::string{name}, std::move(contract), within));
}

void Peer::topic_async(std::string_view name, std::optional<Contract> contract, Duration within,
                       Completion<Topic> done) {
  start_call(*impl_->common, open_name_call(*impl_->common, std::string{name}, std::move(contract), within),
             std::move(done));
}

Result<Topic> Peer::partitioned_topic(std::string_view name, std::uint32_t count, Contract contract,
                                      Duration within) {
  return await_call(*impl_->common, declare_partitions_call(*impl_->common, std::string{name}, count,
                                                            std::move(contract), within));
}

void Peer::partitioned_topic_async(std::string_view name, std::uint32_t count, Contract contract,
                                   Duration within, Completion<Topic> done) {
  start_call(*impl_->common,
             declare_partitions_call(*impl_->common, std::string{name}, count, std::move(contract), within),
             std::move(done));
}

Result<Topic> Peer::find_topic(std::string_view name, Duration within) {
  return await_call(*impl_->common, find_name_call(*impl_->common, std::string{name}, within));
}

void Peer::find_topic(std::string_view name, Completion<Topic> found, Duration within) {
  start_call(*impl_->common, find_name_call(*impl_->common, std::string{name}, within), std::move(found));
}

Result<void> Peer::remove_topic(std::string_view name) {
  return await_call(*impl_->common, remove_name_call(*impl_->common, std::string{name}));
}

void Peer::remove_topic_async(std::string_view name, Completion<void> done) {
  start_call(*impl_->common, remove_name_call(*impl_->common, std::string{name}), std::move(done));
}

std::vector<TopicInfo> Peer::topics() const {
  return await_list(*impl_->common, list_topics_call(*impl_->host));
}

void Peer::topics_async(Completion<std::vector<TopicInfo>> done) const {
  start_call(*impl_->common, list_topics_call(*impl_->host), std::move(done));
}

void Peer::describe_async(std::vector<std::string> names, Completion<std::vector<TopicInfo>> done) const {
  start_call(*impl_->common, describe_call(*impl_->host, std::move(names)), std::move(done));
}

Result<Subscription> Peer::subscribe(std::string_view pattern, SubscribeOptions options) {
  return subscribe(pattern, std::move(options), {});
}

Result<Subscription> Peer::subscribe(std::string_view pattern, SubscribeOptions options,
                                     std::function<void(const Item&)> handler) {
  return await_call(*impl_->common, subscribe_name_call(*impl_->common, std::string{pattern},
                                                        std::move(options), std::move(handler)));
}

void Peer::subscribe_async(std::string_view pattern, SubscribeOptions options,
                           std::function<void(const Item&)> handler, Completion<Subscription> done) {
  start_call(
      *impl_->common,
      subscribe_name_call(*impl_->common, std::string{pattern}, std::move(options), std::move(handler)),
      std::move(done));
}

Result<void> Peer::forget(std::string_view topic, std::string_view durable, Duration within) {
  return await_call(*impl_->common,
                    forget_name_call(*impl_->common, std::string{topic}, std::string{durable}, within));
}

void Peer::forget_async(std::string_view topic, std::string_view durable, Duration within,
                        Completion<void> done) {
  start_call(*impl_->common,
             forget_name_call(*impl_->common, std::string{topic}, std::string{durable}, within),
             std::move(done));
}

Topology Peer::topology() const {
  return impl_->common->inbox.call([&] { return impl_->host->inspector().topology(); }).value_or(Topology{});
}

std::vector<Topology> Peer::survey(Duration within, std::size_t peers_max, const SurveyTopic& topic) const {
  auto done = std::make_shared<Answer<std::vector<Topology>>>();
  const bool posted = impl_->common->inbox.post([&host = *impl_->host, within, peers_max, topic, done] {
    host.inspector().start_survey(host.now(), within, peers_max, topic, done);
  });
  if (!posted) return {};
  return await_answer(*done);
}

std::vector<Metric> Peer::metrics() const {
  std::vector<Metric> metrics =
      impl_->common->inbox.call([&] { return impl_->host->observers().metrics(impl_->host->now()); })
          .value_or(std::vector<Metric>{});
  add_queue_metrics(queues(), metrics);
  return metrics;
}

std::vector<Dropped> Peer::drops() const {
  return impl_->common->inbox.call([&] { return impl_->host->inspector().drops(); })
      .value_or(std::vector<Dropped>{});
}

Result<CloseReport> Peer::close(Duration within) {
  if (impl_->common->delivery_thread->in_own_handler())
    return Error{Errc::wrong_thread, "close() waits for handlers, so it cannot be called from a handler"};
  return impl_->host->close(within);
}

}  // namespace boato
