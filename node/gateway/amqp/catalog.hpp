// SPDX-License-Identifier: Apache-2.0
// This gateway's view of the exchanges, queues and bindings in the table.
#pragma once

#include "node/gateway/amqp/layout.hpp"
#include "node/gateway/amqp/releases.hpp"
#include "node/gateway/common/table.hpp"

namespace boato::gateway::amqp {

using Clock = std::chrono::steady_clock;

// A random number that is neither 0 nor the ID of a predeclared exchange.
[[nodiscard]] std::uint64_t random_id();

class Catalog : public Layout {
 public:
  Catalog(Context& context, std::unique_ptr<Table> table);

  [[nodiscard]] Table& table() { return *table_; }
  [[nodiscard]] Releases& releases() { return releases_; }
  [[nodiscard]] bool idle() const { return table_->idle(); }

  // Afterwards the view has every change that was answered anywhere before the call.
  void refresh(const Reply<>& reply);
  [[nodiscard]] bool was_refreshed() const { return refreshed_.has_value(); }
  // A refresh began within the last second. Writers wait that long for all gateways, so none is missed.
  [[nodiscard]] bool is_fresh() const;
  // Answers when every gateway has applied the changes. The value is false if a condition has failed.
  void write(const std::vector<TableChange>& changes, const Reply<bool>& reply);
  // Erases an entry, unless it changes meanwhile.
  [[nodiscard]] TableChange erasure(const std::string& key) const;

  [[nodiscard]] const Owner& self() const { return self_; }
  [[nodiscard]] bool is_live(const Owner& owner) const;
  // It has neither been live nor written for some seconds, so its entries may be erased. Call it about once a
  // second.
  [[nodiscard]] bool is_gone(const Owner& owner);

 private:
  struct Absence {
    Clock::time_point since, last_noticed;
  };
  void restart_absence(const std::string& key, const std::string& value);

  std::unique_ptr<Table> table_;
  const Owner self_;
  Releases releases_{self_.peer, table_->presence()};
  std::optional<Clock::time_point> refreshed_;
  std::map<std::uint64_t, Absence> absences_;  // by run
};

}  // namespace boato::gateway::amqp
