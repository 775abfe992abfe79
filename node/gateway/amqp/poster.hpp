// SPDX-License-Identifier: Apache-2.0
// Routes messages, one at a time, and puts each into its queues. It does not wait for their receipts.
#pragma once

#include "node/gateway/amqp/queues.hpp"

namespace boato::gateway::amqp {

struct Posting {
  VirtualHost host{};
  Message message{};
  std::vector<std::string> further_keys{};
  bool is_dead_letter = false;  // it may pass an internal exchange, and skips the queues of a cycle
  std::optional<std::vector<std::string>> queues{};  // empty until it is routed
};

class Poster : public std::enable_shared_from_this<Poster> {
 public:
  struct Owner {
    // The message cannot be put at once. `full`: a queue has no room for it.
    std::function<void(bool full)> on_waiting;
    std::function<void()> on_idle;
    const std::set<std::string>* skipped_queues = nullptr;
  };
  // It gets the number of queues. After a refusal, no receipt follows.
  using Routed = std::function<void(const Outcome<std::size_t>&, const Message&)>;

  Poster(Loop& loop, Catalog& catalog, Queues& queues, Owner owner)
      : loop_{loop}, catalog_{catalog}, queues_{queues}, owner_{std::move(owner)} {}

  [[nodiscard]] bool idle() const { return !tally_; }
  // It must be idle. `done` runs when all queues have answered, and gets the gravest error. Another thread
  // may destroy it.
  void post(Posting posting, Routed routed, Done done);
  // Routes a message, for a later post(). It must be idle.
  void prepare(Posting posting, std::function<void(Outcome<Posting>)> prepared);
  // Gives up the current message, and returns how many of its queues lack it.
  std::size_t cancel();

 private:
  struct Tally;

  [[nodiscard]] Outcome<std::vector<std::string>> match() const;
  void route(bool refreshed);
  void look_up(bool may_be_native);
  [[nodiscard]] Result<void> put(const std::string& queue);
  void put_all();
  void finish();
  // A callback that does nothing if the current message is given up meanwhile.
  template <class F>
  [[nodiscard]] auto for_this_message(F step);

  Loop& loop_;
  Catalog& catalog_;
  Queues& queues_;
  const Owner owner_;
  Posting posting_;
  Routed routed_;
  std::function<void(Outcome<Posting>)> prepared_;
  std::shared_ptr<Tally> tally_;
  std::vector<std::string> targets_;  // the queues that lack the message
  Loop::Handle retry_;
};

// The error concerns only one queue, which is full or gone. Any other means that replicas are missing.
[[nodiscard]] inline bool concerns_one_queue(const Error& error) {
  return error.code == Errc::queue_full || error.code == Errc::no_such || error.code == Errc::unreachable;
}

}  // namespace boato::gateway::amqp
