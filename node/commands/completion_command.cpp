// SPDX-License-Identifier: Apache-2.0
// `boato completion SHELL` prints a script. That script calls `boato __complete WORD...` for the candidates.
#include "node/cli/client.hpp"
#include "node/commands/commands.hpp"
#include "node/util/embedded.hpp"
#include "node/util/printable.hpp"

#include <csignal>
#include <set>

namespace boato {
namespace {

std::vector<std::string> device_names_at(Client& client, const std::string& typed) {
  const auto items =
      client.ask(Json{{"do", "devices"}, {"name", typed}, {"limit", 1000U}}, std::chrono::seconds{3});
  std::vector<std::string> names;
  if (!items || items->empty()) return names;
  for (const Json& device : items->front().at("devices"))
    for (const char* key : {"name", "invited_as"})
      if (std::string name = device.value(key, ""); !name.empty()) names.push_back(std::move(name));
  return names;
}

// A shell waits for the answer, so a missing or slow node gives no names and no error.
std::vector<std::string> names_at_node(const Arguments& arguments) {
  const std::string& kind = arguments.completion.names;
  const auto config = Config::load(arguments.sources);
  if (kind.empty() || !config) return {};
  Signals signals{SIGINT, SIGTERM};
  const auto client = Client::open_local(*config, signals);
  if (!client) return {};
  std::vector<std::string> names;
  if (kind == "devices" || kind == "peers") names = device_names_at(**client, arguments.completion.typed);
  if (kind == "devices") return names;
  const bool wants_nodes = kind == "nodes" || kind == "peers";
  const auto items = (*client)->ask(Json{{"do", wants_nodes ? "nodes" : "topics"}}, std::chrono::seconds{3});
  if (!items) return {};
  constexpr std::string_view own_topics = "boato/", queue_topics = "boato/queue/";
  for (const Json& item : *items) {
    const std::string topic = item.value("topic", "");
    if (wants_nodes) names.push_back(item.value("name", ""));
    if (kind == "queues" && topic.starts_with(queue_topics))
      names.push_back(topic.substr(queue_topics.size()));
    if (kind == "topics" &&
        (!topic.starts_with(own_topics) || arguments.completion.typed.starts_with(own_topics)))
      names.push_back(topic);
  }
  return names;
}

}  // namespace

Exit run_completion(const Arguments& arguments, Report& report) {
  const CompletionArguments& completion = arguments.completion;
  if (!completion.shell.empty()) {
    report.out.write(embedded_file("boato." + completion.shell).value_or(""));
    return Exit::done;
  }
  std::set<std::string> candidates{completion.words.begin(), completion.words.end()};
  for (std::string& name : names_at_node(arguments)) candidates.insert(std::move(name));
  for (const std::string& candidate : candidates)
    if (candidate.starts_with(completion.typed) && printable(candidate) == candidate)
      report.out.line(candidate);
  return Exit::done;
}

}  // namespace boato
