// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/batch_chain.hpp"

#include "overlay/wire/cursor.hpp"
#include "overlay/wire/packer.hpp"

#include <algorithm>
#include <map>
#include <ranges>

namespace boato::wire {

namespace {

constexpr std::uint64_t ext_chain_link = 10;

Bytes chain_link_of(const BatchView& batch) {
  EventView first;
  if (!EventCursor{batch.events}.next(first)) return {};
  Cursor in{first.ext};
  std::uint32_t elements = 0;
  if (!in.array(elements)) return {};
  for (std::uint64_t id = 0; elements >= 2 && in.uint(id); elements -= 2) {
    if (Bytes link; id == ext_chain_link) return in.bin(link) ? link : Bytes{};
    if (!in.skip(1)) break;
  }
  return {};
}

}  // namespace

ChainLink link_to(const Crypto& crypto, Bytes batch) {
  const Digest hash = crypto.hash(personal("boato/1 chain"), std::span{&batch, 1});
  ChainLink link;
  std::ranges::copy(view(hash).first(link.size()), link.begin());
  return link;
}

BatchBuilder with_link(const BatchBuilder& batch, const ChainLink& previous, SlabRest& room) {
  EventView first;
  BOATO_CHECK(EventCursor{batch.events()}.next(first));
  Cursor in{first.ext};
  std::uint32_t elements = 0;
  const std::string_view others = in.array(elements) ? text(in.rest()) : "";

  std::array<std::byte, chained_bytes_max> ext;
  Packer out{ext};
  out.array(elements + 2);
  out.write(others.data(), others.size());
  out.uint(ext_chain_link);
  out.bin(previous);
  BOATO_CHECK(!out.overflow());
  auto [slab, begin] = room.take(batch.size() + out.used());
  return batch.with_ext(Bytes{ext}.first(out.used()), std::move(slab), begin);
}

std::vector<Bytes> split_batches(Bytes joined) {
  std::vector<Bytes> batches;
  while (!joined.empty()) {
    const auto header = parse_header(joined);
    if (!header) return {};
    std::size_t size = joined.size() - header->events.size();
    EventCursor events{header->events};
    for (std::uint16_t i = 0; i < header->count; ++i) {
      EventView event;
      if (!events.next(event)) return {};
      size += BatchBuilder::event_bytes(event);
    }
    batches.push_back(joined.first(size));
    joined = joined.subspan(size);
  }
  return batches;
}

std::vector<BatchView> chain_heads(const Crypto& crypto, std::span<const Bytes> batches) {
  struct Successor {
    Seq first;
    Bytes link;
  };
  std::map<std::pair<PeerId, Incarnation>, Successor> successors;
  std::vector<BatchView> heads;
  for (const Bytes bytes : batches | std::views::reverse) {
    const BatchView batch = view_of(bytes);
    if (batch.is_unsigned()) continue;  // Anybody could have written its link.
    Successor& successor = successors[{batch.publisher, batch.incarnation}];
    if (successor.link.empty() || successor.first != next(batch.last()) ||
        !std::ranges::equal(successor.link, link_to(crypto, bytes)))
      heads.push_back(batch);
    successor = {batch.first, chain_link_of(batch)};
  }
  return heads;
}

}  // namespace boato::wire
