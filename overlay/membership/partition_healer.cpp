// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/partition_healer.hpp"

#include "overlay/membership/mutants.hpp"

#include <algorithm>
#include <utility>

namespace boato {

void PartitionHealer::start(Time now) {
  frequent_until_ = std::max(frequent_until_, now + context_.config.young);
  next_probe_ = now + context_.rng().jitter(context_.config.heal_every);
}

void PartitionHealer::on_peer_lost(Time now, const PeerId& peer) {
  frequent_until_ = std::max(frequent_until_, now + context_.config.heal_lively);
  if (!context_.self.is_leaf()) next_probe_ = std::min(next_probe_, now + context_.config.heal_every);
  passive_.mark_lost(now, peer);
}

void PartitionHealer::on_discovered(Time now, const wire::PeerSample& sample, Effects& fx) {
  if (sample.id == context_.self.id || active_.find(sample.id)) return;
  const bool known = passive_.known().find(sample.id) || context_.links.find(sample.id);
  passive_.learn(now, sample);
  if (finder_.expected_degree() < active_.minimum()) {
    if (!finder_.in_cooldown(now, sample.id))
      finder_.request(now, sample.id, sample.addresses, wire::Want::normal, fx);
  } else if (!known && now >= next_discovery_probe_) {
    // An unknown peer on the local segment may belong to another component.
    next_discovery_probe_ = now + context_.config.heal_every;
    finder_.request(now, sample.id, sample.addresses, wire::Want::heal, fx);
  }
}

void PartitionHealer::on_healed(Time now, const LinkInfo& link, Effects& fx) {
  if (healed_within(now, context_.config.heal_splice_every)) return;
  last_healed_ = now;
  splicer_.begin(now, sample_of(link), /*answer_owed=*/false, fx);
}

void PartitionHealer::on_deadline(Time now, Effects& fx) {
  if (now < next_probe_) return;
  if (!BOATO_MUTANT(mutant::partitions_never_probed)) probe(now, fx);
  const MembershipConfig& config = context_.config;
  next_probe_ =
      now + context_.rng().jitter(now < frequent_until_ ? config.heal_every : config.heal_every_calm);
}

void PartitionHealer::probe(Time now, Effects& fx) {
  passive_.expire_lost(now);
  const bool prefer_seed = std::exchange(seed_next_, !seed_next_) || passive_.lost().empty();
  if (prefer_seed && !seeds_.empty())
    join_.contact_seed(now, fx);
  else if (const KnownPeer* lost = passive_.lost().random(context_.rng()))
    finder_.request(now, lost->id, lost->addresses, wire::Want::heal, fx);
}

}  // namespace boato
