// SPDX-License-Identifier: Apache-2.0
// Decides which parts of a checkpoint a reader may use. A part has only its writer's signature. In a sealed
// topic it therefore counts only if another replica has published its digest earlier in the log.
#pragma once

#include "overlay/membership/topic_record.hpp"

#include <map>
#include <string_view>

namespace boato {

// The payload of such an event is a list of digests.
inline constexpr std::string_view endorsement_type = "application/vnd.boato.endorsement.1";

[[nodiscard]] Digest endorsed_digest(Bytes part);

class Endorsements {
 public:
  void add(const TopicRecord& topic, const PeerId& publisher, std::uint64_t number, Bytes digests);
  [[nodiscard]] bool admit(const TopicRecord& topic, const PeerId& writer, Bytes part) const;
  void forget_before(std::uint64_t number);

 private:
  std::map<std::pair<Digest, PeerId>, std::uint64_t> numbers_;
};

}  // namespace boato
