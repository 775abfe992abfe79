// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/content_router.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/tree/make_duty.hpp"
#include "overlay/wire/causes.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <utility>

namespace boato {

bool ContentRouter::needs_divisible_batch() const {
  // A parent cuts a batch for its leaves. A leaf does not know the filters of the other leaves.
  if ((context_.roster.census().filtered_leaves > 0 || context_.has_sponsor()) &&
      context_.routes_by_content() && !context_.causal)
    return true;
  if (!enabled() || BOATO_MUTANT(mutant::batches_not_divisible)) return false;
  // Only a batch's first event has causes, and an unreliable topic cannot wait to learn them.
  if (context_.causal && !context_.reliable) return false;
  if (must_select()) return true;
  return chooser_ ? chooser_->divides() : log_.sent_upto() == Seq{} && context_.roster.filtered() > 0;
}

// In a small topic, one other member with a filter is enough.
bool ContentRouter::must_select() const {
  const Roster& roster = context_.roster;
  if (roster.filtered() == 0 || roster.receivers().size() > context_.config.select_always) return false;
  const MemberRecord* own = roster.find(context_.self.id);
  return roster.filtered() > 1 || !own || own->interest != Interest::predicate;
}

std::optional<std::span<const Chooser::Portion>> ContentRouter::choose(Time now, const EventRef& bytes) {
  // Each batch of an unreliable topic repeats the earlier causes, so no member needs those of a filtered one.
  const bool has_causes = context_.causal && context_.reliable && !wire::causes_of(bytes.bytes()).empty();
  const bool is_routed = enabled() && !(has_causes && context_.lacks_witness());
  // A member of an earlier release must get no list in such a topic, not even a last one.
  if (!is_routed && chooser_) chooser_->stop_listing(wire::view_of(bytes.bytes()).last());
  if (!is_routed || is_for_everybody(bytes.bytes())) return std::nullopt;
  const auto batch = parse_in(context_, bytes);
  BOATO_CHECK(batch.has_value());
  Chooser& selector = chooser(seq_before(batch->first));
  if (has_causes) selector.note_causes(batch->first);
  return selector.choose(now, *batch, context_.own_place(), must_select());
}

// No filter was evaluated for these events. A member that returns must not be told that they did not match.
void ContentRouter::on_published_alone(Seq last) {
  if (chooser_ && !BOATO_MUTANT(mutant::unsent_events_count_as_filtered)) chooser_->begin(last);
}

const std::vector<const MemberRecord*>& ContentRouter::matching_members(const wire::EventView& event,
                                                                        std::string_view where) {
  const Subject subject = chooser().reader().read(context_.self.id, next(log_.sent_upto()).raw(), event);
  chooser().interests().wanting(subject, where, matching_);
  if (context_.roster.census().leaves > 0) {
    std::vector<const MemberRecord*> more;
    leaves().interests.wanting(subject, where, more);
    matching_.insert(matching_.end(), more.begin(), more.end());
  }
  return matching_;
}

bool ContentRouter::append_matching_runs(std::uint64_t place, const wire::BatchView& batch, bool own,
                                         std::vector<SeqRange>& runs) {
  const bool is_leaf = has_place(context_.roster.receiving_leaves(), place);
  if (own && !is_leaf) return chooser().wanted(place, batch, runs);
  const RosterInterests& interests = is_leaf ? leaves().interests : chooser().interests();
  if (batch.divisible())
    interests.wanted(chooser().reader(), place, batch, runs);
  else if (interests.wants(chooser().reader(), place, batch))
    runs.push_back({batch.first, batch.last()});
  return false;
}

bool ContentRouter::matches_self(Bytes bytes, Seq seq) {
  if (is_for_everybody(bytes)) return true;
  const auto batch = wire::parse_batch(bytes, context_.config.payload_max);
  if (!batch) return false;
  runs_.clear();
  BatchReader reader{context_.name};
  chooser().interests().wanted(reader, context_.own_place(), *batch, runs_);
  return std::ranges::any_of(runs_, [&](const SeqRange& run) { return run.holds(seq); });
}

std::vector<Audience> ContentRouter::audiences(RosterInterests& interests, BatchReader& reader,
                                               const wire::BatchView& batch) const {
  std::vector<Audience> result;
  std::vector<RosterInterests::Chosen> chosen;
  const auto add_chosen = [&](SeqRange events) {
    Audience audience{events, {}};
    for (const RosterInterests::Chosen& member : chosen)
      if (member.place != context_.own_place()) audience.places.push_back(member.place);
    if (!audience.places.empty()) result.push_back(std::move(audience));
  };
  // An indivisible batch, or one with a target, goes as a whole to every member that wants any of it.
  if (!batch.divisible() || !interests.match_each(reader, batch)) {
    static_cast<void>(interests.match(reader, batch));
    interests.gather(chosen);
    add_chosen({batch.first, batch.last()});
    return result;
  }
  interests.gather_whole(chosen);
  add_chosen({batch.first, batch.last()});
  for (const RosterInterests::Run& run : interests.runs()) {
    interests.gather(run, chosen);
    add_chosen(run.events);
  }
  return result;
}

void ContentRouter::resend(Time now, const wire::BatchView& batch, const EventRef& bytes,
                           std::span<const Audience> recipients, Effects& fx) {
  std::vector<Recipient> list;
  for (const Audience& audience : recipients) {
    // Without a filter tag and a skip count, the list claims nothing about earlier numbers.
    list.clear();
    for (const std::uint64_t place : audience.places) list.push_back({name_of(place), 0, 0});
    const Duty duty = make_duty(context_, signatures_.slice(batch, bytes, audience.events));
    courier_.bring(now, list, duty, batch.publisher, fx);
  }
  signatures_.finish_slicing();
}

Chooser& ContentRouter::chooser(Seq broadcast_upto) {
  if (!chooser_) {
    chooser_ = std::make_unique<Chooser>(context_.config, context_.roster, context_.name,
                                         mix(context_.own_tag.raw()), context_.replicas);
    chooser_->begin(broadcast_upto);
    chooser_->use(summaries_);
    if (!context_.basic()) chooser_->reader().ignore_targets();
  }
  return *chooser_;
}

ContentRouter::Leaves::Leaves(const MulticastContext& context)
    : interests{context.roster, mix(context.own_tag.raw())}, reader{context.name} {
  interests.cover_leaves();
  if (!context.basic()) reader.ignore_targets();
}

ContentRouter::Leaves& ContentRouter::leaves() {
  if (!leaves_) leaves_ = std::make_unique<Leaves>(context_);
  leaves_->interests.sync([](std::uint64_t) {});
  return *leaves_;
}

// Once the Chooser exists, it must see every own batch.
bool ContentRouter::is_for_everybody(Bytes batch) const {
  return !chooser_ && context_.roster.filtered() == 0 && !wire::begins_for_some(batch);
}

}  // namespace boato
