// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"
#include "node/cli/data_check.hpp"
#include "node/cli/network_check.hpp"
#include "node/cli/overlay_text.hpp"
#include "node/cli/path_check.hpp"
#include "node/cli/store_rescue.hpp"
#include "node/commands/commands.hpp"
#include "node/format/progress.hpp"
#include "node/store/check.hpp"
#include "node/util/text.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <array>

namespace boato {
namespace {

using State = Finding::State;

constexpr std::string_view word(State state) {
  return std::array<std::string_view, 3>{"ok", "note", "wrong"}[static_cast<std::size_t>(state)];
}

class Doctor {
 public:
  explicit Doctor(Report& report) : report_{report} {}

  void tell(const Finding& finding) {
    ++counts_[static_cast<std::size_t>(finding.state)];
    if (report_.json()) {
      Json line{{"t", "check"},
                {"what", finding.what},
                {"state", word(finding.state)},
                {"detail", printable(finding.detail)}};
      if (!finding.cure.empty()) line["do"] = printable(finding.cure);
      report_.out.line(to_line(line));
    } else if (finding.state != State::ok || !report_.quiet()) {
      std::string state{word(finding.state)}, what = finding.what;
      state.resize(6, ' ');
      what.resize(std::max<std::size_t>(what.size(), 10), ' ');
      report_.out.write(table({{state + what, printable(finding.detail)}}));
      if (!finding.cure.empty()) report_.out.write(table({{"    ", "-> " + printable(finding.cure)}}));
    }
    report_.out.flush();
  }

  Exit end(const StoreFacts* facts) {
    const std::uint64_t wrong = counts_[static_cast<std::size_t>(State::wrong)];
    if (report_.json()) {
      Json line{{"t", "doctor"}, {"wrong", wrong}, {"notes", counts_[static_cast<std::size_t>(State::note)]}};
      if (facts != nullptr) {
        line["store"] = Json{{"incarnation", facts->incarnation},
                             {"commits", facts->commits},
                             {"logs", facts->logs},
                             {"topics", facts->topics},
                             {"streams", facts->streams},
                             {"batches", facts->batches},
                             {"events", facts->events},
                             {"bytes", facts->bytes},
                             {"bad", facts->bad},
                             {"faulty", facts->faulty}};
      }
      report_.out.line(to_line(line));
    } else if (wrong > 0) {
      report_.out.line(std::to_string(wrong) + (wrong == 1 ? " problem found" : " problems found"));
    } else if (!report_.quiet()) {
      report_.out.line("no problems found");
    }
    report_.out.flush();
    return wrong > 0 ? Exit::check_failed : Exit::done;
  }

 private:
  Report& report_;
  std::array<std::uint64_t, 3> counts_{};
};

bool is_folder(const std::string& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode);
}

// `critical` is the state of a critical problem. It is a note where the exit code judges only this host.
void tell_health(const Json& health, State critical, Doctor& doctor) {
  const Json problems = health.value("problems", Json::array());
  if (problems.empty()) doctor.tell({State::ok, "overlay", health_line(health)});
  for (const Json& problem : problems)
    doctor.tell({problem.value("severity", "") == "critical" ? critical : State::note, "overlay",
                 problem.value("detail", ""), problem.value("remedy", "")});
}

Exit examine_network(const Arguments& arguments, const Config& config, Report& report) {
  const Asked asked = ask_once(arguments, config, report, Json{{"do", "net"}}, std::chrono::seconds{50});
  if (asked.failed) return *asked.failed;
  Doctor doctor{report};
  for (const Json& network : asked.items) {
    if (report.json()) report.out.line(to_line(network));
    for (const Finding& finding : check_network(network)) doctor.tell(finding);
    for (const Finding& finding : check_paths(network)) doctor.tell(finding);
  }
  if (const auto health = ask_local_health(config)) tell_health(*health, State::note, doctor);
  return doctor.end(nullptr);
}

}  // namespace

Exit run_doctor(const Arguments& arguments, const Config& config, Report& report) {
  std::string folder = arguments.doctor.folder;
  // An existing data folder of that name keeps its meaning.
  if (folder == "net" && !arguments.doctor.rescue && ::access("net/identity", F_OK) != 0)
    return examine_network(arguments, config, report);
  const auto health = folder.empty() && !arguments.doctor.rescue ? ask_local_health(config) : std::nullopt;
  if (folder.empty()) folder = config.value("node.data_dir").texts.front();
  Doctor doctor{report};
  if (health) tell_health(*health, folder.empty() ? State::wrong : State::note, doctor);
  if (health && folder.empty()) return doctor.end(nullptr);
  if (folder.empty()) {
    return report.error(
        Exit::usage, Errc::bad_config,
        "no data folder given: run 'boato doctor DATA_DIR', or set node.data_dir in the configuration");
  }
  if (!is_folder(folder))
    return report.error(Exit::no_such, Errc::no_such, "there is no data folder " + folder);
  if (arguments.doctor.rescue) return rescue_store(folder, report);
  for (const Finding& finding : check_folder(folder)) doctor.tell(finding);
  const std::string store = folder + "/store";
  if (!is_folder(store)) {
    doctor.tell({State::ok, "store", "none: this peer keeps events in memory"});
    return doctor.end(nullptr);
  }
  doctor.tell(check_space(usable_space(store), SpaceLimits{}));
  StoreFacts facts;
  Progress progress{report, "batches checked"};
  const auto findings = check_store(store, nullptr, facts, [&](std::uint64_t more) { progress.add(more); });
  progress.end();
  for (Finding finding : findings) {
    finding.what = "store " + finding.what;
    doctor.tell(finding);
  }
  return doctor.end(&facts);
}

}  // namespace boato
