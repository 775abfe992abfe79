// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/endorsements.hpp"

#include "overlay/link/sodium.hpp"
#include "overlay/membership/checkpoint_seal.hpp"

namespace boato {

Digest endorsed_digest(Bytes part) { return fast_crypto().hash(personal("boato/1 part"), std::array{part}); }

void Endorsements::add(const TopicRecord& topic, const PeerId& publisher, std::uint64_t number,
                       Bytes digests) {
  if (!topic.had(publisher)) return;
  ByteReader in{digests};
  for (Digest digest; in.left() >= digest.raw.size();) {
    in.array(digest.raw);
    numbers_[{digest, publisher}] = number;
  }
}

bool Endorsements::admit(const TopicRecord& topic, const PeerId& writer, Bytes part) const {
  if (!is_sealed(topic)) return true;
  if (!topic.had(writer)) return false;
  const Digest digest = endorsed_digest(part);
  for (auto at = numbers_.lower_bound({digest, PeerId{}}); at != numbers_.end() && at->first.first == digest;
       ++at)
    if (at->first.second != writer) return true;
  return false;
}

void Endorsements::forget_before(std::uint64_t number) {
  std::erase_if(numbers_, [&](const auto& entry) { return entry.second < number; });
}

}  // namespace boato
