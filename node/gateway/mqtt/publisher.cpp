// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/publisher.hpp"

#include "node/gateway/mqtt/broker.hpp"

namespace boato::gateway::mqtt {
namespace {

constexpr std::size_t pending_max = 1024, pending_bytes_max = std::size_t{4} << 20;

Fault fault_of(const Error& error) {
  switch (error.code) {
    case Errc::too_large: return {Reason::quota_exceeded, "the message exceeds a limit of the node"};
    case Errc::bad_name: return {Reason::bad_name, "the name is not valid for a native topic"};
    case Errc::not_allowed: return {Reason::not_authorized, "the node may not publish this message"};
    case Errc::no_quorum: return {Reason::busy, "too few nodes are reachable; send the message again"};
    default: return {Reason::busy, "the message could not be stored; send it again"};
  }
}

}  // namespace

Publisher::Publisher(Broker& broker, const std::vector<std::uint16_t>& received) : broker_{broker} {
  for (const std::uint16_t id : received) received_[id] = true;
}

std::vector<std::uint16_t> Publisher::received() const {
  std::vector<std::uint16_t> ids;
  for (const auto& [id, confirmed] : received_)
    if (confirmed) ids.push_back(id);
  return ids;
}

bool Publisher::full() const { return items_.size() >= pending_max || bytes_ >= pending_bytes_max; }

void Publisher::publish(MessagePtr message, std::uint16_t id, std::shared_ptr<Wire> wire, Fault refusal) {
  bytes_ += message->size();
  ++broker_.unfinished_messages;
  Pending& item = items_.emplace_back(Pending{std::move(message), std::move(wire), id, refusal});
  item.repeat = item.message->qos == 2 && id != 0 && !received_.try_emplace(id, false).second;
  if (item.repeat) item.fault = {};
  if (item.fault || item.repeat)
    item.stage = Stage::done;
  else if (item.message->retain)
    store(item, first_ + items_.size() - 1);
  advance();
}

void Publisher::publish_will(const Message& will) {
  auto message = std::make_shared<Message>(will);
  message->time = wall_now();
  publish(std::move(message), 0, nullptr);
}

// A message that nobody acknowledges is published even if it cannot be retained.
void Publisher::store(Pending& item, std::uint64_t serial) {
  const bool accepted = broker_.retained.store(
      *item.message, [self = shared_from_this(), serial](const Result<std::uint64_t>& written) {
        Pending& stored = self->items_[serial - self->first_];
        if (!written && stored.id != 0) stored.fault = fault_of(written.error());
        if (!written && stored.id == 0) ++self->broker_.context.counts.drops["not_retained"];
        stored.stage = stored.fault ? Stage::done : Stage::ready;
        self->advance();
      });
  if (accepted) {
    item.stage = Stage::storing;
    item.ticket = broker_.retained.begin_publication();
  } else if (item.id == 0) {
    ++broker_.context.counts.drops["not_retained"];
  } else {
    item.stage = Stage::done;
    item.fault = {Reason::quota_exceeded, "the retained messages exceed mqtt.retained_max"};
  }
}

bool Publisher::send(Pending& item, std::uint64_t serial) {
  std::function<void(const Result<Receipt>&)> on_receipt;
  const std::string& name = item.message->name;
  // In mqtt/live, a message with QoS 0 would overtake the recent ones of its name.
  item.is_live = broker_.outlets.is_live(*item.message) && !kept_names_.has(name);
  const bool is_kept = !item.is_live && broker_.outlets.native_pattern(name) == nullptr;
  const bool awaits_receipt = is_kept || item.message->qos > 0;
  if (is_kept) kept_names_.add(name);
  if (awaits_receipt)
    on_receipt =
        broker_.context.loop.here([self = shared_from_this(), serial](const Result<Receipt>& receipt) {
          self->on_receipt(serial, receipt);
        });
  const Result<void> published = broker_.outlets.publish(*item.message, item.is_live, std::move(on_receipt));
  if (!published && published.error().code == Errc::would_block) return false;
  if (!published) item.fault = fault_of(published.error());
  item.stage = published && awaits_receipt ? Stage::published : Stage::done;
  return true;
}

void Publisher::on_receipt(std::uint64_t serial, const Result<Receipt>& receipt) {
  Pending& item = items_[serial - first_];
  item.stage = Stage::done;
  if (!receipt)
    item.fault = fault_of(receipt.error());
  else if (broker_.outlets.native_pattern(item.message->name) == nullptr)
    broker_.kept.on_committed(receipt->number);
  advance();
}

void Publisher::advance() {
  for (; !retrying_ && unsent_ < first_ + items_.size(); ++unsent_) {
    Pending& item = items_[unsent_ - first_];
    if (item.stage == Stage::storing) break;
    if (item.stage == Stage::done || send(item, unsent_)) continue;
    retrying_ = true;
    broker_.outlets.retry([self = shared_from_this()] {
      self->retrying_ = false;
      self->advance();
    });
    break;
  }
  const std::uint64_t before = first_;
  while (first_ < unsent_ && items_.front().stage == Stage::done) {
    Pending item = std::move(items_.front());
    items_.pop_front();
    ++first_;
    finish(item);
  }
  if (first_ != before && on_progress_) Loop::Task{on_progress_}();
}

void Publisher::finish(Pending& item) {
  const Message& message = *item.message;
  Counts& counts = broker_.context.counts;
  bytes_ -= message.size();
  --broker_.unfinished_messages;
  if (item.repeat && !knows(item.id)) item.fault = fault_of(Errc::timeout);
  if (!item.repeat && message.qos == 2 && item.id != 0) {
    received_[item.id] = true;
    if (item.fault) received_.erase(item.id);
  }
  if (!item.fault && !item.repeat) ++counts.messages_in;
  if (!item.fault && item.is_live) broker_.router.route(item.message);
  if (item.ticket != 0) broker_.retained.end_publication(item.ticket);
  if (item.fault && item.id == 0) ++counts.drops[item.wire ? "refused" : "will"];
  if (!item.wire) return;
  // Many clients take every PUBACK for a success. A closed connection makes them send the message again.
  const bool has_answer =
      item.id != 0 && item.wire->version() == Version::v5 && item.fault.reason != Reason::busy;
  if (item.fault && !has_answer)
    item.wire->refuse(item.fault);
  else if (item.id != 0)
    item.wire->acknowledge(message.qos == 1 ? Type::puback : Type::pubrec, {item.id, item.fault.reason});
}

}  // namespace boato::gateway::mqtt
