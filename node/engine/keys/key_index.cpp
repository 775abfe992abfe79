// SPDX-License-Identifier: Apache-2.0
#include "node/engine/keys/key_index.hpp"

#include "overlay/link/sodium.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <array>

namespace boato {

KeyIndex::KeyHash KeyIndex::hash_of(Bytes key) {
  const Digest digest = fast_crypto().hash(personal("boato/1 key"), std::array{key});
  return {get_be<std::uint64_t>(view(digest).data()), get_be<std::uint64_t>(view(digest).data() + 8)};
}

void KeyIndex::on_events(const TopicRecord& topic, const Delivery& delivery) {
  // A later generation has assigned these numbers again.
  if (delivery.number <= position_) *this = {};
  if (delivery.number != position_ + 1) missing_upto_ = delivery.number - 1;
  position_ = delivery.number + delivery.count - 1;

  const wire::BatchView batch = wire::view_of(delivery.batch.bytes());
  const StreamKey& stream =
      streams_.insert_or_assign({batch.publisher, batch.incarnation}, position_).first->first;
  wire::EventCursor events{batch.events};
  wire::EventView event;
  for (std::uint64_t i = 0, number = delivery.number; number <= position_ && events.next(event); ++i) {
    if (i < delivery.index) continue;
    add(topic, event, {number, number, &stream, Seq{batch.first.raw() + i}});
    ++number;
  }
}

void KeyIndex::on_gap(const GapNotice& gap) {
  position_ = std::max(position_, gap.last.raw());
  if (gap.reason != GapReason::repeated) missing_upto_ = position_;
}

void KeyIndex::add(const TopicRecord& topic, const wire::EventView& event, const Location& location) {
  wire::EventExt ext;
  if (!wire::decode_ext(event.ext, ext)) return;
  if ((event.flags & wire::event_for_some) == 0) {
    locations_[hash_of(ext.key)] = location;
  } else if (ext.content_type == endorsement_type) {
    endorsements_.add(topic, location.stream->publisher, location.number, event.payload);
  } else if (ext.content_type == compacted_part_type &&
             endorsements_.admit(topic, location.stream->publisher, event.payload)) {
    if (const auto part = CompactedPart::decode(event.payload)) add_survivors(*part, location);
  }
  if (ext.keep_from > floor_ && ext.keep_from <= location.number) release(*location.stream, ext.keep_from);
}

void KeyIndex::release(const StreamKey& writer, std::uint64_t keep_from) {
  floor_ = keep_from;
  if (copied_upto_[writer] < keep_from - 1)
    missing_upto_ = std::max(missing_upto_, keep_from - 1);
  else if (keep_from > missing_upto_)
    missing_upto_ = 0;
  std::erase_if(locations_, [&](const auto& entry) { return entry.second.number < keep_from; });
  std::erase_if(streams_, [&](const auto& entry) { return entry.second < keep_from; });
  std::erase_if(copied_upto_, [&](const auto& entry) { return !streams_.contains(entry.first); });
  endorsements_.forget_before(keep_from);
}

void KeyIndex::add_survivors(const CompactedPart& part, Location location) {
  if (std::uint64_t& upto = copied_upto_[*location.stream]; part.after == 0 || part.after == upto)
    upto = part.upto;
  for (const CompactedPart::Survivor& survivor : part.survivors) {
    wire::EventView event;
    wire::EventExt ext;
    if (survivor.number >= location.number || !wire::EventCursor{survivor.event}.next(event) ||
        !wire::decode_ext(event.ext, ext))
      continue;
    location.revision = survivor.number;
    if (Location& known = locations_[hash_of(ext.key)]; known.revision <= survivor.number) known = location;
  }
}

const KeyIndex::Location* KeyIndex::find(Bytes key) const {
  const auto found = locations_.find(hash_of(key));
  return found == locations_.end() ? nullptr : &found->second;
}

std::optional<CompactedPart::Survivor> KeyIndex::extract(const Location& location, Bytes batch) {
  const auto parsed = wire::parse_batch(batch, wire::payload_bytes_limit);
  if (!parsed || StreamKey{parsed->publisher, parsed->incarnation} != *location.stream ||
      !SeqRange{parsed->first, parsed->last()}.holds(location.seq))
    return std::nullopt;
  Bytes rest = parsed->events;
  for (Seq seq = parsed->first; seq < location.seq; seq = next(seq))
    rest = rest.subspan(wire::event_bytes(rest));
  if (location.revision == location.number)
    return CompactedPart::Survivor{location.revision,
                                   {parsed->publisher, parsed->incarnation.raw(), location.seq.raw()},
                                   rest.first(wire::event_bytes(rest))};
  wire::EventView event;
  const auto part = wire::EventCursor{rest}.next(event) ? CompactedPart::decode(event.payload) : std::nullopt;
  if (!part) return std::nullopt;
  const auto found = std::ranges::find(part->survivors, location.revision, &CompactedPart::Survivor::number);
  return found == part->survivors.end() ? std::nullopt : std::optional{*found};
}

}  // namespace boato
