// SPDX-License-Identifier: Apache-2.0
// A scenario as people write it (tools/sim/scenarios/*.sim): what the world is like, what happens in it, and
// what must come out. README.md of that folder describes the format.
#pragma once

#include <boato/types.hpp>

#include "overlay/base/rng.hpp"
#include "tools/sim/engine/conditions.hpp"
#include "tools/sim/engine/reachability.hpp"
#include "tools/sim/engine/window.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato::sim {

// "10 %" of those there are, or a number of them.
struct Share {
  double part = 0;  // if count is 0
  std::uint32_t count = 0;
  [[nodiscard]] std::uint32_t of(std::uint32_t all) const;
};

struct TopicPlan {
  std::string name;
  std::uint32_t copies = 1;  // so many topics of this kind: name/0, name/1, ...
  Share members{1.0, 0};
  Share publishers{0, 1};
  bool wildcard = false;  // members subscribe to name/# once instead of each copy
  bool domain = false;    // the copies share one order and one causality: that of topic `name`
  double rate = 1;        // batches/s of each publisher
  std::uint32_t payload = 200;
  std::uint16_t batch = 1;
  Duration from = std::chrono::seconds{20};
  Duration until = std::chrono::seconds{40};
  // Filters of the members: each event bears a number, each filter takes a run of them, this part of all. 0:
  // none.
  double selectivity = 0;
  Share filtered{1.0, 0};     // of the members; the others take everything
  std::uint32_t values = 0;   // events bear one of so many numbers; 0: any
  double aimed = 0;           // this part of the batches is for some members only, by their targets;
  bool aimed_at_one = false;  // each for a certain one
  double expects = 0;         // total order: so many batches begin with an event that wants a certain number
  double grouped = 0;         // In a total order, this share of the batches are groups.
  Reliability reliability = Reliability::reliable;
  Order order = Order::fifo;
  std::optional<Order> glances;  // the order in which publishers read it as well, before its own lets them
  Sequencer sequencer = Sequencer::decentralised;
  Signing signing = Signing::publisher;
  Durability durability = Durability::memory;
  std::uint32_t replicas = 3;
  Duration retain = std::chrono::minutes{10};
  std::uint64_t retain_events = 0;
};

struct Action {
  enum class Verb : std::uint8_t {
    crash,
    crash_relay,
    crash_reader,
    publish,
    restart,
    leave,
    join,
    pause,
    partition,
    cut,
    slow,
    skew,
    loss,
    vanish,
    forget,
    duplicate,
    forge,
    reset,
    subscribe,
    unsubscribe,
    replay,
    durable,
    disk_full,
    disk_slow,
    disk_stall,
    probe,
    refilter,
    change,
    heal
  };
  Verb verb{};
  Duration at{0};
  Duration every{0}, last{0};  // repeated until `last`, if every > 0
  Duration each{0};            // as `every`, at random moments: on average so long apart for each peer
  Share who;
  Duration lasting{0}, lasting_max{0};  // 0 = until healed; drawn from the range, if it is one
  // stores: who has a disk; holders: who numbers events; replicas: of the first topic that has some
  enum class Among : std::uint8_t { all, seeds, others, stores, holders, replicas, leaves } among{};
  Duration by{0};  // slow, skew
  std::uint64_t bandwidth = 0;
  std::int64_t ppm = 0;
  bool silent = false, one_way = false, spare_publishers = false;
  bool lost = false;    // restart: with its data folder gone, so under a new key
  bool wiped = false;   // restart: under its key, with its store gone
  bool around = false;  // refilter: whatever else a member's filters take, they take the same numbers always
  bool lose_unsynced = false;  // crash: no waiting write reaches the disk
  std::string topic;
};

struct Gate {
  std::string figure;
  enum class Is : std::uint8_t { at_most, at_least, equal } is{};
  double value = 0;
  [[nodiscard]] bool holds(double measured) const {
    return is == Is::at_most ? measured <= value : is == Is::at_least ? measured >= value : measured == value;
  }
};

struct Scenario {
  std::string name, about;
  std::uint32_t peers = 100;
  std::uint32_t seeds = 3;
  Duration joining = std::chrono::seconds{10};  // starts are spread over this
  Duration duration = std::chrono::seconds{60};
  Duration quiet = std::chrono::seconds{30};  // after everything is healed, before the oracles of rest
  Duration idle_from{0}, idle_until{0};       // idle bytes are taken between these
  std::uint32_t sites =
      0;  // Peer i is at site i % sites. With sites, every second peer summarises its filter.
  Duration grace = std::chrono::seconds{10};  // within it an event reaches those whose filters take it
  Window calm, trouble;                       // latencies of events published then are compared
  bool watch_deaths = false;                  // who believes whom dead, and when: costs time
  std::uint32_t check_every = 16;
  bool full_links = false, real_crypto = false;
  bool hasty = false;       // peers found a topic without asking first
  bool introduced = false;  // rosters are handed to the members once all have started
  bool judge_rest = true;
  bool long_faults = false;  // Faults may outlast the retention, so the oracle accepts justified gaps.
  bool few_streams = false;  // Disk topics list every ended stream, and voters forget it soon.
  bool guarded = false;      // The overlay has an authority, and each peer brings its own grant.
  bool baselines = false;    // flood and Plumtree spread the same events beside ours
  Share stores{0, 0};        // peers with a store: the first of them
  std::uint32_t leaves = 0, outboxes = 0;             // the last of the peers
  Duration replace_after = std::chrono::minutes{10};  // a replica that is away so long is replaced
  std::uint32_t expect = 0;                           // FleetConfig::expect; scenario files cannot set it
  NetworkDials network;
  ReachPlan reach;
  std::vector<TopicPlan> topics;
  std::vector<Action> actions;
  std::vector<Gate> gates;
};

// Which lines of a file count: those that begin with "small:" or those with "large:", beside all others.
enum class Size : std::uint8_t { small, large };

// One line for people, "file:line: what".
struct ScenarioError {
  std::string text;
};

[[nodiscard]] std::optional<Scenario> parse_scenario(std::string_view text, const std::string& file,
                                                     ScenarioError& error, Size size = Size::small);
// By name in `folder`, or by path.
[[nodiscard]] std::optional<Scenario> load_scenario(const std::string& name, const std::string& folder,
                                                    ScenarioError& error, Size size = Size::small);
// The same in the format that parse_scenario reads.
[[nodiscard]] std::string to_text(const Scenario& scenario);

// A world and its faults drawn from a seed: each seed has a mix of its own, most kinds of fault off, some on.
[[nodiscard]] Scenario draw_scenario(std::uint64_t seed, std::uint32_t peers_min, std::uint32_t peers_max);
// The same world, where this share of the peers is outbound-only. Some of these worlds also have segments,
// blocked pairs or peers without a listener.
[[nodiscard]] Scenario with_nats(Scenario scenario, std::uint64_t seed, double outbound_only);
// The same world with disks in it: its reliable topics are kept by replicas, whose disks are full, slow and,
// one at a time, wiped; somebody reads from the beginning.
[[nodiscard]] Scenario with_disks(Scenario scenario, std::uint64_t seed);
// The same world with causal order in its topics, and more who publish in them.
[[nodiscard]] Scenario with_causes(Scenario scenario, std::uint64_t seed);
// The same world, where many events are for some members only, and members change what they say of
// themselves.
[[nodiscard]] Scenario with_targets(Scenario scenario, std::uint64_t seed);
// The same world, where reliable topics have a total order, given by one, three or five voters.
[[nodiscard]] Scenario with_total(Scenario scenario, std::uint64_t seed);
// The same world, where reliable topics are uniform, some of causal order, and whoever is the first to be
// handed an event often dies at once.
[[nodiscard]] Scenario with_uniform(Scenario scenario, std::uint64_t seed);
// The same world, where each topic is two or three that share its order.
[[nodiscard]] Scenario with_domains(Scenario scenario, std::uint64_t seed);
// The same world at two to four sites, with filters.
[[nodiscard]] Scenario with_sites(Scenario scenario, std::uint64_t seed);

}  // namespace boato::sim
