// SPDX-License-Identifier: Apache-2.0
// Tells whether some grant covers only some names of a domain or prefix topic. It remembers each answer, and
// then reads only the grants that have changed.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class PartialReaders {
 public:
  explicit PartialReaders(const PeerContext& peer) : peer_{peer} {}

  // A leaf does not know all grants, so it assumes that there is one.
  [[nodiscard]] bool exist(std::string_view carrier);

 private:
  struct Answer {
    std::vector<std::string> names;  // the carrier, and its topics
    std::uint64_t revision = 0;      // of the access table
    std::optional<PeerId> reader;
  };

  [[nodiscard]] bool reads_part(const PeerId& subject, const std::vector<std::string>& names) const;

  const PeerContext& peer_;
  std::map<std::string, Answer, std::less<>> answers_;
};

}  // namespace boato
