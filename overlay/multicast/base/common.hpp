// SPDX-License-Identifier: Apache-2.0
// Small stateless helpers that several classes of the multicast share.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/stream/have_codec.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <span>

namespace boato {

[[nodiscard]] constexpr Seq seq_before(Seq seq) { return Seq{seq.raw() - 1}; }

[[nodiscard]] inline StreamTag stream_tag_in(const MulticastContext& context, const StreamKey& key) {
  return wire::stream_tag(*context.self.crypto, context.id, key.publisher, key.incarnation);
}

[[nodiscard]] inline Result<wire::BatchView, Errc> parse_in(const MulticastContext& context,
                                                            const EventRef& bytes) {
  return wire::parse_batch(bytes.bytes(), context.config.payload_max);
}

// Whether this member is sent only the events of the stream that match its filter. The Voucher finds what is
// missing of such a stream, and the Puller of any other. A replica must get every event, so it always pulls.
[[nodiscard]] inline bool receives_subset(const MulticastContext& context, StreamIndex stream) {
  return context.streams[stream].sparse() && context.kept == nullptr;
}

// The lowest cached number in [from, upto], or `upto` + 1 if there is none.
[[nodiscard]] inline Seq first_cached(const MulticastContext& context, StreamIndex stream, Seq upto,
                                      Seq from = Seq{1}) {
  Seq first = next(upto);
  if (upto < from) return first;
  context.cache.each(context.slot, stream, {from, upto}, [&](const CachedBatch& cached) {
    first = std::max(cached.first, from);
    return false;
  });
  return first;
}

// A link to a random replica. The topic must have replicas.
[[nodiscard]] inline std::optional<LinkId> random_replica_link(const MulticastContext& context, Rng& rng) {
  std::optional<LinkId> chosen;
  std::uint64_t candidates = 0;
  for (const PeerId& peer : context.replicas->voters())
    if (const LinkInfo* link = context.links.find(peer); link && rng.below(++candidates) == 0)
      chosen = link->id;
  return chosen;
}

// Closes the link that a malformed message came from.
inline void refuse_malformed(const MulticastContext& context, const LinkInfo& from, Effects& fx) {
  fx.refuse(DropReason::malformed, from.id, from.peer, context.tag);
}

inline void drop_at_hop_limit(const MulticastContext& context, const LinkInfo& from, Effects& fx) {
  fx.count(Counter::hops_exceeded);
  fx.drop(DropReason::hops, context.tag, from.peer);
}

// The encoding of a stream list (have_codec.hpp) with exactly one entry.
class SingleHaveEntry {
 public:
  SingleHaveEntry(StreamTag tag, Seq upto, std::span<const SeqRange> runs) {
    HaveWriter writer{buffer_};
    static_cast<void>(writer.add(tag, upto, runs));  // The buffer holds the largest entry.
    size_ = writer.written().size();
  }
  [[nodiscard]] Bytes bytes() const { return Bytes{buffer_}.first(size_); }

 private:
  std::array<std::byte, have_entry_bytes_max> buffer_;
  std::size_t size_ = 0;
};

}  // namespace boato
