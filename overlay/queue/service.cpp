// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/service.hpp"

namespace boato::queue {

Service::Service(const Config& config, PeerCore& core, Port port, Observer observer)
    : config_{config},
      core_{core},
      port_{std::move(port)},
      observer_{std::move(observer)},
      find_client_{[this](Time now, const std::string& queue) { return find_client(now, queue); }} {}

Keeper* Service::reader_of(TopicTag tag, ReaderId reader) const {
  const auto at = keepers_.find(tag);
  return at != keepers_.end() && at->second->reads(reader) ? at->second.get() : nullptr;
}

bool Service::on_delivery(Time now, const Delivery& delivery) {
  Keeper* keeper = reader_of(delivery.topic, delivery.reader);
  if (keeper) keeper->on_delivery(now, delivery);
  return keeper != nullptr;
}

bool Service::on_notice(const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::refused || notice.kind == TopicNotice::Kind::moved) {
    // The topic was removed, or another declaration has won. The keeper's reader is gone.
    if (keepers_.erase(notice.topic) > 0) check_replicas_at_ = {};
    clients_.erase(notice.topic);
  }
  if (const auto at = keepers_.find(notice.topic);
      notice.kind == TopicNotice::Kind::renumbered && at != keepers_.end())
    at->second->wake();
  Keeper* keeper = reader_of(notice.topic, notice.reader);
  if (keeper && notice.kind == TopicNotice::Kind::live) keeper->on_live();
  return keeper != nullptr;
}

void Service::on_ordered(Time now, const OrderedNotice& ordered) {
  if (const auto at = clients_.find(ordered.topic); at != clients_.end())
    at->second->on_ordered(now, ordered);
}

void Service::on_direct(Time now, const DirectMessage& message) {
  if (message.service == wire::Service::queue_client) {
    const auto at = clients_.find(message.topic);
    if (at == clients_.end()) return;
    const Seq before = at->second->decided_upto();
    const bool was_current = at->second->current();
    at->second->on_update(now, message.from, message.body);
    if (before == at->second->decided_upto() && was_current) return;
    for (const auto& [tag, keeper] : keepers_)
      if (keeper->state().outboxes().size() > 0) keeper->wake();
    return;
  }
  const std::optional<Hello> hello = decode_hello(message.body.bytes());
  if (!hello) return;
  if (const auto at = keepers_.find(message.topic); at != keepers_.end())
    return at->second->on_hello(now, {message.from, message.incarnation}, *hello);
  Update refusal;
  refusal.session = hello->session;
  Buffer body;
  encode(refusal, body);
  core_.send_direct(now, message.from, message.topic, wire::Service::queue_client, body);
}

Client& Service::client(TopicTag tag, const std::string& topic) {
  std::unique_ptr<Client>& client = clients_[tag];
  if (!client) client = std::make_unique<Client>(Context{config_, core_, port_, tag, topic});
  return *client;
}

Client* Service::find_client(Time now, const std::string& queue) {
  const std::string topic = topic_of(queue);
  const std::optional<TopicTag> tag = port_.open(now, topic);
  return tag ? &client(*tag, topic) : nullptr;
}

// A replica exists before the configuration that names it, and after it, so the others are checked again.
void Service::start_keepers(Time now) {
  LocalReplicas& local = core_.local_replicas();
  if (std::exchange(replicas_revision_, local.revision()) != local.revision()) {
    replicas_ = local.find(topic_prefix);
    check_replicas_at_ = now;
  }
  if (now < check_replicas_at_) return;
  std::erase_if(replicas_, [&](TopicTag tag) {
    const std::optional<ReplicaStanding> standing = local.standing(tag);
    const TopicRecord* record = core_.directory().find(tag);
    if (!standing || !record) return true;
    if (!standing->member || keepers_.contains(tag)) return false;
    const std::optional<Settings> settings = settings_of(record->contract);
    if (!settings) return true;
    keepers_.emplace(tag, std::make_unique<Keeper>(Context{config_, core_, port_, tag, record->name},
                                                   *settings, standing->generation, find_client_, observer_));
    return false;
  });
  check_replicas_at_ = replicas_.size() > keepers_.size() ? now + config_.stagger : never;
}

void Service::run_keepers(Time now) {
  for (const StoredEvents& answer : core_.local_replicas().take())
    if (const auto at = keepers_.find(answer.topic); at != keepers_.end()) at->second->on_stored(answer);
  for (auto at = keepers_.begin(); at != keepers_.end();) {
    Keeper& keeper = *at->second;
    if (keeper.next_deadline() <= now) {
      const std::optional<ReplicaStanding> standing = core_.local_replicas().standing(at->first);
      if (finished_ || !standing || !standing->member) {
        keeper.stop(now);
        at = keepers_.erase(at);
        check_replicas_at_ = now;
        continue;
      }
      keeper.run(now, *standing);
    }
    ++at;
  }
}

void Service::run(Time now) {
  if (!finished_) start_keepers(now);
  run_keepers(now);
  for (const auto& [tag, client] : clients_) client->run(now);
}

Time Service::next_deadline() const {
  LocalReplicas& local = core_.local_replicas();
  if (local.pending() || (!finished_ && local.revision() != replicas_revision_)) return {};
  Time soonest = finished_ ? never : check_replicas_at_;
  for (const auto& [tag, keeper] : keepers_) soonest = std::min(soonest, keeper->next_deadline());
  for (const auto& [tag, client] : clients_) soonest = std::min(soonest, client->next_deadline());
  return soonest;
}

void Service::finish(Time now) {
  finished_ = true;
  for (const auto& [tag, keeper] : keepers_) keeper->wake();
  run_keepers(now);
  for (const auto& [tag, client] : clients_) client->finish();
}

}  // namespace boato::queue
