// SPDX-License-Identifier: Apache-2.0
#include "node/cli/completion.hpp"

#include <algorithm>
#include <map>

namespace boato {
namespace {

struct TypedLine {
  const CLI::App* app = nullptr;
  std::string command;
  std::size_t operands = 0;
  const CLI::Option* open_option = nullptr;  // it still needs its value
};

std::vector<const CLI::App*> actions_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App*) { return true; });
}

const CLI::Option* option_named(const CLI::App* app, const std::string& word) {
  for (; app != nullptr; app = app->get_parent())
    if (const CLI::Option* option = app->get_option_no_throw(word)) return option;
  return nullptr;
}

TypedLine read_typed(const CLI::App& root, std::span<char* const> words, ConfigSources& sources) {
  TypedLine line{&root, {}};
  for (const std::string word : words) {
    const std::vector<const CLI::App*> actions = actions_of(*line.app);
    const auto action =
        std::ranges::find_if(actions, [&](const CLI::App* each) { return each->check_name(word); });
    if (const CLI::Option* open = std::exchange(line.open_option, nullptr)) {
      if (open->check_lname("config")) sources.file = word;
      if (open->check_lname("set")) sources.set.push_back(word);
    } else if (word.size() > 1 && word.front() == '-') {
      const CLI::Option* option = option_named(line.app, word);
      if (option != nullptr && option->get_items_expected_min() > 0) line.open_option = option;
    } else if (action != actions.end() && line.operands == 0) {
      line.app = *action;
      if (line.command.empty()) line.command = word;
    } else {
      ++line.operands;
    }
  }
  return line;
}

// Null if the command takes no further operand.
const CLI::Option* next_operand(const TypedLine& line) {
  const auto operands =
      line.app->get_options([](const CLI::Option* option) { return option->get_positional(); });
  if (line.operands < operands.size()) return operands[line.operands];
  return !operands.empty() && operands.back()->get_items_expected_max() > 1 ? operands.back() : nullptr;
}

// "topics", "queues", "nodes", "devices", "peers" (the last two together), or nothing.
std::string_view names_for(const std::string& command, const std::string& option) {
  static const std::map<std::string_view, std::string_view> kinds{
      {"TOPIC", "topics"},         {"FILE|TOPIC", "topics"},   {"--topic", "topics"},
      {"--domain", "topics"},      {"--bind", "topics"},       {"sub PATTERN", "topics"},
      {"topic NAME", "topics"},    {"queue NAME", "queues"},   {"queue TO", "queues"},
      {"--dead-letter", "queues"}, {"--ack-queue", "queues"},  {"nodes NAME", "nodes"},
      {"PEER", "peers"},           {"--to", "peers"},          {"--publisher", "peers"},
      {"--parent", "nodes"},       {"devices NAME", "devices"}};
  const std::string qualified = command + ' ' + option;
  for (const std::string& key : {qualified, option})
    if (const auto kind = kinds.find(key); kind != kinds.end()) return kind->second;
  return {};
}

}  // namespace

Arguments complete_words(const CLI::App& root, std::span<char* const> words) {
  Arguments arguments{.command = "completion"};
  CompletionArguments& completion = arguments.completion;
  completion.typed = words.empty() ? "" : words.back();
  const TypedLine line =
      read_typed(root, words.first(words.empty() ? 0 : words.size() - 1), arguments.sources);
  if (!line.open_option && completion.typed.starts_with('-')) {
    for (const CLI::App* app : {line.app, &root})
      for (const CLI::Option* option : app->get_options())
        for (const std::string& name : option->get_lnames()) completion.words.push_back("--" + name);
    return arguments;
  }
  if (!line.open_option && line.operands == 0)
    for (const CLI::App* action : actions_of(*line.app)) completion.words.push_back(action->get_name());
  const CLI::Option* option = line.open_option ? line.open_option : next_operand(line);
  const std::string name = option ? option->get_name(option->get_positional()) : "";
  completion.names = names_for(line.command, name);
  if (name == "SHELL") completion.words = {completion_shells.begin(), completion_shells.end()};
  if (name == "ACTION") completion.words = {topo_actions.begin(), topo_actions.end()};
  return arguments;
}

}  // namespace boato
