// SPDX-License-Identifier: Apache-2.0
// Verifies the signatures of batches, and cuts slices that carry the signature of their batch. Both jobs use
// one hash tree, which is large and therefore allocated only in topics with divisible batches.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/stream/divider.hpp"

#include <memory>
#include <optional>

namespace boato {

class BatchSignatures {
 public:
  explicit BatchSignatures(const MulticastContext& context) : context_{context} {}

  // An unsigned batch is valid only in an unsigned topic.
  [[nodiscard]] bool verify(const wire::BatchView& batch, Effects& fx);
  // Parses a cached batch that is about to be sent to another member, and verifies it unless that was done.
  // Null: the batch must not be sent.
  [[nodiscard]] std::optional<wire::BatchView> parse_verified(const CachedBatch& cached, Effects& fx);

  // These events as a batch of their own, or `bytes` if they are the whole batch. The slices of one batch are
  // requested in rising order. A series of calls ends with finish_slicing().
  [[nodiscard]] EventRef slice(const wire::BatchView& batch, const EventRef& bytes, SeqRange events);
  // Releases the slab that the slices of one series share.
  void finish_slicing();

 private:
  [[nodiscard]] Divider& divider();

  const MulticastContext& context_;
  std::unique_ptr<Divider> divider_;
  const std::byte* loaded_ = nullptr;  // Identifies the batch that the divider is ready to cut.
};

}  // namespace boato
