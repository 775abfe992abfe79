// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/number_server.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/order/merged_runs.hpp"
#include "overlay/stream/have_codec.hpp"

#include <array>

namespace boato {
namespace {

constexpr std::size_t polled_runs_max = 512, polled_frontiers_bytes_max = 4096;

// Appends the runs of the cached announcements that follow `after` without a hole. Returns the last
// announcement.
Seq read_cached_runs(const EventCache& cache, TopicSlot slot, StreamIndex stream, Seq after,
                     std::vector<NumberedRun>& runs) {
  cache.each(slot, stream, {next(after), Seq{UINT64_MAX}}, [&](const CachedBatch& cached) {
    if (cached.first > next(after) || runs.size() >= polled_runs_max) return false;
    wire::EventCursor events{wire::view_of(cached.bytes.bytes()).events};
    for (wire::EventView event; events.next(event);) {
      if (!well_formed_runs(event.payload)) return false;
      RunReader reader{event.payload};
      for (NumberedRun run; reader.next(run);) runs.push_back(run);
    }
    after = std::max(after, cached.last);
    return true;
  });
  return after;
}

}  // namespace

void NumberServer::on(const LinkInfo& from, const wire::NumbersAsk& ask) {
  if (ask.frontiers.size() > polled_frontiers_bytes_max || !well_formed_have(ask.frontiers))
    return peer_.reject_malformed(from);
  TopicState* topic = topics_.edit(ask.topic);
  if (!topic || !topic->voter() || !topic->members().find(from.peer))
    return peer_.drop_unknown_topic(from, ask.topic);
  topic->ordering->waiting_polls[from.id] = {{ask.generation, ask.number},
                                             {ask.frontiers.begin(), ask.frontiers.end()}};
  answer_waiting(*topic);
}

void NumberServer::answer_waiting(TopicState& topic) {
  const StartMark newest{topic.channel().multicast.mark_generation(), topic.channel().multicast.mark()};
  std::erase_if(topic.ordering->waiting_polls, [&](const auto& entry) {
    const LinkInfo* link = peer_.links.find(entry.first);
    if (link && newest < entry.second.awaited) return false;
    if (link) answer(*link, topic, entry.second.frontiers);
    return true;
  });
}

// The member fetches by ordinary repair what the answer does not cover.
void NumberServer::answer(const LinkInfo& to, TopicState& topic, Bytes frontiers) {
  std::map<StreamTag, Seq> known;
  HaveReader reader{frontiers};
  for (HaveEntry entry; reader.next(entry);) known[entry.tag] = entry.upto;

  TopicState& channel = topic.channel();
  std::array<std::byte, polled_frontiers_bytes_max> covered_buffer, rest_buffer;
  HaveWriter covered{covered_buffer}, rest{rest_buffer};
  std::vector<NumberedRun> runs;
  channel.streams.each([&](StreamIndex index, const Stream& stream) {
    const Seq after = known[stream.tag()];
    if (after >= stream.highest() || channel.multicast.streams_beyond_mark().contains(stream.tag())) return;
    const SeqRange read{next(after), read_cached_runs(peer_.cache, channel.slot, index, after, runs)};
    if (read.last == after || !covered.add(stream.tag(), {}, std::span{&read, 1}) ||
        read.last < stream.highest())
      static_cast<void>(rest.add(stream));
  });
  const auto body = merge_runs(std::move(runs), peer_.stream_tag(topic.id, {to.peer, to.incarnation}));
  peer_.fx.send(to.id, Flow::control,
                wire::Numbers{topic.tag, channel.multicast.mark_generation(), channel.multicast.mark(),
                              covered.written()},
                body.empty() ? EventRef{} : peer_.slabs.copy(body));
  if (!rest.empty()) peer_.fx.send(to.id, Flow::control, wire::Have{channel.tag, rest.written()});
}

}  // namespace boato
