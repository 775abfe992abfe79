// SPDX-License-Identifier: Apache-2.0
// A neighbour of an earlier run. Another overlay may use its address by now, so it is dialled by its id.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/strong.hpp"

namespace boato {

struct RememberedPeer {
  PeerId id;  // Zero if release 0.4.0 or an earlier one has stored the address.
  Address address;
  bool operator==(const RememberedPeer&) const = default;
};

}  // namespace boato
