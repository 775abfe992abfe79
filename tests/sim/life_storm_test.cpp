// SPDX-License-Identifier: Apache-2.0
// Topics are used, declared, removed and declared again, while peers stop, start and lose touch. Every
// subscription must keep its order through these changes, and each topic must work for all afterwards.
#include "tests/sim/storm.hpp"

#include <map>
#include <set>

namespace boato::sim {
namespace {

class LifeStorm : public Storm {
 protected:
  // What a subscription has had of one topic since its last status `topic_refused`.
  struct Stretch {
    std::uint64_t number = 0;
    std::map<std::tuple<TopicTag, PeerId, std::uint64_t>, std::uint64_t> seqs;
  };

  Contract draw_contract() {
    Contract contract;
    contract.order = std::array{Order::fifo, Order::fifo, Order::causal, Order::total}.at(rng_.below(4));
    if (has_folders_ && rng_.chance(0.5)) contract.durability = Durability::disk;
    if (rng_.chance(0.2)) contract.reliability = Reliability::uniform;
    if (is_mixed_) contract.replicas = std::array{1U, 3U, 3U, 5U}.at(rng_.below(4));
    return contract;
  }
  // A topic keeps its contract until a removal is tried.
  void change_topic() {
    const auto node = static_cast<std::uint32_t>(rng_.below(node_count));
    const std::string name = draw_topic();
    if (!is_running(node)) return;
    if (rng_.chance(0.35)) {
      declared_.erase(name);
      return attempt(node, "the removal of " + name, remove_name_call(site.peer(node), name));
    }
    const Contract contract = declared_.try_emplace(name, draw_contract()).first->second;
    if (wire::is_decided(contract)) decided_.insert(name);
    declare(node, name, contract);
  }

  static bool is_refusal(const Seen& seen, const std::string& topic) {
    const auto* status = std::get_if<Status>(&seen.item);
    return status && status->kind == Status::Kind::topic_refused && pattern_takes(status->topic, topic);
  }
  void judge_order(const Heard& heard, const std::string& topic) const {
    Stretch stretch;
    for (const Seen& seen : heard.items) {
      if (is_refusal(seen, topic)) stretch = {};
      const auto* gap = std::get_if<Gap>(&seen.item);
      if (gap && gap->topic == topic && !gap->between && !gap->stream && stretch.number > 0)
        stretch.number = std::max(stretch.number, gap->last);
      const auto* event = std::get_if<SeenEvent>(&seen.item);
      if (!event || event->topic != topic) continue;
      if (const std::uint64_t last = std::exchange(stretch.number, event->number); last > 0) {
        EXPECT_EQ(event->number, last + 1) << "the number of " << event->text;
      }
      std::uint64_t& seq = stretch.seqs[{sent_as(*event).life, event->id.publisher, event->id.incarnation}];
      EXPECT_LT(std::exchange(seq, event->id.seq), event->id.seq) << "the place of " << event->text;
    }
  }
  // "A subscriber gets those events twice only if the new topic is uniform or totally ordered."
  void judge_repeats(const Heard& heard, const std::string& topic) const {
    std::set<std::string> texts;
    for (const Seen& seen : heard.items) {
      if (is_refusal(seen, topic) && decided_.contains(topic)) texts.clear();
      const auto* event = std::get_if<SeenEvent>(&seen.item);
      if (!event || event->topic != topic) continue;
      EXPECT_TRUE(texts.insert(event->text).second) << event->text << " has come twice";
    }
  }
  void judge_items(const Process& process) const {
    for (const std::string topic : topics) {
      SCOPED_TRACE(process.pattern + " in " + topic);
      judge_order(*process.heard, topic);
      judge_repeats(*process.heard, topic);
    }
  }
  // When the subscription was last ready for the topic. never: it is not.
  static Time ready_since(const Process& process, const std::string& topic) {
    Time since = process.ready_at;
    for (const Seen& seen : process.heard->items) {
      const auto* status = std::get_if<Status>(&seen.item);
      if (is_refusal(seen, topic)) since = has_wildcard(process.pattern) ? std::max(since, seen.at) : never;
      if (status && status->kind == Status::Kind::ready && status->topic == topic && since == never)
        since = seen.at;
    }
    return since;
  }
  static bool has_gap_for(const Heard& heard, const Sent& sent) {
    return std::ranges::any_of(heard.items, [&](const Seen& seen) {
      const auto* gap = std::get_if<Gap>(&seen.item);
      return gap && pattern_takes(gap->topic, sent.topic) && seen.at >= sent.began;
    });
  }
  // The event precedes the subscription's start in its topic, or the replicas have restarted or changed since
  // the call.
  [[nodiscard]] bool is_late_start(const Process& process, const Sent& sent) const {
    bool is_before_start = false;
    for (const Seen& seen : process.heard->items) {
      const auto* status = std::get_if<Status>(&seen.item);
      if (status && status->kind == Status::Kind::ready && status->topic == sent.topic)
        is_before_start = sent.began <= seen.at;
      const auto* gap = std::get_if<Gap>(&seen.item);
      const auto is_between = [&](Time at) { return at >= process.called && at <= seen.at; };
      if (gap && gap->cause == "late_start" && pattern_takes(gap->topic, sent.topic) &&
          seen.at >= sent.began && (is_before_start || std::ranges::any_of(node_ends_, is_between)))
        return true;
    }
    return false;
  }
  // A removal or another declaration ends the promise, so only the events of the last genesis count.
  std::vector<std::string> broken_promises(const Process& process) {
    std::vector<std::string> broken;
    for (const Sent& sent : sent_) {
      const TopicRecord* last = record_at(0, sent.topic);
      if (!process.heard || !last || sent.genesis != last->genesis_hash || sent.confirmed == never ||
          !pattern_takes(process.pattern, sent.topic))
        continue;
      const bool has_come = std::ranges::count(process.heard->events, sent.text) > 0;
      const bool is_on_disk = last->contract.durability == Durability::disk;
      // A new generation in memory numbers the cached events again.
      if (has_come && is_old(process, sent) && (is_on_disk || last->replicas.empty()))
        broken.push_back(sent.text + " is old in " + sent.topic);
      if (!has_come && sent.began > ready_since(process, sent.topic) &&
          !(is_on_disk ? is_late_start(process, sent) : has_gap_for(*process.heard, sent)))
        broken.push_back(sent.text + " is lost in " + sent.topic);
    }
    return broken;
  }
  // Guarantees, where "a new subscriber cannot reach a publisher" without replicas: if its clock "is ahead,
  // the first new events may become a `late_start` gap". After the storm, only a leaf lacks a direct link.
  bool seems_old(const Process& process, const Sent& sent) {
    return (is_leaf(process.peer) || is_leaf(sent.peer)) && process.clock > sent.clock &&
           record_at(0, sent.topic)->replicas.empty() &&
           std::ranges::any_of(process.heard->items, [&](const Seen& seen) {
             const auto* gap = std::get_if<Gap>(&seen.item);
             return gap && gap->cause == "late_start" && gap->topic == sent.topic && seen.at >= sent.began;
           });
  }
  std::vector<std::string> lacking_events(const Process& process, std::size_t first) {
    std::vector<std::string> lacking;
    for (std::size_t index = first; process.heard && index < sent_.size(); ++index) {
      const Sent& sent = sent_[index];
      if (pattern_takes(process.pattern, sent.topic) && !seems_old(process, sent) &&
          std::ranges::count(process.heard->events, sent.text) == 0)
        lacking.push_back(sent.text + " is lost in " + sent.topic);
    }
    return lacking;
  }

  std::map<std::string, Contract> declared_;
  std::set<std::string> decided_;  // the topics that a uniform contract was declared for
};
INSTANTIATE_TEST_SUITE_P(Seeds, LifeStorm, testing::ValuesIn(storm_seeds(40)));
INSTANTIATE_TEST_SUITE_P(Hurried, LifeStorm, testing::ValuesIn(storm_seeds(40, hurried_seeds)));
INSTANTIATE_TEST_SUITE_P(Mixed, LifeStorm, testing::ValuesIn(storm_seeds(20, mixed_seeds)));
INSTANTIATE_TEST_SUITE_P(Young, LifeStorm, testing::ValuesIn(storm_seeds(20, young_seeds)));
// A declaration revives a removed topic (162, 230), which a publisher has already opened (100662).
// A leaf's parent has joined a new topic late (149), or has streams that a replica lacks (1806).
// A leaf alone knows of a removal (1308), or has followed two lives of a name (2012).
// The clock of a leaf's parent is wrong when a topic begins (200586).
// A publisher has seen no subscriber (1599). A run of numbers repeats a publisher's events (1520).
// A subscriber misses a whole log (3519), or has had its gap before the replicas have answered (3878).
// A replica dates an event that it has copied (3846), or has copied a log whose first events are lost (2688).
INSTANTIATE_TEST_SUITE_P(Saved, LifeStorm,
                         testing::Values(149, 162, 230, 1308, 1520, 1599, 1806, 2012, 2688, 3519, 3846, 3878,
                                         100662, 200586));

TEST_P(LifeStorm, KeepsTheOrderAndLeavesWorkingTopics) {
  begin();

  for (int step = 0; step < 50; ++step) {
    if (rng_.chance(0.3)) change_topic();
    if (rng_.chance(0.5)) begin_publishing(draw_peer());
    take_random_step();
  }
  cut_off({});
  start_all();
  pass_seconds(90);
  const std::size_t first_late = sent_.size();
  for (std::uint32_t peer = 0; peer < peer_count; ++peer)
    for (const char* topic : topics) begin_publishing(peer, topic);
  pass_seconds(150);  // The search for a lost cause takes a minute.
  // No peer can see that a guest has crashed. Guarantees: "The wait for a member ends with the retention".
  const auto waits = [&](const Process& process) {
    return !(lacking_events(process, first_late).empty() && broken_promises(process).empty()) &&
           !process.heard->waits.empty();
  };
  if (is_mixed_ && std::ranges::any_of(peers_, waits)) pass(minutes{11});

  for (std::size_t index = first_late; index < sent_.size(); ++index) {
    EXPECT_NE(sent_[index].confirmed, never)
        << "no receipt in " << sent_[index].topic << " at " << sent_[index].peer;
  }
  for (const Process& process : ended_) judge_items(process);
  for (std::uint32_t peer = 0; peer < peer_count; ++peer) {
    SCOPED_TRACE(peer);
    if (!peers_[peer].heard) continue;
    judge_items(peers_[peer]);
    EXPECT_THAT(broken_promises(peers_[peer]), IsEmpty());
    EXPECT_THAT(lacking_events(peers_[peer], first_late), IsEmpty());
  }
}

}  // namespace
}  // namespace boato::sim
