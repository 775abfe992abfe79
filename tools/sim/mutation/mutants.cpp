// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/mutation/mutants.hpp"

#include "overlay/base/mutant.hpp"
#include "tools/sim/campaign/crew.hpp"
#include "tools/sim/identity/identity_play.hpp"
#include "tools/sim/names/name_play.hpp"
#include "tools/sim/programs/program_play.hpp"
#include "tools/sim/queues/queue_play.hpp"

#include <algorithm>
#include <cmath>
#include <iomanip>
#include <iostream>
#include <optional>
#include <sstream>

namespace boato::sim {

namespace {

constexpr std::chrono::seconds most{40};  // a world that never ends is caught as well
constexpr std::uint32_t peers_min = 16, peers_max = 32;
constexpr std::string_view queue_scene_name = "queues";       // This scene is a QueuePlan and has no file.
constexpr std::string_view name_scene_name = "names";         // This one is drawn by with_names.
constexpr std::string_view identity_scene_name = "identity";  // This one is drawn by draw_identity_plan.
constexpr std::string_view program_scene_name = "programs";   // This one is drawn by with_programs.

// What a child returns: the judge in the first line, its words in the second; nothing if all was well.
std::string judge(const PlantedFault& fault, const std::optional<Scenario>& scene, std::uint64_t seed) {
#ifdef BOATO_MUTANTS
  planted_mutant = fault.number;
#endif
  RunOptions options;
  options.seed = seed;
  options.stop_at_violation = true;
  const Report report =
      fault.scene == queue_scene_name      ? play_queues(queue_scene(), options)
      : fault.scene == identity_scene_name ? play_identity(draw_identity_plan(seed), options)
      : fault.scene == program_scene_name
          ? play_programs(with_programs(draw_scenario(seed, 4, 12), seed), options)
      : fault.scene == name_scene_name
          ? play_names(with_names(draw_scenario(seed, 4, 12), seed), options)
          : Run{scene ? *scene : draw_scenario(seed, peers_min, peers_max), options}.finish();
  if (!report.violations.empty())
    return report.violations.front().rule + "\n" + report.violations.front().what;
  for (const GateResult& gate : report.gates)
    if (!gate.held) return gate.gate.figure + "\nis " + std::to_string(gate.value);
  return {};
}

void print(const PlantedFault& fault, const FaultVerdict& v, bool json) {
  std::ostringstream line;
  if (json) {
    line << R"({"fault":)" << fault.number << R"(,"room":")" << fault.room << R"(","what":")" << fault.what
         << R"(","world":")" << (fault.scene.empty() ? "swarm" : fault.scene) << R"(","found":)"
         << (v.caught ? "true" : "false");
    if (v.caught) line << R"(,"seed":)" << v.seed << R"(,"judge":")" << v.judge << "\"";
    line << "}";
  } else {
    line << std::left << std::setw(7) << fault.number << std::setw(12) << fault.room << std::setw(56)
         << fault.what << std::setw(14) << (fault.scene.empty() ? "swarm" : fault.scene) << std::setw(6)
         << (v.caught ? std::to_string(v.seed) : "-") << (v.caught ? v.judge : "NOT FOUND");
  }
  std::cout << line.str() << std::endl;
}

}  // namespace

const std::vector<PlantedFault>& planted_faults() {
  static const std::vector<PlantedFault> faults{
      {100, "membership", "the active view has no cap", {}, 1},
      {101, "membership", "a neighbour at its minimum is evicted too", "mass-crash", 1},
      {102, "membership", "a splice cuts with one new link only", {}, 1},
      {103, "membership", "no peer probes the other side of a partition", "split", 1},
      {105, "membership", "a silent peer is declared dead immediately", "short-pauses", 1},
      {106, "membership", "a late reply is used as the round-trip time", "late-answers", 4},
      {107, "membership", "a peer declared dead declares the others dead", "sleepers", 1},
      {120, "directory", "the first record received always wins", {}, 1},
      {122, "directory", "the last contact received replaces the others", "stale-contacts", 2},
      {123, "directory", "records missed by gossip are never repaired", {}, 1},
      {124, "directory", "a new peer's empty directory reports a name as free", "together", 1},
      {130, "domain", "each topic of a domain is ordered separately", "domains", 1},
      {141, "roster", "the last entry received always wins", {}, 1},
      {142, "roster", "old entries revive dead members", {}, 1},
      {143, "roster", "one accusation counts three times", {}, 4},
      {144, "roster", "direct contact does not clear a suspicion", {}, 1},
      {145, "roster", "the last subtree of a broadcast is skipped", "late-leave", 7},
      {146, "roster", "a suspected member does not refute", "false-alarm", 1},
      {147, "roster", "an earlier incarnation counts as well", {}, 9},
      {148, "roster", "a member refutes with the suspected entry", "false-alarm", 1},
      {149, "roster", "a suspicion never expires", "two-survivors", 1},
      {150, "roster", "a leave notice is treated as a normal entry", {}, 1},
      {151, "roster", "roster comparison skips the last range", {}, 1},
      {152, "roster", "a lone accusation is sent once, to dead relays", "lone-witness", 0},
      {153, "roster", "a mass failure is detected one member at a time", "run-of-dead", 1},
      {154, "roster", "an update triggers no comparison of rosters", "news-at-rest", 1},
      {155, "roster", "a member that has left ignores requests", "quick-leave", 1},
      {156, "roster", "two joiners admit each other and stop searching", "together", 1},
      {157, "roster", "updates are not batched in a churn burst", "rush", 1},
      {158, "roster", "suspicions are broadcast without aggregation", "jury", 1},
      {160, "stream", "duplicates are treated as new", {}, 1},
      {161, "stream", "the frontier jumps over holes", {}, 1},
      {162, "stream", "runs join over a hole of one", {}, 1},
      {164, "cache", "the cache grows without limit", "heavy", 1},
      {165, "stream", "a retired stream leaves no tombstone", "many-lives", 0},
      {166, "stream", "HAVE claims the holes too", {}, 1},
      {167, "cache", "retains nothing for disconnected members", "long-apart", 1},
      {180, "fifo", "does not wait for a hole", {}, 1},
      {181, "fifo", "forgets the events after a filled hole", {}, 1},
      {182, "fifo", "late events pass", "unreliable", 1},
      {183, "fifo", "drops events without reporting a gap", "unreliable", 1},
      {200, "multicast", "TAKEN is never sent", "calm", 1},
      {201, "multicast", "the last subtree is skipped", "calm", 1},
      {202, "multicast", "a child sends the event back", "calm", 1},
      {203, "multicast", "no peer takes over from a failed relay", "dying-relays", 1},
      {204, "multicast", "frontiers are never announced", "vanishing", 1},
      {205, "multicast", "missing events are never requested", {}, 1},
      {206, "multicast", "signatures are not checked", "liars", 1},
      {207, "multicast", "duplicates are delivered", {}, 2},
      {208, "multicast", "a duplicate is not forwarded to its subtree", {}, 1},
      {209, "multicast", "pulls are never answered", {}, 1},
      {210, "multicast", "an unanswered request is not retried", "vanishing", 1},
      {211, "multicast", "one accepted batch validates all batches", "calm", 1},
      {212, "multicast", "gives up on events that it could not request", "long-alone", 1},
      {213, "multicast", "takes over from a child during a large transfer", "bulky", 2},
      {214, "multicast", "a large transfer is not announced", "bulky", 8},
      {216, "multicast", "a stream that no peer holds never becomes a gap", "never-received", 1},
      {220, "multicast", "a publisher misses a filter change", "refilters", 1},
      {221, "multicast", "verifies a gap against an outdated filter", "refilters", 5},
      {222, "multicast", "claims that no earlier event matched the member", "filters-lost", 1},
      {223, "multicast", "a relay forgets its last recipient", "filters", 1},
      {224, "multicast", "a member does not request missed matching events", "filters-lost", 1},
      {226, "multicast", "a member ignores missing events after verification", "filters-lost", 1},
      {227, "multicast", "accepts gap claims made for an outdated filter", "refilters", 1},
      {228, "multicast", "a widened filter is announced late", "refilters", 1},
      {229, "multicast", "a dead publisher's events are not forwarded", "filters-crash", 1},
      {230, "multicast", "events sent to no member count as filtered", "filters-alone", 1},
      {240, "multicast", "delivers events addressed to other members", "targets", 1},
      {242, "multicast", "an event is evicted before its recipient has it", "targets", 1},
      {243, "multicast", "an event received only by repair gets no receipt", "readers", 1},
      {244, "multicast", "a new member gives start positions to others", "together", 1},
      {249, "multicast", "a joiner starts after effects but before their causes", "causal-joiners", 1},
      {245, "multicast", "events before the subscription are reported lost", "strangers", 1},
      {250, "multicast", "one matching event pulls in its whole batch", "filters-busy", 1},
      {251, "multicast", "a rejected signature later counts as verified", "filters-liars", 1},
      {252, "multicast", "makes no gap claim for events inside a batch", "filters-busy", 1},
      {253, "multicast", "events evicted by the publisher count as lost", "filters-disk", 1},
      {254, "multicast", "a dead publisher's events are forwarded only once", "filters-offers", 3},
      {401, "replica", "acknowledgements from a closed link still count", "wiped", 1},
      {402, "replica", "sends HELD before the store has answered", "disks", 1},
      {403, "replica", "writes refused by a full disk count as stored", "disks", 4},
      {404, "replica", "HELD steps over holes", "disks", 1},
      {405, "replica", "the publisher counts one voter twice", "disks", 1},
      {406, "replica", "events that are only on disk are not served", "stored-only", 1},
      {407, "past", "an early live event leaves a hole", "past", 1},
      {409, "past", "a replica does not report evicted events", "past", 1},
      {416, "past", "a reader receives effects before their causes", "past-causal", 1},
      {417, "past", "a replica that lost its disk counts as caught up", "lost-disk", 2},
      {421, "past", "the older owner of a cursor is not fenced", "past", 1},
      {422, "past", "a single replica can reassign a cursor", "usurpers", 1},
      {423, "past", "a former owner reclaims its cursor", "former-owners", 1},
      {451, "causal", "lists no causes", "causal", 1},
      {452, "causal", "omits one cause", "causal", 1},
      {453, "causal", "does not wait for causes", "causal", 1},
      {454, "causal", "delivers when only one cause is present", "causal", 1},
      {456, "causal", "also releases later held-back events", "causal", 1},
      {457, "causal", "an older cause covers a newer event", "causal", 1},
      {458, "causal", "lists causes that other events already cover", "causal", 2},
      {551, "order", "does not wait for a missing number", "total", 1},
      {552, "order", "a number whose payload is late is skipped", "total", 1},
      {553, "order", "numbers repeated by a new leader are treated as new", "dying-voters", 1},
      {554, "order", "a joiner begins some numbers late", "total", 1},
      {556, "order", "receipts name the next number", "total", 1},
      {514, "sequencer", "acknowledges what is not synced", "unsynced-numbers", 1},
      {559, "order", "voters restart numbering after a power cut", "total-disks", 1},
      {560, "order", "replacement voters start a new channel", "replaced-voters", 558},
      {558, "order", "a new leader does not repeat what members may lack", "dying-voters", 1},
      {565, "order", "a centralised leader leaves events to repair", "centralised", 1},
      {566, "order", "publishers of a centralised topic send to everybody", "centralised", 1},
      {567, "order", "weaker readers of total-causal see uncommitted events", "glances", 3},
      {568, "order", "subscribers of a restarted voter begin at 1", "returning-voters", 1},
      {569, "order", "a history ends before unannounced numbers", "unannounced", 1},
      {509, "sequencer", "announces events that only one replica holds", "uniform", 1},
      {561, "uniform", "delivers events that no quorum holds", "uniform", 1},
      {563, "uniform", "a missed commit notice is not requested", "uniform-joiners", 0},
      {1801, "queue", "an expired lease stays valid", "queues", 1},
      {1802, "queue", "a checkpoint releases what is not forwarded", "queues", 1},
      {1803, "queue", "a snapshot omits the returned messages", "queues", 9},
      {1804, "queue", "a forwarded message is taken twice", "queues", 1},
      {1805, "queue", "an expiry from before an extension counts", "queues", 1},
      {1806, "queue", "two messages of one key are leased together", "queues", 1},
      {1807, "queue", "a new keeper repeats the client's leases", "queues", 1},
      {1901, "register", "any storage node counts as a majority", "names", 28},
      {1902, "register", "a removal does not need the topic's replicas", "names", 18},
      {2001, "identity", "two boots from one image share an incarnation", "identity", 10},
      {2002, "identity", "a remembered declaration beats a restored one", "identity", 9},
      {2003, "identity", "another node at its address ends a node", "identity", 6},
      {2004, "identity", "nodes without a data folder vote", "identity", 15},
      {2005, "identity", "a remembered address leads to strangers", "identity", 2},
      {2006, "identity", "a reader ignores a stream's predecessor", "identity", 5},
      {2007, "identity", "a stream gets no numbers after 16 later ones", "identity", 5},
      {2101, "engine", "the last event of a range gets no receipt", "programs", 1},
      {2102, "engine", "a history starts one number late", "programs", 1},
      {2103, "engine", "a pause repeats the event that has caused it", "programs", 1},
      {2104, "engine", "one replica's answer is enough for a key", "programs", 12},
      {2105, "engine", "a publisher forgets the last partition", "programs", 1},
      {2106, "engine", "a subscription from now takes older events", "programs", 1},
  };
  return faults;
}

FaultVerdict hunt(const PlantedFault& fault, const std::string& scenario_folder, std::uint64_t first_seed,
                  std::uint64_t seeds, unsigned jobs) {
  FaultVerdict verdict;
  // The parent loads the scenario, because the failure of a child counts as a caught fault.
  std::optional<Scenario> scene;
  if (!fault.scene.empty() && fault.scene != queue_scene_name && fault.scene != name_scene_name &&
      fault.scene != identity_scene_name && fault.scene != program_scene_name) {
    ScenarioError error;
    scene = load_scenario(scenario_folder + "/mutants/" + std::string{fault.scene} + ".sim", {}, error);
    verdict.error = error.text;
    if (!scene) return verdict;
  }
  work_on(
      first_seed, seeds, jobs, most, [&](std::uint64_t seed) { return judge(fault, scene, seed); },
      [&](std::uint64_t seed, const Outcome& outcome) {
        if (outcome.ended && outcome.said.empty()) return true;
        std::istringstream said{outcome.said};
        verdict = {true, outcome.late ? "never ends" : "invariant", {}, seed};
        if (outcome.ended) std::getline(said, verdict.judge);
        std::getline(said, verdict.words);
        // What the world shows without the fault as well is not the fault.
        if (fault.number != 0 && hunt({0, {}, {}, fault.scene, seed}, scenario_folder, seed, 1).caught)
          verdict = {};
        return !verdict.caught;
      });
  return verdict;
}

bool hunt_all(const HuntOptions& o, std::string& error) {
  std::size_t hunted = 0, found = 0;
  if (!o.json)
    std::cout << "mutant module      defect                                                  scenario      "
                 "seed  found by\n";
  for (const PlantedFault& fault : planted_faults()) {
    if (o.only != 0 && fault.number != o.only) continue;
    if (o.progress) o.progress("mutant " + std::to_string(fault.number));
    const FaultVerdict verdict = hunt(fault, o.scenario_folder, o.from, o.seeds, o.jobs);
    error = verdict.error;
    if (!error.empty()) return false;
    ++hunted;
    found += verdict.caught ? 1 : 0;
    print(fault, verdict, o.json);
  }
  const double share = hunted == 0 ? 0 : static_cast<double>(found) / static_cast<double>(hunted);
  if (!o.json)
    std::cout << found << " of " << hunted << " found, " << std::floor(1000 * share) / 10 << " %\n";
  return share >= found_least;
}

}  // namespace boato::sim
