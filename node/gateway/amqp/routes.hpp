// SPDX-License-Identifier: Apache-2.0
// The bindings, and the matching rules of the four exchange types.
#pragma once

#include "node/gateway/amqp/records.hpp"

#include <vector>

namespace boato::gateway::amqp {

// '*' stands for one dotted word, and '#' for any number of them.
[[nodiscard]] bool topic_matches(std::string_view pattern, std::string_view key);

class Routes {
 public:
  // Both take the binding's key in the table.
  void add(const std::string& key);
  void remove(const std::string& key);

  // The pointers are valid until the next change.
  [[nodiscard]] std::vector<const Binding*> match(const ExchangeRecord& exchange,
                                                  std::string_view routing_key,
                                                  const amqp_table_t& headers) const;
  [[nodiscard]] std::vector<const Binding*> of_exchange(std::uint64_t id) const;
  [[nodiscard]] std::vector<const Binding*> all() const;

 private:
  using Bindings = std::map<std::string, Binding>;  // by key in the table
  using ByRoutingKey = std::map<std::string, Bindings, std::less<>>;
  std::map<std::uint64_t, ByRoutingKey> exchanges_;
};

}  // namespace boato::gateway::amqp
