// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/direct_outbox.hpp"

#include "overlay/wire/records.hpp"

#include <chrono>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t outbox_link_bytes_max = std::size_t{64} << 20;
constexpr std::size_t outbox_window_bytes = std::size_t{512} << 10;  // well below a link's reliable queue
constexpr std::size_t outbox_frame_overhead = 64;

}  // namespace

std::optional<LinkedPeer> DirectOutbox::find(const PeerId& peer) const {
  if (peer == core_.self().id) return LinkedPeer{peer, {}};
  const LinkInfo* link = core_.links().find(peer);
  return link ? std::optional{LinkedPeer{peer, link->id}} : std::nullopt;
}

std::optional<LinkedPeer> DirectOutbox::sender_of(const DirectMessage& message) const {
  const LinkInfo* link = core_.links().find(message.from);
  return link && link->incarnation != message.incarnation ? std::nullopt : find(message.from);
}

bool DirectOutbox::understands(const LinkedPeer& peer) const {
  const LinkInfo* link = core_.links().find(peer.id);
  return !link || (link->flags & wire::flag_lifecycle) != 0;
}

// A message that finds no room is lost like one on a full link. The services notice that.
void DirectOutbox::enqueue(const LinkedPeer& to, TopicTag topic, wire::Service service, Bytes header,
                           Bytes body) {
  Backlog& backlog = backlogs_[to];
  if (backlog.bytes >= outbox_link_bytes_max) return;
  Message message{topic, service, {}};
  message.bytes.reserve(header.size() + body.size());
  message.bytes.insert(message.bytes.end(), header.begin(), header.end());
  message.bytes.insert(message.bytes.end(), body.begin(), body.end());
  backlog.bytes += message.bytes.size() + outbox_frame_overhead;
  backlog.messages.push_back(std::move(message));
}

void DirectOutbox::flush(Time now) {
  for (auto at = backlogs_.begin(); at != backlogs_.end();) {
    const bool up = is_up(at->first);
    if (up) flush(now, at->first, at->second);
    at = up && !at->second.messages.empty() ? std::next(at) : backlogs_.erase(at);
  }
  retry_at_ = backlogs_.empty() ? never : now + std::chrono::milliseconds{1};
}

void DirectOutbox::flush(Time now, const LinkedPeer& to, Backlog& backlog) {
  const LinkInfo* link = core_.links().find(to.id);
  if (link && (link->lagging || link->backlog >= outbox_window_bytes) && backlog.bytes > overtaking_bytes_)
    return;
  for (std::size_t sent = 0; !backlog.messages.empty(); backlog.messages.pop_front()) {
    const Message& message = backlog.messages.front();
    const std::size_t cost = message.bytes.size() + outbox_frame_overhead;
    if (sent > 0 && sent + cost > outbox_window_bytes) return;
    core_.send_direct(now, to.id, message.topic, message.service, message.bytes);
    sent += cost;
    backlog.bytes -= cost;
  }
}

}  // namespace boato
