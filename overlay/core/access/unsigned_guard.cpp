// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/unsigned_guard.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/wire/contract.hpp"

namespace boato {

bool admit_signing(PeerContext& peer, const TopicState& topic, Bytes batch) {
  if (!wire::is_unsigned(batch) || wire::is_unsigned(topic.contract())) return true;
  const auto header = wire::parse_header(batch);
  if (!header) return true;  // The caller rejects it as malformed.
  peer.fx.drop(DropReason::unsigned_event, topic.tag, header->publisher, header->count);
  return false;
}

}  // namespace boato
