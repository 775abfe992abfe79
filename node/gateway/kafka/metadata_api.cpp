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

// Zero: the user may not know of the topic.
std::int32_t topic_operations(const User& user, const std::string& topic) {
  constexpr std::int32_t describing = operation::describe | operation::describe_configs;
  constexpr std::int32_t writing =
      operation::write | operation::create | operation::remove | operation::alter | operation::alter_configs;
  return (user.may_read(topic) ? describing | operation::read : 0) |
         (user.may_write(topic) ? describing | writing : 0);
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

Async<TopicDescription> MetadataApi::describe(const Call& call, std::string name, bool may_create,
                                              const Bindings& bindings) {
  TopicDescription topic{
      .name = name, .internal = name == offsets_topic, .rights = topic_operations(call.client->user(), name)};
  if (topic.rights == 0) co_return TopicDescription{name, Code::topic_authorization_failed};
  if (!is_legal_topic(name)) co_return TopicDescription{name, Code::invalid_topic};
  if (topic.internal) {
    topic.partitions.push_back(describe_partition(brokers(call), topic, {}));
    co_return topic;
  }
  auto layout = co_await find_layout(context_.calls, name);
  if (!layout && layout.error().code == Errc::no_such && may_create && call.client->user().may_write(name)) {
    const NewTopic wanted{name};
    const TopicOutcome outcome = co_await admin_.create(wanted, false);
    const Refusal& created = outcome.refusal;
    if (created.code == Code::request_timed_out) co_return TopicDescription{name, Code::leader_not_available};
    if (created.code != Code::none && created.code != Code::topic_already_exists)
      co_return TopicDescription{name, created.code};
    layout = co_await find_layout(context_.calls, name);
  }
  if (!layout)
    co_return TopicDescription{name, topic_refusal(layout.error(), Code::leader_not_available).code};
  const bool bound = co_await ids_.is_bound(name, *layout);
  if (!bound) context_.loop.spawn(ids_.bind(name, *layout), [bindings](const Result<void>&) {});
  std::vector<std::string> names;
  names.reserve(static_cast<std::size_t>(layout->partitions));
  for (std::int32_t index = 0; index < layout->partitions; ++index)
    names.push_back(layout->log_name(name, index));
  auto known = co_await context_.calls.describe(names);
  // This peer may not have heard of every partition yet.
  auto next = known.begin();
  const Brokers live = brokers(call);
  for (const std::string& log : names)
    topic.partitions.push_back(
        describe_partition(live, topic, next != known.end() && next->name == log ? *next++ : TopicInfo{}));
  co_return topic;
}

// It describes the topic's next partition.
TopicDescription::Part MetadataApi::describe_partition(const Brokers& brokers, const TopicDescription& topic,
                                                       const TopicInfo& log) const {
  TopicDescription::Part part{static_cast<std::int32_t>(topic.partitions.size())};
  for (const PeerId& replica : log.replicas) {
    const std::int32_t id = part.replicas.emplace_back(broker_id(replica));
    if (replicas_.is_in_sync(replica, log.name)) part.in_sync.push_back(id);
    if (!replicas_.is_online(replica)) part.offline.push_back(id);
  }
  part.leader = brokers.leader(topic.name, part.index, part.replicas);
  if (part.replicas.empty()) part.replicas = part.in_sync = {part.leader};
  // Tools take the first replica for the preferred leader.
  std::ranges::stable_partition(part.replicas, [&](std::int32_t id) { return id == part.leader; });
  return part;
}

// Any node acts as the controller.
ClusterDescription MetadataApi::cluster(const Call& call, std::string id, bool with_rights) const {
  constexpr std::int32_t rights =
      operation::describe | operation::describe_configs | operation::idempotent_write;
  const Brokers live = brokers(call);
  std::vector<Broker> listed = live.listed();
  for (Broker& broker : listed) broker.id = replicas_.shown_id(broker.id);
  return {std::move(id), std::move(listed), replicas_.shown_id(live.own_id()),
          with_rights ? rights : operations_omitted};
}

Async<std::string> MetadataApi::metadata(const Call& call, const MetadataRequest& request) {
  bool may_create = request.may_create && !request.all && context_.settings.flag("kafka.auto_create");
  std::vector<TopicDescription> topics;
  std::set<std::string> names;
  for (const TopicReference& topic : request.topics) {
    const bool by_id = topic.name.empty() && !topic.id.empty();
    const std::string name = by_id ? ids_.name_of(topic.id) : std::string{topic.name};
    may_create = may_create && !by_id;
    if (by_id && (name.empty() || topic_operations(call.client->user(), name) == 0))
      topics.push_back({{},
                        name.empty() ? Code::unknown_topic_id : Code::topic_authorization_failed,
                        std::string{topic.id}});
    else
      names.insert(name);
  }
  if (request.all) {
    const auto known = co_await context_.calls.topics();
    names = list_topics(known);
  }
  co_await replicas_.refresh();
  const Bindings bindings = std::make_shared<bool>();
  for (const std::string& name : names) {
    TopicDescription topic = co_await describe(call, name, may_create, bindings);
    if (!request.all || topic.code == Code::none) topics.push_back(std::move(topic));
  }
  // While the table has no quorum, a topic may have no ID. Clients then use its name.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{2};
  std::string id;
  if (call.since(2)) id = co_await cluster_id();
  while (bindings.use_count() > 1 && std::chrono::steady_clock::now() < deadline)
    co_await context_.loop.sleep(std::chrono::milliseconds{2});
  for (TopicDescription& topic : topics) {
    if (topic.code == Code::none) topic.id = ids_.id_of(topic.name);
    if (!request.with_topic_rights) topic.rights = operations_omitted;
    for (TopicDescription::Part& part : topic.partitions) {
      part.leader = replicas_.shown_id(part.leader);
      for (auto* list : {&part.replicas, &part.in_sync, &part.offline})
        for (std::int32_t& broker : *list) broker = replicas_.shown_id(broker);
    }
  }
  co_return metadata_response(call.header, cluster(call, id, request.with_cluster_rights), topics);
}

Async<std::string> MetadataApi::describe_cluster(const Call& call, const DescribeClusterRequest& request) {
  co_await replicas_.refresh();
  const std::string id = co_await cluster_id();
  co_return describe_cluster_response(call.header, id.empty() ? Code::request_timed_out : Code::none,
                                      cluster(call, id, request.with_rights));
}

}  // namespace boato::gateway::kafka
