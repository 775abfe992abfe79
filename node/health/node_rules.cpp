// SPDX-License-Identifier: Apache-2.0
// The problems of nodes: absence, disks, expiring credentials, and settings that must be equal.
#include "node/health/rules.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <functional>
#include <set>

namespace boato::health {
namespace {

std::string day_of(WallTime time) { return to_text(time).substr(0, std::size("YYYY-MM-DD") - 1); }

void check_presence(const PeerRow& peer, const Subject& node, std::vector<Problem>& out) {
  if (peer.is_down())
    out.push_back({.kind = "node_down",
                   .title = "Node down",
                   .critical = peer.info.stores,
                   .subjects = {node},
                   .remedy = "Start the node again. If it is gone for good, run 'boato nodes forget NAME'.",
                   .since = peer.info.since == WallTime{} ? std::nullopt : std::optional{peer.info.since}});
  if (peer.is_silent())
    out.push_back(
        {.kind = "node_silent",
         .title = "No answer",
         .subjects = {node},
         .cause = "The register lists the node as up, but it did not answer the survey.",
         .remedy = "Check whether its process runs or is overloaded, and run 'boato doctor net' on its host.",
         .may_be_brief = true});
}

void check_sites(const Overlay& overlay, std::vector<Problem>& out) {
  std::map<std::string, std::vector<const PeerRow*>> sites;
  for (const auto& [id, peer] : overlay.peers)
    if (peer.registered && !peer.info.site.empty()) sites[peer.info.site].push_back(&peer);
  for (const auto& [site, nodes] : sites) {
    if (!std::ranges::all_of(nodes, &PeerRow::is_down)) continue;
    Problem problem{
        .kind = "site_down",
        .title = "Site down",
        .cause = "No node of the site " + site + " is up.",
        .remedy = "Check its power and its uplink. The nodes may still run, so do not forget them yet."};
    for (const PeerRow* node : nodes) {
      problem.subjects.push_back(node_subject(overlay, node->info.id));
      problem.critical = problem.critical || node->info.stores;
      if (node->info.since > problem.since.value_or(WallTime{})) problem.since = node->info.since;
    }
    out.push_back(std::move(problem));
  }
}

void check_store(const report::Store& store, const Subject& node, std::vector<Problem>& out) {
  const std::string remedy =
      "Free space on the disk, or lower a retention with 'boato topic update --retain'.";
  if (store.state == "failed" || store.state == "blocked")
    out.push_back({.kind = "store_unwritable",
                   .title = "Store unwritable",
                   .critical = true,
                   .subjects = {node},
                   .cause = "The store is " + store.state + ": " + store.reason,
                   .remedy = "Remove the cause, and run 'boato doctor' on the host. Restart a failed node.",
                   .may_be_brief = true});
  else if (store.state == "damaged")
    out.push_back({"store_damaged",
                   "Store damaged",
                   true,
                   {node},
                   store.reason,
                   "The node refills its store when all other replicas are current. Check the disk."});
  else if (store.state == "full")
    out.push_back({"disk_full", "Disk full", true, {node}, "The store refuses new events.", remedy});
  else if (store.lacks_room)
    out.push_back(
        {"disk_full", "Disk nearly full", false, {node}, "The store will soon refuse events.", remedy});
}

void check_expiry(const Overlay& overlay, Problem problem, WallTime expires, std::vector<Problem>& out) {
  if (expires - overlay.at > expiry_warned_of) return;
  problem.critical = expires <= overlay.at;
  problem.cause = (problem.critical ? "It expired on " : "It expires on ") + day_of(expires) + '.';
  problem.since = problem.critical ? std::optional{expires} : std::nullopt;
  out.push_back(std::move(problem));
}

// A list may be renewed daily, so only the last fifth of its time gets a warning.
void check_revocations(const Overlay& overlay, const report::Gateway& gateway, const Subject& node,
                       std::vector<Problem>& out) {
  if (gateway.revocations_until_us == 0) return;
  const auto time_of = [](std::uint64_t us) {
    return WallTime{Duration{static_cast<Duration::rep>(std::min<std::uint64_t>(us, INT64_MAX))}};
  };
  const WallTime from = time_of(gateway.revocations_from_us), until = time_of(gateway.revocations_until_us);
  Problem problem{.kind = "revocation_list_expiring",
                  .title = "Revocation list expiring",
                  .subjects = {node},
                  .remedy =
                      "Replace gateway.tls_crl_file, and send HUP to the node. Without a valid list, "
                      "clients with certificates are refused."};
  if (overlay.at < from) {
    problem.critical = true;
    problem.cause = "It is valid only from " + to_text(from) + " on.";
    out.push_back(std::move(problem));
  } else if (until - overlay.at <= (until - from) / 5) {
    check_expiry(overlay, std::move(problem), until, out);
  }
}

void check_report(const Overlay& overlay, const report::Node& report, const Subject& node,
                  std::vector<Problem>& out) {
  if (report.store) check_store(*report.store, node, out);
  if (!report.key_fault.empty() && !report.guest)
    out.push_back({.kind = "key_unusable",
                   .title = "Network key unusable",
                   .subjects = {node},
                   .cause = report.key_fault + '.',
                   .remedy = "Mend the key files or the data folder, and send HUP. A program without either "
                             "needs a new invitation."});
  if (!report.tls_fault.empty())
    out.push_back({.kind = "tls_file_unusable",
                   .title = "TLS file needs replacing",
                   .subjects = {node},
                   .cause = report.tls_fault + '.',
                   .remedy = "Replace the file. The node reads it again by itself."});
  for (const report::Gateway& gateway : report.gateways)
    if (const auto us = std::min<std::uint64_t>(gateway.certificate_expires_us, INT64_MAX); us > 0)
      check_expiry(overlay,
                   {.kind = "certificate_expiring",
                    .title = "Certificate expiring",
                    .subjects = {node},
                    .remedy = "Replace gateway.tls_cert_file, and send HUP to the node."},
                   WallTime{Duration{static_cast<Duration::rep>(us)}}, out);
  // The gateways of a node share the list.
  if (!report.gateways.empty()) check_revocations(overlay, report.gateways.front(), node, out);
  for (const report::OutboxTopic& each : report.outbox)
    if (!each.obstacle.empty())
      out.push_back(
          {.kind = "outbox_stuck",
           .title = "Outbox stuck",
           .subjects = {node},
           .cause = std::to_string(each.events) + " events of " + each.topic +
                    " cannot be delivered, because " + each.obstacle + '.',
           .remedy = "Remove the cause, or run 'boato outbox export' and 'boato outbox discard' on the host.",
           .may_be_brief = true});
  for (const report::Limit& limit : report.limits)
    out.push_back({.kind = "limit_near",
                   .title = "Limit nearly reached",
                   .subjects = {node},
                   .cause = (limit.topic.empty() ? "It" : "Topic " + limit.topic) + " has " +
                            std::to_string(limit.used) + " of " + std::to_string(limit.most) + ' ' +
                            limit.what + '.',
                   .remedy = "Raise the named setting, or use less. Streams end with their retention, and "
                             "publishing through a node adds none.",
                   .may_be_brief = true});
  for (const PeerId& clone : report.cloned)
    out.push_back({"shared_identity",
                   "Shared identity",
                   true,
                   {node_subject(overlay, clone)},
                   "Two running peers have this identity.",
                   "Give the clone an empty data folder, then restart both."});
}

std::set<PeerId> denied_peers(const Overlay& overlay) {
  std::set<PeerId> denied;
  for (const AccessRule& rule : overlay.access.rules)
    if (rule.kind == AccessRule::Kind::deny) denied.insert(rule.peer);
  return denied;
}

// A grant that has expired matters only while its peer is present.
void check_grants(const Overlay& overlay, std::vector<Problem>& out) {
  const std::set<PeerId> denied = denied_peers(overlay);
  for (const AccessRule& rule : overlay.access.rules) {
    const Grant& grant = rule.grant;
    const bool has_rights = !grant.publish.empty() || !grant.subscribe.empty() || !grant.administer.empty();
    if (rule.kind == AccessRule::Kind::grant && has_rights && !denied.contains(rule.peer) &&
        (grant.expires > overlay.at || overlay.peers.contains(rule.peer)))
      check_expiry(
          overlay,
          {.kind = "grant_expiring",
           .title = "Grant expiring",
           .subjects = {node_subject(overlay, rule.peer)},
           .remedy = grant.expires > overlay.at ? "Run 'boato access renew'." : "Run 'boato access grant'."},
          grant.expires, out);
  }
}

// A node's value, and the weight of its vote for the right one. No value: the node does not tell.
using Setting = std::function<std::optional<std::pair<std::string, std::size_t>>(const PeerRow&)>;

// Reports the nodes whose value differs from the one with the most votes. Of two such values, the higher
// wins.
void check_equal(const Overlay& overlay, const Problem& kind, const Setting& setting,
                 const std::function<std::string(const std::string& own, const std::string& common)>& cause,
                 std::vector<Problem>& out) {
  std::map<std::string, std::size_t> votes;
  for (const auto& [id, peer] : overlay.peers)
    if (const auto vote = setting(peer)) votes[vote->first] += vote->second;
  if (votes.size() < 2) return;
  const std::string common = std::ranges::max_element(votes, {}, [](const auto& entry) {
                               return std::pair{entry.second, entry.first};
                             })->first;
  for (const auto& [id, peer] : overlay.peers) {
    const auto vote = setting(peer);
    if (!vote || vote->first == common) continue;
    out.push_back(kind);
    out.back().subjects = {node_subject(overlay, id)};
    out.back().cause = cause(vote->first, common);
  }
}

void check_settings(const Overlay& overlay, std::vector<Problem>& out) {
  using Vote = std::optional<std::pair<std::string, std::size_t>>;
  // A node with two keys is in the middle of a rotation, so its current key is the new one. A node that is
  // down needs that key too, unless it is denied.
  const std::set<PeerId> denied = denied_peers(overlay);
  check_equal(
      overlay,
      {.kind = "key_differs",
       .title = "Network key missing",
       .remedy = "Install that key, and send HUP. Do not remove network.key.previous anywhere before that."},
      [&](const PeerRow& peer) {
        const std::vector<std::string>& keys = peer.info.key_prints;
        if (keys.empty() || denied.contains(peer.info.id)) return Vote{};
        return Vote{{keys.front(), keys.size() > 1 ? overlay.peers.size() : 1}};
      },
      [](const std::string&, const std::string& common) {
        return "The new key has the fingerprint " + common + '.';
      },
      out);
  check_equal(
      overlay,
      {.kind = "authority_differs",
       .title = "Other authority",
       .critical = true,
       .remedy = "Set access.authority to the same value on all nodes, and restart those that change."},
      [](const PeerRow& peer) {
        const auto& authority = peer.info.authority;
        return peer.registered && peer.report ? Vote{{authority ? to_text(*authority) : "", 1}} : Vote{};
      },
      [](const std::string& own, const std::string& common) {
        const auto shown = [](const std::string& id) { return id.empty() ? "none" : id.substr(0, 12); };
        return "Its authority is " + shown(own) + ", and that of the other nodes is " + shown(common) + '.';
      },
      out);
  check_equal(
      overlay, {.kind = "version_differs", .title = "Other version", .remedy = "Finish the rolling upgrade."},
      [](const PeerRow& peer) {
        return peer.registered && peer.answered ? Vote{{peer.info.version, 1}} : Vote{};
      },
      [](const std::string& own, const std::string& common) {
        return "It runs " + own + ", while other nodes run " + common + '.';
      },
      out);
}

}  // namespace

Subject node_subject(const Overlay& overlay, const PeerId& id) {
  return {"node", overlay.name_of(id), to_text(id)};
}

void find_node_problems(const Overlay& overlay, std::vector<Problem>& out) {
  check_sites(overlay, out);
  for (const auto& [id, peer] : overlay.peers) {
    const Subject node = node_subject(overlay, id);
    check_presence(peer, node, out);
    if (peer.report) check_report(overlay, *peer.report, node, out);
  }
  check_grants(overlay, out);
  check_settings(overlay, out);
}

std::vector<Problem> find_risks(const Overlay& overlay) {
  std::vector<Problem> risks;
  find_link_risks(overlay, risks);
  if (std::ranges::count_if(overlay.peers, [](const auto& peer) { return peer.second.info.stores; }) < 3)
    return risks;
  for (const auto& [id, peer] : overlay.peers)
    if (peer.report && peer.report->founds_alone)
      risks.push_back({"founds_alone",
                       "No seed",
                       false,
                       {node_subject(overlay, id)},
                       "On a new disk, it would found a second overlay.",
                       "Set network.join to the other nodes, or set replicas.expect."});
  return risks;
}

std::vector<Problem> find_problems(const Overlay& overlay) {
  std::vector<Problem> problems;
  find_node_problems(overlay, problems);
  find_link_problems(overlay, problems);
  find_topic_problems(overlay, problems);
  find_device_problems(overlay, problems);
  return problems;
}

}  // namespace boato::health
