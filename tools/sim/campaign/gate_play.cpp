// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/campaign/gate_play.hpp"

#include "tools/sim/campaign/crew.hpp"
#include "tools/sim/runner/opening.hpp"
#include "tools/sim/runner/run.hpp"

#include <linux/mman.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iomanip>
#include <sstream>

namespace boato::sim {
namespace {

constexpr std::chrono::hours run_most{24};

// The scenarios that are played from one world, by the ends of their openings.
struct Family {
  std::uint64_t seed = 0;
  std::vector<std::size_t> scenarios;
};

// A scenario that was edited, or has another size, is another one.
std::string key_of(const Scenario& scenario, std::uint64_t seed) {
  return scenario.name + " " + std::to_string(std::hash<std::string>{}(to_text(scenario))) + " seed " +
         std::to_string(seed) + ":";
}

std::string play(Run& run, const std::string& journal) {
  const Report report = run.finish();
  std::ostringstream line;
  line << key_of(run.scenario(), report.seed) << std::setprecision(15);
  for (const auto& [name, value] : report.figures.all()) line << " " << name << " " << value;
  line << "\n";
  if (!journal.empty()) std::ofstream{journal, std::ios::app} << line.str();
  return line.str();
}

GateRun look_up(const std::string& lines, const std::vector<Scenario>& all, std::size_t scenario,
                std::uint64_t seed) {
  const std::string key = key_of(all[scenario], seed);
  const std::size_t at = lines.find(key), end = lines.find('\n', at);
  GateRun run{scenario, seed, end != std::string::npos, {}};
  if (!run.ended) return run;
  std::istringstream in{lines.substr(at + key.size(), end - at - key.size())};
  std::string name;
  for (double value = 0; in >> name >> value;) run.figures.emplace_back(name, value);
  return run;
}

// A child that writes to its parent's heap gets it in small pages, one fault at a time. Advice only.
void copy_in_large_pages([[maybe_unused]] char* heap) {
#ifdef MADV_COLLAPSE
  constexpr std::size_t page = 2 << 20;
  for (char* at = heap + -reinterpret_cast<std::uintptr_t>(heap) % page; at + page <= sbrk(0); at += page) {
    madvise(at, 1, MADV_POPULATE_WRITE);
    madvise(at, page, MADV_COLLAPSE);
  }
#endif
}

std::string play_family(const std::vector<Scenario>& all, const Family& family, const std::string& journal) {
  char* const heap = static_cast<char*>(sbrk(0));
  Run run{all[family.scenarios.back()], {.seed = family.seed}};
  if (family.scenarios.size() == 1) return play(run, journal);
  std::string lines;
  for (const std::size_t scenario : family.scenarios) {
    run.until(opening_ends(all[scenario]));
    const auto branch = [&](std::uint64_t) {
      copy_in_large_pages(heap);
      run.turn_into(all[scenario]);
      return play(run, journal);
    };
    work_on(0, 1, 1, run_most, branch, [&](std::uint64_t, const Outcome& outcome) {
      if (outcome.ended) lines += outcome.said;
      return true;
    });
  }
  return lines;
}

void add(std::vector<Family>& families, const std::vector<Scenario>& all, const GateRun& run) {
  auto family = std::ranges::find_if(families, [&](const Family& f) {
    return f.seed == run.seed && open_alike(all[f.scenarios.front()], all[run.scenario]);
  });
  if (family == families.end()) family = families.insert(family, {run.seed, {}});
  family->scenarios.push_back(run.scenario);
  std::ranges::stable_sort(family->scenarios, {}, [&](std::size_t s) { return opening_ends(all[s]); });
}

}  // namespace

double GateRun::get(std::string_view figure) const {
  const auto found =
      std::ranges::find(figures, figure, [](const auto& f) { return std::string_view{f.first}; });
  return found == figures.end() ? 0 : found->second;
}

void play_for_gates(const std::vector<Scenario>& scenarios, const GatePlan& plan,
                    const std::function<void(const GateRun&)>& done) {
  std::string journal;
  std::getline(std::ifstream{plan.journal}, journal, '\0');
  std::vector<Family> families;
  for (std::size_t s = 0; s < scenarios.size(); ++s)
    for (std::uint64_t seed = plan.from; seed < plan.from + plan.seeds; ++seed) {
      if (const GateRun run = look_up(journal, scenarios, s, seed); run.ended)
        done(run);
      else
        add(families, scenarios, run);
    }
  work_on(
      0, families.size(), static_cast<unsigned>(plan.jobs), run_most,
      [&](std::uint64_t i) { return play_family(scenarios, families[i], plan.journal); },
      [&](std::uint64_t i, const Outcome& outcome) {
        for (const std::size_t s : families[i].scenarios)
          done(look_up(outcome.said, scenarios, s, families[i].seed));
        return true;
      });
}

}  // namespace boato::sim
