// SPDX-License-Identifier: Apache-2.0
// Rules about the whole world that hold at rest: no fault is on, nothing is published, and some time has
// passed. What peers are doing just now (a splice, a change of mesh) may look crooked for a moment, so only
// what stays crooked over several looks is a violation.
#include "overlay/base/text.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/view_messages.hpp"
#include "tools/sim/world/world.hpp"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <tuple>

namespace boato::sim {

namespace {
constexpr int looks = 4;
constexpr Duration between_looks = std::chrono::seconds{3};
constexpr double calm_frames_most = 4;  // per second and peer, and one more for every two links
constexpr std::uint32_t rosters_compared_max =
    2000;  // looking through all costs n * n; digests tell of the others

using Crooked = std::set<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>>;  // peer, other, role
}  // namespace

void World::judge_rest() {
  // Views and mesh links: whatever role one end sees, the other sees too.
  Crooked bad;
  for (int look = 0; look < looks; ++look) {
    if (look > 0) run_for(between_looks);
    std::vector<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>> roles;
    for (std::uint32_t i = 0; i < peers(); ++i) {
      if (!up(i)) continue;
      for (const PeerView::Link& link : core(i).own_view().links)
        roles.emplace_back(i, peer_of(link.peer), link.roles & (wire::view_active | wire::view_mesh));
    }
    std::ranges::sort(roles);
    Crooked found;
    for (const auto& [peer, other, mask] : roles) {
      const auto back = std::ranges::lower_bound(roles, std::tuple{other, peer, std::uint32_t{0}});
      const std::uint32_t theirs =
          back != roles.end() && std::get<0>(*back) == other && std::get<1>(*back) == peer
              ? std::get<2>(*back)
              : 0;
      for (const std::uint32_t role : {wire::view_active, wire::view_mesh})
        if ((mask & role) != 0 && (theirs & role) == 0) found.emplace(peer, other, role);
    }
    if (look == 0) {
      bad = std::move(found);
    } else {
      Crooked both;
      std::ranges::set_intersection(bad, found, std::inserter(both, both.end()));
      bad = std::move(both);
    }
    if (bad.empty()) break;
  }
  for (const auto& [peer, other, role] : bad)
    verdicts_.add(now_, role == wire::view_active ? "views" : "mesh",
                  "peer " + std::to_string(peer) + " sees peer " + std::to_string(other) +
                      " as a neighbour, but the link is one-sided");

  // One component: nobody is left on an island.
  std::vector<std::uint32_t> root(peers());
  std::iota(root.begin(), root.end(), 0U);
  const auto find = [&](std::uint32_t i) {
    while (root[i] != i) i = root[i] = root[root[i]];
    return i;
  };
  std::uint32_t alive = 0, first = ~std::uint32_t{0};
  for (std::uint32_t i = 0; i < peers(); ++i) {
    if (!up(i)) continue;
    ++alive;
    first = std::min(first, i);
    for (const PeerView::Link& link : core(i).own_view().links) {
      const std::uint32_t other = peer_of(link.peer);
      if ((link.roles & wire::view_active) != 0 && other < peers() && up(other)) root[find(i)] = find(other);
    }
  }
  if (alive > 1)
    for (std::uint32_t i = 0; i < peers(); ++i)
      if (up(i) && find(i) != find(first)) {
        verdicts_.add(now_, "island",
                      "peer " + std::to_string(i) + " is not connected with peer " + std::to_string(first));
        break;
      }

  // Rosters: every member knows exactly the members there are.
  for (std::uint32_t t = 0; t < topics(); ++t) {
    if (!topics_[t].known || topic_at(topics_[t].tag) != t) continue;  // those of a domain have one roster
    const auto travels_here = [&](const SimTopic& other) {
      return other.known && other.tag == topics_[t].tag;
    };
    std::vector<std::pair<PeerId, bool>> expected;
    std::vector<std::uint32_t> members;
    for (std::uint32_t i = 0; i < peers(); ++i) {
      if (!up(i) || peers_[i].leaving) continue;
      bool member = false, subscribes = false;
      for (const Want& want : peers_[i].wants)
        if (travels_here(topics_[want.topic])) {
          member = true;
          subscribes |= want.subscribe;
        }
      for (const std::string& pattern : peers_[i].patterns)
        for (const SimTopic& other : topics_)
          if (travels_here(other) && pattern_takes(pattern, other.name)) member = subscribes = true;
      if (keeps(i, t)) member = subscribes = true;
      if (!member) continue;
      expected.emplace_back(id(i), subscribes);
      members.push_back(i);
    }
    std::ranges::sort(expected);
    const auto digest = [&](std::uint32_t peer) {
      const Roster* roster = core(peer).roster(topics_[t].tag);
      return roster ? roster->digest() : 0;
    };
    for (std::size_t i = 0; i < members.size(); ++i) {
      if (i > 0 && members.size() > rosters_compared_max && digest(members[i]) == digest(members[i - 1]))
        continue;
      // Of those that are listed, the entry of the start that runs, not of one before.
      if (const Roster* roster = core(members[i]).roster(topics_[t].tag))
        for (const RingMember& m : roster->all())
          if (const std::uint32_t peer = peer_of(m.record->id);
              peer < peers() && up(peer) && id(peer) == m.record->id &&
              m.record->incarnation != peers_[peer].self.incarnation)
            verdicts_.add(now_, "roster",
                          "peer " + std::to_string(members[i]) + " in " + topics_[t].name +
                              ": an entry of an earlier incarnation of peer " + std::to_string(peer));
      auto known = core(members[i]).members(topics_[t].tag);
      std::ranges::sort(known);
      if (known == expected) continue;
      std::string missing, extra;
      for (const auto& m : expected)
        if (!std::ranges::binary_search(known, m)) missing += " " + std::to_string(peer_of(m.first));
      for (const auto& m : known)
        if (!std::ranges::binary_search(expected, m)) {
          const Roster* roster = core(members[i]).roster(topics_[t].tag);
          extra += " " + std::to_string(peer_of(m.first)) +
                   (roster && roster->suspected(m.first) ? " (suspected)" : "");
        }
      if (missing.size() > 60) missing = missing.substr(0, 60) + " ...";
      if (extra.size() > 60) extra = extra.substr(0, 60) + " ...";
      verdicts_.add(now_, "roster",
                    "peer " + std::to_string(members[i]) + " in " + topics_[t].name + ": missing" +
                        (missing.empty() ? " none" : missing) + ", too many" +
                        (extra.empty() ? " none" : extra));
    }
  }
}

// Directories: every peer knows the same topics, with the same founding and the same contacts.
void World::judge_directories() {
  const auto known = [&](std::uint32_t peer) {
    std::vector<std::pair<TopicTag, std::uint64_t>> records;
    core(peer).directory().each([&](const TopicRecord& r) { records.emplace_back(r.tag, r.version); });
    return records;
  };
  std::map<std::vector<std::pair<TopicTag, std::uint64_t>>, std::vector<std::uint32_t>> groups;
  for (std::uint32_t i = 0; i < peers(); ++i)
    if (up(i) && !peers_[i].leaving) groups[known(i)].push_back(i);
  if (groups.size() < 2) return;
  const auto most = std::ranges::max_element(groups, {}, [](const auto& g) { return g.second.size(); });
  for (const auto& [records, who] : groups)
    if (&records != &most->first)
      verdicts_.add(now_, "directory",
                    "peer " + std::to_string(who.front()) + " and " + std::to_string(who.size() - 1) +
                        " more know other topics or contacts than peer " +
                        std::to_string(most->second.front()) + " and most others");
}

// Little is said where nothing happens.
void World::judge_calm(const Traffic& said, Duration span) {
  double alive = 0, links = 0;
  for (std::uint32_t i = 0; i < peers(); ++i) {
    if (!up(i)) continue;
    ++alive;
    for (const LinkInfo& link : core(i).links().all())
      links += 1 + link.relays;  // each hop carries its frames
  }
  if (alive == 0) return;
  const double rate =
      static_cast<double>(said.total_frames()) / (static_cast<double>(span.count()) / 1e6) / alive;
  if (rate <= calm_frames_most + links / alive / 2) return;
  if (std::ranges::any_of(readers_, [&](const Reader& r) { return reads_on(r); })) return;
  const auto loudest = std::ranges::max_element(said.frames) - said.frames.begin();
  verdicts_.add(now_, "storm",
                std::to_string(static_cast<std::uint64_t>(rate)) +
                    " frames/s of each peer at rest, most of them " +
                    std::string{name_of(static_cast<wire::Kind>(loudest))});
}

void World::judge_end() {
  for (std::uint32_t t = 0; t < topics(); ++t) {
    const TopicRecord* record = record_of(t);
    if (!record || !wire::is_decided(record->contract)) continue;
    const auto run = std::ranges::count_if(record->replicas.voters(), [&](const PeerId& voter) {
      const std::uint32_t i = peer_of(voter);
      return i < peers() && up(i) && !peers_[i].leaving && id(i) == voter;  // not under a new key
    });
    // Where most have lost what they knew, the log is founded anew, and that takes all of them.
    const bool anew = forgetful_.contains(t) && ghost_.has_forgotten(topics_[t].tag);
    if (static_cast<std::size_t>(run) < (anew ? record->replicas.size() : record->replicas.quorum()))
      ghost_.undecided(topics_[t].tag);
    // Voters that are to be five and died as they were about to: the log needs more than the record knows of.
    bool more_needed = false, enough = false;
    for (std::uint32_t i = 0; i < peers(); ++i) {
      const auto view = up(i) && record->replicas.has(id(i)) ? core(i).topic(topics_[t].tag) : std::nullopt;
      if (!view || !view->order || !view->order->log) continue;
      more_needed |= view->order->log->needed > record->replicas.quorum();
      enough |= view->order->log->reachable >= view->order->log->needed;
    }
    if (more_needed && !enough) ghost_.undecided(topics_[t].tag);
  }
  ghost_.judge(now_);
  // Whoever published into a topic that its members hold in memory has heard that some of them do.
  for (std::uint32_t i = 0; i < peers(); ++i) {
    if (!up(i) || peers_[i].leaving || peers_[i].paused) continue;
    for (const SimTopic& topic : topics_) {
      const TopicRecord* record = topic.known ? core(i).directory().find(topic.tag) : nullptr;
      if (!record || !record->replicas.empty() || record->contract.reliability == Reliability::unreliable)
        continue;
      if (const std::uint64_t untaken = core(i).untaken_events(topic.tag); untaken > 0)
        verdicts_.add(now_, "receipt",
                      "peer " + std::to_string(i) + " lacks the receipts of " + std::to_string(untaken) +
                          " events in " + topic.name);
    }
  }
  judge_disks();
  judge_past();
  for (std::uint32_t i = 0; i < peers(); ++i) {
    if (!up(i)) continue;
    PeerCore& core = *peers_[i].core;
    if (i % (peers() / rosters_compared_max + 1) == 0) core.check_invariants();
    const auto over = [&](const char* what, std::size_t is, std::size_t most) {
      if (is > most)
        verdicts_.add(now_, "caps",
                      "peer " + std::to_string(i) + ": " + what + " " + std::to_string(is) + " > " +
                          std::to_string(most));
    };
    over("links", core.links().size(), links_max);
    over("cache bytes", core.cache().bytes(), options_.core.cache.bytes_max);
    over("cache batches", core.cache().batches(), options_.core.cache.batches_max);
  }
}

}  // namespace boato::sim
