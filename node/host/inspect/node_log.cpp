// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/node_log.hpp"

#include "overlay/fleet/node_register.hpp"

#include <string>
#include <utility>

namespace boato {
namespace {

// These lines share a rate limit, which lines about links do not use up.
constexpr LinkId node_lines{first_relayed_link - 3};

}  // namespace

void NodeLog::tick(Time now) {
  const bool is_old_copy = core_.is_old_copy();
  if (std::exchange(was_old_copy_, is_old_copy) != is_old_copy && is_old_copy)
    log_.write("store.old_copy",
               {.level = "warn",
                .reason = "the data folder is an old copy: its replicas vote again when they have caught up, "
                          "and a topic with one replica may have lost events"});
  if (std::exchange(revision_, core_.nodes().revision()) == revision_) return;
  auto known = states_.begin();
  for (const auto& [id, node] : core_.nodes().all()) {
    const State state = node.up() ? State::up : node.gone() ? State::left : State::down;
    while (known != states_.end() && known->first < id) known = states_.erase(known);
    if (known == states_.end() || known->first != id) known = states_.emplace_hint(known, id, state);
    if (std::exchange((known++)->second, state) == state || id == core_.self().id) continue;
    const bool has_failed = state == State::down && node.phase != wire::NodePhase::stopped;
    log_.line(now, node_lines,
              state == State::up     ? "node.up"
              : state == State::down ? "node.down"
                                     : "node.left",
              {.level = has_failed ? "warn" : "info", .peer = &id});
  }
  states_.erase(known, states_.end());
}

void NodeLog::on_notice(Time now, const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::copy_deleted)
    log_.line(now, node_lines, "replica.deleted", {.topic = notice.text});
  if (notice.kind == TopicNotice::Kind::contested)
    log_.write("stream.contested",
               {.level = "error",
                .peer = &notice.peer,
                .reason = "it sent other events under the IDs of stored ones, and gets no receipts"});
  if (notice.kind == TopicNotice::Kind::forked)
    log_.write("order.forked", {.level = "error", .reason = notice.text});
}

void NodeLog::warn_of_stop(std::span<const StopRisk> risks) {
  constexpr std::size_t named_max = 50;
  if (risks.empty()) return;
  std::string reason = "these topics have no quorum of replicas while this node is stopped:";
  for (const StopRisk& risk : risks.first(std::min(risks.size(), named_max)))
    reason.append(&risk == risks.data() ? " " : ", ").append(risk.topic);
  if (risks.size() > named_max) reason += ", and others";
  log_.write("node.at_risk", {.level = "warn", .reason = reason, .n = risks.size()});
}

}  // namespace boato
