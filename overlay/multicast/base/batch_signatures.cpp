// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/base/batch_signatures.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"

namespace boato {

bool BatchSignatures::verify(const wire::BatchView& batch, Effects& fx) {
  if (batch.is_unsigned()) return wire::suits(batch, context_.signing);
  if (BOATO_MUTANT(mutant::signatures_not_checked)) return true;
  const Crypto& crypto = *context_.self.crypto;
  loaded_ = nullptr;  // Verification may overwrite the hash tree.
  bool computed = true;
  const bool valid =
      batch.kind == wire::BatchKind::flat
          ? wire::signature_holds(crypto, context_.self.network, context_.id, batch)
          : divider().signature_holds(crypto, context_.self.network, context_.id, batch, computed);
  if (computed) fx.count(Counter::signatures_checked);
  return valid;
}

std::optional<wire::BatchView> BatchSignatures::parse_verified(const CachedBatch& cached, Effects& fx) {
  const auto batch = parse_in(context_, cached.bytes);
  if (!batch || (cached.trust == Trust::attested && !verify(*batch, fx))) return std::nullopt;
  return *batch;
}

EventRef BatchSignatures::slice(const wire::BatchView& batch, const EventRef& bytes, SeqRange events) {
  if (events.count() >= batch.count) return bytes;
  if (loaded_ != bytes.bytes().data()) divider().begin(*context_.self.crypto, batch);
  loaded_ = bytes.bytes().data();
  return divider().cut(context_.slabs, events);
}

void BatchSignatures::finish_slicing() {
  loaded_ = nullptr;
  if (divider_) divider_->end();
}

Divider& BatchSignatures::divider() {
  if (!divider_) divider_ = std::make_unique<Divider>();
  return *divider_;
}

}  // namespace boato
