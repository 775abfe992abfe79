// SPDX-License-Identifier: Apache-2.0
// The problems and risks of connections: saturated links, cut nodes and single links between sites.
#include "node/health/rules.hpp"
#include "node/util/rounded_text.hpp"

#include <algorithm>
#include <tuple>

namespace boato::health {
namespace {

Subject link_subject(const Overlay& overlay, const PeerId& from, const PeerId& to, const char* arrow) {
  return {"link", overlay.name_of(from) + arrow + overlay.name_of(to), to_text(from) + ' ' + to_text(to)};
}

std::vector<Subject> node_subjects(const Overlay& overlay, const std::vector<PeerId>& ids) {
  std::vector<Subject> subjects;
  subjects.reserve(ids.size());
  for (const PeerId& id : ids) subjects.push_back(node_subject(overlay, id));
  std::ranges::sort(subjects);
  return subjects;
}

std::vector<Subject> node_subjects(const std::vector<NamedPeer>& peers) {
  std::vector<Subject> subjects;
  subjects.reserve(peers.size());
  for (const NamedPeer& peer : peers) subjects.push_back({"node", peer.name, to_text(peer.id)});
  return subjects;
}

Problem saturation_of(const Overlay& overlay, const MapPeer& peer, const MapLink& link) {
  const auto& [from, to] = link.inbound ? std::tie(link.peer, peer.id) : std::tie(peer.id, link.peer);
  Problem problem{
      .kind = "link_saturated",
      .title = "Link saturated",
      .subjects = {link_subject(overlay, from, to, " -> ")},
      .cause = "It carries " + rate_text(link.inbound ? link.received_bytes_per_s : link.sent_bytes_per_s),
      .remedy =
          "Send less over it, for example with filters, or give it more bandwidth. If the "
          "network is not the limit, check the receiver's CPU.",
      .related = node_subjects(overlay, link.delayed),
      .may_be_brief = true};
  if (!link.relays.empty()) problem.cause += " through " + list_names(node_subjects(overlay, link.relays));
  if (!link.topics.empty()) problem.cause += ", mostly of " + link.topics.front().topic;
  problem.cause +=
      link.inbound || link.backlog_bytes == 0 ? "." : ", and " + rounded_size(link.backlog_bytes) + " wait.";
  if (!problem.related.empty())
    problem.cause += " It delays the subscribers at " + list_names(problem.related) + '.';
  for (const PeerId& end : {peer.id, link.peer})
    if (std::ranges::count(link.delayed, end) == 0) problem.related.push_back(node_subject(overlay, end));
  return problem;
}

std::string site_words(const std::string& site) {
  return site.empty() ? "the nodes without a site" : "site " + site;
}

}  // namespace

void find_link_problems(const Overlay& overlay, std::vector<Problem>& out) {
  for (const MapPeer& peer : overlay.map.peers)
    for (const MapLink& link : peer.links) {
      if (!link.saturated) continue;
      const Problem problem = saturation_of(overlay, peer, link);
      // The survey's question waits in the same queue.
      for (Problem& other : out)
        if (other.kind == "node_silent" && other.subjects.front().key != to_text(peer.id) &&
            std::ranges::count(problem.related, other.subjects.front()) > 0) {
          other.cause = "It is behind the saturated link " + problem.subjects.front().name + '.';
          other.remedy = "Relieve that link.";
        }
      out.push_back(problem);
    }
}

void find_link_risks(const Overlay& overlay, std::vector<Problem>& out) {
  for (const CutNode& cut : overlay.map.cut_nodes) {
    const std::vector<Subject> cut_off = node_subjects(cut.cut_off);
    out.push_back({"cut_node",
                   "Cut node",
                   false,
                   {node_subject(overlay, cut.node.id)},
                   "Its loss would cut off " + list_names(cut_off) + '.',
                   "Give those nodes a second node that they can dial.",
                   cut_off});
  }
  for (const SingleLink& link : overlay.map.single_links) {
    const std::vector<Subject> cut_off = node_subjects(link.cut_off);
    out.push_back({"single_link",
                   "Single link",
                   false,
                   {link_subject(overlay, link.near.id, link.far.id, " -- ")},
                   "It is the only connection between " + site_words(link.near_site) + " and " +
                       site_words(link.far_site) + ". Its loss would cut off " + list_names(cut_off) + '.',
                   "Let a second pair of nodes dial each other.",
                   cut_off});
  }
}

}  // namespace boato::health
