// SPDX-License-Identifier: Apache-2.0
// Finds the queues with x-expires that nobody uses. A use writes the queue's entry "u", at most four times
// per period. One gateway marks that entry before it deletes the queue, so a use either precedes the mark or
// waits for the deletion.
#pragma once

#include "node/gateway/amqp/census.hpp"

namespace boato::gateway::amqp {

class Expiry {
 public:
  Expiry(Loop& loop, Catalog& catalog, const Census& census);

  // The reply is false if the queue has expired. It is deleted by then.
  void use(const QueueRecord& queue, const Reply<bool>& reply);
  // It must be called each second. `erase` gets the queues that have expired.
  void sweep(const std::function<void(const QueueRecord&)>& erase);

 private:
  struct Times {
    Clock::time_point written = Clock::now();  // when this gateway saw the last write
    Clock::time_point consumed = written;
    bool was_used = false;
  };
  [[nodiscard]] bool is_marked(const std::string& name) const;
  [[nodiscard]] TableChange change_of(const std::string& name, std::string value) const;

  Loop& loop_;
  Catalog& catalog_;
  const Census& census_;
  std::map<std::string, Times> times_;
};

}  // namespace boato::gateway::amqp
