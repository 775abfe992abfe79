// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/connection.hpp"

#include "node/host/base/private_descriptors.hpp"
#include "node/host/net/url_routes.hpp"
#include "overlay/base/text.hpp"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

namespace boato {
namespace {

// The link orders the bytes that wait, so the kernel keeps few of them.
constexpr int unsent_bytes_max = 64 << 10, thin_unsent_bytes_max = 4 << 10;
constexpr std::uint64_t fast_bytes_per_tick = 2 << 20;

// The kernel accepts bytes beyond the limit while its last segment has room.
bool is_over_thin_limit(int fd) {
  int unsent = 0;
  return ::ioctl(fd, SIOCOUTQNSD, &unsent) == 0 && unsent >= thin_unsent_bytes_max;
}

void limit_unsent(int fd, int bytes) {
  ::setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof bytes);
}

}  // namespace

bool PolledSocket::open(uv_loop_t* loop, int fd, void* owner, Callback callback) {
  auto handle = std::make_unique<Handle>();
  handle->owner = owner;
  handle->callback = callback;
  if (uv_poll_init(loop, &handle->poll, fd) != 0) return false;
  handle->poll.data = handle.get();
  handle_ = handle.release();
  fd_ = fd;
  mark_private(fd);
  return true;
}

void PolledSocket::watch(int events) {
  if (!handle_ || events == watched_) return;
  watched_ = events;
  if (events == 0) {
    uv_poll_stop(&handle_->poll);
    return;
  }
  uv_poll_start(&handle_->poll, events, [](uv_poll_t* poll, int status, int what) {
    const auto* handle = static_cast<Handle*>(poll->data);
    handle->callback(handle->owner, status, what);
  });
}

void PolledSocket::close() {
  if (!handle_) return;
  uv_poll_stop(&handle_->poll);
  uv_close(reinterpret_cast<uv_handle_t*>(&handle_->poll),
           [](uv_handle_t* handle) { delete static_cast<Handle*>(handle->data); });
  handle_ = nullptr;
  close_private(fd_);
  fd_ = -1;
}

Connection::Sent Connection::write(Bytes bytes, std::size_t& written) const {
  for (written = 0; written < bytes.size();) {
    const auto n = ::send(socket.fd(), bytes.data() + written, bytes.size() - written, MSG_NOSIGNAL);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return errno == EAGAIN || errno == EWOULDBLOCK ? Sent::waits : Sent::broken;
    written += static_cast<std::size_t>(n);
  }
  return Sent::all;
}

Connection::Sent Connection::write_or_keep(Bytes bytes) {
  std::size_t written = 0;
  const Sent sent = write(bytes, written);
  if (sent == Sent::waits) rest.assign(bytes.begin() + static_cast<std::ptrdiff_t>(written), bytes.end());
  return sent;
}

Connection::Sent Connection::flush_channel() {
  const std::string output = channel->take_output();
  return write_or_keep(std::as_bytes(std::span{output}));
}

Connection::Sent Connection::flush(Time now, std::span<std::byte> buffer) {
  std::size_t written = 0;
  if (!rest.empty()) {
    const Sent sent = write(Bytes{rest}.subspan(rest_at), written);
    rest_at += written;
    if (sent != Sent::all) return sent;
    rest.clear();
    rest_at = 0;
  }
  if (channel && channel->has_output())
    if (const Sent sent = flush_channel(); sent != Sent::all) return sent;
  if (!link) return Sent::all;
  const bool is_thin = !link->meter().transfer().sent.empty();
  if (is_thin) buffer = buffer.first(thin_unsent_bytes_max);
  while (link->wants_to_send()) {
    if (is_thin && is_over_thin_limit(socket.fd())) return Sent::waits;
    const std::size_t size = link->fill(buffer, now);
    if (size == 0) break;
    if (channel) channel->send(Bytes{buffer}.first(size));
    const Sent sent = channel ? flush_channel() : write_or_keep(Bytes{buffer}.first(size));
    if (sent != Sent::all) return sent;
  }
  return Sent::all;
}

bool Connection::idle() const {
  return rest.empty() && (!link || (!link->wants_to_send() && link->queued_bytes() == 0)) &&
         (!channel || !channel->has_output());
}

std::string Connection::remote_text() const { return route ? route->url.text : to_text(remote); }

std::size_t Connection::backlog() const {
  if (!link) return 0;
  return link->queued_bytes(Flow::reliable) + link->queued_bytes(Flow::repair) + (rest.size() - rest_at);
}

bool Connection::is_restless() const {
  return stage != Stage::up || paused || retire_at != never || !idle() || backlog_told != LinkBacklog{} ||
         link->partial_bytes() > 0 || link->probe().is_running() ||
         link->meter().needs_samples(link->counters().wire_bytes_out);
}

bool Connection::measure(Time now) {
  const std::uint64_t sealed = link->counters().wire_bytes_out;
  is_fast = sealed - std::exchange(sealed_at_tick, sealed) >= fast_bytes_per_tick;
  const TransferMeter& meter = link->meter();
  int in_kernel = 0;
  if (sealed > meter.acknowledged() && ::ioctl(socket.fd(), SIOCOUTQ, &in_kernel) != 0) return false;
  const bool was_idle = meter.transfer().sent.empty();
  const bool is_due = link->measure(now, static_cast<std::size_t>(in_kernel) + rest.size() - rest_at);
  if (meter.transfer().sent.empty() != was_idle)
    limit_unsent(socket.fd(), was_idle ? thin_unsent_bytes_max : unsent_bytes_max);
  return is_due;
}

void turn_away(int fd) {
  // Unread bytes would turn the close into a reset, which a proxy may forward without the answer.
  std::array<std::byte, preface_bytes + 2 + knock_bytes_max> knock;
  ::recv(fd, knock.data(), knock.size(), 0);
  ::send(fd, busy_answer.data(), busy_answer.size(), MSG_NOSIGNAL);
  ::close(fd);
}

void tune(int fd) {
  const int on = 1;
  ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  limit_unsent(fd, unsent_bytes_max);
}

}  // namespace boato
