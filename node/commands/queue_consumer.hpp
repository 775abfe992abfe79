// SPDX-License-Identifier: Apache-2.0
// One run of `boato queue get` or `boato queue watch`: it prints messages, and settles what it has printed.
#pragma once

#include "node/cli/arguments.hpp"
#include "node/cli/client.hpp"
#include "node/format/event_format.hpp"

#include <map>

namespace boato {

class QueueConsumer {
 public:
  QueueConsumer(const QueueArguments& queue, EventFormat format, Client& client, Signals& signals,
                Report& report)
      : queue_{queue}, format_{std::move(format)}, client_{client}, signals_{signals}, report_{report} {}

  Exit run();

 private:
  // A lease that `watch` holds. Another command may settle it, which only a probe can find out.
  struct Held {
    ClientTime probe_at;
    Duration interval;
  };

  std::int64_t request(const char* action, Json fields);
  void on_answer(const Reply& answer);
  void on_message(const Json& item);
  void settle_printed();
  // Returns the time of the next probe.
  ClientTime probe_held(ClientTime now);
  [[nodiscard]] bool complete() const { return queue_.count > 0 && messages_ >= queue_.count; }
  void on_time_over();
  void reconnect();
  void take_messages();
  void finish();

  const QueueArguments& queue_;
  EventFormat format_;
  Client& client_;
  Signals& signals_;
  Report& report_;
  std::int64_t take_ = 0;
  std::optional<Exit> end_;
  ClientTime until_ = ClientTime::max();
  Exit unsettled_ = Exit::done;  // a printed message could not be acknowledged
  bool taking_ = true;
  std::uint64_t messages_ = 0;
  std::vector<std::string> printed_, unwanted_;  // leases that are not settled yet
  std::map<std::string, Held> held_;
  std::map<std::int64_t, std::string> probes_;  // the lease of each request
  std::int64_t poll_ = -1;
  std::size_t settling_ = 0;  // unanswered requests
};

}  // namespace boato
