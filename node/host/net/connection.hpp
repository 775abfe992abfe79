// SPDX-License-Identifier: Apache-2.0
// One TCP connection and the Link that speaks on it. Moves bytes; what a frame means is the core's, when to
// dial or accept is others'. Sockets are non-blocking and polled by libuv; a link's bytes are sealed into one
// buffer that all links share, and only what the socket does not take is kept (at most that buffer's size).
#pragma once

#include "node/host/config/admission.hpp"
#include "node/host/net/channel.hpp"
#include "overlay/base/strong.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/link/link.hpp"

#include <uv.h>

#include <memory>
#include <span>
#include <string>
#include <vector>

namespace boato {

// An open socket under libuv's watch. The handle outlives it until libuv has let go.
class PolledSocket {
 public:
  using Callback = void (*)(void* owner, int status, int events);
  PolledSocket() = default;
  ~PolledSocket() { close(); }
  PolledSocket(const PolledSocket&) = delete;
  PolledSocket& operator=(const PolledSocket&) = delete;

  // Takes `fd` over. `owner` outlives this.
  [[nodiscard]] bool open(uv_loop_t* loop, int fd, void* owner, Callback callback);
  void watch(int events);  // UV_READABLE | UV_WRITABLE; nothing happens if it is watched already
  void close();
  [[nodiscard]] int fd() const { return fd_; }
  [[nodiscard]] bool is_open() const { return fd_ >= 0; }

 private:
  struct Handle {
    uv_poll_t poll;
    void* owner;
    Callback callback;
  };
  Handle* handle_ = nullptr;
  int fd_ = -1;
  int watched_ = 0;
};

struct UrlRoute;

struct Connection {
  enum class Stage : std::uint8_t {
    connecting,  // TCP is not there yet
    opening,     // its channel is not open yet
    greeting,    // handshake
    up,          // the core knows the link
    ending,      // what is queued goes out, nothing comes in any more
    gone,        // closed: removed at the end of the turn
  };
  class Network* network = nullptr;
  LinkId id;
  Stage stage = Stage::connecting;
  PolledSocket socket;
  std::unique_ptr<Link> link;
  std::unique_ptr<Channel> channel;  // null if the socket carries the link directly
  UrlRoute* route = nullptr;         // if it dials a URL
  Address hop;                       // the other end of the socket, which `remote` is not for a URL
  bool is_forwarded = false;         // an HTTP proxy carries it
  bool accepts_ticket = false;       // by its listener
  bool has_ticket = false;           // The other end has presented one in place of the network key.
  Address remote, local;             // `local` is known from the greeting on
  bool other_host = false;           // also known from the greeting on
  PeerId peer{};
  std::string name;                  // as the peer's record says
  AdmissionGate::Ticket ticket = 0;  // a stranger that came to us
  bool greeted = false;              // its first bytes have come
  std::uint64_t dial = 0;            // the dial it belongs to; 0 = none
  Time give_up = never;              // connecting, ending
  bool dirty = false;                // has something to send
  bool refused = false;              // a frame was not queued since the last flush
  bool shut = false;                 // our side is closed, we wait for the other's
  bool is_leaf = false, is_guest = false;
  bool is_calm = false;  // Nothing has happened or waited since its last tick.
  bool is_fast = false;  // It has sent megabytes between its last two ticks.
  std::uint64_t sealed_at_tick = 0;
  Time up_at{};
  std::uint64_t key_print = 0;  // of the network key of its handshake (LinkRenewal)
  Time retire_at = never;       // it is being replaced, and ends then at the latest
  Time verified_until{};        // its signatures have used up its allowance until then
  bool paused = false;          // it is not read, because that time is too far ahead
  LinkBacklog backlog_told;
  std::vector<std::byte> rest;  // sealed, not yet taken by the socket
  std::size_t rest_at = 0;
  LinkCounters counted{};  // what metrics have seen of the link's counters

  enum class Sent : std::uint8_t { all, waits, broken };
  // Seals and writes until nothing is left or the socket takes no more.
  Sent flush(Time now, std::span<std::byte> buffer);
  [[nodiscard]] bool idle() const;
  [[nodiscard]] std::string remote_text() const;  // the URL, or "ip:port"
  [[nodiscard]] std::size_t backlog() const;
  // False: it carries at most a trickle, which one tick a second measures well enough.
  [[nodiscard]] bool is_restless() const;
  // Feeds the meter. True: the core must get its result.
  [[nodiscard]] bool measure(Time now);

 private:
  Sent write(Bytes bytes, std::size_t& written) const;
  Sent write_or_keep(Bytes bytes);
  Sent flush_channel();
};

// Closes a connection that was just accepted, and tells the dialler that the cause is load.
void turn_away(int fd);
// Socket options that every connection has.
void tune(int fd);

}  // namespace boato
