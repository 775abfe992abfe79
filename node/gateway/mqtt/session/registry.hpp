// SPDX-License-Identifier: Apache-2.0
// The sessions of the clients that are connected to this gateway. It saves and closes them, and ends those
// that another gateway has taken over.
#pragma once

#include "node/gateway/mqtt/delivery/subscriber.hpp"
#include "node/gateway/mqtt/publishing/publisher.hpp"
#include "node/gateway/mqtt/session/closer.hpp"

namespace boato::gateway::mqtt {

constexpr Fault not_saved{Reason::busy, "the session cannot be saved; too few nodes are reachable"};

struct OpenSession {
  std::string client;
  Record record;  // without what the subscriber holds, until the session is closed
  std::shared_ptr<Wire> wire;
  std::shared_ptr<Publisher> publisher{};
  std::shared_ptr<Subscriber> subscriber{};  // null: it is closed, and waits for its publisher
  bool resumed = false;
  bool is_lost = false;        // another gateway has ended it, so its record is not written again
  bool precedes_will = false;  // it was accepted without a quorum, before the will of an earlier connection
  std::optional<std::uint64_t> stored_in{};  // Table::restarts() when the table last had its record
  std::vector<Loop::Task> on_removed{};
};
using SessionPtr = std::shared_ptr<OpenSession>;

class Registry {
 public:
  Registry(Broker& broker, Closer& closer);

  // The client must have no session here. A record with an epoch is in the table. Any other is saved now.
  SessionPtr add(const std::string& client, Record record, const std::shared_ptr<Wire>& wire);
  // It publishes the will, or leaves it in the record if it is delayed. It does nothing if another wire has
  // the session.
  void close(const std::string& client, const Wire& wire);
  // Closes the client's connection. The task runs, possibly at once, when its session is gone.
  void evict(const std::string& client, Loop::Task removed = {});
  void save(const SessionPtr& session, RecordStore::Done done = {});

  [[nodiscard]] SessionPtr find(const std::string& client) const;
  [[nodiscard]] bool idle() const { return sessions_.empty(); }
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }
  void each_subscriber(const std::function<void(Subscriber&)>& visit);
  void on_second();

 private:
  [[nodiscard]] bool is_current(const SessionPtr& session) const {
    return session && find(session->client) == session;
  }
  [[nodiscard]] bool is_stored(const OpenSession& session) const {
    return session.stored_in == broker_.table.restarts();
  }
  [[nodiscard]] bool is_ended_by(const OpenSession& session, const Record* stored) const;
  void on_saved(const SessionPtr& session, std::uint32_t epoch, const Result<void>& saved);
  void save_ahead(const SessionPtr& session);
  void disconnect(const SessionPtr& session, const Fault& fault);
  void lose(const SessionPtr& session);
  void finish_close(const SessionPtr& session);
  void on_record(const std::string& client, const Record* record);

  Broker& broker_;
  Closer& closer_;
  std::map<std::string, SessionPtr> sessions_;
};

}  // namespace boato::gateway::mqtt
