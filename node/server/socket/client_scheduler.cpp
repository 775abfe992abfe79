// SPDX-License-Identifier: Apache-2.0
#include "node/server/socket/client_scheduler.hpp"

#include "node/server/socket/client_connection.hpp"

#include <sys/epoll.h>

#include <optional>
#include <utility>

namespace boato {

struct ClientScheduler::Client {
  std::optional<ClientConnection> connection;
  FileHandle epoll{::epoll_create1(EPOLL_CLOEXEC)};  // has `parked`, and is what the loop watches
  std::vector<pollfd> parked;
  Loop::Handle watch, timer;
  std::list<Client>::iterator place;
};

ClientScheduler::ClientScheduler(Hub& hub, std::unique_ptr<Loop> loop, int listener,
                                 std::function<void(ClientScheduler&)> on_listener)
    : hub_{hub},
      loop_{std::move(loop)},
      listening_{loop_->watch(listener, [this, accept = std::move(on_listener)] { accept(*this); })} {
  workers_.keep_one_thread();
  loop_->start();
}

ClientScheduler::ClientScheduler(Hub& hub, std::unique_ptr<Loop> loop) : hub_{hub}, loop_{std::move(loop)} {
  workers_.keep_one_thread();
  loop_->start();
}

ClientScheduler::~ClientScheduler() {
  stopping_ = true;
  loop_->stop();
  workers_.stop();
  for (Client& client : clients_)
    if (client.connection) client.connection->finish();
}

void ClientScheduler::post(FileHandle socket) {
  loop_->inbox()->post(
      [this, shared = std::make_shared<FileHandle>(std::move(socket))] { add(std::move(*shared)); });
}

void ClientScheduler::add(FileHandle socket) {
  Client& client = clients_.emplace_back();
  client.place = std::prev(clients_.end());
  client.watch = loop_->watch(client.epoll.get(), [this, &client] { wake(client); });
  client.connection.emplace(std::move(socket), hub_);
  if (!client.watch) {
    client.connection->refuse_for_descriptors();
    return clients_.pop_back();
  }
  wake(client);
}

void ClientScheduler::run_on_worker(std::function<void()> task) {
  workers_.submit(std::move(task));
  if (!workers_.backlog() || growth_) return;
  growth_ = loop_->every(std::chrono::milliseconds{3}, [this] {
    workers_.grow_if_stuck();
    if (!workers_.backlog()) growth_.reset();
  });
}

void ClientScheduler::wake(Client& client) {
  Loop::set_events(client.watch, 0);
  client.timer.reset();
  run_on_worker([this, &client] { work(client); });
}

// A worker stays with a busy client while no other one waits, which saves two hand-overs for each request.
void ClientScheduler::work(Client& client) {
  constexpr int linger_ms = 2;
  for (const pollfd& watched : client.parked)
    ::epoll_ctl(client.epoll.get(), EPOLL_CTL_DEL, watched.fd, nullptr);
  int timeout_ms = 0;
  do {
    if (!client.connection->step()) {
      client.connection.reset();
      loop_->inbox()->post([this, &client] { clients_.erase(client.place); });
      return;
    }
    client.parked = client.connection->awaited();
    timeout_ms = client.connection->timeout_ms();
  } while (!stopping_ && !workers_.backlog() &&
           (timeout_ms == 0 || ::poll(client.parked.data(), client.parked.size(), linger_ms) > 0 ||
            (timeout_ms > 0 && timeout_ms <= linger_ms)));
  for (const pollfd& watched : client.parked) {
    epoll_event event{static_cast<std::uint32_t>(watched.events), {}};
    // If the kernel has no room for the watch, the client is polled.
    if (::epoll_ctl(client.epoll.get(), EPOLL_CTL_ADD, watched.fd, &event) != 0 && errno != EEXIST)
      timeout_ms = 1;
  }
  loop_->inbox()->post([this, &client, timeout_ms] { park(client, timeout_ms); });
}

void ClientScheduler::park(Client& client, int timeout_ms) {
  if (timeout_ms == 0) return wake(client);
  Loop::set_events(client.watch, UV_READABLE);
  if (timeout_ms > 0)
    client.timer = loop_->after(std::chrono::milliseconds{timeout_ms}, [this, &client] { wake(client); });
}

}  // namespace boato
