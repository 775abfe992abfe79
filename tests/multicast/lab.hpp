// SPDX-License-Identifier: Apache-2.0
// A handful of whole peers in one place: links come up when they are wished for, frames arrive after one
// millisecond, and a test may look at each frame on its way and drop it. Time only moves by pass().
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/link/toy_crypto.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/membership/membership.hpp"
#include "overlay/peer_core.hpp"
#include "overlay/roster/record_pool.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace boato::lab {

struct Got {
  PeerId publisher;
  std::uint64_t seq = 0;
  std::string payload;
  bool operator==(const Got&) const = default;
};

// The flags that a peer lacks. Without this, a peer of the lab has all flags of the current release.
struct Lacks {
  std::uint32_t flags = 0;
};
inline constexpr Lacks first_release{wire::release_flags};

class Lab {
 public:
  struct Peer {
    Self self;
    SignSecret secret{};
    std::unique_ptr<PeerCore> core;
    std::vector<Got> got;
    std::vector<GapNotice> gaps;
    std::vector<TopicNotice> notices;
    std::vector<TakenNotice> taken;
    std::map<Counter, std::uint64_t> counts;
    std::map<std::pair<DropReason, PeerId>, std::uint64_t> drops;  // by reason, and whose
    std::vector<std::pair<LinkId, CloseReason>> closed;
    std::vector<std::byte> ticket;  // with Self::holds_ticket
    bool up = true;
    std::uint64_t published = 0;
  };
  struct Packet {
    Time at{};
    std::size_t from = 0, to = 0;
    LinkId link;  // at the receiver
    Flow flow{};
    std::vector<std::byte> envelope;
    EventRef body;
  };

  explicit Lab(std::size_t peers, const CoreConfig& config = {}, std::uint64_t seed = 0)
      : config_{config}, seed_{seed} {
    for (std::size_t i = 0; i < peers; ++i) add();
  }
  ~Lab() {
    queue_.clear();
    peers_.clear();
  }

  // The new peer joins through peer `seed_peer`. It has `flags` in addition to those of the release.
  std::size_t add(std::uint32_t flags = 0, std::size_t seed_peer = 0, NodeRole role = NodeRole::program) {
    return add(Lacks{}, flags, seed_peer, role);
  }
  std::size_t add(Lacks lacks, std::uint32_t flags = 0, std::size_t seed_peer = 0,
                  NodeRole role = NodeRole::program) {
    auto peer = std::make_unique<Peer>();
    peer->self.role = role;
    Key32 seed{};
    seed[0] = static_cast<std::uint8_t>(peers_.size() * 37 + 11);
    seed[1] = static_cast<std::uint8_t>(peers_.size());
    toy_crypto().sign_keypair(seed, peer->self.id, peer->secret);
    peer->self.crypto = &toy_crypto();
    peer->self.secret = &peer->secret;
    peer->self.incarnation = Incarnation{1};
    set_flags(peer->self, flags, lacks);
    peer->self.addresses.push_back(address(peers_.size()));
    peer->core = std::make_unique<PeerCore>(config_, peer->self, slabs_, records_,
                                            Rng{1000 * seed_ + peers_.size() + 1});
    peers_.push_back(std::move(peer));
    const std::size_t index = peers_.size() - 1;
    std::vector<Address> seeds;
    if (index > 0) seeds.push_back(address(seed_peer));
    at(index).core->start(now_, seeds);
    settle(index);
    return index;
  }

  // Replaces a stopped peer by a new process of a guest. Equal `key` numbers give the same identity.
  void start_guest(std::size_t i, std::uint32_t key, Lacks lacks = {}) {
    BOATO_CHECK(!at(i).up);
    std::erase_if(ends_, [&](const auto& end) { return end.first.first == i || end.second.first == i; });
    peers_[i] = std::make_unique<Peer>();
    Peer& peer = at(i);
    Key32 seed{};
    put_be(std::as_writable_bytes(std::span{seed}).data() + 2, key + 1);
    toy_crypto().sign_keypair(seed, peer.self.id, peer.secret);
    peer.self.crypto = &toy_crypto();
    peer.self.secret = &peer.secret;
    peer.self.incarnation = Incarnation{peer.self.wall_us(now_)};
    set_flags(peer.self, wire::flag_guest | wire::flag_no_inbound, lacks);
    peer.core =
        std::make_unique<PeerCore>(config_, peer.self, slabs_, records_, Rng{peer.self.incarnation.raw()});
    peer.core->start(now_, std::vector{address(0)});
    settle(i);
  }

  // Replaces a stopped peer by a new process with the same identity and address.
  void restart(std::size_t i, std::size_t seed_peer, Duration clock_ahead = {},
               std::vector<StoredTopic> store = {}) {
    BOATO_CHECK(!at(i).up);
    std::erase_if(ends_, [&](const auto& end) { return end.first.first == i || end.second.first == i; });
    auto peer = std::make_unique<Peer>();
    peer->self = at(i).self;
    peer->secret = at(i).secret;
    peer->self.secret = &peer->secret;
    peer->self.incarnation = Incarnation{peer->self.wall_us(now_ + clock_ahead)};
    peer->core =
        std::make_unique<PeerCore>(config_, peer->self, slabs_, records_, Rng{peer->self.incarnation.raw()});
    const bool keeps_folder = persist || !store.empty();
    if (!store.empty()) peer->core->recover(now_, std::move(store), std::nullopt);
    peer->core->remember(now_, at(i).core->directory().declarations(), {});
    if (keeps_folder) peer->core->restore_fleet(now_, at(i).core->saved_fleet());
    peers_[i] = std::move(peer);
    at(i).core->start(now_, seed_peer == i ? std::vector<Address>{} : std::vector{address(seed_peer)});
    settle(i);
  }

  Peer& at(std::size_t i) { return *peers_[i]; }
  [[nodiscard]] std::size_t size() const { return peers_.size(); }
  [[nodiscard]] Time now() const { return now_; }
  SlabPool& slabs() { return slabs_; }

  TopicTag open(std::size_t i, Use use, const std::optional<Contract>& contract = {},
                std::string_view name = "t") {
    auto tag = at(i).core->open_topic(now_, name, contract, use);
    // Storage nodes vote on a declaration, and the caller polls for the result.
    for (int polls = 0; !tag && tag.error() == Errc::would_block && polls < 1000; ++polls) {
      settle(i);
      pass(delay);
      tag = at(i).core->open_topic(now_, name, contract, use);
    }
    EXPECT_TRUE(tag.has_value());
    settle(i);
    return *tag;
  }
  void publish(std::size_t i, TopicTag tag, std::string_view payload, Bytes ext = {}) {
    wire::BatchBuilder batch{slabs_.take(wire::batch_header_bytes + 64 + ext.size() + payload.size())};
    wire::EventView event;
    event.payload = bytes(payload);
    event.ext = ext;
    ASSERT_TRUE(batch.add(event));
    ASSERT_TRUE(at(i).core->publish(now_, tag, batch, Seq{++at(i).published}));
    settle(i);
  }

  // Moves time on, frame by frame and deadline by deadline.
  void pass(Duration d) {
    const Time end = now_ + d;
    for (;;) {
      Time next = end;
      if (!queue_.empty()) next = std::min(next, queue_.front().at);
      for (const auto& peer : peers_)
        if (peer->up) next = std::min(next, std::max(now_, peer->core->next_deadline()));
      now_ = std::max(now_, next);
      while (!queue_.empty() && queue_.front().at <= now_) {
        Packet packet = std::move(queue_.front());
        queue_.pop_front();
        arrive(packet);
      }
      for (std::size_t i = 0; i < peers_.size(); ++i) {
        if (!at(i).up || at(i).core->next_deadline() > now_) continue;
        at(i).core->on_deadline(now_);
        settle(i);
      }
      if (now_ >= end && (queue_.empty() || queue_.front().at > now_)) return;
    }
  }
  // Until every topic is ready everywhere; false after a minute of simulated time.
  bool gather(TopicTag tag) {
    for (int i = 0; i < 600; ++i) {
      pass(std::chrono::milliseconds{100});
      bool all = true;
      for (const auto& peer : peers_)
        all = all && (!peer->up || !peer->core->topic(tag) || peer->core->topic_ready(tag));
      if (all) return true;
    }
    return false;
  }

  // All subscribe, `publisher` publishes too, all are ready, and the links have come to rest.
  TopicTag all_subscribe(std::size_t publisher) {
    TopicTag tag{};
    for (std::size_t i = 0; i < size(); ++i) tag = open(i, Use::subscribe);
    open(publisher, Use::publish);
    EXPECT_TRUE(gather(tag));
    pass(std::chrono::seconds{2});
    return tag;
  }

  void kill(std::size_t i, bool noticed = true) {
    at(i).up = false;
    for (std::size_t other = 0; noticed && other < peers_.size(); ++other) {
      if (!at(other).up) continue;
      if (const LinkInfo* link = at(other).core->links().find(at(i).self.id)) {
        at(other).core->on_link_down(now_, link->id, CloseReason::cut);
        settle(other);
      }
    }
  }

  Duration delay =
      std::chrono::milliseconds{1};  // of each frame; it must not fall while frames are in flight
  bool dials_refused = false;        // by the hosts of dead peers; else those hosts are silent
  bool handshakes_hang = false;      // A proxy accepts the dials that would fail.
  std::function<bool(std::size_t from, std::size_t to)> can_dial;  // none: every peer can dial every other
  // Asked for each frame; true drops it.
  std::function<bool(const Packet&, wire::Kind)> drop;
  std::function<void(Packet&, wire::Kind)> change;
  // Without these, no write or read completes. `answer` passes the results to the peer's core.
  std::function<void(std::size_t peer, Persist&&)> persist;
  std::function<void(std::size_t peer, const ReadWish&)> read;
  std::function<void(std::size_t peer)> answer;
  bool checks_invariants = true;
  bool other_hosts = false;
  std::map<wire::Kind, std::uint64_t> sent;
  std::map<std::pair<std::size_t, LinkId>, std::uint64_t> casts;  // by sender and its link

  [[nodiscard]] static wire::Kind kind_of(Bytes envelope) {
    wire::Cursor in{envelope};
    wire::Kind kind{};
    std::uint32_t fields = 0;
    EXPECT_TRUE(wire::open_frame(in, kind, fields));
    return kind;
  }
  void settle(std::size_t i) {
    BOATO_CHECK(at(i).up);
    while (at(i).core->has_effects()) {
      Host host{*this, i, {}, {}, {}};
      at(i).core->drain(host);
      for (const auto& [link, why] : host.closes) {
        at(i).closed.emplace_back(link, why);
        close(i, link, why);
      }
      for (const DialWish& wish : host.dials) dial(i, wish);
      for (Packet& packet : host.packets) queue_.push_back(std::move(packet));
      if (answer) answer(i);
    }
    if (checks_invariants) at(i).core->check_invariants();  // a turn of voters ends when it is drained
  }

 private:
  struct Host {
    Lab& lab;
    std::size_t self;
    std::vector<std::pair<LinkId, CloseReason>> closes;
    std::vector<DialWish> dials;
    std::vector<Packet> packets;
    void on_send(LinkId link, Flow flow, Bytes envelope, EventRef body) {
      const auto other = lab.ends_.find({self, link});
      if (other == lab.ends_.end()) return;
      Packet packet{lab.now_ + lab.delay, self, other->second.first,
                    other->second.second, flow, {envelope.begin(), envelope.end()},
                    std::move(body)};
      const wire::Kind kind = kind_of(packet.envelope);
      ++lab.sent[kind];
      if (kind == wire::Kind::cast) ++lab.casts[{self, link}];
      if (lab.change) lab.change(packet, kind);
      if (lab.drop && lab.drop(packet, kind)) return;
      packets.push_back(std::move(packet));
    }
    void on_deliver(Delivery&& d) {
      const auto batch = wire::parse_batch(d.batch.bytes());
      ASSERT_TRUE(batch.has_value());
      wire::EventCursor events{batch->events};
      wire::EventView event;
      for (std::uint16_t i = 0; events.next(event); ++i)
        if (i >= d.index && i < d.index + d.count && lab.at(self).core->is_for_us(event))
          lab.at(self).got.push_back(
              {batch->publisher, batch->first.raw() + i, std::string{text(event.payload)}});
    }
    void on_gap(const GapNotice& gap) { lab.at(self).gaps.push_back(gap); }
    void on_notice(TopicNotice&& notice) { lab.at(self).notices.push_back(std::move(notice)); }
    void on_taken(const TakenNotice& taken) { lab.at(self).taken.push_back(taken); }
    void on_persist(Persist&& writes) {
      if (lab.persist) lab.persist(self, std::move(writes));
    }
    void on_read(const ReadWish& wish) {
      if (lab.read) lab.read(self, wish);
    }
    void on_dial(const DialWish& wish) { dials.push_back(wish); }
    void on_close(LinkId link, CloseReason why) { closes.emplace_back(link, why); }
    void on_note(const Note& note) { lab.at(self).counts[note.counter] += note.n; }
    void on_drop(const Drop& d) { lab.at(self).drops[{d.reason, d.peer}] += d.n; }
  };

  // As in the real host, every peer but a guest relays unless its configuration forbids it.
  void set_flags(Self& self, std::uint32_t flags, Lacks lacks) const {
    if (config_.relay.enabled && (flags & wire::flag_guest) == 0 && (lacks.flags & wire::flag_circuits) == 0)
      flags |= wire::flag_relay;
    self.flags = (self.flags | flags) & ~lacks.flags;
  }
  static Address address(std::size_t i) {
    Address a;
    a.port = static_cast<std::uint16_t>(1000 + i);
    return a;
  }
  void dial(std::size_t i, const DialWish& wish) {
    for (const Address& a : wish.addresses) {
      const std::size_t other = a.port - 1000U;
      if (other >= peers_.size() || other == i || !at(other).up) continue;
      if (can_dial && !can_dial(i, other)) continue;
      const LinkId here{++next_link_}, there{++next_link_};
      ends_[{i, here}] = {other, there};
      ends_[{other, there}] = {i, here};
      at(i).core->on_link_up(now_, up(here, i, other, true));
      at(other).core->on_link_up(now_, up(there, other, i, false));
      settle(other);
      return;
    }
    if (handshakes_hang) return at(i).core->on_dial_connected(wish);
    DialWish failed = wish;
    failed.vacant = dials_refused;
    at(i).core->on_dial_failed(now_, failed);
  }
  LinkUp up(LinkId link, std::size_t own, std::size_t peer, bool dialed) {
    const Self& other = at(peer).self;
    LinkUp made{link, other.id, other.incarnation, dialed, {}, other.flags, other.addresses, {}, other_hosts};
    made.is_keyless = other.holds_ticket || at(own).self.holds_ticket;
    made.ticket = at(peer).ticket;
    return made;
  }
  void close(std::size_t i, LinkId link, CloseReason why) {
    const auto end = ends_.find({i, link});
    if (end == ends_.end()) return;
    const auto [other, there] = end->second;
    ends_.erase(end);
    ends_.erase({other, there});
    at(i).core->on_link_down(now_, link, why);
    if (!at(other).up) return;
    at(other).core->on_link_down(now_, there, why);
    settle(other);
  }
  void arrive(Packet& packet) {
    if (!at(packet.to).up || !ends_.contains({packet.to, packet.link})) return;
    at(packet.to).core->on_frame(now_, packet.link, packet.flow, Frame{packet.envelope, packet.body, false});
    settle(packet.to);
  }

  CoreConfig config_;
  std::uint64_t seed_ = 0;
  SlabPool slabs_;
  RecordPool records_{toy_crypto(), NetworkId{}};
  std::vector<std::unique_ptr<Peer>> peers_;
  std::map<std::pair<std::size_t, LinkId>, std::pair<std::size_t, LinkId>> ends_;
  std::deque<Packet> queue_;
  std::uint32_t next_link_ = 0;
  Time now_{std::chrono::seconds{1}};
};

inline std::size_t times(const Lab::Peer& peer, std::string_view payload) {
  return static_cast<std::size_t>(std::ranges::count(peer.got, payload, &Got::payload));
}

}  // namespace boato::lab
