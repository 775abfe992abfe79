// SPDX-License-Identifier: Apache-2.0
// The interface between a connection and the protocol that is spoken on it. Loop thread only.
#pragma once

#include <boato/result.hpp>

#include "node/gateway/common/users.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace boato::gateway {

// A client's connection, after TLS. Once it is closed, its functions do nothing. None of them calls the
// session.
class Client {
 public:
  // So much unconsumed input closes the connection of a client that has not logged in.
  static constexpr std::size_t bytes_before_login_max = std::size_t{64} << 10;

  virtual ~Client() = default;

  // The bytes are sent by the end of the loop's iteration.
  virtual void write(std::string_view data) = 0;
  // True while gateway.client_bytes_max waits to be sent, or all clients together hold gateway.memory_max.
  // The session must then send no further messages until Session::on_writable. The client is not read while
  // far more than that waits.
  [[nodiscard]] virtual bool congested() const = 0;
  // Backpressure. When reading resumes, the session is offered the unconsumed bytes again.
  virtual void set_reading(bool reading) = 0;
  // Sends what was written, for at most 5 s, and closes. A reason is logged as a warning; an orderly end has
  // none.
  virtual void close(std::string_view reason = {}) = 0;
  [[nodiscard]] virtual bool closed() const = 0;
  // The client has closed its side, and none of its input is left. It also works while reading is paused.
  [[nodiscard]] virtual bool hung_up() const { return false; }

  // Checks a name and a password, or the client's certificate. `done` runs later on this thread, unless the
  // connection has closed. Errors: not_allowed, would_block (too many logins wait).
  virtual void log_in(std::string name, std::optional<std::string> password,
                      std::function<void(const Result<void>&)> done) = 0;
  // Logs in without a password, if there is no users file or the certificate names a user.
  [[nodiscard]] virtual bool log_in_silently() = 0;
  // Takes over the outcome of a login that the protocol has checked itself. False: it is refused.
  virtual bool conclude_login(const std::string& name, const Result<void>& proof) = 0;
  // It has no rights before the login. A reload of the users file changes it.
  [[nodiscard]] virtual const User& user() const = 0;
  // The connection was closed because its user was removed, or its certificate is no longer trusted. What the
  // client has left behind must end too.
  [[nodiscard]] virtual bool revoked() const = 0;
  // What the client calls itself, for `boato status`.
  virtual void set_label(std::string label) = 0;
  [[nodiscard]] virtual std::string local_address() const = 0;  // "host:port"
  [[nodiscard]] virtual std::string remote_address() const = 0;
};

// One client's protocol state. The connection owns it until on_closed() has returned, so callbacks should
// hold a weak pointer.
class Session {
 public:
  virtual ~Session() = default;

  // Returns how many of the bytes it has consumed. The rest is offered again when more has arrived. A session
  // must close the connection as soon as a length exceeds its limit.
  virtual std::size_t on_bytes(std::string_view input) = 0;
  virtual void on_partial_record() {}  // the client is sending a TLS record, which cannot be offered yet
  virtual void on_writable() {}        // the client is no longer congested
  virtual void on_second() {}          // about once a second
  virtual void on_stop() {}    // the node stops; what the session writes now is sent if the socket has room
  virtual void on_closed() {}  // by either side; it is the last call
};

}  // namespace boato::gateway
