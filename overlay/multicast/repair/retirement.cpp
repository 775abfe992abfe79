// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/retirement.hpp"

#include "overlay/stream/have_codec.hpp"
#include "overlay/wire/records.hpp"

#include <array>

namespace boato {

bool publisher_is_present(const Roster& roster, const LinkTable& links, const StreamKey& stream) {
  const MemberRecord* member = roster.find(stream.publisher);
  const LinkInfo* link = links.find(stream.publisher);
  return (member && member->incarnation == stream.incarnation) ||
         (link && link->incarnation == stream.incarnation);
}

bool publisher_may_send(const Roster& roster, const LinkTable& links, const StreamKey& stream) {
  const MemberRecord* member = roster.find(stream.publisher);
  const LinkInfo* link = links.find(stream.publisher);
  return publisher_is_present(roster, links, stream) || ((member ? member->flags
                                                          : link ? link->flags
                                                                 : 0) &
                                                         wire::flag_outbox) != 0;
}

bool send_retired(const LinkInfo& to, TopicTag topic, std::span<const Tombstone> tombstones, Effects& fx) {
  if ((to.flags & wire::flag_lifecycle) == 0) return false;
  std::array<std::byte, std::size_t{16} << 10> room;
  while (!tombstones.empty()) {
    HaveWriter writer{room};
    while (!tombstones.empty() && writer.add(tombstones.front().tag, tombstones.front().frontier, {}))
      tombstones = tombstones.subspan(1);
    fx.send(to.id, Flow::control, wire::Retired{topic, writer.written()});
  }
  return true;
}

void send_no_room(const LinkTable& links, TopicTag topic, const wire::BatchView& batch,
                  wire::StreamLimit limit, std::size_t streams, Effects& fx) {
  const LinkInfo* link = links.find(batch.publisher);
  if (link && link->incarnation == batch.incarnation && (link->flags & wire::flag_lifecycle) != 0)
    fx.send(link->id, Flow::control, wire::NoRoom{topic, batch.last(), limit, streams});
}

}  // namespace boato
