// SPDX-License-Identifier: Apache-2.0
// `boato topo`: asks for a map, an event's tree or the timeline. The program boato-topo draws the first two.
#include "node/cli/ask.hpp"
#include "node/cli/beside.hpp"
#include "node/cli/timeline_text.hpp"
#include "node/commands/commands.hpp"

#include <sys/mman.h>
#include <unistd.h>

namespace boato {
namespace {

// The node gives a large overlay more time than it was asked to, and tests dials.
Duration topo_answer_within(const TopoArguments& topo) { return 4 * topo.within + std::chrono::seconds{60}; }

Exit print_timeline(const Arguments& arguments, const Config& config, Duration since, Report& report) {
  const TopoArguments& topo = arguments.topo;
  const Json request{{"do", "timeline"}, {"since_us", since.count()}, {"within_us", topo.within.count()}};
  const Asked asked = ask_once(arguments, config, report, request, topo_answer_within(topo));
  if (asked.failed) return *asked.failed;
  Json timeline = asked.items.empty() ? Json::object() : asked.items.front();
  const Json entries = timeline.value("entries", Json::array());
  if (report.json()) {
    for (const Json& entry : entries) {
      Json line{{"t", "change"}};
      line.update(entry);
      report.out.line(to_line(line));
    }
    timeline["entries"] = entries.size();
    report.out.line(to_line(timeline));
  } else {
    report.out.write(timeline_text(timeline));
  }
  report.out.flush();
  return entries.empty() ? Exit::done : Exit::check_failed;
}

Exit draw_beside(const std::string& document, std::vector<std::string> words, Report& report) {
  const int memory = ::memfd_create("topology", 0);
  if (memory < 0 || !write_all(memory, document) || ::lseek(memory, 0, SEEK_SET) != 0 ||
      ::dup2(memory, STDIN_FILENO) < 0)
    return report.error(Exit::fault, Errc::internal, "cannot create an in-memory file for the topology");
  words.emplace_back("-");
  return exec_beside("boato-topo", words);
}

}  // namespace

Exit run_topo(const Arguments& arguments, const Config& config, Report& report) {
  const TopoArguments& topo = arguments.topo;
  if (topo.since) return print_timeline(arguments, config, *topo.since, report);
  std::vector<std::string> words{topo.action};
  if (report.json()) words.emplace_back("--json");
  if (topo.action == "diff") {
    words.insert(words.end(), topo.files.begin(), topo.files.end());
    return exec_beside("boato-topo", words);
  }
  Json request{{"do", "topology"}, {"within_us", topo.within.count()}};
  if (topo.action == "tree") {
    request["topic"] = topo.files.front();
    request["publisher"] = topo.publisher;
    if (!topo.svg.empty()) words.insert(words.end(), {"--svg", topo.svg});
  }
  const Asked asked = ask_once(
      arguments, config, report, request, topo_answer_within(topo),
      [](const auto& items) { return items ? !items->empty() : items.error().code != Errc::no_such; });
  if (asked.failed) return *asked.failed;
  const std::string document = asked.items.empty() ? std::string{} : to_line(asked.items.front()) + '\n';
  if (topo.action != "json") return draw_beside(document, std::move(words), report);
  report.out.write(document);
  report.out.flush();
  return Exit::done;
}

}  // namespace boato
