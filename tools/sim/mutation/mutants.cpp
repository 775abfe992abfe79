// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/mutation/mutants.hpp"

#include "overlay/base/mutant.hpp"
#include "tools/sim/campaign/crew.hpp"
#include "tools/sim/mutation/fault_scenes.hpp"
#include "tools/sim/runner/run.hpp"

#include <algorithm>
#include <cmath>
#include <iomanip>
#include <iostream>
#include <sstream>

namespace boato::sim {

namespace {

constexpr std::chrono::seconds most{40};  // a world that never ends is caught as well
constexpr std::uint32_t peers_min = 16, peers_max = 32;

Scenario world_of(const PlantedFault& fault, std::uint64_t seed) {
  return fault.scene.empty() ? draw_scenario(seed, peers_min, peers_max) : fault_scene(fault.scene);
}

// What a child returns: the judge in the first line, its words in the second; nothing if all was well.
std::string judge(const PlantedFault& fault, std::uint64_t seed) {
#ifdef BOATO_MUTANTS
  planted_mutant = fault.number;
#endif
  RunOptions options;
  options.seed = seed;
  options.stop_at_violation = true;
  const Report report = Run{world_of(fault, seed), options}.finish();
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
      {103, "membership", "nobody looks for the other half", "split", 3},
      {105, "membership", "a silent peer is dead at once", "short-pauses", 1},
      {106, "membership", "whatever an answer took is the round trip", "late-answers", 4},
      {107, "membership", "who is told that it is dead calls the others dead", "sleepers", 1},
      {120, "directory", "whoever was heard of first stays", {}, 1},
      {122, "directory", "the contact heard of last replaces", {}, 12},
      {123, "directory", "what spreading missed is never found", {}, 1},
      {124, "directory", "an empty directory at a newcomer says that a name is free", "together", 1},
      {130, "domain", "its topics are ordered each by itself", "domains", 1},
      {141, "roster", "whatever entry comes last wins", {}, 1},
      {142, "roster", "the dead come back with their old entries", {}, 1},
      {143, "roster", "one voice counts thrice", {}, 1},
      {144, "roster", "own eyes do not count against a suspicion", {}, 1},
      {145, "roster", "the last part of a spread is forgotten", "late-leave", 1},
      {146, "roster", "the accused stays silent", "false-alarm", 1},
      {147, "roster", "an earlier incarnation counts as well", {}, 9},
      {148, "roster", "refutes with the entry that is doubted", "false-alarm", 1},
      {149, "roster", "a suspicion stays for ever", {}, 4},
      {150, "roster", "a goodbye is one more entry", {}, 1},
      {151, "roster", "comparing forgets the last range", {}, 1},
      {152, "roster", "who accuses alone says it once, to relays that are dead", "lone-witness", 0},
      {153, "roster", "in a mass death the dead are found one by one", "run-of-dead", 1},
      {154, "roster", "news that passed us by is not looked for", "news-in-storm", 4},
      {155, "roster", "who is asked after it has left says nothing", "quick-leave", 1},
      {156, "roster", "two newcomers that let each other in look for nobody else", "together", 3},
      {157, "roster", "in a rush each spreads its own news", "rush", 1},
      {158, "roster", "each who misses a member accuses it before all", "jury", 1},
      {160, "stream", "duplicates are taken for new", {}, 1},
      {161, "stream", "the frontier jumps over holes", {}, 1},
      {162, "stream", "runs join over a hole of one", {}, 1},
      {164, "cache", "grows for ever", "heavy", 1},
      {165, "stream", "a closed incarnation opens again", "many-lives", 0},
      {166, "stream", "HAVE claims the holes too", {}, 1},
      {167, "cache", "retains nothing for those that are away", "long-apart", 1},
      {180, "fifo", "does not wait for a hole", {}, 1},
      {181, "fifo", "forgets the rest behind a closed hole", {}, 1},
      {182, "fifo", "late events pass", "unreliable", 1},
      {183, "fifo", "loses in silence", "unreliable", 1},
      {200, "multicast", "TAKEN is never said", "calm", 1},
      {201, "multicast", "the last part is forgotten", "calm", 1},
      {202, "multicast", "the child sends it back", "calm", 1},
      {203, "multicast", "nobody takes over", "dying-relays", 1},
      {204, "multicast", "frontiers are never told", "vanishing", 1},
      {205, "multicast", "holes are never asked for", {}, 1},
      {206, "multicast", "signatures are not checked", "liars", 1},
      {207, "multicast", "duplicates are delivered", {}, 1},
      {208, "multicast", "the duty of a duplicate is swallowed", {}, 1},
      {209, "multicast", "pulls are never answered", {}, 1},
      {210, "multicast", "an unanswered question is the last", "vanishing", 1},
      {211, "multicast", "what was accepted once is for all batches", "calm", 1},
      {212, "multicast", "gives up what it could not ask for", "long-alone", 1},
      {213, "multicast", "takes over a child whose megabyte is just leaving", "bulky", 1},
      {214, "multicast", "nobody says that a megabyte is coming", "bulky", 1},
      {216, "multicast", "asks for ever for a stream that nobody holds", "too-late", 1},
      {220, "multicast", "a publisher does not hear of a change of interest", "refilters", 1},
      {221, "multicast", "claims what was asked by an earlier interest", "refilters", 1},
      {222, "multicast", "claims that nothing before was for the member", "filters-lost", 1},
      {223, "multicast", "a relay forgets its last recipient", "filters", 1},
      {224, "multicast", "who misses what was its own does not ask", "filters-lost", 1},
      {226, "multicast", "who is vouched for does not look what is missing", "filters-lost", 1},
      {227, "multicast", "believes claims made for an earlier interest", "refilters", 1},
      {228, "multicast", "a wider interest is told late", "refilters", 1},
      {229, "multicast", "nobody hands on what a dead publisher left", "filters-crash", 1},
      {230, "multicast", "what was published to nobody counts as not wanted", "filters-alone", 4},
      {240, "multicast", "takes what is for others", "targets", 1},
      {242, "multicast", "what its member did not take is let go", "targets", 1},
      {243, "multicast", "what only repair has brought gets no receipt", "readers", 1},
      {244, "multicast", "who has just come tells others where to begin", "together", 1},
      {249, "multicast", "a joiner begins behind answers, before questions", "causal-joiners", 1},
      {245, "multicast", "what was before the subscription is told as lost", "strangers", 1},
      {250, "multicast", "who wants one event gets all that lie beside it", "filters-busy", 1},
      {251, "multicast", "a signature that was refused once counts as checked", "filters-liars", 1},
      {252, "multicast", "claims nothing of the numbers amid a batch", "filters-busy", 1},
      {253, "multicast", "what a publisher has forgotten counts as gone", "filters-disk", 1},
      {254, "multicast", "what a dead publisher left is handed on only once", "filters-apart", 1},
      {401, "replica", "the word of a link that has ended counts on", "wiped", 1},
      {402, "replica", "says HELD before the store has answered", "disks", 1},
      {403, "replica", "what a full disk refused counts as held", "disks", 4},
      {404, "replica", "HELD steps over holes", "disks", 1},
      {405, "replica", "the publisher counts one voter twice", "disks", 1},
      {406, "replica", "what lies only on disk is not given", "disks", 3},
      {407, "past", "a live event before its turn leaves a hole", "past", 1},
      {409, "past", "a replica does not say what it has let go", "past", 1},
      {416, "past", "a reader is handed answers before their questions", "past-causal", 1},
      {417, "past", "a replica that lost its disk counts as whole", "lost-disk", 27},
      {421, "past", "the older owner of a cursor is not fenced", "past", 1},
      {422, "past", "one replica's word takes a cursor from its owner", "usurpers", 1},
      {423, "past", "a former owner takes its cursor back unasked", "usurpers", 5},
      {451, "causal", "names no causes", "causal", 1},
      {452, "causal", "names one cause too few", "causal", 1},
      {453, "causal", "waits for nothing", "causal", 1},
      {454, "causal", "one cause that is there is enough", "causal", 1},
      {456, "causal", "lets out what waits behind as well", "causal", 1},
      {457, "causal", "an older cause covers a newer event", "causal", 1},
      {458, "causal", "names what others have named", "causal", 1},
      {551, "order", "does not wait for a missing number", "total", 1},
      {552, "order", "a number whose payload is late is left out", "total", 1},
      {553, "order", "what a second holder repeats is taken for new", "dying-voters", 1},
      {554, "order", "a joiner begins some numbers late", "total", 1},
      {556, "order", "receipts name the next number", "total", 1},
      {514, "sequencer", "acknowledges what is not synced", "total-disks", 4},
      {559, "order", "voters begin anew after a power cut", "total-disks", 1},
      {560, "order", "other voters begin another channel", "replaced-voters", 558},
      {558, "order", "a new holder does not repeat what members may lack", "dying-voters", 1},
      {565, "order", "a centralised holder leaves events to repair", "centralised", 1},
      {566, "order", "publishers of a centralised topic send to everybody", "centralised", 1},
      {567, "order", "weaker readers of total-causal see what is not decided", "glances", 3},
      {568, "order", "subscribers of a voter that came back begin at 1", "returning-voters", 1},
      {509, "sequencer", "members hear of what one replica alone holds", "uniform", 1},
      {561, "uniform", "hands out what no majority holds", "uniform", 1},
      {563, "uniform", "who missed that an event is decided does not ask", "uniform-joiners", 0},
  };
  return faults;
}

FaultVerdict hunt(const PlantedFault& fault, std::uint64_t first_seed, std::uint64_t seeds, unsigned jobs) {
  FaultVerdict verdict;
  work_on(
      first_seed, seeds, jobs, most, [&](std::uint64_t seed) { return judge(fault, seed); },
      [&](std::uint64_t seed, const Outcome& outcome) {
        if (outcome.ended && outcome.said.empty()) return true;
        std::istringstream said{outcome.said};
        verdict = {true, outcome.late ? "never ends" : "invariant", {}, seed};
        if (outcome.ended) std::getline(said, verdict.judge);
        std::getline(said, verdict.words);
        // What the world shows without the fault as well is not the fault.
        if (fault.number != 0 && hunt({0, {}, {}, fault.scene, seed}, seed, 1).caught) verdict = {};
        return !verdict.caught;
      });
  return verdict;
}

bool hunt_all(const HuntOptions& o) {
  std::size_t hunted = 0, found = 0;
  if (!o.json)
    std::cout
        << "fault  room        what goes wrong                                         world         seed  "
           "found by\n";
  for (const PlantedFault& fault : planted_faults()) {
    if (o.only != 0 && fault.number != o.only) continue;
    if (o.progress) o.progress("fault " + std::to_string(fault.number));
    const FaultVerdict verdict = hunt(fault, o.from, o.seeds, o.jobs);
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
