// SPDX-License-Identifier: Apache-2.0
// Queues direct messages for each link, and passes them to the core no faster than the link takes them.
// Messages for one link keep their order. They are dropped when the link ends.
#pragma once

#include "overlay/peer_core.hpp"

#include <array>
#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace boato {

struct LinkedPeer {
  PeerId id;
  LinkId link;  // zero for this peer itself
  auto operator<=>(const LinkedPeer&) const = default;
};

class DirectOutbox {
 public:
  // Messages of up to `overtaking_bytes` in all do not wait for a full link. The link lets a small share in.
  explicit DirectOutbox(PeerCore& core, std::size_t overtaking_bytes = 0)
      : core_{core}, overtaking_bytes_{overtaking_bytes} {}

  [[nodiscard]] std::optional<LinkedPeer> find(const PeerId& peer) const;
  // Empty if the process that sent the message is no longer linked.
  [[nodiscard]] std::optional<LinkedPeer> sender_of(const DirectMessage& message) const;
  [[nodiscard]] bool is_up(const LinkedPeer& peer) const { return find(peer.id) == peer; }
  // False for a peer of release 0.1.0, which ignores direct messages.
  [[nodiscard]] bool understands(const LinkedPeer& peer) const;

  template <wire::Message M>
  void send(const LinkedPeer& to, TopicTag topic, wire::Service service, const M& message, Bytes body = {}) {
    std::array<std::byte, 512> room;
    const auto size = wire::encode(message, room);
    BOATO_CHECK(size.has_value());
    enqueue(to, topic, service, Bytes{room}.first(*size), body);
  }
  // Call it once in each loop iteration, before the links are written.
  void flush(Time now);
  [[nodiscard]] bool empty() const { return backlogs_.empty(); }
  [[nodiscard]] Time next_deadline() const { return retry_at_; }

 private:
  struct Message {
    TopicTag topic;
    wire::Service service{};
    std::vector<std::byte> bytes;
  };
  struct Backlog {
    std::deque<Message> messages;
    std::size_t bytes = 0;
  };

  void enqueue(const LinkedPeer& to, TopicTag topic, wire::Service service, Bytes header, Bytes body);
  void flush(Time now, const LinkedPeer& to, Backlog& backlog);

  PeerCore& core_;
  const std::size_t overtaking_bytes_;
  std::map<LinkedPeer, Backlog> backlogs_;
  Time retry_at_ = never;
};

}  // namespace boato
