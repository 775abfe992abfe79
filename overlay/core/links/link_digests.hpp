// SPDX-License-Identifier: Apache-2.0
// Collects the routine frames of all topics in one digest for each link.
//
// At low rates, a packet and the wake-up of its receiver cost more than the frames in it. A frame that was
// sent with Effects::send_within therefore waits until the link sends something else, or its time is over.
// The frames keep their encoding and their order, so the other end needs no support for digests.
#pragma once

#include "overlay/effects/effects.hpp"

#include <cstddef>
#include <map>
#include <vector>

namespace boato {

class LinkDigests {
 public:
  // A digest of this size fills a packet, so a longer wait would save nothing.
  static constexpr std::size_t bytes_max = 1200;

  // Takes the frames that can wait out of `fx`, and adds the digests of the links that send anyway.
  void collect(Time now, Effects& fx);
  // Events may have been lost with the link, so all other digests leave at once.
  void on_link_down(LinkId link, Effects& fx);
  void on_deadline(Time now, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return next_; }

 private:
  struct Digest {
    struct Frame {
      Flow flow{};
      std::size_t size = 0;
    };
    std::vector<Frame> frames;
    std::vector<std::byte> envelopes;
    Time due = never;
  };

  // Puts the chosen digests in front of the frames that `fx` has already.
  template <class Choose>
  void release(Effects& fx, const Choose& is_chosen);

  std::map<LinkId, Digest> digests_;
  std::vector<LinkId> sending_;
  Time next_ = never;
};

}  // namespace boato
