// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "overlay/base/slab.hpp"

namespace boato {

// A frame as the link or the simulator hands it over.
struct Frame {
  Bytes bytes;    // the envelope, and the body behind it unless `body` holds it
  EventRef body;  // shared memory of the body, or of the whole frame if `whole`; empty: the body lies only in
                  // `bytes`
  bool whole = false;  // `body` covers all of `bytes`, envelope included
};

}  // namespace boato
