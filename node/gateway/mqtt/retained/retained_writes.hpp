// SPDX-License-Identifier: Apache-2.0
// Brings the retained messages of mqtt/kept into the table, in the order of that log.
// The gateway that has published a name's last message writes it. After three seconds, the others try too.
// Any of them may write at any time, because each first catches up with the log. Until then, this class knows
// the name's retained message better than the table does.
#pragma once

#include "node/gateway/mqtt/kept/kept_log.hpp"
#include "node/gateway/mqtt/state/message.hpp"

namespace boato::gateway::mqtt {

[[nodiscard]] inline std::string retained_key(const std::string& name) { return "r/" + name; }

class RetainedWrites {
 public:
  using Done = std::function<void(const Result<void>&)>;
  struct Newest {
    MessagePtr message;  // an empty payload deletes the retained message
    bool own = false, writing = false;
    bool is_confirmed = false;             // a write of this gateway has stored it
    std::optional<std::uint64_t> older{};  // a version of the entry that is known to have no newer message
    int seconds = 0;
    std::vector<Done> waiting{};
  };
  using Names = std::map<std::string, Newest, std::less<>>;

  RetainedWrites(Table& table, KeptLog& kept) : table_{table}, kept_{kept} {}

  // The message replaces the earlier ones of its name. `own`: this gateway has published it.
  void put(MessagePtr message, bool own);
  // A gateway of an older release writes this name itself.
  void forget(const std::string& name);
  // `done` runs, possibly at once, when the table has the name's message, or a newer one.
  // `earlier` was the name's version() before the caller published an event that is handled by now.
  void await(const std::string& name, std::uint64_t earlier, Done done);
  // Of the table's entry; 0: there is none.
  [[nodiscard]] std::uint64_t version(const std::string& name) const;
  [[nodiscard]] const Names& names() const { return names_; }

  void on_change(const std::string& name) { settle(name); }
  // Events of mqtt/kept were skipped, so newer messages may be unknown here.
  void on_gap();
  void on_second();

 private:
  [[nodiscard]] bool is_stored(const Newest& newest) const;
  void settle(const std::string& name);
  void write(const std::string& name, std::uint64_t version);
  void on_written(const std::string& name, const Result<std::uint64_t>& written, std::vector<Done> waiting);

  Table& table_;
  KeptLog& kept_;
  Names names_;
};

}  // namespace boato::gateway::mqtt
