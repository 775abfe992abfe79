// SPDX-License-Identifier: Apache-2.0
// How far members say that a stream goes. One member's word is a reason to ask for events. A gap needs a
// second member, or a witness that can know: a signed batch, the publisher, or a replica.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <cstdint>

namespace boato {

class Hearsay {
 public:
  void prove(Seq upto) { confirmed_ = std::max(confirmed_, upto); }
  // `witness` is the member's place on the ring.
  void claim(std::uint64_t witness, Seq upto) {
    if (witness != witness_) prove(std::min(upto, highest_));
    if (upto <= highest_) return;
    highest_ = upto;
    witness_ = witness;
  }
  [[nodiscard]] bool repeats(std::uint64_t witness, Seq upto) const {
    return witness == witness_ && upto <= highest_;
  }
  [[nodiscard]] Seq confirmed() const { return confirmed_; }

 private:
  Seq confirmed_, highest_;
  std::uint64_t witness_ = 0;  // of highest_
};

}  // namespace boato
