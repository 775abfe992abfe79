// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/views.hpp"

#include <algorithm>
#include <utility>

namespace boato {

wire::PeerSample to_sample(Time now, const KnownPeer& peer) {
  wire::PeerSample sample;
  sample.id = peer.id;
  sample.incarnation = peer.incarnation;
  const auto age = std::chrono::duration_cast<std::chrono::seconds>(now - peer.heard).count();
  sample.age_s = static_cast<std::uint32_t>(std::clamp<std::int64_t>(age, 0, 0xffffffffLL));
  sample.flags = peer.flags;
  sample.addresses = peer.addresses;
  return sample;
}

std::size_t PeerSet::index_of(const PeerId& id) const {
  const std::uint64_t place = ring_place(id);
  std::size_t at = 0;
  while (at < keys_.size() && (keys_[at].place != place || peers_[at].id != id)) ++at;
  return at;
}

const KnownPeer* PeerSet::find(const PeerId& id) const {
  const std::size_t at = index_of(id);
  return at < size() ? &peers_[at] : nullptr;
}

std::optional<KnownPeer> PeerSet::put(const KnownPeer& peer) {
  if (const std::size_t at = index_of(peer.id); at < size()) {
    KnownPeer& known = peers_[at];
    // An older start's addresses must not replace a newer one's, whatever the evidence says.
    if (peer.incarnation < known.incarnation) return std::nullopt;
    keys_[at].heard = std::max(peer.heard, known.heard);
    if (peer.incarnation > known.incarnation || peer.heard >= known.heard) known = peer;
    known.heard = keys_[at].heard;
    return std::nullopt;
  }
  const Key key{ring_place(peer.id), peer.heard};
  if (size() < max_) {
    peers_.push_back(peer);
    keys_.push_back(key);
    return std::nullopt;
  }
  const auto oldest = std::ranges::min_element(keys_, {}, &Key::heard);
  if (oldest == keys_.end() || peer.heard < oldest->heard) return peer;
  *oldest = key;
  return std::exchange(peers_[static_cast<std::size_t>(oldest - keys_.begin())], peer);
}

std::optional<KnownPeer> PeerSet::remove(const PeerId& id) {
  const std::size_t at = index_of(id);
  if (at == size()) return std::nullopt;
  const KnownPeer out = std::exchange(peers_[at], peers_.back());
  keys_[at] = keys_.back();
  peers_.pop_back();
  keys_.pop_back();
  return out;
}

void PeerSet::drop_older_than(Time limit) {
  const auto old = [&](const auto& p) { return p.heard < limit; };
  if (std::erase_if(keys_, old) > 0) std::erase_if(peers_, old);
}

const KnownPeer* PeerSet::random(Rng& rng) const {
  return peers_.empty() ? nullptr : &peers_[rng.index(peers_.size())];
}

}  // namespace boato
