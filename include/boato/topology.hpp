// SPDX-License-Identifier: Apache-2.0
// The whole overlay as the topology tools see it: its map and its timeline. Each call asks all peers, and
// nothing is sent while nobody asks. docs/guide/topology.md explains the results.
#pragma once

#include <boato/inspection.hpp>
#include <boato/peer.hpp>
#include <boato/result.hpp>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

// One end's view of a link. Rates cover the last 5 to 10 s. A peer of release 0.4.0 reports none.
struct MapLink : Topology::Link {
  struct TopicBytes {
    std::string topic;
    double bytes_per_s = 0;  // In both directions together.
  };
  double sent_bytes_per_s = 0, received_bytes_per_s = 0;
  std::uint64_t backlog_bytes = 0;  // They wait at this end.
  bool saturated = false;           // This end has more to send than the link carries.
  // With `saturated`: it is the other end that has too much to send. That end is a leaf, or gave no report.
  bool inbound = false;
  std::vector<PeerId> relays{};      // Of a relayed link, the nearest first.
  std::vector<TopicBytes> topics{};  // The busiest ones, at most three.
  std::vector<PeerId> delayed{};     // The subscribers that wait behind a saturated link.
};

struct MapPeer {
  enum class Kind : std::uint8_t {
    storage,  // A node that can be a replica.
    device,   // A node without storage.
    program,  // An embedded peer that is not in the node register.
    guest,    // A command that stays briefly.
  };
  PeerId id;
  std::string name, site;
  Kind kind{};
  bool on_disk = false;
  bool relays = true;  // It carries relayed links for others.
  std::vector<std::string> addresses{};
  std::uint32_t topics = 0, passive = 0;  // As in Topology.
  std::vector<MapLink> links{};           // Those to its leaves included.
  std::vector<NamedPeer> leaves{};
};

// A node of the register that did not answer.
struct SilentNode {
  PeerId id;
  std::string name, site;
  bool is_down = false;  // False: the register still lists it as up.
};

struct MapTopic {
  struct Publisher {
    PeerId id;
    double events_per_s = 0, batches_per_s = 0, bytes_per_s = 0;
  };
  struct Subscriber {
    PeerId id;
    std::string filter;       // Empty: it takes everything.
    double events_per_s = 0;  // The events that arrive there.
  };
  std::string name;
  Contract contract;
  std::vector<PeerId> replicas{};
  std::vector<Publisher> publishers{};
  std::vector<Subscriber> subscribers{};
};

// Without this node, no direct connection is left between `cut_off` and the largest part of the overlay.
struct CutNode {
  NamedPeer node;
  std::vector<NamedPeer> cut_off;
};

// The only connection between two parts of the overlay, whose ends are at different sites.
struct SingleLink {
  NamedPeer near, far;  // `far` is among `cut_off`.
  std::string near_site, far_site;
  std::vector<NamedPeer> cut_off;
};

struct OverlayMap {
  std::vector<MapPeer> peers;  // Those that have answered, in the order of their ids.
  std::vector<SilentNode> silent{};
  std::vector<MapTopic> topics{};
  std::vector<CutNode> cut_nodes{};
  std::vector<SingleLink> single_links{};

  // Null if the peer has not answered, or is a leaf.
  [[nodiscard]] const MapPeer* find(const PeerId& id) const;
};

struct MapOptions {
  Duration within = std::chrono::seconds{2};  // How long a peer may take to answer.
  bool topics = true;                         // Fills OverlayMap::topics, for which the leaves are asked too.
};

[[nodiscard]] std::string_view to_string(MapPeer::Kind kind);

// Before it names a cut node or a single link, it has the separated nodes dial each other. That takes some
// seconds if a firewall drops the attempts. Errors: closed.
[[nodiscard]] Result<OverlayMap> map_overlay(const Peer& peer, const MapOptions& options = {});

struct TimelineEntry {
  WallTime at{};  // When it was first observed, by the clock of the asking peer.
  // For a node: joined, started, stopped, down, up or left. For a leaf: attached or detached. For a link:
  // link_lost, link_relayed or link_direct. For a topic: replica or leader. For anything: problem or
  // resolved. Later releases may add kinds.
  std::string kind;
  // The names of peers, links or topics. Equal changes within a few seconds share one entry.
  std::vector<std::string> subjects{};
  std::string detail{};
  std::vector<PeerId> peers{};           // The peers among the subjects, and the ends of the links.
  std::vector<std::string> observers{};  // The names of the peers that have reported it.
};

struct Timeline {
  std::vector<TimelineEntry> entries;  // The oldest first.
  // What only these nodes have observed is missing: they did not answer, or run release 0.4.0.
  std::vector<NamedPeer> silent{};
  std::vector<NamedPeer> truncated{};  // These nodes have evicted some of the period's entries.
};

// The changes of the last `period`, merged from the journals of all nodes. Errors: closed.
[[nodiscard]] Result<Timeline> overlay_timeline(const Peer& peer, Duration period,
                                                Duration within = std::chrono::seconds{2});

}  // namespace boato
