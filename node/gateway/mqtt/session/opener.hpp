// SPDX-License-Identifier: Apache-2.0
// Opens a session for a CONNECT. The client is answered after its former connection has ended and that
// connection's will is published. Without a quorum, a clean session is answered at once.
#pragma once

#include "node/gateway/mqtt/session/registry.hpp"

#include <deque>

namespace boato::gateway::mqtt {

class Opener {
 public:
  struct Request {
    std::string client;
    bool clean_start = false;
    Record record;  // with the user, the expiry and the will
    std::shared_ptr<Wire> wire;
    // If the session cannot be opened, the wire is refused instead.
    std::function<void(const SessionPtr&)> done;

    [[nodiscard]] bool needs_quorum() const { return !clean_start || record.expiry > 0; }
  };

  Opener(Broker& broker, Closer& closer, Registry& registry)
      : broker_{broker}, closer_{closer}, registry_{registry} {}

  void open(Request request);
  // The client has a session here, or is about to get one.
  [[nodiscard]] bool has(const std::string& client) const {
    return requests_.contains(client) || registry_.find(client);
  }

 private:
  Async<> serve(std::string client);
  Async<Fault> acquire(const Request& request);
  // Errors: those of Table::write. The result is empty if the record has to be read again.
  Async<Result<std::optional<Fault>>> try_claim(const Request& request);
  Async<Result<void>> read_current(const std::string& client);
  [[nodiscard]] Fault check(const Request& request) const;
  [[nodiscard]] bool is_unused(const std::string& client) const;
  [[nodiscard]] Record new_record(const Request& request, Record state) const;
  void start(const Request& request, Record record, bool resumed);
  void await_subscriptions(const SessionPtr& session, const Request& request);

  Broker& broker_;
  Closer& closer_;
  Registry& registry_;
  Loop& loop_ = broker_.context.loop;
  const bool checks_user_ = !broker_.context.settings.text("gateway.users_file").empty();
  std::map<std::string, std::deque<Request>> requests_;  // those of one client are served in turn
  std::size_t persistent_claims_ = 0;                    // new persistent sessions that are being written
};

}  // namespace boato::gateway::mqtt
