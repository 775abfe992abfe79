// SPDX-License-Identifier: Apache-2.0
// Waits for many clients on one libuv loop. A client takes a worker thread only while it has something to do,
// because its requests may block.
#pragma once

#include "node/host/base/inbox.hpp"
#include "node/server/hub.hpp"
#include "node/server/worker_pool.hpp"
#include "node/util/file_handle.hpp"

#include <uv.h>

#include <atomic>
#include <functional>
#include <list>
#include <memory>
#include <thread>

namespace boato {

class ClientLoop {
 public:
  static constexpr std::size_t descriptors_per_client = 3;  // beside its socket

  // `on_listener` runs on the loop whenever `listener` is readable. Null: the loop cannot be created.
  static std::unique_ptr<ClientLoop> start(Hub& hub, int listener,
                                           std::function<void(ClientLoop&)> on_listener);
  ClientLoop(Hub& hub, std::function<void(ClientLoop&)> on_listener);
  ~ClientLoop();  // ends all clients
  ClientLoop(const ClientLoop&) = delete;
  ClientLoop& operator=(const ClientLoop&) = delete;

  // --- only on the loop
  void add(FileHandle socket);
  void run_on_worker(std::function<void()> task);
  [[nodiscard]] std::size_t clients() const { return clients_.size(); }

 private:
  struct Client;
  void wake(Client& client);
  void work(Client& client);
  void park(Client& client, int timeout_ms);
  void remove(Client& client);
  void stop();

  Hub& hub_;
  std::function<void(ClientLoop&)> on_listener_;
  uv_loop_t loop_{};
  uv_async_t async_{};
  uv_poll_t listening_{};
  uv_timer_t growth_{};
  Inbox inbox_;
  std::list<Client> clients_;
  std::atomic<bool> stopping_{false};
  WorkerPool workers_;
  std::thread thread_;
};

}  // namespace boato
