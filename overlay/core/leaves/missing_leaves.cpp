// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/leaves/missing_leaves.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/leaf_verdict.hpp"
#include "overlay/roster/roster_machine.hpp"

#include <algorithm>
#include <vector>

namespace boato {
namespace {

// A leaf needs about ten round trips to connect, to state its watches and to have its entry announced.
constexpr Duration leaf_returns_least = std::chrono::milliseconds{1500};
constexpr int leaf_return_round_trips = 20;
// Verdicts are given together, so that thousands of them need few passes.
constexpr Duration verdicts_apart = std::chrono::milliseconds{100};
// The leaves of a failed parent all look for another one at once, and that one may have to join their topics.
constexpr Duration orphan_returns_within = std::chrono::seconds{10};
constexpr Duration orphan_check_every = std::chrono::seconds{10};

bool is_served_here(const TopicState& topic, const PeerId& leaf) {
  return topic.leaves && topic.leaves->all.contains(leaf);
}

}  // namespace

// A connection that ends without a word is the usual sign of a killed process. A living leaf sees that end
// too, and attaches again at once. After silence it may notice much later, and after an orderly close it is
// known to live. It then gets an ordinary accusation, which leaves it more time.
void MissingLeaves::on_link_down(Time now, const TopicState& topic, const LinkInfo& link, CloseReason why) {
  const MemberRecord* leaf = topic.members().find(link.peer);
  const Duration wait = leaf_returns_least + leaf_return_round_trips * link.rtt;
  const bool is_prompt = link.rtt > Duration{0} && !link.congested && wait < peer_.config.roster.gone_after;
  if (!leaf || !is_prompt || (why != CloseReason::cut && why != CloseReason::leaving)) {
    orphans_at_ = now;
    return;
  }
  awaited_[{topic.tag, link.peer}] = {leaf->entry_version(), now + wait};
  verdicts_at_ = std::min(verdicts_at_, now + wait);
}

void MissingLeaves::on_deadline(Time now) {
  if (now < verdicts_at_) return;
  verdicts_at_ = never;
  for (auto at = awaited_.begin(); at != awaited_.end();) {
    const auto& [key, awaited] = *at;
    if (now < awaited.until) {
      verdicts_at_ = std::min(verdicts_at_, std::max(awaited.until, now + verdicts_apart));
      ++at;
    } else {
      give_verdict(now, key.first, key.second, awaited.entry);
      at = awaited_.erase(at);
    }
  }
}

// A leaf signs a new entry for each attachment.
void MissingLeaves::give_verdict(Time now, TopicTag tag, const PeerId& leaf, EntryVersion entry) {
  TopicState* topic = peer_.leaving ? nullptr : topics_.edit(tag);
  const MemberRecord* member = topic ? topic->members().find(leaf) : nullptr;
  if (!member || member->entry_version() != entry || is_served_here(*topic, leaf)) return;
  topic->roster().on_leaf_lost(now, leaf, peer_.fx);
  rosters_.apply_roster_changes(now, *topic);
}

// A leaf's entry names its parent. If that parent is gone too, every member answers for the leaf.
Time MissingLeaves::accusable_from(const TopicState& topic, const MemberRecord& leaf) const {
  if (is_served_here(topic, leaf.id) || awaited_.contains({topic.tag, leaf.id})) return never;
  const std::optional<PeerId> parent = parent_named_by(leaf);
  if (!parent || *parent == peer_.self.id) return Time{};
  if (topic.members().find(*parent)) return never;
  const Gone* gone = topic.members().find_gone(*parent);
  return gone ? gone->since + orphan_returns_within : Time{};
}

void MissingLeaves::accuse_orphans(Time now, const TopicState& topic) {
  const Roster& roster = topic.members();
  std::vector<PeerId> orphans;
  for (const RingMember& member : roster.all()) {
    if (!roster.is_leaf(*member.record)) continue;
    const PeerId& id = member.record->id;
    const LinkInfo* link = peer_.links.find(id);
    if (const Time from = accusable_from(topic, *member.record); now < from)
      orphans_at_ = std::min(orphans_at_, from);
    else if (link && link->incarnation == member.record->incarnation)
      // A leaf that has closed the topic without a parent answers with its farewell.
      peer_.fx.send(link->id, Flow::control, wire::Mesh{topic.tag, wire::MeshVerb::ask});
    else
      orphans.push_back(id);
  }
  for (const PeerId& orphan : orphans) topics_.edit(topic).roster().on_unreachable(now, orphan, peer_.fx);
  if (!orphans.empty()) rosters_.apply_roster_changes(now, topics_.edit(topic));
}

void MissingLeaves::sweep(Time now) {
  if (now < orphans_at_) return;
  orphans_at_ = now + orphan_check_every;
  for (const auto& topic : topics_.all())
    if (!topic->is_channel() && topic->members().census().leaves > 0) accuse_orphans(now, *topic);
}

}  // namespace boato
