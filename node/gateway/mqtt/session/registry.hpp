// SPDX-License-Identifier: Apache-2.0
// The sessions of the clients that are connected to this gateway: it opens, saves, hands over and closes
// them. A client that leaves a will is answered only after the will of its former connection is published.
#pragma once

#include "node/gateway/mqtt/broker.hpp"
#include "node/gateway/mqtt/delivery/subscriber.hpp"
#include "node/gateway/mqtt/publishing/publisher.hpp"

#include <list>

namespace boato::gateway::mqtt {

constexpr Fault not_saved{Reason::busy, "the session cannot be saved; too few nodes are reachable"};

struct OpenSession {
  std::string client;
  Record record;  // without what the subscriber holds, until the session is closed
  std::shared_ptr<Wire> wire;
  std::shared_ptr<Publisher> publisher{};
  std::shared_ptr<Subscriber> subscriber{};  // null: it is closed, and waits for its publisher
  bool resumed = false;
  bool was_stored = false;  // the table has had its record, so other gateways know its will
  // Set while its will is due, but the table has not shown yet that no other gateway has taken care of it.
  std::optional<std::chrono::steady_clock::time_point> will_due_since{};
};

class Registry {
 public:
  struct Request {
    std::string client;
    bool clean_start = false;
    Record record;  // with the user, the expiry and the will
    std::shared_ptr<Wire> wire;
    // It may run at once. If the session cannot be opened, the wire is refused instead.
    std::function<void(const std::shared_ptr<OpenSession>&)> done;
    bool has_quorum = false;  // The table was refreshed for this request.
  };

  explicit Registry(Broker& broker);

  void open(Request request);
  // It publishes the will, or leaves it in the record if it is delayed. It does nothing if another wire has
  // the session.
  void close(const std::string& client, const Wire& wire);
  void save(const OpenSession& session, RecordStore::Done done = {});

  [[nodiscard]] bool has(const std::string& client) const { return sessions_.contains(client); }
  [[nodiscard]] bool idle() const { return sessions_.empty(); }
  [[nodiscard]] std::size_t size() const { return sessions_.size(); }
  [[nodiscard]] bool is_alive(const PeerId& gateway) const;
  // The session's user was removed, so it no longer holds its client ID.
  [[nodiscard]] bool is_orphaned(const Record& record) const;
  // The record has a will, and its user may still write there.
  [[nodiscard]] bool may_publish_will(const Record& record) const;
  void each_subscriber(const std::function<void(Subscriber&)>& visit);
  void on_second();

 private:
  struct Handover {
    Request request;
    Loop::Handle timeout{};
  };
  void ask_owner(Request request);
  void adopt_will(const Request& request, const Record& former);
  void replace_own(Request request);
  void await_handover(Request request);
  void end_handovers(const std::string& client);
  void claim(const Request& request);
  [[nodiscard]] std::optional<Record> take_former(const Request& request, OpenSession& session);
  void finish_claim(const std::shared_ptr<OpenSession>& session, const Request& request);
  void save_ahead(const std::shared_ptr<OpenSession>& session);
  void evict(const std::string& client);
  void check_will(const std::shared_ptr<OpenSession>& session);
  [[nodiscard]] bool is_will_taken_over(const OpenSession& session) const;
  void finish_close(const std::shared_ptr<OpenSession>& session);
  void on_record(const std::string& client, const Record* record);

  Broker& broker_;
  const bool checks_user_;
  std::map<std::string, std::shared_ptr<OpenSession>> sessions_;
  std::multimap<std::string, Handover> handovers_;
};

}  // namespace boato::gateway::mqtt
