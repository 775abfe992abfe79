// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/inspect/tight_limits.hpp"

#include "overlay/core/base/topic_table.hpp"
#include "overlay/core/replicas/voter_releases.hpp"
#include "overlay/past/numbered_reader.hpp"
#include "overlay/past/reading.hpp"
#include "overlay/sequencer/order_voter.hpp"

namespace boato {
namespace {

void check_topic_limits(const PeerContext& peer, const TopicState& topic, TightLimits& limits) {
  const CoreConfig& config = peer.config;
  // A full stream set retires the streams of publishers that have ended.
  limits.check("running publishers (limits.streams_max)",
               std::min(topic.streams.size(), topic.members().size()), config.streams.streams_max,
               topic.name);
  limits.check("history readers", std::max(topic.readers.plain().size(), topic.readers.numbered().size()),
               config.past.readers_max, topic.name);
  if (!topic.replica()) return;
  limits.check("streams with retained events", topic.replication->holder->kept().size(),
               config.replication.holder.streams_max, topic.name);
  if (const ListSummary& list = topic.replication->holder->kept().list; list.first > 0 && !topic.ordering)
    limits.check("streams that a history subscription can read", entries_between(list.first, list.end),
                 config.past.streams_max, topic.name);
  if (const OrderVoter* voter = topic.voter(); voter && voter->log().crowded())
    limits.check("streams in the log of the voters", voter->log().streams(), ordered_streams_max(peer, topic),
                 topic.name);
  if (topic.history_server)
    limits.check("durable subscriptions", topic.history_server->cursors.size(), config.past.cursors_max,
                 topic.name);
}

void check_directory_limits(const PeerContext& peer, TightLimits& limits) {
  const DirectoryConfig& config = peer.config.directory;
  std::size_t own = 0, size = 0;
  peer.directory.each_with_removed([&](const TopicRecord& record) {
    own += record.creator == peer.self.id ? 1U : 0U;
    size += record.counted;
  });
  limits.check("present and removed topics", peer.directory.size(), config.records_max);
  limits.check("present and removed topics of one creator", own, config.per_creator_max);
  limits.check("bytes of topic records", size, config.records_bytes_max);
}

}  // namespace

TightLimits find_tight_limits(const PeerContext& peer, const TopicTable& topics) {
  const CoreConfig& config = peer.config;
  TightLimits limits;
  limits.check("open topics (limits.topics_max)", topics.count(), config.topics_max);
  limits.check("access rules", peer.access.rules().size(), config.access.rules_max);
  const std::size_t storing = peer.nodes.storage_nodes();
  limits.check("registered nodes", std::max(storing, peer.nodes.present() - storing), config.fleet.nodes_max);
  std::size_t guests = 0;
  for (const auto& neighbour : peer.membership.active())
    if (const LinkInfo* link = peer.links.find(neighbour.link);
        link && neighbour.attached && !link->leads_to_leaf())
      ++guests;
  limits.check("guests", guests, config.membership.attached_max);
  check_directory_limits(peer, limits);
  for (const auto& topic : topics.all())
    if (!topic->is_channel()) check_topic_limits(peer, *topic, limits);
  return limits;
}

}  // namespace boato
