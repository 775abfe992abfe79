// SPDX-License-Identifier: Apache-2.0
#include "node/host/topics/handle_table.hpp"

#include "overlay/peer_core.hpp"

#include <functional>
#include <utility>

namespace boato {

const TopicHandle* HandleTable::find(TopicTag tag) const {
  const auto entry = entries_.find(tag);
  return entry == entries_.end() ? nullptr : entry->second.handle.get();
}

const TopicHandle* HandleTable::find_by_name(std::string_view name) const {
  for (const auto& [tag, entry] : entries_) {
    if (entry.handle->name == name) return entry.handle.get();
    for (const DomainTopic& topic : entry.domain_topics)
      if (topic.handle->name == name) return topic.handle.get();
  }
  return nullptr;
}

void HandleTable::add(TopicTag tag, const std::string& name, const std::shared_ptr<PeerCommon>& peer) {
  if (entries_.contains(tag)) return refresh(tag);
  const auto view = core_.topic(tag);
  auto handle = std::make_shared<TopicHandle>();
  handle->peer = peer;
  handle->tag = tag;
  handle->name = name;
  handle->set_contract(view ? view->contract : Contract{});
  handle->replicas = view ? static_cast<std::uint32_t>(view->replicas.size()) : 0;
  // A publishing thread cannot sign a causal event. The signature covers the event's causal dependencies,
  // and only the loop thread knows them.
  const bool publisher_signs = view && view->contract.order != Order::causal;
  handle->outbox = std::make_shared<Outbox>(
      common_.outboxes, tag, publisher_signs ? Outbox::Signer{&core_.self(), view->id} : Outbox::Signer{});
  handle->receipts = std::make_shared<ReceiptBook>(
      common_.id, common_.incarnation,
      [delivery = common_.delivery](std::function<void()> task) { delivery->post(std::move(task)); });
  entries_[tag].handle = std::move(handle);
}

void HandleTable::refresh(TopicTag tag) {
  const auto entry = entries_.find(tag);
  const TopicRecord* record = core_.directory().find(tag);
  if (entry == entries_.end() || !record) return;
  const auto update = [&](TopicHandle& handle) {
    Contract contract = record->contract;
    contract.domain = handle.contract().domain;
    if (contract != handle.contract()) handle.set_contract(std::move(contract));
    handle.replicas = static_cast<std::uint32_t>(record->replicas.size());
  };
  update(*entry->second.handle);
  for (const DomainTopic& topic : entry->second.domain_topics) update(*topic.handle);
  if (record->contract.order == Order::causal) entry->second.handle->outbox->stop_signing();
}

void HandleTable::revoke(TopicTag tag) {
  const auto found = entries_.find(tag);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  entry.handle->gone = true;
  for (const DomainTopic& topic : std::exchange(entry.domain_topics, {})) topic.handle->gone = true;
  entry.handle = share_stream(*entry.handle, entry.handle->name, entry.handle->contract());
}

std::shared_ptr<TopicHandle> HandleTable::share_stream(const TopicHandle& with, const std::string& name,
                                                       Contract contract) {
  auto handle = std::make_shared<TopicHandle>();
  handle->peer = with.peer;
  handle->tag = with.tag;
  handle->name = name;
  handle->set_contract(std::move(contract));
  handle->replicas = with.replicas.load();
  handle->outbox = with.outbox;
  handle->receipts = with.receipts;
  return handle;
}

std::shared_ptr<TopicHandle> HandleTable::acquire(TopicTag tag, const std::string& name) {
  Entry& entry = entries_.at(tag);
  const TopicHandle& carrier = *entry.handle;
  if (name == carrier.name) return entry.handle;
  for (const DomainTopic& topic : entry.domain_topics)
    if (topic.handle->name == name) return topic.handle;

  Contract contract = carrier.contract();
  contract.domain = carrier.name;
  auto handle = share_stream(carrier, name, std::move(contract));
  const TopicRecord* record = core_.directory().find(name);
  handle->life = record ? record->life : 0;
  entry.domain_topics.push_back({record ? record->tag : carrier.tag, handle});
  return handle;
}

std::uint64_t HandleTable::remove(TopicTag tag, const std::string& reason) {
  const TopicHandle* handle = find(tag);
  const std::uint64_t discarded = handle ? shut_down(*handle, reason) : 0;
  entries_.erase(tag);
  return discarded;
}

void HandleTable::remove_from_domain(TopicTag own_tag) {
  for (auto& [tag, entry] : entries_)
    std::erase_if(entry.domain_topics, [&](const DomainTopic& topic) {
      if (topic.own_tag != own_tag) return false;
      topic.handle->gone = true;
      return true;
    });
}

std::uint64_t HandleTable::queued_events() const {
  std::uint64_t events = 0;
  for (const auto& [tag, entry] : entries_) events += entry.handle->outbox->waiting();
  return events;
}

std::uint64_t HandleTable::unacknowledged_events() const {
  std::uint64_t events = 0;
  for (const auto& [tag, entry] : entries_)
    if (entry.handle->contract().reliability != Reliability::unreliable) events += core_.untaken_events(tag);
  return events;
}

void HandleTable::close_outboxes() {
  for (const auto& [tag, entry] : entries_) entry.handle->outbox->close();
}

void HandleTable::close() {
  for (const auto& [tag, entry] : entries_) shut_down(*entry.handle, "the peer was closed");
}

std::uint64_t HandleTable::shut_down(const TopicHandle& handle, const std::string& reason) {
  handle.outbox->close();
  const std::uint64_t discarded = handle.outbox->drop(common_.home->slabs());
  handle.receipts->close(reason);
  return discarded;
}

}  // namespace boato
