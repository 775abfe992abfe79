// SPDX-License-Identifier: Apache-2.0
// Keeps CLI11 from giving a meaning of its own to a word. It would read "++" as the end of a command, "[a,b]"
// as a list, and "--key=" as an option whose value is the next word.
//
// Such a word gets a NUL in front, which no real argument can contain. The options remove it again.
#pragma once

#include <CLI/CLI.hpp>

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <vector>

namespace boato {

[[nodiscard]] inline std::string unmarked(std::string word) {
  std::erase(word, '\0');
  return word;
}

[[nodiscard]] inline std::vector<CLI::Option*> all_options(CLI::App& root) {
  std::vector<CLI::Option*> options;
  for (std::vector<CLI::App*> apps{&root}; !apps.empty();) {
    CLI::App* app = apps.back();
    apps.pop_back();
    std::ranges::copy(app->get_options(), std::back_inserter(options));
    std::ranges::copy(app->get_subcommands([](CLI::App*) { return true; }), std::back_inserter(apps));
  }
  return options;
}

// Like app.parse(), and it throws the same errors. Words that no option took keep their mark.
inline void parse_literally(CLI::App& app, std::span<char* const> arguments) {
  for (CLI::Option* option : all_options(app))
    if (option->get_items_expected_min() > 0) option->transform(unmarked);
  // One name can be a flag of one command, and take a value in another.
  CLI::App* command = &app;
  const auto takes_value = [&](const std::string& name) {
    for (const CLI::App* at = command; at && name.starts_with('-'); at = at->get_parent())
      if (const CLI::Option* option = at->get_option_no_throw(name))
        return option->get_items_expected_min() > 0;
    return false;
  };
  const std::string mark(1, '\0');
  std::vector<std::string> words;
  bool options_ended = false, is_value = false;
  for (const std::string word : arguments) {
    const bool special = !word.empty() && word.find_first_of("+[{%") == 0;
    if (options_ended || is_value || special)
      words.push_back(mark + word);
    else if (word == "--")
      options_ended = true;
    else
      words.push_back(word.starts_with("--") && word.find('=') == word.size() - 1 ? word + mark : word);
    if (!options_ended && !is_value)
      for (CLI::App* sub : command->get_subcommands([&](CLI::App* each) { return each->check_name(word); }))
        command = sub;
    is_value = !options_ended && !is_value && takes_value(word);
  }
  std::ranges::reverse(words);
  app.parse(words);
}

}  // namespace boato
