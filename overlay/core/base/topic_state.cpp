// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/base/topic_state.hpp"

#include "overlay/multicast/repair/loss_judge.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/roster/roster_machine.hpp"
#include "overlay/sequencer/order_voter.hpp"

#include <algorithm>
#include <memory>

namespace boato {
namespace {
bool is_centralised(const TopicRecord& record) {
  return !record.replicas.empty() && record.contract.sequencer == Sequencer::centralised;
}
}  // namespace

TopicState::TopicState(const World& world, const TopicRecord& record, TopicSlot topic_slot,
                       const Opening& how, Rng rng, TopicState* ordered)
    : tag{record.tag},
      id{record.id},
      slot{topic_slot},
      name{record.name},
      opening{how},
      contract_{record.contract},
      ordered_{ordered},
      roster_{ordered
                  ? nullptr
                  : std::make_unique<RosterMachine>(world.config.roster, record.id, world.self, world.records,
                                                    world.slabs, world.links, rng.fork("roster"), name)},
      members_{roster().roster()},
      streams{world.config.streams, record.id, *world.self.crypto},
      delivery{world.config.fifo, record.tag, record.contract, streams, world.holds, world.config.total},
      replication{record.replicas.empty()
                      ? nullptr
                      : std::make_unique<Replication>(
                            world.config.replication,
                            Replication::Seats{record.replicas, record.configuration(), record.genesis_hash},
                            record.tag, world.self, world.links)},
      multicast{MulticastContext{world.config.multicast,
                                 world.self,
                                 world.links,
                                 members(),
                                 streams,
                                 world.cache,
                                 world.slabs,
                                 record.tag,
                                 record.id,
                                 topic_slot,
                                 name,
                                 record.contract.reliability != Reliability::unreliable,
                                 replication ? &replication->set : nullptr,
                                 nullptr,
                                 !is_centralised(record) && !is_channel(),
                                 is_channel(),
                                 is_centralised(record) && !is_channel(),
                                 record.contract.order == Order::causal && !wire::is_decided(record.contract),
                                 is_channel() ? Duration{0} : wire::retention_in_caches(record.contract),
                                 &world.isolated_until,
                                 &world.cut_off,
                                 {},
                                 wire::is_decided(record.contract),
                                 record.contract.durability == Durability::disk,
                                 record.contract.retain_for,
                                 record.contract.signing,
                                 record.contract.order != Order::none},
                world.casts, rng.fork("multicast")} {
  multicast.set_first_waiting([this](StreamIndex stream) { return delivery.first_waiting(stream); });
  if (lists_ended())
    multicast.set_gate([this, crypto = world.self.crypto](const LinkInfo& from, const Arrived& arrived) {
      return holds_back(*crypto, from, arrived);
    });
  if (replication)
    multicast.judge().set_own_state([this] {
      return LossJudge::OwnState{replication->is_whole(), replication->settling.unsettled()};
    });
}

TopicState::~TopicState() = default;

bool TopicState::lacks_evidence() const {
  return replication->lost ||
         (history_server && history_server->transfer && !replication->is_whole() &&
          history_server->transfer->lacks_witnesses()) ||
         (voter() && voter()->has_lost_log());
}

// The frontier of a sparse stream can move without a batch, so it does not show that the stream was looked
// up.
bool TopicState::may_have_forgotten(StreamTag stream) const {
  if (stream == multicast.own_tag()) return false;
  const auto index = streams.find(stream);
  return index ? streams[*index].highest() == Seq{} || streams[*index].sparse()
               : !streams.retired().find(stream);
}

bool TopicState::holds_back(const Crypto& crypto, const LinkInfo& from, const Arrived& arrived) {
  const StreamKey key{arrived.batch.publisher, arrived.batch.incarnation};
  if (multicast.mark_generation() == 0 || key.incarnation.raw() > multicast.mark()) return false;
  const auto named = streams.find(key);
  const StreamTag stream =
      named ? streams[*named].tag() : wire::stream_tag(crypto, id, key.publisher, key.incarnation);
  return may_have_forgotten(stream) &&
         ended_state().gate.hold({stream, from, arrived.bytes,
                                  replication->set.has(from.peer) && (from.flags & wire::flag_indexes) != 0,
                                  arrived.hops > 0});
}

bool TopicState::doubts_any(Bytes entries) {
  if (!lists_ended() || multicast.mark_generation() == 0) return false;
  bool doubts = false;
  HaveReader reader{entries};
  for (HaveEntry entry; reader.next(entry);) {
    const auto index = streams.find(entry.tag);
    const bool is_wanted =
        index ? streams[*index].frontier() < entry.upto : streams.find_heard(entry.tag) != nullptr;
    if (is_wanted && may_have_forgotten(entry.tag)) doubts |= ended_state().gate.doubt(entry.tag);
  }
  return doubts;
}

Time TopicState::ended_deadline() const {
  if (!lists_ended()) return never;
  if (!ended) return streams.has_many() || multicast.mark_generation() > 0 ? Time{} : never;
  const bool loads = replica() && !replication->holder->kept().requested().empty();
  return std::min(ended->next_deadline(), loads ? ended->loading.read_from : never);
}

bool TopicState::misses_events() const {
  return multicast.puller().missing() > 0 || (wants_events() && !streams.heard().empty());
}

bool TopicState::knows_quorum() const {
  if (!replication) return true;
  const auto is_member = [&](const PeerId& voter) { return members().find(voter) != nullptr; };
  return std::cmp_greater_equal(std::ranges::count_if(replication->set.voters(), is_member),
                                replication->set.quorum());
}

bool TopicState::has_all_announcements(Time now, std::uint64_t number) {
  TopicState& numbers = channel();
  bool is_complete = numbers.multicast.judge().knows_frontiers(now, number) && !numbers.misses_events();
  numbers.streams.each(
      [&](StreamIndex, const Stream& stream) { is_complete = is_complete && stream.complete(); });
  return is_complete;
}

// The later verdict on the hole needs newer answers, so this inquiry has another occasion.
void TopicState::look_for_announcements(Time now, std::uint64_t number) {
  constexpr std::uint64_t early = std::uint64_t{1} << 62;
  static_cast<void>(channel().multicast.judge().knows_frontiers(now, early | number));
}

LogFloor TopicState::own_floor() const {
  if (!history_server || !ordering) return {};
  const LogFloor& floor = history_server->trimmer.floor();
  if (floor.checkpoint == 0 || floor.generation < ordering->announced.generation()) return {};
  return voter() && floor.generation < voter()->view().generation ? LogFloor{} : floor;
}

std::uint64_t TopicState::known_generation() const {
  return std::max(channel().multicast.mark_generation(), ordering->report.received());
}

std::vector<PeerId> TopicState::awaited_peers() const {
  constexpr std::size_t named_max = 8;
  std::span<const PeerId> peers = multicast.judge().awaited();
  if (peers.empty() && ordering) peers = channel().multicast.judge().awaited();
  peers = peers.first(std::min(peers.size(), named_max));
  return {peers.begin(), peers.end()};
}

bool TopicState::caught_up() const {
  return replica() || (multicast.started() && multicast.puller().missing() == 0);
}

Time TopicState::replicas_deadline() const {
  return std::min(replication ? replication->next_deadline() : never,
                  history_server ? history_server->next_deadline() : never);
}

Time TopicState::next_deadline() const {
  return std::min({roster_ ? roster_->next_deadline() : never, multicast.next_deadline(),
                   delivery.next_deadline(), interest.next_deadline(), retirement.next_deadline(),
                   ended_deadline(), replicas_deadline(), readers.next_deadline(),
                   ordering ? ordering->next_deadline() : never});
}

void TopicState::check_invariants() const {
  roster().check_invariants();
  streams.check_invariants();
  delivery.check_invariants();
  readers.check_invariants();
  multicast.check_invariants();
  if (replication) replication->check_invariants();
}

}  // namespace boato
