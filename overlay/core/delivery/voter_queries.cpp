// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/voter_queries.hpp"

#include "overlay/core/base/mutants.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/configuration_number.hpp"

#include <array>
#include <vector>

namespace boato {
namespace {

constexpr std::size_t commit_state_bytes_max = std::size_t{16} << 10;
constexpr Duration report_interval = std::chrono::seconds{1};

// How far the log of this peer's voter has committed a stream.
Seq committed_upto(const TopicState& topic, StreamTag stream) {
  if (!topic.replica()) return {};
  const KeptStream* kept = topic.replication->holder->kept().find(stream);
  if (!topic.replication->holder->kept().knows(stream) || !kept) return {};
  // A stream that has expired or is over can be listed without a commit.
  const OrderLog& log = topic.voter()->log();
  return std::max(log.decided(kept->key), kept->expired() || log.is_over(kept->key) ? Seq{} : kept->listed);
}

}  // namespace

// Returns a random linked voter. If none is linked, dials one and returns null.
const LinkInfo* VoterQueries::pick_voter(const TopicState& topic) {
  const auto voters = topic.replication->set.voters();
  const LinkInfo* picked = nullptr;
  std::uint64_t linked = 0;
  for (const PeerId& voter : voters)
    if (const LinkInfo* link = peer_.links.find(voter); link && peer_.rng.below(++linked) == 0) picked = link;
  if (!picked) dial_any(topic, voters);
  return picked;
}

void VoterQueries::dial_any(const TopicState& topic, std::span<const PeerId> voters) {
  const PeerId& voter = voters[static_cast<std::size_t>(peer_.rng.below(voters.size()))];
  if (const auto addresses = peer_.addresses_of(topic, voter); voter != peer_.self.id && !addresses.empty())
    peer_.fx.dial({voter, addresses});
}

void VoterQueries::request_evicted(Time now, TopicState& topic) {
  const auto wanted = topic.delivery.total()->recalls(now);
  const LinkInfo* voter = wanted ? pick_voter(topic) : nullptr;
  if (!voter) return;
  const auto& [stream, range] = *wanted;
  std::array<std::byte, have_entry_bytes_max> buffer;
  HaveWriter writer{buffer};
  static_cast<void>(
      writer.add(topic.streams[stream].tag(), Seq{range.first.raw() - 1}, std::span{&range, 1}));
  peer_.fx.send(voter->id, Flow::control, wire::Pull{topic.tag, writer.written()});
  peer_.fx.count(Counter::pulls_sent);
}

void VoterQueries::request_newest_number(TopicState& topic) {
  const TopicState& channel = topic.channel();
  const auto voters = topic.replication->set.voters();
  if (voters.size() == 1 && voters.front() == peer_.self.id)
    return topic.delivery.total()->on_newest(channel.multicast.mark_generation(), channel.multicast.mark());
  std::vector<PeerId> unlinked;
  for (const PeerId& voter : voters) {
    if (const LinkInfo* link = peer_.links.find(voter))
      peer_.fx.send(link->id, Flow::control, wire::StartAsk{channel.tag, false});
    else if (voter != peer_.self.id)
      unlinked.push_back(voter);
  }
  if (!unlinked.empty()) dial_any(topic, unlinked);
}

void VoterQueries::request_commit_state(Time now, TopicState& topic) {
  UniformGate* const gate = topic.delivery.gate();
  if (!gate || gate->next_deadline() > now) return;
  const auto waiting = gate->unsure(now);
  if (waiting.empty() || BOATO_MUTANT(mutant::uniform_member_does_not_ask)) return;
  if (topic.voter())
    for (const StreamTag tag : waiting) gate->decide(tag, committed_upto(topic, tag));
  const LinkInfo* voter = pick_voter(topic);
  if (!voter) return;
  std::array<std::byte, commit_state_bytes_max> buffer;
  HaveWriter writer{buffer};
  for (const StreamTag tag : waiting)
    if (!writer.add(tag, Seq{}, {})) break;
  peer_.fx.send(voter->id, Flow::control, wire::Decided{topic.tag, true, writer.written()});
}

void VoterQueries::answer_commit_state(const LinkInfo& from, const TopicState& topic,
                                       const wire::Decided& request) {
  if (!topic.voter()) return peer_.drop_unknown_topic(from, topic.tag);
  std::array<std::byte, commit_state_bytes_max> buffer;
  HaveWriter writer{buffer};
  HaveReader reader{request.streams};
  for (HaveEntry entry; reader.next(entry);) {
    const Seq upto = committed_upto(topic, entry.tag);
    // The log forgets a stream that has expired, and nobody must wait for it. A run names the floor,
    // because an expired event need not have been committed.
    std::vector<SeqRange> expired;
    const KeptStream* kept = topic.replica() ? topic.replication->holder->kept().find(entry.tag) : nullptr;
    if (kept && kept->floor > upto && (topic.on_disk() || kept->floor >= kept->begins) &&
        kept->key != StreamKey{from.peer, from.incarnation})
      expired.push_back({next(upto), kept->floor});
    // An empty entry says that this voter has nothing of the stream.
    if (upto == Seq{} && expired.empty() && kept && !kept->expired()) continue;
    if (!writer.add(entry.tag, upto, expired)) break;
  }
  if (!writer.empty())
    peer_.fx.send(from.id, Flow::control, wire::Decided{topic.tag, false, writer.written()});
}

void VoterQueries::report_generation(Time now, TopicState& topic) {
  GenerationReport& report = topic.ordering->report;
  if (report.next_deadline() > now) return;
  report.cancel();
  const bool votes = topic.voter() && topic.replication->set.has(peer_.self.id);
  if (votes && topic.voter()->view().generation >= topic.known_generation()) return;
  const LinkInfo* voter = pick_voter(topic);
  if (voter && (voter->flags & wire::flag_lifecycle) == 0) return;
  report.repeat_at(now + report_interval);
  if (voter)
    peer_.fx.send(voter->id, Flow::control,
                  wire::KnownGeneration{topic.channel().tag, true, topic.known_generation()});
}

// The member may have no link to the leader, so a follower repeats the report as its own.
void VoterQueries::on_generation(const LinkInfo& from, TopicState& topic,
                                 const wire::KnownGeneration& message) {
  GenerationReport& report = topic.ordering->report;
  if (!message.asks) {
    if (topic.replication->set.has(from.peer) && message.generation >= topic.known_generation())
      report.cancel();
    return;
  }
  if (!topic.voter() || wire::is_of_later_lineage(message.generation, topic.replication->number)) return;
  if (const std::uint64_t own = topic.voter()->view().generation; own >= message.generation)
    return peer_.fx.send(from.id, Flow::control, wire::KnownGeneration{message.channel, false, own});
  report.receive(message.generation);
}

}  // namespace boato
