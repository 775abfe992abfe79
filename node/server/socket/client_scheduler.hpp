// SPDX-License-Identifier: Apache-2.0
// Lets the clients of the control socket wait on one loop. A client takes a worker thread only while it has
// something to do, because its requests may block.
#pragma once

#include "node/loop/loop.hpp"
#include "node/loop/worker_pool.hpp"
#include "node/server/hub/hub.hpp"
#include "node/util/file_handle.hpp"

#include <atomic>
#include <functional>
#include <list>
#include <memory>

namespace boato {

class ClientScheduler {
 public:
  static constexpr std::size_t descriptors_per_client = 3;  // beside its socket

  // Starts the loop. `on_listener` runs on it whenever `listener` is readable.
  ClientScheduler(Hub& hub, std::unique_ptr<Loop> loop, int listener,
                  std::function<void(ClientScheduler&)> on_listener);
  // Starts the loop without a listener.
  ClientScheduler(Hub& hub, std::unique_ptr<Loop> loop);
  ~ClientScheduler();  // ends all clients
  ClientScheduler(const ClientScheduler&) = delete;
  ClientScheduler& operator=(const ClientScheduler&) = delete;

  // --- Any thread
  void post(FileHandle socket);

  // --- Loop thread
  void add(FileHandle socket);
  void run_on_worker(std::function<void()> task);
  [[nodiscard]] std::size_t clients() const { return clients_.size(); }

 private:
  struct Client;
  void wake(Client& client);
  void work(Client& client);
  void park(Client& client, int timeout_ms);

  Hub& hub_;
  const std::unique_ptr<Loop> loop_;
  Loop::Handle listening_, growth_;
  std::list<Client> clients_;
  std::atomic<bool> stopping_{false};
  WorkerPool workers_;
};

}  // namespace boato
