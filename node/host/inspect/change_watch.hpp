// SPDX-License-Identifier: Apache-2.0
// Writes this node's observations into its journal: nodes and leaves that come and go, links that fail or
// change, replicas, leaders and problems. It sends nothing. Loop thread only.
#pragma once

#include "node/host/inspect/change_journal.hpp"
#include "node/host/inspect/load_reporter.hpp"
#include "node/host/inspect/name_cache.hpp"
#include "node/host/inspect/noted_problem.hpp"
#include "node/host/storage/disk_store.hpp"

#include <map>
#include <set>

namespace boato {

class ChangeWatch {
 public:
  struct Parts {
    const PeerCore& core;
    Network& network;
    const LoadReporter& loads;
    const NameCache& names;
    const DiskStore* store;  // null if the peer has none
    ChangeJournal& journal;
  };

  ChangeWatch(Time now, const Parts& parts, bool is_restart);

  void tick(Time now);
  void on_notice(Time now, const TopicNotice& notice);
  // All problems that a survey at this node has found.
  void on_survey(Time now, const std::vector<NotedProblem>& problems);

 private:
  enum class Presence : std::uint8_t { up, down, stopped, left };
  struct KnownNode {
    Presence presence{};
    Incarnation incarnation;
  };
  struct KnownLink {
    bool is_relayed = false, is_lost = false;
  };
  struct Saturation {
    Time since{}, last{};
  };

  void add(Time now, report::Change change);
  void add_of_peer(Time now, report::ChangeArea area, std::string kind, std::string key, const PeerId& peer,
                   std::string detail = {});
  void add_of_link(Time now, const std::string& kind, const PeerId& other, std::string detail);
  void follow_nodes(Time now);
  void follow_leaves(Time now);
  void follow_links(Time now);
  void follow_saturation(Time now);
  void follow_replicas(Time now);
  void follow_leaders(Time now);
  void follow_store(Time now);
  void begin_problem(Time now, const NotedProblem& problem);
  void end_problem(Time now, const std::string& key);

  const Parts parts_;
  const PeerCore& core_ = parts_.core;
  Time next_{};
  bool knows_nodes_ = false;
  std::uint64_t nodes_revision_ = 0, links_revision_ = 0, declarations_ = 0;
  std::map<PeerId, KnownNode> nodes_;
  std::set<PeerId> leaves_;
  std::map<PeerId, KnownLink> links_;  // to nodes of the register
  std::map<PeerId, Saturation> saturated_;
  std::map<TopicTag, std::vector<PeerId>> replicas_;  // of the topics that this node replicates
  VitalSigns signs_;
  std::map<TopicTag, VitalSigns::Leadership> leaders_;
  std::string store_problem_;
  std::map<std::string, NotedProblem> problems_;  // the open ones
  std::set<std::string> surveyed_;                // those of them that a survey must end
};

}  // namespace boato
