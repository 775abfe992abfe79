// SPDX-License-Identifier: Apache-2.0
#include <boato/peer.hpp>

#include "node/host/api/administration.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/queue_opening.hpp"
#include "node/host/api/subscribing.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/host/api/validation.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/base/process.hpp"
#include "node/host/delivery/subscription_state.hpp"
#include "node/host/queues/descriptions.hpp"
#include "node/host/topics/topic_errors.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"
#include "overlay/wire/attributes.hpp"

#include <sodium.h>

namespace boato {

namespace {

const Error closed_error{Errc::closed, "the peer is closed"};

Result<std::shared_ptr<TopicHandle>> request_topic(const PeerImpl& peer,
                                                   const std::shared_ptr<TopicRequest>& request) {
  const bool posted = peer.common->inbox.post(
      [common = peer.common, request] { common->host->topics().open(common->host->now(), request, common); });
  return posted ? request->answer.take() : closed_error;
}

std::shared_ptr<TopicRequest> request_for_existing(std::string_view name, Duration within) {
  auto request = std::make_shared<TopicRequest>();
  request->name = std::string{name};
  request->within = within;
  request->existing = true;
  return request;
}

Result<Topic> topic_from(Result<std::shared_ptr<TopicHandle>> handle) {
  if (!handle) return handle.error();
  return TopicAccess::make(std::move(*handle));
}

// History belongs to one carrier, so a pattern can read it only within a prefix topic.
Result<void> require_prefix_topic(const PeerImpl& peer, std::string_view pattern) {
  auto request = std::make_shared<TopicRequest>();
  request->name = std::string{pattern};
  request->within = std::chrono::seconds{5};
  request->find_only = true;
  const auto found = request_topic(peer, request);
  if (found) return {};
  if (found.error().code == Errc::closed) return found.error();
  return Error{Errc::not_allowed,
               "history and durable subscriptions need an exact topic name, or a pattern within a prefix "
               "topic, not " +
                   request->name};
}

// Declaring a topic again as it is needs no right.
Result<void> check_may_declare(const Peer& peer, std::string_view name, Duration within) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto allowed = impl.common->rights.check(Right::administer, name);
  if (allowed) return {};
  fetch_record(peer, name, within);
  const auto declared = impl.common->inbox.call([&] {
    const TopicRecord* record = impl.host->core().directory().find(name);
    return record && !record->implicit;
  });
  return declared.value_or(false) ? Result<void>{} : allowed;
}

Result<void> read_options(Options& options, HostParts& parts) {
  auto secrets = Secrets::make();
  if (!secrets) return secrets.error();
  parts.secrets = std::move(*secrets);
  auto settings = read_settings(options);
  if (!settings) return settings.error();
  parts.settings = std::move(*settings);
  if (auto read = parts.secrets->read_network_keys(options.network_key_file); !read) return read.error();
  if (auto encoded = encode_own(options.attributes, parts.attributes); !encoded)
    return Error{Errc::bad_config, encoded.error().detail};
  return {};
}

}  // namespace

Result<void> check_options(Options options) {
  HostParts parts;
  return read_options(options, parts);
}

Result<void> check_declaration(const std::string& name, const Contract& contract) {
  if ((!is_topic_name(name) && !is_prefix_name(name)) || from_wire_name(to_wire_name(name)) != name)
    return open_error(Errc::bad_name, name);
  if (const auto allowed = check_not_reserved(name); !allowed) return allowed.error();
  if (!wire::is_contract(contract))
    return Error{Errc::too_large, "the contract of " + name +
                                      " is out of range: a topic has at most 9 replicas, a note has at most "
                                      "2 KiB, and a domain is a topic name"};
  if (contract.domain.empty() && !PeerCore::supports(contract)) return open_error(Errc::not_allowed, name);
  return {};
}

Peer::Peer(std::unique_ptr<PeerImpl> impl) : impl_{std::move(impl)} {}
Peer::Peer(Peer&&) noexcept = default;

Peer& Peer::operator=(Peer&& other) noexcept {
  std::swap(impl_, other.impl_);
  return *this;
}

Peer::~Peer() {
  if (!impl_) return;
  BOATO_CHECK(!impl_->common->delivery->in_own_handler());  // it would wait for itself
  impl_->host->close(std::chrono::seconds{2});
}

Result<Peer> Peer::start(Options options) {
  occupy_standard_descriptors();
  auto impl = std::make_unique<PeerImpl>();
  HostParts parts;
  if (const auto read = read_options(options, parts); !read) return read.error();

  Key32 seed{}, link_entropy{};
  randombytes_buf(seed.data(), seed.size());
  randombytes_buf(link_entropy.data(), link_entropy.size());
  Incarnation incarnation{wall_now_us()};
  if (!options.data_dir.empty()) {
    auto folder = DataFolder::open(options.data_dir);
    if (!folder) return folder.error();
    impl->folder = std::move(*folder);
    const auto kept = impl->folder.identity(seed);
    if (!kept) return kept.error();
    parts.restarted = *kept != seed;
    seed = *kept;
    const auto next = impl->folder.next_incarnation(incarnation.raw());
    if (!next) return next.error();
    incarnation = *next;
    parts.access_path = impl->folder.path() + "/access";
    if (options.role == Role::full) {
      parts.store_folder = impl->folder.path() + "/store";
      parts.catalog_path = impl->folder.path() + "/catalog";
    }
  }
  parts.secrets->identity = make_identity(fast_crypto(), seed, link_entropy, incarnation);
  sodium_memzero(seed.data(), seed.size());
  sodium_memzero(link_entropy.data(), link_entropy.size());

  auto common = std::make_shared<PeerCommon>();
  common->id = parts.secrets->identity.id;
  common->incarnation = incarnation;
  common->name = options.name.empty() ? to_text(common->id).substr(0, 8) : options.name;
  common->payload_max = parts.settings.core.payload_max;
  common->home->set_payload_max(common->payload_max);
  common->cache_bytes_max = parts.settings.core.cache.bytes_max;
  common->subscriptions_max = parts.settings.subscriptions_max;
  common->outboxes = std::make_shared<OutboxHub>(common->inbox, parts.settings.outbox_bytes_max);
  const AccessConfig& access = parts.settings.core.access;
  if (access.publisher_events_per_s < AccessConfig{}.publisher_events_per_s ||
      access.publisher_bytes_per_s < AccessConfig{}.publisher_bytes_per_s)
    common->pace = std::make_unique<PublishPace>(access.publisher_events_per_s, access.publisher_bytes_per_s);
  common->delivery = std::make_shared<DeliveryThread>(options.deliver_on);
  if (parts.restarted) parts.settings.core.expect_guests_for = std::chrono::milliseconds{2500};
  parts.options = std::move(options);
  parts.common = common;
  impl->common = common;
  impl->host = std::make_unique<Host>(std::move(parts));
  const SignalBlock blocked;  // every thread of the peer descends from one that starts here
  if (auto started = impl->host->start(); !started) return started.error();
  common->delivery->start();
  return Peer{std::move(impl)};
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
      topics.push_back({std::move(r.topic), r.reachable, r.replicas, r.progressing});
  });
  return topics;
}

const PeerId& Peer::id() const { return impl_->common->id; }
const std::string& Peer::name() const { return impl_->common->name; }
std::vector<std::string> Peer::addresses() const { return impl_->common->addresses; }

Result<void> Peer::set_attribute(const Attribute& attribute) {
  const auto set = impl_->common->inbox.call([&] { return impl_->host->set_attribute(attribute); });
  return set ? *set : closed_error;
}

Result<Topic> Peer::topic(std::string_view name, std::optional<Contract> contract, Duration within) {
  if (const auto allowed = check_not_reserved(name); !allowed) return allowed.error();
  return open_any_topic(*this, name, std::move(contract), within);
}

Result<Topic> open_any_topic(Peer& peer, std::string_view name, std::optional<Contract> contract,
                             Duration within) {
  PeerImpl& impl = PeerAccess::impl(peer);
  if (!is_topic_name(name) && !is_prefix_name(name)) return open_error(Errc::bad_name, std::string{name});
  if (const auto distinct = check_no_lookalike(peer, name); !distinct) return distinct.error();
  if (contract)
    if (const auto allowed = check_may_declare(peer, name, within); !allowed) return allowed.error();
  auto request = std::make_shared<TopicRequest>();
  request->name = std::string{name};
  request->contract = std::move(contract);
  request->within = within;
  auto handle = request_topic(impl, request);
  if (!handle) return handle.error();
  if (request->contract)
    if (const auto stored = await_catalog(impl); !stored && request->declared) return stored.error();
  return TopicAccess::make(std::move(*handle));
}

Result<Topic> Peer::find_topic(std::string_view name, Duration within) {
  if (const auto allowed = check_not_reserved(name); !allowed) return allowed.error();
  return topic_from(request_topic(*impl_, request_for_existing(name, within)));
}

void Peer::find_topic(std::string_view name, std::function<void(Result<Topic>)> found, Duration within) {
  if (const auto allowed = check_not_reserved(name); !allowed)
    return impl_->common->delivery->post([found, error = allowed.error()] { found(error); });
  const auto request = request_for_existing(name, within);
  request->on_answer = [delivery = impl_->common->delivery, found](TopicRequest& answered) {
    delivery->post([found, topic = topic_from(answered.answer.take())] { found(topic); });
  };
  const bool posted = impl_->common->inbox.post([common = impl_->common, request] {
    common->host->topics().open(common->host->now(), request, common);
  });
  if (!posted) found(closed_error);
}

Result<void> Peer::remove_topic(std::string_view name) {
  if (auto allowed = impl_->common->rights.check(Right::administer, name); !allowed) return allowed;
  auto lookup = std::make_shared<TopicRequest>();
  lookup->name = std::string{name};
  lookup->within = std::chrono::seconds{5};
  lookup->find_only = lookup->removes = true;
  static_cast<void>(request_topic(*impl_, lookup));  // it only brings the neighbours' records here
  const auto removed = impl_->common->inbox.call([&] { return impl_->host->remove_topic(name); });
  if (!removed) return closed_error;
  if (*removed) return await_catalog(*impl_);
  const auto prefix = impl_->common->inbox.call([&] {
    const TopicRecord* record = impl_->host->core().domains().prefix_of(name);
    return record ? record->name : std::string{};
  });
  if (prefix && !prefix->empty())
    return Error{Errc::not_allowed,
                 std::string{name} + " has no state of its own: it belongs to the prefix topic " + *prefix};
  if (removed->error() == Errc::no_such)
    return Error{Errc::no_such, "there is no topic " + std::string{name} + ": see boato topic ls"};
  return Error{Errc::conflict,
               "other topics belong to the domain " + std::string{name} + ": remove them first"};
}

std::vector<TopicInfo> Peer::topics() const {
  return impl_->common->inbox.call([&] { return impl_->host->inspector().topics(); })
      .value_or(std::vector<TopicInfo>{});
}

Result<Subscription> Peer::subscribe(std::string_view pattern, SubscribeOptions options) {
  return subscribe(pattern, std::move(options), {});
}

Result<Subscription> Peer::subscribe(std::string_view pattern, SubscribeOptions options,
                                     std::function<void(const Item&)> handler) {
  if (!is_topic_pattern(pattern))
    return Error{Errc::bad_name,
                 "'" + std::string{pattern} +
                     "' is not a topic name or pattern: it needs 1 to 16 non-empty levels and at "
                     "most 255 bytes of UTF-8 without control characters; '+' must be a whole level, and '#' "
                     "must be the whole last level"};
  if (const auto distinct = check_no_lookalike(*this, pattern); !distinct) return distinct.error();
  if (!options.group.empty()) return join_consumer_group(*this, pattern, options, std::move(handler));
  std::optional<EventFilter> filter;
  if (!options.where.empty()) {
    auto predicate = Predicate::parse(options.where);
    if (!predicate) return Error{Errc::bad_predicate, to_text(predicate.error(), options.where)};
    if (!predicate->takes_all()) filter.emplace(std::move(*predicate));
  }
  if ((options.from.kind() != Start::Kind::now || !options.durable.empty()) && has_wildcard(pattern))
    if (const auto within = require_prefix_topic(*impl_, pattern); !within) return within.error();
  if (options.optimistic &&
      (pattern.find_first_of("+#") != std::string_view::npos || options.from.kind() != Start::Kind::now ||
       !options.durable.empty() || options.order.value_or(Order::total) < Order::total ||
       options.when_full != WhenFull::lag || options.show_filtered))
    return Error{Errc::not_allowed,
                 "an optimistic subscription needs an exact topic name, the topic's own order and "
                 "WhenFull::lag, and cannot use history, a durable name or show_filtered"};
  if (options.durable.size() > 255 || !is_utf8(options.durable))
    return Error{Errc::bad_name,
                 "the name of a durable subscription must be UTF-8 without NUL, of at most 255 bytes"};
  return start_subscription(impl_->common, pattern, std::move(options), std::move(handler), std::move(filter),
                            hold_audit_topic(*this, pattern));
}

Result<void> Peer::forget(std::string_view topic, std::string_view durable, Duration within) {
  if (durable.empty()) return Error{Errc::bad_name, "the name of the durable subscription is empty"};
  if (auto allowed = impl_->common->rights.check(Right::administer, topic); !allowed) return allowed;
  SubscribeOptions options;
  options.durable = durable;
  options.commit = Commit::manual;
  const auto subscription = subscribe(topic, std::move(options));
  if (!subscription) return subscription.error();
  return SubscriptionAccess::state(*subscription).forget(within);
}

Topology Peer::topology() const {
  return impl_->common->inbox.call([&] { return impl_->host->inspector().topology(); }).value_or(Topology{});
}

std::vector<Topology> Peer::survey(Duration within, std::size_t peers_max, const SurveyTopic& topic) const {
  auto done = std::make_shared<Answer<std::vector<Topology>>>();
  const bool posted = impl_->common->inbox.post([common = impl_->common, within, peers_max, topic, done] {
    common->host->inspector().start_survey(common->host->now(), within, peers_max, topic, done);
  });
  if (!posted) return {};
  return done->take();
}

std::vector<Metric> Peer::metrics() const {
  std::vector<Metric> metrics =
      impl_->common->inbox.call([&] { return impl_->host->metrics(); }).value_or(std::vector<Metric>{});
  add_queue_metrics(queues(), metrics);
  return metrics;
}

std::vector<Dropped> Peer::drops() const {
  return impl_->common->inbox.call([&] { return impl_->host->inspector().drops(); })
      .value_or(std::vector<Dropped>{});
}

Result<CloseReport> Peer::close(Duration within) {
  if (impl_->common->delivery->in_own_handler())
    return Error{Errc::wrong_thread, "close() waits for handlers, so it cannot be called from a handler"};
  return impl_->host->close(within);
}

}  // namespace boato
