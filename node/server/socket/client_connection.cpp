// SPDX-License-Identifier: Apache-2.0
#include "node/server/socket/client_connection.hpp"

#include "node/engine/publish/lone_events.hpp"
#include "node/format/item_json.hpp"
#include "node/host/api/control_frames.hpp"

#include <sys/socket.h>

#include <array>
#include <cerrno>

namespace boato {

bool ClientConnection::takes_requests() const {
  return !session_.stalled() && !session_.full() && !session_.broken();
}

// Of the line or frame that the input begins with. 0: it is incomplete.
std::size_t ClientConnection::request_size(std::string_view input) const {
  if (!session_.takes_frames() || !input.starts_with(frame_marker)) return input.find('\n') + 1;
  return frame_size(input) <= input.size() ? frame_size(input) : 0;
}

void ClientConnection::refuse_for_descriptors() {
  end_with({Errc::too_large, "the process has run out of file descriptors (ulimit -n)"});
}

bool ClientConnection::step() {
  if (!session_.can_be_woken()) return refuse_for_descriptors(), false;
  if (!takes_requests() || request_size(input_) > 0) {
    pollfd gone{socket_.get(), 0, 0};
    if (!takes_requests() && ::poll(&gone, 1, 0) > 0) return false;
  } else if (!receive()) {
    return false;
  }
  if (!take_requests()) return false;
  session_.turn();
  return send_some() && !session_.broken();
}

bool ClientConnection::receive() {
  std::array<char, 65536> buffer;
  const ssize_t got = session_.passed_files().receive(socket_.get(), buffer);
  if (got > 0) input_.append(buffer.data(), static_cast<std::size_t>(got));
  if (got != 0) return got > 0 || errno == EAGAIN || errno == EINTR;
  // Clients keep the connection open until they have their answers.
  if (input_.find_first_not_of(" \t\r") == std::string::npos) return finish(), false;
  return end_with({Errc::bad_config, input_.starts_with(frame_marker) ? "the last frame is incomplete"
                                                                      : "a request must end with a newline"});
}

bool ClientConnection::take_requests() {
  std::string_view rest = input_;
  while (takes_requests()) {
    const std::size_t size = request_size(rest);
    if ((size > 0 ? size - 1 : rest.size()) > request_bytes_max)
      return end_with({Errc::too_large, "a request must not exceed 1 MiB; send a larger payload in parts"});
    if (size == 0) break;
    const std::string_view request = rest.substr(0, size);
    rest.remove_prefix(size);
    if (!rest.empty()) LoneEvents::of_this_thread().expect_more();
    if (session_.takes_frames() && request.starts_with(frame_marker)) {
      if (const auto taken = session_.on_frame(request); !taken) return end_with(taken.error());
    } else if (size > 1) {
      session_.on_line(request.substr(0, size - 1));
    }
  }
  input_.erase(0, input_.size() - rest.size());
  return true;
}

bool ClientConnection::send_some() {
  const std::string& output = session_.output();
  std::size_t sent = 0;
  while (sent < output.size()) {
    const ssize_t took =
        ::send(socket_.get(), output.data() + sent, output.size() - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (took < 0 && errno == EINTR) continue;
    if (took < 0 && errno != EAGAIN) return false;
    if (took < 0) break;
    sent += static_cast<std::size_t>(took);
  }
  session_.on_sent(sent);
  return true;
}

void ClientConnection::finish() {
  session_.turn();
  static_cast<void>(send_some());
}

bool ClientConnection::end_with(const Error& error) {
  session_.output() += envelope(0, to_line(to_json(error, "error")), true);
  static_cast<void>(send_some());
  return false;
}

std::vector<pollfd> ClientConnection::awaited() const {
  const int events = (takes_requests() ? POLLIN : 0) | (session_.output().empty() ? 0 : POLLOUT);
  std::vector<pollfd> polled{{socket_.get(), static_cast<short>(events), 0}};
  std::vector<int> wakes;
  session_.wake_fds(wakes);
  for (const int fd : wakes) polled.push_back({fd, POLLIN, 0});
  return polled;
}

int ClientConnection::timeout_ms() const {
  return takes_requests() && request_size(input_) > 0 ? 0 : session_.timeout_ms();
}

void serve(FileHandle client, Hub& hub, int stop_fd) {
  ClientConnection connection{std::move(client), hub};
  while (connection.step()) {
    std::vector<pollfd> polled = connection.awaited();
    polled.push_back({stop_fd, POLLIN, 0});
    if (::poll(polled.data(), polled.size(), connection.timeout_ms()) < 0 && errno != EINTR) return;
    if (polled.back().revents != 0) return;
  }
}

}  // namespace boato
