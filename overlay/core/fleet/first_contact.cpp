// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/first_contact.hpp"

#include "overlay/core/base/topic_state.hpp"

#include <algorithm>
#include <chrono>
#include <vector>

namespace boato {
namespace {

// A dial that takes longer has waited for the end of a partition.
constexpr Duration seeds_answer_within = std::chrono::seconds{2};
// Release 0.4.0 does not answer.
constexpr std::size_t first_contact_questions_max = 8;

}  // namespace

void FirstContact::start(Time now, bool remembers_nodes) {
  started_at_ = now;
  if (!remembers_nodes) stage_ = Stage::unlinked;
}

void FirstContact::on_dial_failed(const DialWish& dial) {
  if (stage_ < Stage::asking) (dial.vacant ? saw_refusal_ : saw_silence_) = true;
}

bool FirstContact::has_subscribers() const {
  return manager_.pattern_count() > 0 ||
         std::ranges::any_of(topics_.all(), [](const auto& topic) { return topic->uses.delivers(); });
}

void FirstContact::update(Time now) {
  if (stage_ >= Stage::asking || !peer_.reach.has_met_a_peer()) return;
  if (std::exchange(stage_, Stage::linked) == Stage::unlinked && !saw_refusal_)
    saw_silence_ = saw_silence_ || now - started_at_ >= seeds_answer_within;
  if (peer_.reach.in_touch_since() == never) return;
  time_ = now;
  had_subscribers_ = has_subscribers();
  // Other peers may have waited beside this one, and rely on its verdict.
  const bool has_dependants = !peer_.self.is_leaf() && (peer_.self.flags & wire::flag_guest) == 0;
  stage_ =
      peer_.membership.has_seeds() && (had_subscribers_ || has_dependants) ? Stage::asking : Stage::judged;
}

// A neighbour that awaits its own verdict may not answer, so the neighbours are asked in turn.
void FirstContact::sweep(Time now) {
  if (stage_ != Stage::asking) return;
  std::vector<LinkId> nodes;
  for (const ActivePeer& neighbour : peer_.membership.active())
    if (const LinkInfo* link = peer_.links.find(neighbour.link);
        link && (link->flags & wire::flag_guest) == 0)
      nodes.push_back(link->id);
  if (nodes.empty()) return;
  if (questions_ == first_contact_questions_max) return on_answer();
  const auto since = std::chrono::ceil<std::chrono::milliseconds>(now - started_at_);
  peer_.fx.send(nodes[questions_++ % nodes.size()], Flow::control,
                wire::OutageQuery{.since_ms = static_cast<std::uint64_t>(since.count()),
                                  .is_first_contact = true,
                                  .saw_no_silence = !saw_silence_});
}

}  // namespace boato
