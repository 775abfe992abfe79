// SPDX-License-Identifier: Apache-2.0
// A keeper's duty to put the entries of the outboxes into their target queues.
#pragma once

#include "overlay/queue/client.hpp"
#include "overlay/queue/duty.hpp"
#include "overlay/queue/payloads.hpp"
#include "overlay/queue/state.hpp"

namespace boato::queue {

// The client for a queue of this name. Null while the queue is unknown or being opened.
using FindClient = std::function<Client*(Time now, const std::string& queue)>;

// How many more forwarded messages a queue takes, by its depth limit and the room in its store.
[[nodiscard]] std::uint64_t room_in(const Settings& settings, const Figures& figures);

class Forwarder {
 public:
  Forwarder(const Context& context, Payloads& payloads, const FindClient& find_client)
      : context_{context}, payloads_{payloads}, find_client_{find_client} {}

  void run(Time now, const State& state, Duration delay);
  void reset() { targets_.clear(); }

 private:
  struct Sent {
    Seq seq;  // in the target's topic
    std::uint64_t entry = 0;
    std::size_t bytes = 0;
  };
  struct Target {
    Duty duty{}, stalled{};
    TopicTag tag{};
    std::uint64_t origin = 0;
    std::uint64_t next = 0;  // the first entry that this keeper has not sent
    std::deque<Sent> in_flight{};
    std::size_t bytes = 0;
    bool warned = false;
  };

  void serve(Time now, const std::string& name, const Outboxes::Outbox& outbox, Target& target,
             Duration delay);
  void create_dead_letter_queue(Time now, const std::string& queue) const;
  void confirm(const std::string& name, const Client& client, Target& target);
  void send(Time now, const Outboxes::Outbox& outbox, const Client& client, Target& target);

  const Context& context_;
  Payloads& payloads_;
  const FindClient& find_client_;
  std::map<std::string, Target> targets_;
};

}  // namespace boato::queue
