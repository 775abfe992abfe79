// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/streams/stream_refusals.hpp"

#include "overlay/base/text.hpp"
#include "overlay/core/base/topic_state.hpp"

#include <algorithm>
#include <functional>
#include <string>

namespace boato {
namespace {

// How many refusals rule out a receipt. It is 0 if the refusal of this peer does not matter.
std::size_t refusals_needed(const TopicState& topic, const LinkInfo& from) {
  if (topic.replication) {
    const wire::ReplicaSet& set = topic.replication->set;
    return set.has(from.peer) ? set.size() - set.quorum() + 1 : 0;
  }
  if (topic.role.outside()) return topic.multicast.caster().entry() == from.id ? 1 : 0;
  const Roster& roster = topic.members();
  if (!roster.find(from.peer) || roster.receivers().empty()) return 0;
  return roster.receivers().size() - (topic.multicast.receiving() ? 1U : 0U);
}

std::string limit_name(wire::StreamLimit limit) {
  switch (limit) {
    case wire::StreamLimit::member: return "limits.streams_max";
    case wire::StreamLimit::replica: return "the limit of streams with stored events";
    case wire::StreamLimit::sequencer: return "the limit of streams in an ordered or uniform topic";
    case wire::StreamLimit::disk: break;
  }
  return "a stream limit";
}

}  // namespace

void StreamRefusals::on(const LinkInfo& from, const wire::NoRoom& message) {
  TopicState* topic = topics_.edit(message.topic);
  if (!topic) return peer_.drop_unknown_topic(from, message.topic);
  if (message.limit == wire::StreamLimit::disk) {
    if (topic->replication && topic->replication->set.has(from.peer))
      topic->replication->full.insert(from.peer);
    return;
  }
  const std::size_t needed = refusals_needed(*topic, from);
  if (needed == 0 || message.last > topic->own_stream.last()) return;

  topic->own_stream.add_refusal(from.peer, message.last);
  const auto refused = topic->own_stream.refused_by(needed);
  if (!refused) return;
  peer_.fx.tell({TopicNotice::Kind::no_room, topic->tag, from.peer, refused->raw(),
                 "peer " + peer_.nodes.name_of(from.peer) + " has no room for another publisher in " +
                     topic->name + ": it tracks " + std::to_string(message.streams) + " streams (" +
                     limit_name(message.limit) + ")"});
}

}  // namespace boato
