// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/timeline_merge.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace boato {
namespace {

// Nodes notice the same failure up to a minute apart.
constexpr std::uint64_t same_change_us = 60'000'000, same_entry_us = 5'000'000;

struct MergedChange {
  report::Change change;
  std::set<std::string> observers;
};

// These cannot happen twice under one key, however late a node learns of them.
bool happens_once(const report::Change& change) {
  return change.area == report::ChangeArea::topics ||
         (change.area == report::ChangeArea::nodes && change.kind != "up" && change.kind != "down");
}

// An observer that reports a key again has seen it happen again.
std::vector<MergedChange> without_repeats(std::vector<ObservedChange> changes) {
  std::ranges::stable_sort(changes, {}, [](const ObservedChange& each) { return each.change.at_us; });
  std::vector<MergedChange> merged;
  std::map<std::string, std::size_t> newest;
  for (auto& [change, observer] : changes) {
    const auto [place, is_new] = newest.try_emplace(change.key, merged.size());
    if (!is_new) {
      MergedChange& earlier = merged[place->second];
      if ((happens_once(change) || change.at_us - earlier.change.at_us < same_change_us) &&
          (earlier.observers.insert(observer).second || happens_once(change)))
        continue;
      place->second = merged.size();
    }
    merged.push_back({std::move(change), {std::move(observer)}});
  }
  return merged;
}

// A node that fails, stops or returns takes all its links with it.
void drop_links_of_changed_nodes(std::vector<MergedChange>& changes) {
  std::set<std::pair<PeerId, std::uint64_t>> changed;
  for (const MergedChange& each : changes)
    if (each.change.area == report::ChangeArea::nodes && each.change.kind != "joined")
      for (const PeerId& peer : each.change.peers) changed.emplace(peer, each.change.at_us);
  std::erase_if(changes, [&](const MergedChange& each) {
    const report::Change& change = each.change;
    return change.area == report::ChangeArea::links &&
           std::ranges::any_of(change.peers, [&](const PeerId& end) {
             // A node is declared down after its links have failed, and links again just after its return.
             const bool is_loss = change.kind == "link_lost";
             const std::uint64_t before = is_loss ? same_entry_us : 2 * same_entry_us;
             const auto near = changed.lower_bound({end, change.at_us - std::min(change.at_us, before)});
             return near != changed.end() && near->first == end &&
                    near->second < change.at_us + (is_loss ? same_change_us : same_entry_us);
           });
  });
}

template <class T>
void sort_unique(std::vector<T>& list) {
  std::ranges::sort(list);
  list.erase(std::ranges::unique(list).begin(), list.end());
}

}  // namespace

std::vector<TimelineEntry> merge_changes(std::vector<ObservedChange> changes) {
  std::vector<MergedChange> merged = without_repeats(std::move(changes));
  drop_links_of_changed_nodes(merged);
  std::vector<TimelineEntry> entries;
  std::map<std::pair<std::string, std::string>, std::size_t> newest;  // by kind and detail
  std::map<std::string, std::size_t> last_of;                         // by subject
  for (const auto& [change, observers] : merged) {
    const WallTime at{Duration{static_cast<Duration::rep>(std::min<std::uint64_t>(change.at_us, INT64_MAX))}};
    const auto [place, is_new] = newest.try_emplace({change.kind, change.detail}, entries.size());
    // Joining an entry must not move a change before an earlier one of its subject.
    const auto last = last_of.find(change.subject);
    // Nor must it mix the two sides of a partition.
    const auto is_on_other_side = [&, &seen_by = observers,
                                   &subject = change.subject](const TimelineEntry& entry) {
      return (entry.kind == "down" || entry.kind == "up") &&
             (std::ranges::count(entry.observers, subject) > 0 ||
              std::ranges::any_of(entry.subjects,
                                  [&](const std::string& name) { return seen_by.contains(name); }));
    };
    if (is_new || is_on_other_side(entries[place->second]) ||
        at - entries[place->second].at >= Duration{same_entry_us} ||
        (last != last_of.end() && last->second >= place->second)) {
      place->second = entries.size();
      entries.push_back({at, change.kind, {}, change.detail});
    }
    last_of[change.subject] = place->second;
    TimelineEntry& entry = entries[place->second];
    entry.subjects.push_back(change.subject);
    entry.peers.insert(entry.peers.end(), change.peers.begin(), change.peers.end());
    entry.observers.insert(entry.observers.end(), observers.begin(), observers.end());
  }
  for (TimelineEntry& entry : entries) {
    std::ranges::sort(entry.subjects);
    sort_unique(entry.peers);
    sort_unique(entry.observers);
  }
  return entries;
}

}  // namespace boato
