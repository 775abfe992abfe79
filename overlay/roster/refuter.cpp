// SPDX-License-Identifier: Apache-2.0
#include "overlay/roster/refuter.hpp"

#include "overlay/roster/mutants.hpp"
#include "overlay/roster/roster_frames.hpp"

#include <algorithm>

namespace boato {

void Refuter::on_accused(Time now, const Accusation& accusation, UpdateSource source, LinkId from,
                         Effects& fx) {
  const RosterConfig& config = ctx_.config;
  const EntryVersion current = local_.record()->entry_version();
  // A pattern entry is older than its join, so the topic may have removed it before that.
  const bool is_refused = ctx_.status.joining() && local_.is_by_pattern();
  if ((!ctx_.status.ready() && !is_refused) || accusation.of > current) return;
  const bool direct = source == UpdateSource::page;
  if (direct && informants_.size() < config.refute_to_max &&
      std::ranges::find(informants_, from) == informants_.end())
    informants_.push_back(from);
  if (accusation.of < current) {
    // The accusation is already refuted, but the sender has missed the newer entry.
    if (direct) send_roster_statement(ctx_, from, local_.statement(), fx);
    return;
  }
  if (refute_at_ != never || BOATO_MUTANT(mutant::accused_does_not_refute)) return;
  // When many members are accused, their refutations are spread over a longer time.
  const bool many_accused = ctx_.roster.suspects().size() > config.refute_crowd;
  refute_at_ = now + ctx_.random_delay(many_accused ? config.refute_within_crowd : config.refute_within);
  if (is_refused) refute_at_ = now;
}

void Refuter::on_deadline(Time now, Effects& fx) {
  if (now < refute_at_) return;
  refute_at_ = never;
  if (!BOATO_MUTANT(mutant::refutation_repeats_accused_entry)) local_.renew(now);
  fx.count(Counter::refutations);
  local_.announce(now, fx);
  for (const LinkId link : informants_)
    if (ctx_.links.find(link)) send_roster_statement(ctx_, link, local_.statement(), fx);
  informants_.clear();
}

}  // namespace boato
