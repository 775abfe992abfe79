// SPDX-License-Identifier: Apache-2.0
#include "node/c/control.hpp"

#include "node/c/handles.hpp"
#include "node/format/item_json.hpp"
#include "node/host/base/process.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/base/request_schema.hpp"
#include "node/util/json_parser.hpp"
#include "node/util/start_threads.hpp"
#include "node/util/units.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstring>

namespace boato::c {
namespace {

using Deadline = std::chrono::steady_clock::time_point;

Result<void> await_socket(const FileHandle& socket, short events, Deadline deadline) {
  for (pollfd polled{socket.get(), events, 0};;) {
    const auto left =
        std::chrono::ceil<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
    if (::poll(&polled, 1, static_cast<int>(std::clamp<std::int64_t>(left.count(), 0, 60'000))) > 0)
      return {};
    if (left.count() <= 0) return Error{Errc::timeout, "the answer did not come in time"};
  }
}

// If the peer ends the connection early, its answer says why.
Result<void> send_request(const FileHandle& socket, std::string_view line, Deadline deadline) {
  while (!line.empty()) {
    if (auto ready = await_socket(socket, POLLOUT, deadline); !ready) return ready;
    const ssize_t sent = ::send(socket.get(), line.data(), line.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) break;
    line.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(sent, 0)));
  }
  return {};
}

Result<Json> receive_items(const FileHandle& socket, Deadline deadline) {
  Json items = Json::array();
  std::array<char, 16384> buffer{};
  for (std::string unread;;) {
    if (const auto ready = await_socket(socket, POLLIN, deadline); !ready) return ready.error();
    const ssize_t got = ::recv(socket.get(), buffer.data(), buffer.size(), 0);
    if (got <= 0) return Error{Errc::closed, "the peer is closed"};
    unread.append(buffer.data(), static_cast<std::size_t>(got));
    while (const std::size_t size = unread.find('\n') + 1) {
      Json answer = Json::parse(unread.substr(0, size));
      unread.erase(0, size);
      if (answer.contains("item")) items.push_back(std::move(answer["item"]));
      if (flag_in(answer, "done")) return items;
    }
  }
}

Result<Json> call(Control& control, std::string_view text, Duration within) {
  const Deadline deadline = std::chrono::steady_clock::now() + bounded(within);
  auto request = parse_json(text, request_depth_max, request_members_max);
  if (!request) return request;
  if (!request->is_object()) return Error{Errc::bad_config, "a request must be a JSON object"};
  (*request)["id"] = 1;
  const auto socket = control.connect();
  if (!socket) return socket.error();
  if (const auto sent = send_request(*socket, to_line(*request) + '\n', deadline); !sent) return sent.error();
  auto items = receive_items(*socket, deadline);
  const std::string last = items && !items->empty() ? text_in(items->back(), "t") : "";
  if (last == "error" || last == "refused" || last == "unknown")
    return Error{errc_from(text_in(items->back(), "code")), text_in(items->back(), "detail")};
  return items;
}

HubOwner closing(Peer& peer, HubOwner owner) {
  owner.end = [&peer] { static_cast<void>(peer.close()); };
  return owner;
}

}  // namespace

Control::Control(Peer& peer, HubOwner owner) : hub_{peer, closing(peer, std::move(owner))} {}

HubOwner Control::owner_for(Options& options) {
  HubOwner owner;
  owner.closed_network = !options.invitation.empty();
  for (const auto& [key, value] : options.set) {
    if (key == "network.name") owner.network = value;
    if (key == "network.key_file") owner.closed_network = !value.empty();
    if (key == "limits.payload_max")
      owner.payload_max = parse_count(value).value_or(parse_size(value).value_or(owner.payload_max));
  }
  const auto history = std::make_shared<LogHistory>();
  options.log = [history](std::string_view line) { history->add(std::string{line}); };
  owner.log = history;
  return owner;
}

Result<FileHandle> Control::connect() {
  const Error exhausted{Errc::too_large, "the process has run out of file descriptors (ulimit -n)"};
  const std::lock_guard lock{mutex_};
  if (stopped_) return Error{Errc::closed, "the peer is closed"};
  if (!hub_.joined() && hub_.peer().ready(Duration{0})) hub_.set_joined();
  if (!scheduler_) {
    auto loop = Loop::make();
    if (!loop) return exhausted;
    const SignalBlock blocked;
    if (const auto started = start_threads([&] { scheduler_.emplace(hub_, std::move(loop)); }); !started)
      return started.error();
  }
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return exhausted;
  FileHandle own{ends[0]};
  scheduler_->post(FileHandle{ends[1]});
  return own;
}

void Control::stop() {
  const std::lock_guard lock{mutex_};
  stopped_ = true;
  scheduler_.reset();
}

}  // namespace boato::c

int boato_peer_connect(boato_peer* peer, int* socket) {
  return boato::c::guarded([&] {
    auto connected = peer->control.connect();
    if (!connected) return boato::c::fail(connected.error());
    *socket = connected->release();
    return 0;
  });
}

int boato_call(boato_peer* peer, const char* request, int64_t timeout_ms, char** answer) {
  return boato::c::guarded([&] {
    const auto items =
        boato::c::call(peer->control, boato::c::or_empty(request), boato::c::from_milliseconds(timeout_ms));
    if (!items) return boato::c::fail(items.error());
    if (answer == nullptr) return 0;
    const std::string text = boato::to_line(*items);
    *answer = new char[text.size() + 1];
    std::memcpy(*answer, text.c_str(), text.size() + 1);
    return 0;
  });
}

// NOLINTNEXTLINE(readability-non-const-parameter): it frees the text
void boato_answer_free(char* answer) { delete[] answer; }
