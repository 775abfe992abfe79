// SPDX-License-Identifier: Apache-2.0
// What the classes of one queue need from their peer.
#pragma once

#include "overlay/base/agenda.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/queue/config.hpp"
#include "overlay/queue/operations.hpp"

#include <functional>

namespace boato::queue {

// The application's puts share a stream with the operations, so the owner of that stream publishes them.
struct Port {
  // Opens a topic for publishing, without creating it. It is called again until it returns the tag.
  std::function<std::optional<TopicTag>(Time now, const std::string& topic)> open;
  // Begins to create a topic. It is called again until the directory has the topic.
  std::function<void(Time now, const std::string& topic, const Contract& contract)> create;
  // Publishes an event of content type `operation_type`, without backpressure. Empty: the topic is not open.
  std::function<std::optional<Seq>(TopicTag topic, Bytes operation, std::uint64_t keep_from)> publish;
  // Whether the store of this peer's replica is nearly full.
  std::function<bool(TopicTag topic)> lacks_room;
  // A warning for the operator.
  std::function<void(std::string_view event, const std::string& topic, std::string_view reason,
                     std::uint64_t n)>
      warn;
};

struct Context {
  const Config& config;
  PeerCore& core;
  const Port& port;
  TopicTag tag;
  std::string topic;
  Agenda<TopicTag>* agenda = nullptr;  // of the keepers, or of the clients

  // Identifies the declaration. Peers that declare a queue at the same time have two logs until one wins.
  [[nodiscard]] std::uint64_t log_id() const {
    const TopicRecord* record = core.directory().find(tag);
    return record ? get_be<std::uint64_t>(view(record->genesis_hash).data()) : 0;
  }
  // To the slowest linked replica.
  [[nodiscard]] Duration round_trip() const {
    Duration slowest{};
    if (const TopicRecord* record = core.directory().find(tag))
      for (const PeerId& replica : record->replicas.voters())
        if (const LinkInfo* link = core.links().find(replica)) slowest = std::max(slowest, link->rtt);
    return slowest;
  }
  // Whether the wait for something that takes so many round trips has been too long.
  [[nodiscard]] bool is_overdue(Duration waited, int round_trips) const {
    return waited > config.silence_max && waited > config.silence_max + round_trips * round_trip() &&
           std::ranges::none_of(core.links().all(),
                                [&](const LinkInfo& link) { return is_transferring(link); });
  }
  // Hellos and their answers wait behind a slow transfer of this queue's messages.
  [[nodiscard]] bool is_transferring(const LinkInfo& link) const {
    return link.carries(tag) || link.transfer.brings(tag);
  }
  // Whether a session with this peer may rest. Release 0.2.0 ends a session after a short silence.
  [[nodiscard]] bool allows_silence(const PeerId& peer) const {
    const LinkInfo* link = core.links().find(peer);
    return peer == core.self().id || (link && (link->flags & wire::flag_register) != 0);
  }
  // Messages in flight are lost when this changes.
  [[nodiscard]] LinkId link_to(const PeerId& peer) const {
    const LinkInfo* link = core.links().find(peer);
    return link ? link->id : LinkId{};
  }
  // NOLINTNEXTLINE(modernize-use-nodiscard): a duty is repeated if the log does not show it
  std::optional<Seq> publish(const Operation& operation, std::uint64_t keep_from = 0) const {
    return port.publish(tag, encode(operation), keep_from);
  }
};

}  // namespace boato::queue
