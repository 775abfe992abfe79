// SPDX-License-Identifier: Apache-2.0
// Brings the retained messages of mqtt/kept into the table, in the order of that log.
// The gateway that has published a name's last message writes it. If that gateway fails, another one writes
// it after three seconds. Until then, this class knows the name's retained message better than the table
// does.
#pragma once

#include "node/gateway/common/table.hpp"
#include "node/gateway/mqtt/state/message.hpp"

namespace boato::gateway::mqtt {

[[nodiscard]] inline std::string retained_key(const std::string& name) { return "r/" + name; }

class RetainedWrites {
 public:
  using Done = std::function<void(const Result<void>&)>;
  struct Newest {
    MessagePtr message;  // an empty payload deletes the retained message
    bool own = false, writing = false;
    int seconds = 0;
    std::vector<Done> waiting{};
  };
  using Names = std::map<std::string, Newest, std::less<>>;

  explicit RetainedWrites(Table& table) : table_{table} {}

  // The message replaces the earlier ones of its name. `own`: this gateway has published it.
  void put(MessagePtr message, bool own);
  // A gateway of an older release writes this name itself.
  void forget(const std::string& name);
  // `done` runs, possibly at once, when all gateways have the name's message, or a newer one, in their
  // tables.
  void await(const std::string& name, Done done);
  [[nodiscard]] const Names& names() const { return names_; }

  void on_change(const std::string& name) { settle(name); }
  void on_second();

 private:
  [[nodiscard]] bool is_stored(const Message& message) const;
  void settle(const std::string& name);
  void on_written(const std::string& name, const Result<std::uint64_t>& written, std::vector<Done> waiting);

  Table& table_;
  Names names_;
};

}  // namespace boato::gateway::mqtt
