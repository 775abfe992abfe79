// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/fleet/own_node.hpp"

#include "overlay/effects/signing.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// Every peer gets each record, so attributes such as a load or a position must not cause many.
constexpr Duration own_record_update_every = std::chrono::seconds{30};

}  // namespace

void OwnNode::start(Time now, bool has_seeds) {
  has_seeds_ = has_seeds;
  if (peer_.self.role == NodeRole::program) return;
  if (const NodeEntry* last = peer_.nodes.find(peer_.self.id); last && !last->by_neighbour) {
    runs_ = with_run(last->runs, last->run());
    last_seniority_ = last->seniority;
    if (last->precedence().rank >= peer_.self.incarnation) rise_above(last->precedence());
    const bool is_member = last->is_storage_node() && last->remark.verdict < wire::NodeVerdict::forgetting;
    if (is_member && peer_.self.role == NodeRole::storage) seniority_ = last->seniority;
  }
  started_ = true;
  since_us_ = peer_.self.wall_us(now);
  sign(now, Durable::first);
}

void OwnNode::rise_above(const wire::Precedence& record) {
  version_ = std::max(version_, wire::version_level_with(record));
  peer_.rank = wire::precedence(peer_.self.incarnation, version_ + 1).rank;
}

void OwnNode::sign(Time now, Durable durable) {
  const Self& self = peer_.self;
  std::uint32_t flags = self.flags | (self.has_folder ? std::uint32_t{wire::flag_folder} : 0);
  if (self.role == NodeRole::storage && !has_seeds_ && seniority_ == 0) flags |= wire::flag_founder;
  const wire::NodeRecord record{
      .node = self.id,
      .name = self.name,
      .release = self.release,
      .flags = is_store_usable_ ? flags : flags & ~std::uint32_t{wire::flag_storage},
      .stores = self.role == NodeRole::storage,
      .seniority = seniority_,
      .phase = phase_,
      .since_us = since_us_,
      .addresses = self.addresses,
      .attributes = self.attributes,
      .authority = peer_.config.access.authority.value_or(PeerId{}),
      .key_prints = self.key_prints,
      .runs = runs_};
  const bool waits = self.has_folder && (durable == Durable::first || !unstored_.empty());
  unstored_ = sign_body(self, wire::StatementType::node_record, self.incarnation, ++version_, record);
  outdated_ = false;
  if (waits)
    ++revision_;
  else
    on_stored(now);
}

void OwnNode::on_stored(Time now) { peer_.nodes.merge(now, std::exchange(unstored_, {})); }

void OwnNode::set_phase(Time now, wire::NodePhase phase) {
  if (!started_ || std::exchange(phase_, phase) == phase) return;
  const bool ends = phase >= wire::NodePhase::stopped;
  if (ends) since_us_ = peer_.self.wall_us(now);
  sign(now, ends ? Durable::first : Durable::no);
}

bool OwnNode::needs_admission() const {
  return is_listed() && peer_.self.role == NodeRole::storage && seniority_ == 0 &&
         phase_ == wire::NodePhase::running;
}

void OwnNode::admit(Time now) {
  for (const auto& [id, node] : peer_.nodes.all())
    last_seniority_ = std::max(last_seniority_, node.seniority);
  seniority_ = ++last_seniority_;
  sign(now, Durable::first);
}

void OwnNode::on_self_changed(Time now) {
  outdated_ = started_;
  sweep(now);
}

void OwnNode::on_keys_changed(Time now) {
  if (started_) sign(now, Durable::no);
}

void OwnNode::set_store_usable(Time now, bool is_usable) {
  if (std::exchange(is_store_usable_, is_usable) != is_usable && started_) sign(now, Durable::no);
}

void OwnNode::sweep(Time now) {
  if (!outdated_ || now < update_from_) return;
  update_from_ = now + own_record_update_every;
  sign(now, Durable::no);
}

bool OwnNode::review(Time now) {
  const NodeEntry* listed = started_ ? peer_.nodes.find(peer_.self.id) : nullptr;
  if (!listed || listed->by_neighbour) return false;
  const Incarnation own = peer_.self.incarnation;
  const bool was_old_copy = is_old_copy();
  const auto examine = [&](const wire::NodeRun& run) {
    if (run.incarnation != own && !continues(runs_, run)) missed_ = std::max(missed_.value_or(run), run);
  };
  examine(listed->run());
  if (listed->missed) examine(listed->missed->run);
  if (listed->incarnation != own && listed->precedence() > wire::precedence(own, version_) &&
      rises_ < wire::rises_max) {
    ++rises_;
    peer_.fx.tell({TopicNotice::Kind::outranked, {}, {}, listed->precedence().rank.raw(), {}});
    rise_above(listed->precedence());
    sign(now, Durable::first);
  }

  const NodeEntry::Remark& remark = listed->remark;
  const bool is_forgotten =
      remark.verdict >= wire::NodeVerdict::forgetting && seniority_ > 0 && remark.seniority == seniority_;
  if (is_forgotten) {
    seniority_ = 0;
    sign(now, Durable::first);
  } else if (remark.verdict != wire::NodeVerdict::none && listed->incarnation == own && unstored_.empty() &&
             phase_ < wire::NodePhase::stopped) {
    sign(now, Durable::no);
  }
  return is_old_copy() && !was_old_copy;
}

void OwnNode::on_recovered(Time now) {
  if (!missed_) return;
  runs_ = with_run(runs_, *missed_);
  missed_.reset();
  sign(now, Durable::first);
}

}  // namespace boato
