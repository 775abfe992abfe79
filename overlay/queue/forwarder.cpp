// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/forwarder.hpp"

#include "overlay/membership/placement_rule.hpp"

namespace boato::queue {
namespace {

constexpr std::size_t forward_bytes_max = std::size_t{1} << 20;
constexpr Duration forward_again_after = std::chrono::seconds{10};
constexpr Duration missing_target_warning = std::chrono::seconds{5};

}  // namespace

std::uint64_t room_in(const Settings& settings, const Figures& figures) {
  if (figures.lacks_room) return 0;
  if (settings.depth_max == 0 || settings.drop_oldest) return UINT64_MAX;
  return settings.depth_max - std::min(settings.depth_max, figures.depth());
}

void Forwarder::run(Time now, const State& state, Duration delay) {
  for (const auto& [name, outbox] : state.outboxes().all()) {
    if (outbox.entries.empty()) {
      targets_.erase(name);
      continue;
    }
    Target& target = targets_[name];
    if (target.origin != state.origin()) target = {.origin = state.origin()};
    serve(now, name, outbox, target, delay);
  }
}

void Forwarder::serve(Time now, const std::string& name, const Outboxes::Outbox& outbox, Target& target,
                      Duration delay) {
  const bool due = target.duty.is_due(now, outbox.first, delay);
  if (!due && target.in_flight.empty()) return;
  if (name == discarding_target) {
    context_.publish(Forwarded{name, target.origin, outbox.first + outbox.entries.size() - 1});
    return target.duty.done(now);
  }
  const std::string queue =
      name == default_target ? default_dead_letter_queue(name_of(context_.topic)) : name;
  Client* client = find_client_(now, queue);
  if (!client) {
    if (name == default_target) create_dead_letter_queue(now, queue);
    if (target.duty.is_due(now, outbox.first, missing_target_warning) && !std::exchange(target.warned, true))
      context_.port.warn("queue.stalled", context_.topic,
                         "messages wait for the queue " + queue + ": create it", outbox.entries.size());
    return;
  }
  // A target that was removed and created again has none of the events in flight. Nor may one that serves
  // and has confirmed nothing for long.
  if (!client->current()) target.stalled.rest();
  if (target.tag != client->context().tag || target.stalled.is_due(now, outbox.first, forward_again_after))
    target = {.duty = target.duty, .tag = client->context().tag, .origin = target.origin};
  client->watch(now);
  confirm(name, *client, target);
  if (due && client->current()) send(now, outbox, *client, target);
}

void Forwarder::create_dead_letter_queue(Time now, const std::string& queue) const {
  const TopicRecord* own = context_.core.directory().find(context_.tag);
  if (!own || context_.core.directory().find(topic_of(queue))) return;
  Contract contract = contract_of({.tries_max = 0}, own->contract.durability, own->contract.replicas);
  contract.place = placement_of(*own);
  context_.port.create(now, topic_of(queue), contract);
}

// It waits for the target's keeper, so that the target's depth includes the confirmed messages.
void Forwarder::confirm(const std::string& name, const Client& client, Target& target) {
  std::uint64_t upto = 0;
  for (; !target.in_flight.empty() && target.in_flight.front().seq <= client.decided_upto();
       target.in_flight.pop_front()) {
    upto = target.in_flight.front().entry;
    target.bytes -= target.in_flight.front().bytes;
  }
  if (upto > 0) context_.publish(Forwarded{name, target.origin, upto});
}

void Forwarder::send(Time now, const Outboxes::Outbox& outbox, const Client& client, Target& target) {
  const TopicRecord* record = context_.core.directory().find(target.tag);
  const auto settings = record ? settings_of(record->contract) : std::nullopt;
  if (!settings) return;
  const std::uint64_t room = room_in(*settings, client.figures());
  const std::string source = name_of(context_.topic);
  // The states of two queues can have the same origin.
  const std::uint64_t origin_id = mix(target.origin ^ context_.tag.raw()) | 1;
  target.next = std::max(target.next, outbox.first);
  for (; target.next - outbox.first < outbox.entries.size(); ++target.next) {
    if (target.bytes >= forward_bytes_max || target.in_flight.size() >= room) return;
    const Forward& forward = outbox.entries[static_cast<std::size_t>(target.next - outbox.first)];
    if (forward.at.position == 0) continue;
    std::optional<Message> message = payloads_.find(now, forward.at, forward.number);
    if (!message) return;
    Buffer letter;
    message = forwarded(*message, forward, source, letter);
    // The earlier entries are in the target, or precede this one in the same stream.
    const auto seq =
        client.context().publish(Put{.message = *message, .origin = {origin_id, 1, target.next}});
    if (!seq) return;
    target.in_flight.push_back({*seq, target.next, message->event.size()});
    target.bytes += message->event.size();
  }
}

}  // namespace boato::queue
