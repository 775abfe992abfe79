// SPDX-License-Identifier: Apache-2.0
#include "node/server/client_loop.hpp"

#include "node/server/client_connection.hpp"

#include <sys/epoll.h>

#include <optional>
#include <utility>

namespace boato {
namespace {

template <class Handle>
ClientLoop& owner_of(const Handle* handle) {
  return *static_cast<ClientLoop*>(handle->loop->data);
}

template <class Handle>
uv_handle_t* as_handle(Handle& handle) {
  return reinterpret_cast<uv_handle_t*>(&handle);
}

}  // namespace

struct ClientLoop::Client {
  std::optional<ClientConnection> connection;
  FileHandle epoll{::epoll_create1(EPOLL_CLOEXEC)};  // has `parked`, and is what the loop watches
  std::vector<pollfd> parked;
  uv_poll_t poll{};
  uv_timer_t timer{};
  std::list<Client>::iterator place;
};

ClientLoop::ClientLoop(Hub& hub, std::function<void(ClientLoop&)> on_listener)
    : hub_{hub}, on_listener_{std::move(on_listener)} {}

std::unique_ptr<ClientLoop> ClientLoop::start(Hub& hub, int listener,
                                              std::function<void(ClientLoop&)> on_listener) {
  auto self = std::make_unique<ClientLoop>(hub, std::move(on_listener));
  uv_loop_t* loop = &self->loop_;
  if (uv_loop_init(loop) != 0) return nullptr;
  loop->data = self.get();
  uv_async_init(loop, &self->async_, [](uv_async_t* async) { owner_of(async).inbox_.run(); });
  self->inbox_.open(&self->async_);
  uv_timer_init(loop, &self->growth_);
  uv_poll_init(loop, &self->listening_, listener);
  uv_poll_start(&self->listening_, UV_READABLE,
                [](uv_poll_t* poll, int, int) { owner_of(poll).on_listener_(owner_of(poll)); });
  self->thread_ = std::thread{[loop] { uv_run(loop, UV_RUN_DEFAULT); }};
  return self;
}

ClientLoop::~ClientLoop() {
  if (!thread_.joinable()) return;
  stopping_ = true;
  inbox_.post([this] { uv_stop(&loop_); });
  thread_.join();
  stop();
}

void ClientLoop::stop() {
  workers_.stop();
  inbox_.close();
  uv_walk(
      &loop_,
      [](uv_handle_t* handle, void*) {
        if (!uv_is_closing(handle)) uv_close(handle, nullptr);
      },
      nullptr);
  uv_run(&loop_, UV_RUN_DEFAULT);
  uv_loop_close(&loop_);
  for (Client& client : clients_)
    if (client.connection) client.connection->finish();
}

void ClientLoop::add(FileHandle socket) {
  Client& client = clients_.emplace_back();
  client.place = std::prev(clients_.end());
  if (uv_poll_init(&loop_, &client.poll, client.epoll.get()) != 0) return clients_.pop_back();
  uv_timer_init(&loop_, &client.timer);
  client.poll.data = client.timer.data = &client;
  client.connection.emplace(std::move(socket), hub_);
  wake(client);
}

void ClientLoop::run_on_worker(std::function<void()> task) {
  constexpr std::uint64_t growth_every_ms = 3;
  workers_.submit(std::move(task));
  if (!workers_.backlog() || uv_is_active(as_handle(growth_))) return;
  const auto grow = [](uv_timer_t* timer) {
    WorkerPool& workers = owner_of(timer).workers_;
    workers.grow_if_stuck();
    if (!workers.backlog()) uv_timer_stop(timer);
  };
  uv_timer_start(&growth_, grow, growth_every_ms, growth_every_ms);
}

void ClientLoop::wake(Client& client) {
  uv_poll_stop(&client.poll);
  uv_timer_stop(&client.timer);
  run_on_worker([this, &client] { work(client); });
}

// A worker stays with a busy client while no other one waits, which saves two hand-overs for each request.
void ClientLoop::work(Client& client) {
  constexpr int linger_ms = 2;
  for (const pollfd& watched : client.parked)
    ::epoll_ctl(client.epoll.get(), EPOLL_CTL_DEL, watched.fd, nullptr);
  int timeout_ms = 0;
  do {
    if (!client.connection->step()) {
      client.connection.reset();
      inbox_.post([this, &client] { remove(client); });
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
  inbox_.post([this, &client, timeout_ms] { park(client, timeout_ms); });
}

void ClientLoop::park(Client& client, int timeout_ms) {
  uv_poll_start(&client.poll, UV_READABLE,
                [](uv_poll_t* poll, int, int) { owner_of(poll).wake(*static_cast<Client*>(poll->data)); });
  if (timeout_ms < 0) return;
  uv_timer_start(
      &client.timer, [](uv_timer_t* timer) { owner_of(timer).wake(*static_cast<Client*>(timer->data)); },
      static_cast<std::uint64_t>(timeout_ms), 0);
}

void ClientLoop::remove(Client& client) {
  uv_close(as_handle(client.poll), [](uv_handle_t* poll) {
    Client& closing = *static_cast<Client*>(poll->data);
    const auto erase = [](uv_handle_t* timer) {
      owner_of(timer).clients_.erase(static_cast<Client*>(timer->data)->place);
    };
    if (!uv_is_closing(as_handle(closing.timer))) uv_close(as_handle(closing.timer), erase);
  });
}

}  // namespace boato
