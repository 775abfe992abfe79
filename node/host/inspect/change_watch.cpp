// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/change_watch.hpp"

#include "node/util/join_texts.hpp"
#include "node/util/rounded_text.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/directory.hpp"

#include <algorithm>
#include <iterator>

namespace boato {
namespace {

using report::ChangeArea;

constexpr Duration saturated_after = std::chrono::seconds{2}, relieved_after = std::chrono::seconds{10};

std::string run_key(std::string_view what, const PeerId& node, Incarnation run) {
  return std::string{what} + ' ' + to_text(node) + ' ' + std::to_string(run.raw());
}

std::string link_problem_key(const PeerId& from, const PeerId& to) {
  return problem_key("link_saturated", to_text(from) + ' ' + to_text(to));
}

std::string_view link_failure(CloseReason why) {
  if (why == CloseReason::cut) return "the connection was cut";
  if (why == CloseReason::slow) return "it was too slow";
  return why == CloseReason::protocol ? "it carried malformed data" : "there was no answer";
}

// Topics that carry queues and groups matter to users. The other topics of boato follow the nodes.
bool is_users_topic(std::string_view name) {
  return !name.starts_with("boato/") || name.starts_with("boato/queue/") || name.starts_with("boato/group/");
}

}  // namespace

ChangeWatch::ChangeWatch(Time now, const Parts& parts, bool is_restart) : parts_{parts} {
  const Self& self = core_.self();
  add(now, {.area = ChangeArea::nodes,
            .kind = is_restart ? "started" : "joined",
            .key = run_key("run", self.id, self.incarnation),
            .subject = std::string{self.name},
            .peers = {self.id}});
  // A problem that was open at the end of the last run is open again only if this run finds it.
  for (const report::Change& change : parts_.journal.entries(ChangeArea::problems)) {
    const std::string key = change.key.substr(change.key.find(' ') + 1);
    if (change.kind == "problem")
      problems_[key] = {key, change.subject, change.detail.substr(0, change.detail.find(':')), {}};
    else
      problems_.erase(key);
  }
  for (const auto& [key, problem] : problems_) surveyed_.insert(key);
}

void ChangeWatch::add(Time now, report::Change change) {
  change.at_us = core_.self().wall_us(now);
  parts_.journal.add(std::move(change));
}

void ChangeWatch::add_of_peer(Time now, ChangeArea area, std::string kind, std::string key,
                              const PeerId& peer, std::string detail) {
  add(now, {0, area, std::move(kind), std::move(key), parts_.names.label(peer), std::move(detail), {peer}});
}

void ChangeWatch::add_of_link(Time now, const std::string& kind, const PeerId& other, std::string detail) {
  const Self& self = core_.self();
  const auto& [low, high] = std::minmax(self.id, other);
  const std::string own_name{self.name}, other_name = parts_.names.label(other);
  const auto& [first, second] = std::minmax(own_name, other_name);
  add(now, {0,
            ChangeArea::links,
            kind,
            kind + ' ' + to_text(low) + ' ' + to_text(high),
            first + " -- " + second,
            std::move(detail),
            {low, high}});
}

void ChangeWatch::tick(Time now) {
  if (now < next_) return;
  next_ = now + std::chrono::milliseconds{500};
  follow_nodes(now);
  follow_links(now);
  follow_saturation(now);
  follow_replicas(now);
  follow_leaders(now);
  follow_store(now);
  parts_.journal.tick(now, parts_.network.loop());
}

// What a node learns when it joins has happened earlier, and the other nodes have recorded it.
void ChangeWatch::follow_nodes(Time now) {
  const bool knew = std::exchange(knows_nodes_, knows_nodes_ || core_.knows_nodes());
  const NodeRegister& nodes = core_.nodes();
  if (std::exchange(nodes_revision_, nodes.revision()) == nodes_revision_) return;
  std::erase_if(nodes_, [&](const auto& entry) { return !nodes.find(entry.first); });
  for (const auto& [id, node] : nodes.all()) {
    const Presence absence = node.phase == wire::NodePhase::stopped ? Presence::stopped : Presence::down;
    const Presence presence = node.up() ? Presence::up : node.gone() ? Presence::left : absence;
    const auto [entry, is_new] = nodes_.try_emplace(id);
    const KnownNode before = std::exchange(entry->second, {presence, node.incarnation});
    if (!knew || id == core_.self().id) continue;
    const auto note = [&, &peer = id, run = node.incarnation](const char* kind, std::string_view key,
                                                              std::string detail = {}) {
      add_of_peer(now, ChangeArea::nodes, kind, run_key(key, peer, run), peer, std::move(detail));
    };
    const bool is_new_run = is_new || before.incarnation != node.incarnation;
    if (is_new_run && node.since_us > 0 && presence <= Presence::down)
      note(is_new ? "joined" : "started", "run");
    if (presence == (is_new_run ? Presence::up : before.presence)) continue;
    if (presence == Presence::up) note("up", "up", "reachable again");
    if (presence == Presence::down)
      note("down", "down", core_.access().denied(id) ? "denied, and so unreachable" : "unreachable");
    if (presence == Presence::stopped) note("stopped", "stopped");
    if (presence == Presence::left)
      note("left", "left", node.phase == wire::NodePhase::left ? "" : "forgotten");
  }
}

void ChangeWatch::follow_leaves(Time now) {
  std::set<PeerId> leaves;
  for (const LinkId id : core_.leaves())
    if (const LinkInfo* link = core_.links().find(id)) leaves.insert(link->peer);
  const std::string parent{core_.self().name};
  const auto note = [&](const std::string& kind, const PeerId& leaf, const std::string& detail) {
    add_of_peer(now, ChangeArea::leaves, kind, kind + ' ' + to_text(leaf), leaf, detail + parent);
  };
  for (const PeerId& leaf : leaves)
    if (!leaves_.contains(leaf)) note("attached", leaf, "a leaf of ");
  for (const PeerId& leaf : leaves_)
    if (!leaves.contains(leaf)) note("detached", leaf, "no longer a leaf of ");
  leaves_ = std::move(leaves);
}

// Peers open and close links all the time. Only a failure or a detour is news.
void ChangeWatch::follow_links(Time now) {
  for (const auto& [peer, why] : parts_.network.take_failed_links()) {
    if (const auto known = links_.find(peer); known != links_.end()) known->second.is_lost = true;
    add_of_link(now, "link_lost", peer, std::string{link_failure(why)});
  }
  if (std::exchange(links_revision_, core_.links().revision()) != links_revision_ ||
      core_.leaves().size() != leaves_.size())
    follow_leaves(now);
  std::erase_if(links_, [&](const auto& entry) { return core_.nodes().is_absent(entry.first); });
  for (const LinkInfo& link : core_.links().all()) {
    if (link.leads_to_leaf() || !nodes_.contains(link.peer)) continue;
    const bool is_relayed = link.relays > 0;
    const auto [entry, is_new] = links_.try_emplace(link.peer);
    const KnownLink before = std::exchange(entry->second, {is_relayed, false});
    if (is_new || (before.is_relayed == is_relayed && !before.is_lost)) continue;
    if (is_relayed)
      add_of_link(now, "link_relayed", link.peer,
                  "through " + core_.nodes().names_of(core_.relays_of(link.id)));
    else
      add_of_link(now, "link_direct", link.peer, before.is_relayed ? "no longer relayed" : "restored");
  }
}

void ChangeWatch::follow_saturation(Time now) {
  const Self& self = core_.self();
  for (const LinkInfo& link : core_.links().all()) {
    if (!parts_.loads.is_saturated(now, link)) continue;
    Saturation& saturation = saturated_.try_emplace(link.peer, Saturation{now}).first->second;
    saturation.last = now;
    const std::string key = link_problem_key(self.id, link.peer);
    if (now - saturation.since < saturated_after || (problems_.contains(key) && !surveyed_.contains(key)))
      continue;
    const report::LinkLoad load = parts_.loads.describe(now, link);
    begin_problem(now,
                  {key, std::string{self.name} + " -> " + parts_.names.label(link.peer), "Link saturated",
                   "It carries " + rate_text(static_cast<double>(load.sent_per_s)) +
                       (load.topics.empty() ? "." : ", mostly of " + load.topics.front().topic + '.')});
  }
  std::erase_if(saturated_, [&](const auto& entry) {
    const bool is_open = problems_.contains(link_problem_key(self.id, entry.first));
    if (now - entry.second.last < (is_open ? relieved_after : saturated_after)) return false;
    end_problem(now, link_problem_key(self.id, entry.first));
    return true;
  });
}

void ChangeWatch::follow_replicas(Time now) {
  const Directory& directory = core_.directory();
  if (std::exchange(declarations_, directory.declarations_revision()) == declarations_) return;
  const NodeRegister& nodes = core_.nodes();
  std::erase_if(replicas_, [&](const auto& entry) { return !directory.find(entry.first); });
  directory.each([&](const TopicRecord& record) {
    const auto known = replicas_.find(record.tag);
    const auto voters = record.replicas.voters();
    if (known == replicas_.end()) {
      if (record.replicas.has(core_.self().id) && is_users_topic(record.name))
        replicas_[record.tag].assign(voters.begin(), voters.end());
      return;
    }
    std::vector<PeerId> come, gone;
    std::ranges::copy_if(voters, std::back_inserter(come),
                         [&](const PeerId& id) { return std::ranges::count(known->second, id) == 0; });
    std::ranges::copy_if(known->second, std::back_inserter(gone),
                         [&](const PeerId& id) { return !record.replicas.has(id); });
    if (come.empty() && gone.empty()) return;
    const std::string detail = gone.empty() ? "added on " + nodes.names_of(come)
                               : come.empty()
                                   ? "removed from " + nodes.names_of(gone)
                                   : "moved from " + nodes.names_of(gone) + " to " + nodes.names_of(come);
    add(now, {0, ChangeArea::topics, "replica",
              "replica " + record.name + ' ' + std::to_string(record.configuration()), record.name, detail});
    known->second.assign(voters.begin(), voters.end());
    if (!record.replicas.has(core_.self().id)) replicas_.erase(known);
  });
}

// The leadership token rotates several times a second under load. Only an election begins an epoch.
void ChangeWatch::follow_leaders(Time now) {
  signs_ = core_.signs(signs_);
  for (const auto& [tag, leadership] : signs_.sequencers) {
    const TopicRecord* record = core_.directory().find(tag);
    if (!record || !leadership.leader || !is_users_topic(record->name)) continue;
    const VitalSigns::Leadership before = std::exchange(leaders_[tag], leadership);
    if (!before.leader || before.epoch == leadership.epoch || before.leader == leadership.leader) continue;
    add(now,
        {0, ChangeArea::topics, "leader", "leader " + record->name + ' ' + std::to_string(leadership.epoch),
         record->name, "elected " + parts_.names.label(*leadership.leader)});
  }
  if (leaders_.size() > core_.directory().size())
    std::erase_if(leaders_, [&](const auto& entry) { return !core_.directory().find(entry.first); });
}

void ChangeWatch::follow_store(Time now) {
  if (!parts_.store) return;
  const StoreStatus status = parts_.store->status();
  const std::string_view state = to_string(status.state);
  NotedProblem problem{{}, std::string{core_.self().name}, {}, status.reason};
  const auto set = [&](std::string_view kind, const char* title) {
    problem.key = problem_key(kind, to_text(core_.self().id));
    problem.title = title;
  };
  if (state == "failed") set("store_unwritable", "Store unwritable");
  if (state == "damaged") set("store_damaged", "Store damaged");
  if (state == "full") set("disk_full", "Disk full");
  if (problem.key == store_problem_) return;
  end_problem(now, std::exchange(store_problem_, problem.key));
  if (!problem.key.empty()) begin_problem(now, problem);
}

void ChangeWatch::on_notice(Time now, const TopicNotice& notice) {
  using Kind = TopicNotice::Kind;
  if (notice.kind != Kind::no_quorum && notice.kind != Kind::quorum_back && notice.kind != Kind::forked)
    return;
  const TopicRecord* record = core_.directory().find(notice.topic);
  if (!record || !is_users_topic(record->name)) return;
  const std::string key = problem_key(notice.kind == Kind::forked ? "fork" : "no_quorum", record->name);
  if (notice.kind == Kind::quorum_back) return end_problem(now, key);
  begin_problem(now, {key, record->name, notice.kind == Kind::forked ? "Fork" : "No quorum", notice.text});
  if (notice.kind == Kind::forked) surveyed_.insert(key);
}

void ChangeWatch::on_survey(Time now, const std::vector<NotedProblem>& problems) {
  std::set<std::string> ended = std::exchange(surveyed_, {});
  for (const NotedProblem& problem : problems) {
    const bool is_own = problems_.contains(problem.key) && ended.erase(problem.key) == 0;
    if (is_own) continue;
    begin_problem(now, problem);
    surveyed_.insert(problem.key);
  }
  for (const std::string& key : ended) end_problem(now, key);
}

// A problem that this node observes itself no longer depends on surveys.
void ChangeWatch::begin_problem(Time now, const NotedProblem& problem) {
  surveyed_.erase(problem.key);
  if (!problems_.try_emplace(problem.key, problem).second) return;
  add(now, {0, ChangeArea::problems, "problem", "problem " + problem.key, problem.subject,
            problem.title + (problem.cause.empty() ? "" : ": " + problem.cause)});
}

void ChangeWatch::end_problem(Time now, const std::string& key) {
  surveyed_.erase(key);
  if (const auto open = problems_.extract(key))
    add(now,
        {0, ChangeArea::problems, "resolved", "resolved " + key, open.mapped().subject, open.mapped().title});
}

}  // namespace boato
