// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/metadata_api.hpp"

#include <sodium.h>

namespace boato::gateway::kafka {
namespace {

// It has the form of Kafka's.
std::string new_cluster_id() {
  constexpr int variant = sodium_base64_VARIANT_URLSAFE_NO_PADDING;
  std::array<unsigned char, 16> random{};
  std::array<char, 32> text{};
  randombytes_buf(random.data(), random.size());
  return sodium_bin2base64(text.data(), text.size(), random.data(), random.size(), variant);
}

void write_ids(const std::vector<std::int32_t>& ids, Writer& out) {
  out.count(ids.size());
  for (const std::int32_t id : ids) out.int32(id);
}

}  // namespace

Brokers MetadataApi::brokers(const Call& call) const {
  return {table_.gateways(), context_.peer.id(), call.tls, call.client->local_address()};
}

Async<std::string> MetadataApi::cluster_id() {
  using Clock = std::chrono::steady_clock;
  const std::string key = "id";
  if (table_.find(key) == nullptr && !id_awaited_until_) {
    id_awaited_until_ = Clock::now() + std::chrono::seconds{2};
    table_.write({{key, new_cluster_id(), 0}}, [this](const auto&) { id_awaited_until_.reset(); });
  }
  while (table_.find(key) == nullptr && id_awaited_until_ > Clock::now())
    co_await context_.loop.sleep(std::chrono::milliseconds{2});
  const TableEntry* entry = table_.find(key);
  co_return entry ? entry->value : std::string{};
}

Async<MetadataApi::Described> MetadataApi::describe(const User& user, std::string name, bool may_create) {
  Described topic{name};
  if (!user.may_read(name) && !user.may_write(name))
    co_return Described{name, Code::topic_authorization_failed};
  if (!is_legal_topic(name)) co_return Described{name, Code::invalid_topic};
  if (name == offsets_topic) {
    topic.partitions.emplace_back();
    co_return topic;
  }
  auto layout = co_await find_layout(context_.calls, name);
  if (!layout && layout.error().code == Errc::no_such && may_create && user.may_write(name)) {
    const NewTopic wanted{name};
    const Refusal created = co_await admin_.create(wanted, false);
    if (created.code == Code::request_timed_out) co_return Described{name, Code::leader_not_available};
    if (created.code != Code::none && created.code != Code::topic_already_exists)
      co_return Described{name, created.code};
    layout = co_await find_layout(context_.calls, name);
  }
  if (!layout) co_return Described{name, topic_refusal(layout.error(), Code::leader_not_available).code};
  std::vector<std::string> names;
  names.reserve(static_cast<std::size_t>(layout->partitions));
  for (std::int32_t index = 0; index < layout->partitions; ++index)
    names.push_back(layout->log_name(name, index));
  auto known = co_await context_.calls.describe(names);
  // This peer may not have heard of every partition yet.
  auto next = known.begin();
  for (const std::string& log : names)
    topic.partitions.push_back(next != known.end() && next->name == log ? std::move(*next++) : TopicInfo{});
  co_return topic;
}

void MetadataApi::write_partition(const Call& call, const Brokers& brokers, const Described& topic,
                                  std::int32_t index, Writer& out) const {
  const TopicInfo& log = topic.partitions[static_cast<std::size_t>(index)];
  std::vector<std::int32_t> all, in_sync, offline;
  for (const PeerId& replica : log.replicas) {
    all.push_back(broker_id(replica));
    if (replicas_.is_in_sync(replica, log.name)) in_sync.push_back(all.back());
    if (!replicas_.is_online(replica)) offline.push_back(all.back());
  }
  const std::int32_t leader = brokers.leader(topic.name, index, all);
  if (all.empty()) all = in_sync = {leader};
  // Tools take the first replica for the preferred leader.
  std::ranges::stable_partition(all, [&](std::int32_t id) { return id == leader; });
  out.code(Code::none).int32(index).int32(leader);
  if (call.since(7)) out.int32(-1);  // leader epoch
  write_ids(all, out);
  write_ids(in_sync, out);
  if (call.since(5)) write_ids(offline, out);
}

Async<std::string> MetadataApi::metadata(const Call& call, const MetadataRequest& request) {
  const User user = call.client->user();
  const bool may_create = request.may_create && !request.all && context_.settings.flag("kafka.auto_create");
  std::set<std::string> names(request.topics.begin(), request.topics.end());
  if (request.all) {
    const auto known = co_await context_.calls.topics();
    names = list_topics(known);
  }
  std::vector<Described> topics;
  for (const std::string& name : names) {
    Described topic = co_await describe(user, name, may_create);
    if (!request.all || topic.code == Code::none) topics.push_back(std::move(topic));
  }
  co_await replicas_.refresh();
  std::string cluster;
  if (call.since(2)) cluster = co_await cluster_id();

  const Brokers live = brokers(call);
  const std::vector<Broker> listed = live.listed();
  Writer out;
  out.throttle(call.since(3)).count(listed.size());
  for (const Broker& broker : listed) {
    out.int32(broker.id).string(broker.host).int32(broker.port);
    if (call.since(1)) out.string_or_null({});  // rack
  }
  if (call.since(2)) out.string_or_null(cluster);
  if (call.since(1)) out.int32(live.own_id());  // any node acts as the controller
  out.count(topics.size());
  for (const Described& topic : topics) {
    out.code(topic.code).string(topic.name);
    if (call.since(1)) out.int8(topic.name == offsets_topic ? 1 : 0);
    out.count(topic.partitions.size());
    for (std::int32_t index = 0; std::cmp_less(index, topic.partitions.size()); ++index)
      write_partition(call, live, topic, index, out);
    if (call.since(8)) out.int32(operations_omitted);
  }
  if (call.since(8)) out.int32(operations_omitted);
  co_return out.take();
}

Async<std::string> MetadataApi::describe_cluster(const Call& call) {
  constexpr std::int8_t no_tags = 0, null_string = 0;
  const std::string cluster = co_await cluster_id();
  const Brokers live = brokers(call);
  const std::vector<Broker> listed = live.listed();
  Writer out;
  out.int8(no_tags);  // it ends the header
  out.throttle(true).code(cluster.empty() ? Code::request_timed_out : Code::none).int8(null_string);
  out.compact_string(cluster).int32(live.own_id()).compact_count(listed.size());
  for (const Broker& broker : listed)
    out.int32(broker.id).compact_string(broker.host).int32(broker.port).int8(null_string).int8(no_tags);
  co_return out.int32(operations_omitted).int8(no_tags).take();
}

}  // namespace boato::gateway::kafka
