// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/ended/list_follower.hpp"

#include "overlay/core/ended/stream_loader.hpp"
#include "overlay/core/streams/stream_retirer.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/past/read_window.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/past/spans.hpp"

namespace boato {

namespace {

constexpr Duration list_poll_max = std::chrono::hours{1}, list_retry = std::chrono::seconds{1},
                   list_step_least = std::chrono::milliseconds{5};

}  // namespace

ListPosition ListFollower::position() const {
  return std::min(context_.member_position(),
                  context_.topic.replica() ? context_.kept().list.copied : list_position_max);
}

bool ListFollower::is_behind() const {
  const auto& server = context_.topic.history_server;
  return position() < state_.known_end || (server && server->transfer && server->transfer->lacks_list());
}

void ListFollower::poll() {
  if (const std::uint64_t activity = context_.topic.activity();
      std::exchange(state_.activity, activity) != activity)
    state_.poll_interval = {};
  else if (context_.now < state_.poll_at)
    return;
  state_.poll_interval = std::min(
      list_poll_max, state_.poll_interval + state_.poll_interval / 2 + context_.review_interval() / 2);
  state_.poll_at = context_.now + state_.poll_interval;
  state_.due = context_.now;
}

void ListFollower::on_end(ListPosition end, const PeerId& replica) {
  if (end > position()) state_.ahead = replica;
  state_.known_end = std::max(state_.known_end, end);
  if (end > position())
    state_.due = std::min(state_.due, state_.due == never ? context_.now : context_.now + list_retry);
}

bool ListFollower::has_subscribers() const {
  const TopicState& topic = context_.topic;
  return topic.uses.delivers() || !topic.readers.plain().empty() || topic.leaves;
}

// A stream is quiet for two review intervals before it is listed. A late answer skips nothing.
void ListFollower::on_witness(ListPosition end) {
  const TopicState& topic = context_.topic;
  const bool is_early =
      context_.now - topic.opening.at < context_.review_interval() && !topic.multicast.wants_history();
  if (is_early || !has_subscribers()) state_.owed_after = std::max(state_.owed_after, end);
  on_end(end);
}

// The writer's newest entries would be lost with its disk, so only replicas read them.
void ListFollower::request() {
  const TopicState& topic = context_.topic;
  if (!topic.replica() && !topic.multicast.started()) return;
  const auto voters = context_.replication.set.voters();
  std::vector<PeerId> sources{voters.begin(), voters.end()};
  if (!topic.replica() && sources.size() > 1) std::erase(sources, context_.writer());
  if (topic.history_server && topic.history_server->transfer)
    std::ranges::copy(topic.history_server->transfer->sources(), std::back_inserter(sources));
  std::erase(sources, context_.peer.self.id);
  if (state_.unanswered == 0 && is_behind() && std::ranges::count(sources, state_.ahead) > 0)
    sources = {state_.ahead};
  const bool has_entries =
      topic.replica() && !context_.replication.lost && position() < context_.kept().list.end;
  if (sources.empty() && !has_entries) return;
  if (const auto link = has_entries ? LinkId{} : context_.pick(sources, state_.turn++, state_.unanswered > 0))
    context_.send(*link, {wire::EndedVerb::read, position()});
  state_.due = context_.now + list_retry * (1 << std::min(state_.unanswered++ / 2, 5U));
}

void ListFollower::on_page(const PeerId& source, ListPosition after, std::vector<EndedEntry> entries) {
  if (after != position() || !state_.page.empty()) return;
  if (entries.empty()) {
    // Another replica may be ahead, unless its list was lost.
    if (state_.unanswered > 2 * wire::voters_max) state_.known_end = 0;
    if (is_behind()) return;
  }
  state_.unanswered = 0;
  state_.due = entries.empty() ? never : context_.now;
  entries.resize(std::min(entries.size(), 2 * context_.peer.config.streams.ended_at_once));
  state_.page = std::move(entries);
  state_.page_after = after;
  state_.source = source;
  state_.page_since = context_.now;
}

bool ListFollower::store_page() {
  if (context_.holder().is_listing()) return false;
  CatchUp& catch_up = *context_.replication.catch_up;
  std::vector<PeerId> sources{state_.source};
  std::ranges::copy(context_.replication.set.voters(), std::back_inserter(sources));
  std::erase(sources, context_.peer.self.id);
  std::vector<EndedEntry> entries;
  bool has_all = true;
  for (const EndedEntry& entry : state_.page) {
    if (entry.position <= context_.kept().list.copied) continue;
    entries.push_back(entry);
    const bool is_loading = context_.holder().add_ended(entry).is_loading;
    catch_up.want(context_.now, entry.tag, stream_of(entry), entry.last);
    if (!is_loading) catch_up.on_floor(context_.now, entry.tag, entry.floor);
    has_all = has_all && !is_loading && catch_up.has_all_of(sources, entry.tag, entry.last);
  }
  if (entries.empty()) return true;
  if (has_all) context_.holder().list(std::move(entries), *context_.replication.journal);
  return false;
}

bool ListFollower::has_received(const EndedEntry& entry) const {
  const StreamSet& streams = context_.topic.streams;
  if (entry.tag == context_.topic.multicast.own_tag()) return true;
  if (const auto index = streams.find(entry.tag)) return streams[*index].frontier() >= entry.last;
  const Tombstone* retired = streams.retired().find(entry.tag);
  return retired && retired->frontier >= entry.last;
}

// Each replica has the streams, and would advertise them if they were not listed. Repair then gets or judges
// them. It reads one stream from a store at a time, so a history request brings many at once.
void ListFollower::fetch(std::span<const EndedEntry> missed) {
  if (context_.now < state_.fetch_at) return;
  TopicState& topic = context_.topic;
  PeerContext& peer = context_.peer;
  state_.fetch_at =
      context_.now + std::clamp((context_.now - state_.page_since) / 2, list_retry / 10, 10 * list_retry);
  const auto link = context_.pick(context_.replication.set.voters(), state_.turn++, false);
  if (!link) return;
  const LinkInfo& replica = *peer.links.find(*link);
  state_.fetch_at += 2 * replica.rtt;
  std::array<std::byte, spans_part_bytes> buffer;
  SpanWriter spans{buffer};
  for (const EndedEntry& entry : missed) {
    topic.multicast.on(context_.now, replica,
                       wire::Have{topic.tag, SingleHaveEntry{entry.tag, entry.last, {}}.bytes()}, peer.fx);
    const auto index = topic.streams.find(entry.tag);
    if (entry.floor == Seq{} &&
        (!index || (!topic.streams[*index].named() && !topic.streams[*index].sparse())))
      static_cast<void>(spans.add({entry.publisher, entry.incarnation, {}, entry.last}));
  }
  const auto is_busy = [&](const LinkInfo& any) { return is_answer_arriving(peer.links, any.id); };
  if (missed.size() > 1 && !spans.empty() && std::ranges::none_of(peer.links.all(), is_busy))
    peer.fx.send(*link, Flow::control,
                 wire::PastRead{topic.tag, wire::missed_streams_reader, 0, spans.written(), {}});
}

bool ListFollower::receive_page() {
  TopicState& topic = context_.topic;
  std::vector<EndedEntry> missed;
  for (const EndedEntry& entry : state_.page) {
    if (entry.position <= context_.member_position()) continue;
    const bool is_owed = has_subscribers() && entry.position > state_.owed_after;
    if (is_owed && !has_received(entry)) missed.push_back(entry);
    if (!missed.empty()) continue;
    // The entries in between have expired.
    if (is_owed && entries_between(context_.member_position(), entry.position) != 1)
      topic.multicast.report_unproven(context_.now, LossCause::forgotten_streams, context_.peer.fx);
    topic.multicast.raise_mark({entry.position, std::max(topic.multicast.mark(), entry.incarnation.raw())});
    StreamRetirer{context_.peer}.retire_listed(context_.now, topic, entry);
  }
  if (missed.empty())
    topic.streams.retired().prune(context_.peer.config.streams.tombstones_kept, context_.now, Incarnation{});
  context_.state.gate.forget_retired(topic.streams);
  if (!missed.empty()) fetch(missed);
  return missed.empty();
}

void ListFollower::on_deadline() {
  if (state_.due > context_.now) return;
  state_.due = never;
  const bool is_replica = context_.topic.replica();
  if (!is_replica && !context_.topic.multicast.started()) state_.page.clear();
  // A member that has become a replica must store the earlier entries first.
  if (position() < state_.page_after) state_.page.clear();
  if (state_.page.empty()) return request();
  if ((is_replica && !store_page()) || !receive_page()) {
    state_.due =
        context_.now + std::clamp((context_.now - state_.page_since) / 4, list_step_least, list_retry);
    return;
  }
  state_.page = std::vector<EndedEntry>{};
  if (is_behind()) request();
  if (!is_replica) return;
  StreamLoader loader{context_};
  loader.unload();
  loader.sweep();
  context_.state.writing.due = context_.now;
}

}  // namespace boato
