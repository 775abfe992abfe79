// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/event_causes.hpp"

#include "node/engine/delivery/shared_batch.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/causes.hpp"

namespace boato {

std::vector<EventCause> causes(const Event& event) {
  const SharedBatch* batch = EventAccess::batch(event);
  wire::EventExt ext;
  if (!batch || !wire::decode_ext(batch->view(EventAccess::index(event)).ext, ext)) return {};
  std::vector<EventCause> out;
  wire::CausesReader reader{ext.causes};
  for (wire::Cause cause; reader.next(cause);) out.push_back({cause.stream.raw(), cause.seq.raw()});
  return out;
}

}  // namespace boato
