// SPDX-License-Identifier: Apache-2.0
// Connects the application's handle of one queue to the peer's client for it. It passes requests down, and
// shares the grants among the local takers. Loop thread only.
#pragma once

#include "node/engine/queues/lease_renewer.hpp"
#include "node/engine/queues/queue_handle.hpp"
#include "overlay/queue/client.hpp"

namespace boato {

class OpenQueue {
 public:
  explicit OpenQueue(std::shared_ptr<QueueHandle> handle) : handle_{std::move(handle)} {}

  [[nodiscard]] const std::shared_ptr<QueueHandle>& handle() const { return handle_; }
  // Call it before the client runs. Returns when it must run again, if nothing happens.
  [[nodiscard]] Time run(Time now, queue::Client& client);
  // Ends the takers, which gives their leases back.
  void stop_taking(const Error& why);
  // Fails everything that waits.
  void close(const Error& why);

 private:
  void pass_down(Time now, QueueRequest& request, queue::Client& client);
  queue::Ticket remember(Lease::Done done);
  void pass_answers(queue::Client& client);
  void answer_infos(Time now, queue::Client& client);
  void tell_takers(Time now, const queue::Client& client);
  void note_loss(const queue::Client& client);
  // Returns how many more messages the takers want.
  std::uint64_t share_grants(Time now, queue::Client& client);
  Lease lease_of(const queue::Client::Delivered& delivered);

  const std::shared_ptr<QueueHandle> handle_;
  LeaseRenewer renewer_{handle_->options().lease};
  std::vector<QueueRequest> requests_;
  std::map<queue::Ticket, Lease::Done> waiting_;
  queue::Ticket last_ticket_ = 0;
  std::vector<std::pair<Time, InfoRequest>> infos_;  // each waits for a keeper, until that time
  std::vector<std::shared_ptr<Taker>> takers_;
  std::vector<std::uint64_t> demands_;  // scratch
  std::size_t known_takers_ = 0;        // So many of the first takers were there at the last run.
  std::size_t turn_ = 0;                // of the takers
  Seq decided_upto_;
  QueueNews news_;
  std::uint64_t generation_ = 0;                   // of the log, when it was last looked at
  std::shared_ptr<const std::string> last_topic_;  // of a forwarded message
  // The single active taker has ended, and the next one waits until its leases are settled.
  bool handing_over_ = false;
};

}  // namespace boato
