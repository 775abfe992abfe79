// SPDX-License-Identifier: Apache-2.0
// Answers the requests for a replica's index by number. It always answers, so that a reader turns to the
// order channel at once if the index cannot help.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/wire/past_messages.hpp"

#include <cstddef>
#include <functional>

namespace boato {

class IndexServer {
 public:
  static constexpr std::uint64_t page_bytes_max = std::uint64_t{128} << 10;

  void on(LinkId from, const wire::IndexRead& request, const TopicId& channel, Effects& fx);
  static void decline(LinkId from, const wire::IndexRead& request, Effects& fx);
  void on_read(const ReadWish& wish, const ReadAnswer& answer,
               const std::function<bool(const PeerId&)>& was_voter, SlabPool& slabs, Effects& fx);

 private:
  std::size_t reads_ = 0;  // They wait for the store.
};

}  // namespace boato
