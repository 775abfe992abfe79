// SPDX-License-Identifier: Apache-2.0
#include "node/health/link_view.hpp"

#include "node/format/topology_json.hpp"
#include "node/health/views.hpp"

#include <algorithm>

namespace boato::health {
namespace {

constexpr std::size_t listed_links_max = 400;

struct SentLink {
  const MapPeer* from = nullptr;
  const MapLink* link = nullptr;

  [[nodiscard]] auto weight() const {
    return std::pair{link->saturated, std::max(link->sent_bytes_per_s, link->received_bytes_per_s)};
  }
};

// Each link once, as the end that sends more describes it.
std::vector<SentLink> links_by_load(const OverlayMap& map) {
  std::map<std::pair<PeerId, PeerId>, SentLink> by_ends;
  for (const MapPeer& peer : map.peers)
    for (const MapLink& link : peer.links) {
      const MapPeer* other = map.find(link.peer);
      if (!link.saturated &&
          (peer.kind == MapPeer::Kind::guest || (other && other->kind == MapPeer::Kind::guest)))
        continue;
      SentLink& known =
          by_ends.try_emplace(std::minmax(peer.id, link.peer), SentLink{&peer, &link}).first->second;
      if (std::pair{link.saturated, link.sent_bytes_per_s} >
          std::pair{known.link->saturated, known.link->sent_bytes_per_s})
        known = {&peer, &link};
    }
  std::vector<SentLink> links;
  links.reserve(by_ends.size());
  for (const auto& [ends, link] : by_ends) links.push_back(link);
  std::ranges::stable_sort(links, std::greater{}, &SentLink::weight);
  return links;
}

}  // namespace

Json links_json(const Overlay& overlay) {
  const std::vector<SentLink> all = links_by_load(overlay.map);
  Json links = Json::array();
  for (const auto& [from, link] : std::span{all}.first(std::min(all.size(), listed_links_max))) {
    Json json{{"from", named_json(overlay, from->id)},
              {"to", named_json(overlay, link->peer)},
              {"relayed", link->relayed},
              {"rtt_us", link->rtt.count()}};
    json.update(load_json(*link));
    if (link->inbound) {
      json["from"].swap(json["to"]);
      json["sent_bytes_per_s"].swap(json["received_bytes_per_s"]);
      json.erase("inbound");
    }
    links.push_back(std::move(json));
  }
  Json view{{"total", all.size()}, {"links", std::move(links)}};
  view.update(weak_points_json(overlay.map));
  return view;
}

}  // namespace boato::health
