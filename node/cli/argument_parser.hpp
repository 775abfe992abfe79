// SPDX-License-Identifier: Apache-2.0
// What CLI11 fills in; checked and turned into Arguments afterwards. arguments.cpp has what there is to say
// on a command line, argument_checks.cpp what may be said together.
#pragma once

#include "node/cli/arguments.hpp"
#include "node/cli/messaging_options.hpp"
#include "node/cli/queue_parser.hpp"

#include <CLI/CLI.hpp>

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace boato {

class ArgumentParser {
 public:
  ArgumentParser();
  std::variant<Arguments, Exit> parse(int argc, char** argv);

 private:
  CLI::App* command(std::string_view name);
  void add_node();
  void add_pub();
  void add_sub();
  void add_topic();
  void add_messaging();
  void add_looking();
  void add_nodes();
  void add_devices();
  void add_outbox();
  void add_tools();
  void join_option(CLI::App* app);

  Exit wrong(const CLI::ParseError& error);
  Exit refuse(Exit exit, Errc errc, const std::string& sentence);
  std::optional<Exit> finish();  // reads texts into values; an exit if one is wrong
  [[nodiscard]] bool given_empty(const char* option, const std::string& text) const;
  [[nodiscard]] Result<void> check_texts() const;
  void warn_of_ignored_values();
  Result<void> finish_pub();
  Result<void> finish_set();
  Result<void> finish_sub();
  Result<void> finish_topic();

  CLI::App app_{"publish and subscribe between peers, without a broker", "boato"};
  Arguments args_{};
  QueueParser queue_{args_};
  MessagingOptions messaging_{args_};
  std::string name_{}, data_dir_{}, http_{}, ttl_{}, within_{}, sub_within_{}, topo_within_{}, topo_since_{},
      topic_within_{}, rate_{};
  std::vector<std::string> listen_{}, join_{}, node_attributes_{}, pub_attributes_{}, set_attributes_{},
      retain_{};
  std::vector<std::string> mqtt_topics_{};
  bool leaf_ = false;
  std::map<std::string, std::string> gateways_{};  // addresses by protocol
  std::string reliability_{}, order_{}, durability_{}, replicas_{}, min_replicas_{}, hold_{}, note_{},
      sequencer_{}, domain_{};
  std::optional<std::string> place_{};
};

}  // namespace boato
