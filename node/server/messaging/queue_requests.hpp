// SPDX-License-Identifier: Apache-2.0
// The queue requests of one client (docs/control.md). It holds the client's leases, so they go back to their
// queues when the connection ends.
#pragma once

#include <boato/peer.hpp>

#include "node/server/base/mailbox.hpp"
#include "node/util/json.hpp"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>

namespace boato {

class QueueRequests {
 public:
  using Id = std::int64_t;
  // The fields that only a `pub` request for a queue has.
  struct Put {
    std::string queue, once;
    Duration delay{};
    std::string ack, ack_queue;  // a lease that is acknowledged together with the put
  };

  QueueRequests(Peer& peer, std::shared_ptr<Mailbox> mailbox) : peer_{peer}, mailbox_{std::move(mailbox)} {}

  [[nodiscard]] static Put put_in(const Json& request);
  // False: there is no room yet, and nothing was answered.
  bool put(Id id, const Put& put, std::string_view payload, PublishOptions options);
  void on_request(Id id, const Json& request);

 private:
  // The delivery thread adds the leases.
  struct Held {
    std::mutex mutex;
    std::map<std::string, Lease> leases;
    std::set<Id> ended_takes;  // Their queues were removed or closed.
  };

  struct Failure {
    std::string queue;
    Error error;
    std::chrono::steady_clock::time_point until;
  };

  Result<Queue> open(const std::string& name, Duration within);
  Result<void> act(Id id, const std::string& action, const Json& request);
  Result<void> list(Id id, Duration within);
  Result<void> take(Id id, Queue& queue, const Json& request);
  Result<void> settle(Id id, const Queue& queue, const std::string& action, const Json& request);
  // The lease that this client holds, or else one that is only named.
  Result<Lease> claim(const Queue& queue, const std::string& lease);
  Result<void> ack_and_put(Id id, const Put& put, const Queue& next, Bytes payload,
                           const PublishOptions& options);
  void forget_ended_takes();
  void answer(Id id, const Json& item, bool done) const;

  Peer& peer_;
  const std::shared_ptr<Mailbox> mailbox_;
  std::map<std::string, Queue> queues_;  // for puts and settlements
  std::optional<Failure> failure_;       // the last attempt to open one that failed
  const std::shared_ptr<Held> held_ = std::make_shared<Held>();
  std::map<Id, Subscription> takes_;  // last, so that no handler adds to `held_` while it goes
};

// The events that a member of a consumer group was sent, each with its topic.
using Uncommitted = std::deque<std::pair<std::string, EventId>>;
// A `commit` request for a consumer group.
[[nodiscard]] Result<void> commit_group(Subscription& subscription, std::optional<Uncommitted>& uncommitted,
                                        const Json& request, Duration within);

}  // namespace boato
