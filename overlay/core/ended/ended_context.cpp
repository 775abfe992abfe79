// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/ended/ended_context.hpp"

#include "overlay/base/bytes.hpp"

namespace boato {

std::optional<LinkId> EndedContext::pick(std::span<const PeerId> candidates, unsigned turn,
                                         bool dials) const {
  if (candidates.empty()) return std::nullopt;
  std::optional<LinkId> picked;
  for (std::size_t i = 0; i < candidates.size() && !picked; ++i)
    if (const LinkInfo* link = peer.links.find(candidates[(turn + i) % candidates.size()]);
        link && (link->flags & wire::flag_indexes) != 0)
      picked = link->id;
  if (const PeerId& next = candidates[turn % candidates.size()];
      (dials || !picked) && next != peer.self.id && !peer.links.find(next))
    if (const auto addresses = peer.addresses_of(topic, next); !addresses.empty())
      peer.fx.dial({next, addresses});
  return picked;
}

void EndedContext::send(LinkId to, const EndedMessage& message) const {
  std::vector<std::byte> tags(8 * message.tags.size()), entries;
  for (std::size_t i = 0; i < message.tags.size(); ++i) put_be(tags.data() + 8 * i, message.tags[i].raw());
  for (const EndedEntry& entry : message.entries) {
    append_varint(entry.position, entries);
    const Bytes publisher = view(entry.publisher);
    entries.insert(entries.end(), publisher.begin(), publisher.end());
    for (const std::uint64_t number :
         {entry.incarnation.raw(), entry.last.raw(), std::min(entry.floor, entry.last).raw()})
      append_varint(number, entries);
  }
  const ListPosition end = topic.replica() && !replication.lost ? kept().list.end : 0;
  peer.fx.send(to, message.entries.empty() ? Flow::control : Flow::repair,
               wire::Ended{topic.tag, message.verb, message.position, end, topic.streams.retired().horizon(),
                           tags, entries});
}

std::optional<EndedMessage> EndedContext::parse(const wire::Ended& message) const {
  if (message.tags.size() % 8 != 0 || message.tags.size() > 8 * list_page_entries ||
      message.position > list_position_max)
    return std::nullopt;
  EndedMessage parsed{message.verb, message.position};
  for (std::size_t at = 0; at < message.tags.size(); at += 8)
    parsed.tags.emplace_back(get_be<std::uint64_t>(message.tags.data() + at));
  ListPosition previous = message.position;
  for (ByteReader in{message.entries}; in.left() > 0;) {
    EndedEntry& entry = parsed.entries.emplace_back();
    entry.position = in.varint();
    in.array(entry.publisher.raw);
    entry.incarnation = Incarnation{in.varint()};
    entry.last = Seq{in.varint()};
    entry.floor = Seq{in.varint()};
    entry.tag = peer.stream_tag(topic.id, stream_of(entry));
    const bool rises = std::exchange(previous, entry.position) < entry.position;
    if (!in.ok() || parsed.entries.size() > list_page_entries || entry.last == Seq{} ||
        entry.floor > entry.last ||
        (entry.position | entry.incarnation.raw() | entry.last.raw()) > list_position_max ||
        (message.verb == wire::EndedVerb::page && !rises))
      return std::nullopt;
  }
  return parsed;
}

void EndedContext::read(EndedQuery query, LinkId requester) const {
  ReadWish wish{requester, topic.tag, topic.id};
  wish.ended = std::move(query);
  peer.fx.read(std::move(wish));
}

}  // namespace boato
