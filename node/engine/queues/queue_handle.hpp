// SPDX-License-Identifier: Apache-2.0
// What Queue and Lease objects share with the loop thread. It outlives its peer, and answers `closed` then.
#pragma once

#include <boato/queue.hpp>

#include "node/engine/publish/verdict_book.hpp"
#include "node/engine/queues/queue_pokes.hpp"
#include "node/engine/topics/peer_common.hpp"
#include "overlay/queue/operations.hpp"

#include <atomic>
#include <variant>

namespace boato {

// What a taker learns about its queue.
struct QueueNews {
  bool ready = false;  // a keeper has served this peer, and the binding is in place
  std::optional<Error> no_quorum;
  std::uint64_t missed = 0;
  // The newest generation of the log that may lack messages, and when those were put.
  std::uint64_t loss = 0;
  Gap::Period lost_between{};
};

// A consumer of a queue on this peer. The loop thread calls these functions.
class Taker {
 public:
  Taker() = default;
  virtual ~Taker() = default;
  Taker(const Taker&) = delete;
  Taker& operator=(const Taker&) = delete;

  // How many more messages it takes now. Empty: it has ended.
  [[nodiscard]] virtual std::optional<std::uint64_t> demand() = 0;
  // It takes the leases out of the vector. Those that it leaves go back to the queue.
  virtual void take(std::vector<Lease>& leases) = 0;
  // Leases that it has taken for a handler, which has not returned from them yet.
  [[nodiscard]] virtual std::uint64_t unhandled() { return 0; }
  // Whether the peer extends its leases until they are settled.
  [[nodiscard]] virtual bool extends() const { return true; }
  virtual void on_news(Time /*now*/, const QueueNews& /*news*/) {}
  // on_news() is due by then, even without news.
  [[nodiscard]] virtual Time next_deadline() { return never; }
  // The queue was removed, or the peer is closing.
  virtual void on_closed(const Error& why) = 0;
};

// The loop thread calls every callback of a request exactly once.
struct SettleRequest {
  queue::Action action{};
  queue::LeaseId lease = 0;
  Duration duration{};
  Lease::Done done{};
};
struct AckAndPutRequest {
  queue::LeaseId lease = 0;
  std::string target;
  queue::Buffer event;
  Lease::Done done;
};
struct InfoRequest {
  // `coming`: grants that are on their way to this peer.
  std::function<void(Result<QueueInfo> info, std::uint64_t coming)> done;
  bool linearizable = true;  // false: any current figures will do, once the binding is in place
};
using QueueRequest = std::variant<SettleRequest, AckAndPutRequest, InfoRequest, std::shared_ptr<Taker>>;

class QueueHandle {
 public:
  QueueHandle(std::shared_ptr<TopicHandle> topic, std::string name, QueueOptions options,
              std::shared_ptr<QueuePokes> pokes);

  // --- any thread
  // False: the queue is closed, and the request was not taken.
  [[nodiscard]] bool submit(QueueRequest&& request);
  // A taker's demand has changed.
  void poke();
  [[nodiscard]] std::optional<Error> closed() const;
  [[nodiscard]] Error closed_error() const {
    return closed().value_or(Error{Errc::closed, "the peer is closed"});
  }
  // What a call that waited in vain returns: no_quorum if that is the cause, else a timeout with this text.
  [[nodiscard]] Error timeout_error(std::string detail) const;
  [[nodiscard]] bool lacks_room() const { return lacks_room_.load(std::memory_order_relaxed); }

  [[nodiscard]] PeerCommon& peer() const { return *topic_->peer; }
  [[nodiscard]] const std::shared_ptr<TopicHandle>& topic() const { return topic_; }
  [[nodiscard]] const std::shared_ptr<const std::string>& name() const { return name_; }
  [[nodiscard]] const QueueOptions& options() const { return options_; }
  [[nodiscard]] const std::shared_ptr<VerdictBook>& verdicts() const { return verdicts_; }

  // --- loop thread
  // Call it before the requests and the takers are read.
  void accept_pokes() { poked_ = false; }
  // Swaps the requests with an empty vector.
  void take_requests(std::vector<QueueRequest>& into);
  void set_lacks_room(bool lacks_room) { lacks_room_.store(lacks_room, std::memory_order_relaxed); }
  // Later requests are refused. Those before can still be taken.
  void close(const Error& why);

 private:
  const std::shared_ptr<TopicHandle> topic_;
  const std::shared_ptr<const std::string> name_;
  const QueueOptions options_;
  const std::shared_ptr<VerdictBook> verdicts_;
  const std::shared_ptr<QueuePokes> pokes_;
  std::atomic<bool> lacks_room_{false}, has_requests_{false}, poked_{false};
  mutable std::mutex mutex_;
  std::vector<QueueRequest> requests_;  // guarded by mutex_
  std::optional<Error> closed_;         // guarded by mutex_
};

struct LeaseState {
  std::shared_ptr<QueueHandle> queue;
  queue::LeaseId id = 0;
  std::uint32_t tries = 0;
  Event event{};
  // What the destructor does with it. Empty: nothing, because it is settled or only named.
  std::optional<queue::Action> on_drop{};
  bool settled = false;
  std::shared_ptr<std::atomic<std::uint64_t>> open_leases{};  // of its taker; counts it until it is settled
  std::shared_ptr<std::atomic<bool>> renewed{};               // see LeaseRenewer; may be null
};

struct QueueAccess {
  static Queue make(std::shared_ptr<QueueHandle> handle) {
    Queue queue;
    queue.handle_ = std::move(handle);
    return queue;
  }
  static Lease make(LeaseState state) {
    Lease lease;
    lease.state_ = std::make_unique<LeaseState>(std::move(state));
    return lease;
  }
  static const std::shared_ptr<QueueHandle>& handle(const Queue& queue) { return queue.handle_; }
  static LeaseState& state(const Lease& lease) { return *lease.state_; }
  // The application sees the lease now, so giving it back counts as a try.
  static void hand_out(const Lease& lease) { lease.state_->on_drop = queue::Action::nack; }
};

}  // namespace boato
