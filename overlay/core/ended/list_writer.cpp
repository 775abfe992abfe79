// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/ended/list_writer.hpp"

#include "overlay/core/ended/list_follower.hpp"
#include "overlay/core/replicas/voter_releases.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/wire/configuration_number.hpp"

namespace boato {

namespace {

constexpr Duration offer_retry = std::chrono::milliseconds{250};

// A former writer may have entries that nobody has read. It must still find all later ones above its end.
ListPosition next_position(ListPosition end, std::uint64_t configuration) {
  const std::uint64_t recoveries = wire::recoveries_in(configuration);
  const std::uint64_t term = recoveries << 20 | (configuration & (recoveries > 0 ? 0xffU : 0xfffffU));
  return std::max(end, term << 32 | entries_between(0, end)) + 1;
}

}  // namespace

bool ListWriter::is_ready() const {
  return context_.is_current_replica() && !context_.replication.journal->failed() &&
         context_.state.following.page.empty() &&
         ListFollower{context_}.position() == context_.kept().list.end;
}

bool ListWriter::is_final(const KeptStream& stream, Seq last) const {
  if (!stream.is_at_rest() || stream.stored.frontier() < last) return false;
  if (!context_.topic.ordering || stream.listed >= last) return true;
  const OrderVoter* voter = context_.topic.voter();
  return voter && (voter->log().decided(stream.key) >= last || voter->log().is_over(stream.key) ||
                   (stream.expired() && voter->log().numbered(stream.key) == Seq{}));
}

// Such a member cannot read the list, and finds missed events only while the replicas advertise them.
bool ListWriter::has_earlier_receiver() const {
  const auto is_earlier = [](const MemberRecord& member) {
    return member.interest != Interest::nothing &&
           (member.flags & (wire::flag_indexes | wire::flag_leaving)) == 0;
  };
  const Roster& roster = context_.topic.members();
  return std::ranges::any_of(roster.all(),
                             [&](const RingMember& member) { return is_earlier(*member.record); }) ||
         std::ranges::any_of(roster.gone(), [&](const Gone& gone) { return is_earlier(*gone.last); });
}

// A publisher need not have ended for certain, because a listed stream can continue.
std::vector<EndedEntry> ListWriter::choose() {
  const PeerContext& peer = context_.peer;
  const TopicState& topic = context_.topic;
  const bool only_expired = has_earlier_receiver();
  std::vector<const KeptStream*> ended;
  for (const KeptStream& stream : context_.kept().all()) {
    const auto index = topic.streams.find(stream.tag);
    const bool is_quiet = context_.now - (index ? topic.streams.last_change(*index) : topic.opening.at) >=
                          2 * context_.review_interval();
    if (is_quiet && stream.stored.frontier() > stream.listed && (!only_expired || stream.expired()) &&
        stream.key.incarnation.raw() <= peer.self.wall_us(context_.now) &&
        stream.tag != topic.multicast.own_tag() &&
        !publisher_is_present(topic.members(), peer.links, stream.key) &&
        is_final(stream, stream.stored.frontier()))
      ended.push_back(&stream);
  }
  std::ranges::stable_sort(ended, {}, [](const KeptStream* stream) { return stream->key.incarnation; });
  ended.resize(ended.size() - std::min(ended.size(), peer.config.streams.ended_kept));
  if (state_.skipped >= ended.size()) state_.skipped = 0;
  std::vector<EndedEntry> entries;
  for (const KeptStream* stream : std::span{ended}.subspan(state_.skipped)) {
    if (entries.size() == peer.config.streams.ended_at_once) break;
    entries.push_back({0, stream->tag, stream->key.publisher, stream->key.incarnation,
                       stream->stored.frontier(), stream->floor});
  }
  return entries;
}

// An offer also tells the other replicas where the list ends, so an empty one follows the last append.
void ListWriter::offer() {
  state_.due = never;
  const PeerContext& peer = context_.peer;
  const wire::ReplicaSet& replicas = context_.replication.set;
  if (context_.writer() != peer.self.id || !is_ready() ||
      !all_voters_have(peer, replicas, wire::flag_indexes))
    return;
  const bool has_grown = std::exchange(state_.end, context_.kept().list.end) != context_.kept().list.end;
  const bool has_changed =
      std::exchange(state_.configuration, context_.replication.number) != context_.replication.number;
  if (has_grown || has_changed || state_.offer.empty()) {
    // The streams that have become quiet during a round wait for the next review.
    state_.offer = choose();
    if (has_grown && state_.offer.size() < peer.config.streams.ended_at_once) state_.offer.clear();
    state_.accepted = {peer.self.id};
    state_.unanswered = 0;
  }
  if (state_.offer.empty() && !has_grown) return;
  for (const PeerId& replica : replicas.voters())
    if (const LinkInfo* link = peer.links.find(replica); link && !state_.accepted.contains(replica))
      context_.send(link->id, {wire::EndedVerb::offer, state_.configuration, state_.offer});
  if (state_.offer.empty()) return;
  state_.due = context_.now + offer_retry * (1 << std::min(state_.unanswered++, 7U));
  append_if_accepted();
}

void ListWriter::on_offer(const LinkInfo& from, EndedMessage offer) {
  if (offer.entries.empty() || from.peer != context_.writer() ||
      offer.position != context_.replication.number || !is_ready())
    return;
  std::erase_if(offer.entries, [&](const EndedEntry& entry) {
    context_.replication.catch_up->want(context_.now, entry.tag, stream_of(entry), entry.last);
    const KeptStream* stream = context_.kept().find(entry.tag);
    return !stream || !is_final(*stream, entry.last);
  });
  offer.verb = wire::EndedVerb::accept;
  context_.send(from.id, offer);
}

void ListWriter::on_accept(const PeerId& from, ListPosition end, const EndedMessage& answer) {
  if (state_.offer.empty() || end != state_.end || answer.position != state_.configuration ||
      !context_.replication.set.has(from))
    return;
  state_.skipped += std::erase_if(state_.offer, [&](const EndedEntry& entry) {
    return std::ranges::none_of(answer.entries, [&](const EndedEntry& other) {
      return other.tag == entry.tag && other.last == entry.last;
    });
  });
  state_.accepted.insert(from);
  if (state_.offer.empty())
    state_.due = never;
  else
    append_if_accepted();
}

void ListWriter::append_if_accepted() {
  if (state_.accepted.size() < context_.replication.set.size() || !is_ready() ||
      state_.configuration != context_.replication.number || state_.end != context_.kept().list.end)
    return;
  ListPosition position = state_.end;
  for (EndedEntry& entry : state_.offer)
    entry.position = position = next_position(position, state_.configuration);
  state_.due = never;
  ListFollower{context_}.on_page(context_.peer.self.id, state_.end, std::exchange(state_.offer, {}));
}

}  // namespace boato
