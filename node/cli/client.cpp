// SPDX-License-Identifier: Apache-2.0
#include "node/cli/client.hpp"

#include "node/format/item_json.hpp"
#include "node/host/api/administration.hpp"
#include "node/server/hub/configured_hub.hpp"
#include "node/server/socket/client_connection.hpp"
#include "node/server/socket/control_path.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/text.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>

namespace boato {
namespace {

int poll_timeout(ClientTime until) {
  if (until == ClientTime::max()) return -1;
  const auto left =
      std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now()).count();
  return static_cast<int>(std::min<std::int64_t>(std::max<std::int64_t>(left, 0), 3'600'000));
}

}  // namespace

Result<std::unique_ptr<Client>> Client::open_local(const Config& config, Signals& signals) {
  auto socket = connect_control(config);
  if (!socket) return socket.error();
  std::unique_ptr<Client> client{new Client{signals}};
  client->socket_ = std::move(*socket);
  return client;
}

Result<std::unique_ptr<Client>> Client::open(const Config& config, bool guest_only, Signals& signals,
                                             std::optional<Duration> within) {
  if (!guest_only)
    if (auto local = open_local(config, signals); local || config.list("network.join").empty()) return local;
  std::unique_ptr<Client> client{new Client{signals}};
  if (const auto joined = client->become_guest(config, within); !joined) return joined.error();
  return client;
}

Result<void> Client::become_guest(const Config& config, std::optional<Duration> within) {
  const std::vector<std::string> join = config.list("network.join");
  AttributeSet attributes;
  Options options = config.options(attributes);
  options.name.clear();
  options.listen.clear();
  options.join = join;
  options.role = Role::guest;
  options.leaf = false;
  state_ = GuestState::claim();
  options.data_dir = state_ ? state_->data_dir() : "";  // the node's identity is not ours
  if (state_) state_->share_received_keys(config.text("node.data_dir"));
  auto peer = Peer::start(options);
  if (!peer && state_) {  // the folder may be damaged or full
    state_.reset();
    options.data_dir.clear();
    peer = Peer::start(std::move(options));
  }
  if (!peer) return peer.error();
  peer_.emplace(std::move(*peer));
  if (const auto joined = await_join(join, within); !joined) return joined;
  hub_ = std::make_unique<Hub>(*peer_, hub_owner_for(config));
  hub_->set_joined();
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return Error{Errc::internal, "out of file descriptors"};
  socket_ = FileHandle{ends[0]};
  stop_ = FileHandle{::eventfd(0, EFD_CLOEXEC)};
  serving_ = std::thread{[this, fd = ends[1]] { serve(FileHandle{fd}, *hub_, stop_.get()); }};
  return {};
}

// On a thin link that other traffic fills, the handshake needs several attempts.
Result<void> Client::await_join(const std::vector<std::string>& join, std::optional<Duration> within) {
  constexpr Duration slow_join_within = std::chrono::seconds{30};
  std::optional<Duration> limit;
  const auto began = std::chrono::steady_clock::now();
  while (true) {
    auto joined = peer_->ready(std::chrono::milliseconds{100});
    if (joined) return joined;
    if (const int signal = signals_.take(); signal != 0) ::_exit(code(exit_after(signal)));
    const auto waited = std::chrono::steady_clock::now() - began;
    if (waited < join_within) continue;
    if (!limit)
      limit =
          awaits_seed(*peer_) ? std::min(within.value_or(slow_join_within), slow_join_within) : join_within;
    if (waited < *limit) continue;
    std::string detail = "cannot join through " + join_texts(join, ", ") + " within " +
                         std::to_string(waited / std::chrono::seconds{1}) + " s";
    if (!joined.error().detail.empty()) detail += " (" + joined.error().detail + ")";
    return Error{Errc::unreachable,
                 detail + ": check that 'boato node' runs there with the same network name and key"};
  }
}

Client::~Client() {
  if (is_guest()) static_cast<void>(close_guest(std::chrono::seconds{2}));
}

Result<CloseReport> Client::close_guest(Duration within) {
  socket_.close();
  if (serving_.joinable()) serving_.join();
  hub_.reset();
  const auto deadline = std::chrono::steady_clock::now() + within;
  auto closed = peer_->close(within);
  // A peer that closes before its deadline has nothing left to wait for.
  if (state_ && closed && closed->unsent == 0 && std::chrono::steady_clock::now() < deadline)
    state_->mark_clean();
  return closed;
}

std::int64_t Client::request(Json request) {
  request["id"] = next_id();
  send(request);
  return last_id_;
}

void Client::send_in_frame(std::int64_t id, std::string_view request, std::string_view payload) {
  constexpr std::size_t frame_bytes = std::size_t{32} << 10;
  if (frame_.size() == 0 || frame_.size() >= frame_bytes) frame_.begin_publish(id, request);
  frame_.add_payload(payload);
}

std::size_t Client::answer_size() const {
  const std::string_view input = std::string_view{input_}.substr(taken_);
  if (!input.starts_with(frame_marker)) return input.find('\n') + 1;
  return frame_size(input) <= input.size() ? frame_size(input) : 0;
}

Client::Wake Client::wait(ClientTime until, int input_fd, bool watch_stdout) {
  frame_.end();
  while (true) {
    while (sent_ < output_.size()) {
      const ssize_t took =
          ::send(socket_.get(), output_.data() + sent_, output_.size() - sent_, MSG_DONTWAIT | MSG_NOSIGNAL);
      if (took < 0 && errno == EINTR) continue;
      if (took < 0 && errno != EAGAIN) ended_ = true;
      if (took < 0) break;
      sent_ += static_cast<std::size_t>(took);
    }
    if (sent_ == output_.size() || sent_ > (std::size_t{1} << 20)) output_.erase(0, std::exchange(sent_, 0));
    if (answer_size() > 0) return Wake::answers;
    if (ended_) return Wake::closed;

    std::array<pollfd, 4> polled{
        {{socket_.get(), static_cast<short>(POLLIN | (unsent() > 0 ? POLLOUT : 0)), 0},
         {signals_.fd(), POLLIN, 0},
         {input_fd, POLLIN, 0},
         {watch_stdout ? STDOUT_FILENO : -1, 0, 0}}};
    const int ready = ::poll(polled.data(), polled.size(), poll_timeout(until));
    if (polled[1].revents != 0 && ready > 0) return Wake::signal;
    if (ready > 0 && (polled[3].revents & POLLERR) != 0) return Wake::reader_gone;
    if (ready > 0 && (polled[0].revents & (POLLIN | POLLHUP | POLLERR)) != 0) {
      std::array<char, 65536> buffer;
      const ssize_t got = ::recv(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
      if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) ended_ = true;
      if (got > 0) {
        if (taken_ > 0) input_.erase(0, std::exchange(taken_, 0));
        input_.append(buffer.data(), static_cast<std::size_t>(got));
      }
      continue;
    }
    if (ready > 0 && polled[2].revents != 0) return Wake::input;
    if (std::chrono::steady_clock::now() >= until) return Wake::time_over;
  }
}

std::optional<Reply> Client::take() {
  const std::string_view text = std::string_view{input_}.substr(taken_, answer_size());
  if (text.empty()) return std::nullopt;
  taken_ += text.size();
  if (text.starts_with(frame_marker)) return Reply{.frame = text};
  Json json = Json::parse(text, nullptr, false);
  Reply answer;
  if (!json.is_object()) return answer;  // a stranger on our socket: an answer to nobody
  answer.id = json.value("id", std::int64_t{0});
  answer.done = json.value("done", false);
  if (const auto item = json.find("item"); item != json.end()) answer.item = std::move(*item);
  if (!is_outage(answer.item)) return answer;
  ended_ = true;
  taken_ = input_.size();
  return std::nullopt;
}

bool Client::is_outage(const Json& item) const {
  if (!finder_ || !item.is_object() || !item.contains("code")) return false;
  const Errc cause = error_of(item).code;
  return cause == Errc::closed || (has_reconnected_ && item.value("t", "") == "error" &&
                                   (cause == Errc::no_quorum || cause == Errc::timeout));
}

void Client::allow_reconnecting(const Config& config) {
  if (is_guest() || !config.flag("node.reconnect")) return;
  const auto status = ask(Json{{"do", "status"}}, join_within);
  finder_.emplace(config,
                  status && !status->empty() &&
                      status->front().value("name", "") == status->front().value("id", "").substr(0, 8));
}

std::optional<Exit> Client::reconnect(const Report& report, ClientTime until) {
  constexpr int pause_ms = 100;
  if (finder_) report.say("the node has stopped; waiting for it");
  // A node that has started but cannot join is used as it is.
  ClientTime patient_until = ClientTime::max();
  while (finder_ && std::chrono::steady_clock::now() < until) {
    socket_.close();
    frame_.end();
    output_.clear();
    input_.clear();
    sent_ = taken_ = 0;
    ended_ = true;
    pollfd polled{signals_.fd(), POLLIN, 0};
    ::poll(&polled, 1, pause_ms);
    if (const int signal = signals_.take(); signal == SIGINT || signal == SIGTERM) return exit_after(signal);
    socket_ = finder_->connect();
    ended_ = !socket_;
    const auto status = ask(Json{{"do", "status"}}, join_within);
    const ClientTime now = std::chrono::steady_clock::now();
    patient_until = status ? std::min(patient_until, now + 2 * join_within) : ClientTime::max();
    if (!status || status->empty() || (!status->front().value("joined", true) && now < patient_until))
      continue;
    has_reconnected_ = true;
    report.say("reconnected");
    return std::nullopt;
  }
  return report.error(Error{Errc::closed, "the node has stopped"});
}

Result<std::vector<Json>> Client::ask(const Json& what, Duration within,
                                      const std::function<bool(const Json&)>& consumes) {
  const std::int64_t id = request(what);
  const auto until = std::chrono::steady_clock::now() + within;
  std::vector<Json> items;
  while (true) {
    while (auto answer = take()) {
      if (answer->id != id && answer->id != 0) continue;
      if (answer->item.is_object() && answer->item.value("t", "") == "error") return error_of(answer->item);
      if (!answer->item.is_null() && !(consumes && consumes(answer->item)))
        items.push_back(std::move(answer->item));
      if (answer->done) return items;
    }
    switch (wait(until)) {
      case Wake::time_over: return Error{Errc::timeout, "the node did not answer in time"};
      case Wake::closed: return Error{Errc::closed, "the node has stopped"};
      case Wake::signal:
        if (const int signal = signals_.take(); signal != 0 && signal != SIGCHLD)
          ::_exit(code(exit_after(signal)));
        break;
      case Wake::answers:
      case Wake::input:
      case Wake::reader_gone: break;
    }
  }
}

Exit Client::leave(const Report& report, Duration within) {
  if (!is_guest()) return Exit::done;
  const auto closed = close_guest(within);
  if (!closed) return report.error(closed.error());
  if (closed->unsent == 0) return Exit::done;
  return report.error(Exit::lost, Errc::timeout,
                      std::to_string(closed->unsent) + " events were not acknowledged by any other peer");
}

}  // namespace boato
