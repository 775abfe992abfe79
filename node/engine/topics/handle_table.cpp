// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/handle_table.hpp"

#include "overlay/access/access_table.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

namespace boato {
namespace {

// A publishing thread cannot sign a causal event. The signature covers the event's causal dependencies, and
// only the loop thread knows them.
bool may_sign_ahead(const Contract& contract) {
  return contract.order != Order::causal && !wire::is_unsigned(contract);
}

}  // namespace

const TopicHandle* HandleTable::find(TopicTag tag) const {
  const auto entry = entries_.find(tag);
  return entry == entries_.end() ? nullptr : entry->second.handle.get();
}

std::vector<std::shared_ptr<TopicHandle>> HandleTable::all() const {
  std::vector<std::shared_ptr<TopicHandle>> handles;
  for (const auto& [tag, entry] : entries_) {
    handles.push_back(entry.handle);
    for (const auto& [name, topic] : entry.domain_topics) handles.push_back(topic.handle);
  }
  return handles;
}

Result<TopicTag, Errc> HandleTable::open(Time now, const std::string& name,
                                         const std::optional<Contract>& contract,
                                         const std::shared_ptr<PeerCommon>& peer) {
  const TopicRecord* carrier = core_.domains().carrier(name);
  if (carrier && !contract && entries_.contains(carrier->tag)) return carrier->tag;
  const auto tag = core_.open_topic(now, name, contract, Use::publish);
  if (!tag) return tag;
  if (entries_.contains(*tag)) {
    core_.close_topic(now, *tag, Use::publish);
    refresh(*tag);
  } else {
    add(*tag, peer);
  }
  return tag;
}

void HandleTable::add(TopicTag tag, const std::shared_ptr<PeerCommon>& peer) {
  const auto view = core_.topic(tag);
  auto handle = std::make_shared<TopicHandle>();
  handle->peer = peer;
  handle->tag = tag;
  handle->name = view ? view->name : std::string{};
  handle->set_contract(view ? view->contract : Contract{});
  handle->replicas = view ? static_cast<std::uint32_t>(view->replicas.size()) : 0;
  const bool publisher_signs = view && may_sign_ahead(view->contract);
  handle->outbox = std::make_shared<Outbox>(
      common_.outboxes, tag, publisher_signs ? Outbox::Signer{&core_.self(), view->id} : Outbox::Signer{});
  handle->outbox->start_after(core_.last_published(tag));
  handle->outbox->start_small();
  separate_names(*handle);
  handle->receipts = std::make_shared<ReceiptBook>(
      common_.id, common_.incarnation,
      [delivery = common_.delivery](std::function<void()> task) { delivery->post(std::move(task)); },
      [waker = common_.waker, clock = common_.clock, &core = core_, tag] {
        waker->post(
            [clock, &core, tag] { core.await_receipts(clock->now(), tag, core.last_published(tag)); });
      });
  entries_[tag].handle = std::move(handle);
}

void HandleTable::separate_names(const TopicHandle& handle) const {
  if (core_.access().has_authority() && core_.domains().has(handle.name))
    handle.outbox->separate_names(core_.has_partial_readers(handle.name));
}

// A new topic in a domain can make a grant partial too.
void HandleTable::follow_grants(Time now) {
  const AccessTable& access = core_.access();
  if (!access.has_authority() || (access.digest() == grants_digest_ && now < follow_grants_at_)) return;
  grants_digest_ = access.digest();
  follow_grants_at_ = now + std::chrono::seconds{1};
  for (const auto& [tag, entry] : entries_) separate_names(*entry.handle);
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
  for (const auto& [name, topic] : entry->second.domain_topics) update(*topic.handle);
  if (!may_sign_ahead(record->contract)) entry->second.handle->outbox->stop_signing();
}

void HandleTable::revoke(TopicTag tag) {
  const auto found = entries_.find(tag);
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  entry.handle->gone = true;
  for (const auto& [name, topic] : std::exchange(entry.domain_topics, {})) topic.handle->gone = true;
  entry.handle = share_stream(*entry.handle, entry.handle->name, entry.handle->contract());
}

void HandleTable::supersede(const std::shared_ptr<TopicHandle>& handle,
                            std::shared_ptr<TopicHandle> successor) {
  handle->successor = std::move(successor);
  handle->gone = true;
  Entry& entry = entries_.at(handle->tag);
  if (entry.handle == handle)
    entry.handle = share_stream(*handle, handle->name, handle->contract());
  else
    entry.domain_topics.erase(handle->name);
}

// Only this thread makes a handle that the table alone holds visible again, so the count cannot rise.
void HandleTable::prune(Entry& entry) {
  constexpr std::size_t prune_at_least = 64;
  std::erase_if(entry.domain_topics, [](const auto& topic) { return topic.second.handle.use_count() == 1; });
  entry.prune_at = std::max(prune_at_least, 2 * entry.domain_topics.size());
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
  if (const auto known = entry.domain_topics.find(name); known != entry.domain_topics.end())
    return known->second.handle;
  if (entry.domain_topics.size() >= entry.prune_at) prune(entry);

  Contract contract = carrier.contract();
  contract.domain = carrier.name;
  auto handle = share_stream(carrier, name, std::move(contract));
  const bool under_prefix = has_wildcard(carrier.name);
  const TopicRecord* record = under_prefix ? nullptr : core_.directory().find(name);
  handle->life = under_prefix ? wire::life_under_prefix : record ? record->life : 0;
  entry.domain_topics.emplace(handle->name, DomainTopic{record ? record->tag : carrier.tag, handle});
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
    std::erase_if(entry.domain_topics, [&](const auto& topic) {
      if (topic.second.own_tag != own_tag) return false;
      topic.second.handle->gone = true;
      return true;
    });
}

// The hub and the pump hold an outbox while it has events.
bool HandleTable::is_unused(const Entry& entry) {
  return entry.handle.use_count() == 1 && entry.handle->outbox.use_count() == 1 &&
         entry.handle->outbox->waiting() == 0;
}

bool HandleTable::has_unused() const {
  return std::ranges::any_of(entries_, [&](const auto& entry) {
    const TopicRecord* record = is_unused(entry.second) ? core_.directory().find(entry.first) : nullptr;
    return record && record->implicit;
  });
}

bool HandleTable::release_unused(Time now) {
  constexpr Duration check_every = std::chrono::seconds{5},
                     check_when_crowded = std::chrono::milliseconds{250};
  if (now - checked_at_ < (core_.crowded() ? check_when_crowded : check_every)) return false;
  checked_at_ = now;
  std::vector<TopicTag> unused;
  for (const auto& [tag, entry] : entries_)
    if (is_unused(entry)) unused.push_back(tag);
  const std::vector<TopicTag> released = core_.release_idle(now, unused);
  for (const TopicTag tag : released) remove(tag, "the topic was released because it was idle");
  return !released.empty();
}

std::uint64_t HandleTable::queued_events() const {
  std::uint64_t events = 0;
  for (const auto& [tag, entry] : entries_) events += entry.handle->outbox->waiting();
  return events;
}

std::uint64_t HandleTable::unacknowledged_events() const {
  std::uint64_t events = 0;
  for (const auto& [tag, entry] : entries_)
    if (entry.handle->contract().reliability != Reliability::unreliable && entry.handle->name != audit_topic)
      events += core_.untaken_events(tag);
  return events;
}

void HandleTable::close_outboxes() {
  for (const auto& [tag, entry] : entries_) {
    entry.handle->outbox->close();
    core_.await_receipts(common_.clock->now(), tag, Seq{UINT64_MAX});
  }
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
