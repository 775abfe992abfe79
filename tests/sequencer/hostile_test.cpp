// SPDX-License-Identifier: Apache-2.0
// Voters do not lie by contract, but bytes from a peer must never end this process.
#include "tests/sequencer/world.hpp"

#include <gtest/gtest.h>

#include <array>
#include <vector>

namespace boato::lab {
namespace {

// Well-formed messages that say anything, mostly near what is true, so that they get far.
class Liar {
 public:
  explicit Liar(std::uint64_t seed) : rng_{seed} {}

  std::uint64_t number(std::uint64_t near) {
    switch (rng_.below(8)) {
      case 0: return rng_.next();
      case 1: return ~std::uint64_t{} - rng_.below(3);
      case 2: return 0;
      default: return near + rng_.below(5) - std::min<std::uint64_t>(near, 2);
    }
  }
  OrderEpoch epoch(const OrderVoter& v) {
    return {number(v.promised().round), static_cast<std::uint8_t>(rng_.below(rng_.chance(0.1) ? 256 : 3)),
            Incarnation{rng_.chance(0.5) ? v.promised().incarnation.raw() : 1000 + rng_.below(3000)}};
  }
  wire::VoterState state(const OrderVoter& v) {
    return {epoch(v),
            number(v.view().turn),
            static_cast<std::uint8_t>(rng_.below(rng_.chance(0.1) ? 256 : 3)),
            Incarnation{number(2001)},
            number(v.log().whole()),
            number(v.log().committed())};
  }
  Seats seats(const OrderVoter& v) {
    Seats seats{number(v.view().generation), number(v.view().configuration), {}};
    const std::uint64_t count = rng_.below(rng_.chance(0.1) ? 8 : 4);
    for (std::uint64_t i = 0; i < count; ++i) {
      Seat seat{
          static_cast<std::uint8_t>(rng_.chance(0.9) ? i : rng_.below(256)), {}, Incarnation{number(1001)}};
      seat.peer.raw[0] = static_cast<std::uint8_t>(rng_.chance(0.8) ? i + 1 : rng_.below(6));
      seats.voters.push_back(seat);
    }
    return seats;
  }
  std::vector<std::byte> entries(const OrderVoter& v) {
    EntryWriter writer;
    for (std::uint64_t n = rng_.below(4); n > 0; --n) {
      Entry e;
      e.kind = static_cast<EntryKind>(rng_.below(4));
      e.epoch = rng_.chance(0.7) ? v.log().epoch() : epoch(v);
      if (e.kind == EntryKind::run) {
        e.stream.incarnation = Incarnation{rng_.below(3)};
        e.first = Seq{number(1)};
        e.count = static_cast<std::uint32_t>(number(1));
      }
      e.seats = seats(v);
      writer.add(e);
    }
    std::vector<std::byte> bytes{writer.bytes().begin(), writer.bytes().end()};
    if (rng_.chance(0.1) && !bytes.empty()) bytes[rng_.below(bytes.size())] ^= std::byte{1};
    return bytes;
  }
  std::uint64_t lsn(const OrderVoter& v) {
    return number(rng_.chance(0.5) ? v.log().tail() : v.log().committed());
  }
  std::uint64_t chain(const OrderVoter& v, std::uint64_t at) {
    const OrderLog& log = v.log();
    return at >= log.base() && at <= log.tail() && rng_.chance(0.9) ? log.chain_at(at) : rng_.next();
  }

  void speak(OrderVoter& v, Time now, const LinkInfo& from, Effects& fx) {
    const TopicTag topic{7};
    const std::uint64_t after = lsn(v);
    const std::vector<std::byte> packed = entries(v);
    switch (rng_.below(8)) {
      case 0:
        return v.on(now, from, wire::Order{topic, state(v), epoch(v), after, chain(v, after), packed}, fx);
      case 1:
        return v.on(now, from,
                    wire::Ordered{topic, state(v), lsn(v), static_cast<wire::OrderWish>(rng_.below(4))}, fx);
      case 2:
        return v.on(
            now, from,
            wire::GrantTurn{topic, epoch(v), number(v.view().turn), v.incarnation(), after, chain(v, after)},
            fx);
      case 3: return v.on(now, from, wire::Canvass{topic, number(1), {epoch(v), lsn(v)}}, fx);
      case 4:
        return v.on(
            now, from,
            wire::Canvassed{
                topic, number(1), rng_.chance(0.7), Incarnation{number(2001)}, epoch(v), {epoch(v), lsn(v)}},
            fx);
      case 5: return v.on(now, from, wire::Prepare{topic, epoch(v), {epoch(v), lsn(v)}}, fx);
      case 6:
        return v.on(now, from,
                    wire::Promise{topic,
                                  rng_.chance(0.7) ? v.promised() : epoch(v),
                                  rng_.chance(0.7),
                                  Incarnation{number(2001)},
                                  epoch(v),
                                  {epoch(v), lsn(v)}},
                    fx);
      default: {
        LogState s{lsn(v), rng_.next(), epoch(v), number(v.view().number), {}, {}};
        if (rng_.chance(0.5)) s.streams.emplace_back(StreamKey{}, Seq{number(1)});
        s.seats = seats(v);
        const std::vector<std::byte> bytes = pack_state(s);
        return v.on(now, from, wire::OrderSnapshot{topic, state(v), bytes}, fx);
      }
    }
  }
  Rng& rng() { return rng_; }

 private:
  Rng rng_;
};

TEST(HostileVoter, EndsNoProcess) {
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    Liar liar{seed};
    std::array<PeerId, 3> ids{};
    for (std::uint8_t i = 0; i < 3; ++i) ids[i].raw[0] = static_cast<std::uint8_t>(i + 1);
    Self self;
    self.id = ids[0];
    self.incarnation = Incarnation{1001};
    LinkTable links;
    for (std::uint8_t i = 1; i < 3; ++i) {
      LinkUp up;
      up.link = LinkId{i};
      up.peer = ids[i];
      up.flags = wire::release_flags;
      links.add(up, Time{});
    }
    SequencerConfig config;
    config.log_entries = 1 + seed % 20;
    config.disk = seed % 4 == 0;
    OrderVoter voter{config, wire::ReplicaSet{ids}, self, links, TopicTag{7}, Rng{seed}};
    Time now{};
    for (int step = 0; step < 100; ++step) {
      Effects fx;
      now += milliseconds{liar.rng().below(200)};
      if (liar.rng().chance(0.2))
        voter.on_payload(now, StreamKey{{}, Incarnation{liar.rng().below(3)}}, Seq{1 + liar.rng().below(9)},
                         fx);
      liar.speak(voter, now, *links.find(LinkId{static_cast<std::uint32_t>(1 + liar.rng().below(2))}), fx);
      if (voter.next_deadline() <= now) voter.on_deadline(now, fx);
      voter.flush(now, fx);
      if (!voter.records().empty()) voter.on_synced(now, voter.records().back().mark, fx);
      voter.records().clear();
      voter.check_invariants();
    }
  }
}

}  // namespace
}  // namespace boato::lab
