// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/connection.hpp"

#include "node/util/printable.hpp"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

namespace boato::gateway {
namespace {

constexpr auto close_within = std::chrono::seconds{5};
constexpr int reads_per_turn = 4;
// From this size on, a system call costs less than a copy into the output buffer.
constexpr std::size_t direct_write_bytes = std::size_t{64} << 10;
// A client with less than this waiting is not congested because of other clients.
constexpr std::size_t own_share_bytes = std::size_t{16} << 10;

}  // namespace

std::string socket_address(int fd, bool remote) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* address = reinterpret_cast<sockaddr*>(&storage);
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  if ((remote ? ::getpeername : ::getsockname)(fd, address, &size) != 0) return {};
  ::getnameinfo(address, size, host.data(), host.size(), port.data(), port.size(),
                NI_NUMERICHOST | NI_NUMERICSERV);
  const std::string name = host.data();
  return (storage.ss_family == AF_INET6 ? '[' + name + ']' : name) + ':' + port.data();
}

void Connection::start(std::shared_ptr<Session> session) {
  session_ = std::move(session);
  watch_ = shared_.context.loop.watch(stream_->fd(), [this] {
    receive();
    schedule();
  });
  if (!watch_) end();
}

std::string Connection::local_address() const {
  return stream_ ? socket_address(stream_->fd(), false) : std::string{};
}

// With TLS, the unread bytes may be only the closing alert.
bool Connection::hung_up() const {
  if (!stream_) return true;
  pollfd state{stream_->fd(), POLLRDHUP, 0};
  if (!input_.empty() || stream_->has_input() || ::poll(&state, 1, 0) <= 0) return false;
  constexpr ssize_t alert_bytes_max = 31;
  std::array<char, alert_bytes_max + 1> unread{};
  return ::recv(state.fd, unread.data(), unread.size(), MSG_PEEK | MSG_DONTWAIT) <=
         (stream_->encrypted() ? alert_bytes_max : 0);
}

ClientInfo Connection::info() const {
  return {address_, user().name, label_, stream_ && stream_->encrypted(), unsent()};
}

// A client that sends requests and reads no answers is not read either.
bool Connection::wants_input() const {
  return !input_ended_ &&
         (closed_ || (reading_ && unsent() < 2 * shared_.client_bytes_max + own_share_bytes));
}

void Connection::receive() {
  for (int turn = 0; stream_ && wants_input() && (turn < reads_per_turn || stream_->has_input()); ++turn) {
    const Stream::Outcome read = stream_->read(shared_.scratch);
    if (read.ended) {
      input_ended_ = true;
      return close(read.error);
    }
    if (read.is_partial && !closed_) session_->on_partial_record();
    if (read.size == 0) return;
    offer({shared_.scratch.data(), read.size});
    if (read.size < shared_.scratch.size() && !stream_->encrypted()) return;
  }
}

void Connection::offer(std::string_view fresh) {
  if (closed_) return;
  const bool buffered = !input_.empty();
  if (buffered) input_ += fresh;
  std::string_view rest = buffered ? input_ : fresh;
  while (!rest.empty() && reading_ && !closed_) {
    const std::size_t used = session_->on_bytes(rest);
    if (used == 0) break;
    rest.remove_prefix(used);
  }
  if (rest.size() != input_.size() || !buffered) std::string{rest}.swap(input_);
  if (!user_ && reading_ && input_.size() > bytes_before_login_max) close("too much input before the login");
}

void Connection::write(std::string_view data) {
  if (closed_) return;
  if (data.size() >= direct_write_bytes) {
    send();
    if (unsent() == 0) data.remove_prefix(stream_->write(data).size);
  }
  output_ += data;
  count_memory();
  schedule();
}

void Connection::send() {
  while (unsent() > 0) {
    const Stream::Outcome written = stream_->write(std::string_view{output_}.substr(sent_));
    // What the client has sent before it closed still counts, so reading goes on.
    sent_ = written.ended ? output_.size() : sent_ + written.size;
    if (written.size == 0) break;
  }
  if (unsent() == 0) {
    std::string{}.swap(output_);
    sent_ = 0;
  } else if (sent_ > unsent()) {
    output_.erase(0, std::exchange(sent_, 0));
  }
}

void Connection::count_memory() {
  shared_.memory -= counted_;
  counted_ = input_.size() + unsent();
  shared_.memory += counted_;
}

bool Connection::congested() const {
  if (closed_) return true;
  const bool full = unsent() >= shared_.client_bytes_max ||
                    (unsent() >= own_share_bytes && shared_.memory >= shared_.memory_max);
  owes_writable_ = owes_writable_ || full;
  return full;
}

void Connection::set_reading(bool reading) {
  if (closed_ || std::exchange(reading_, reading) == reading) return;
  resumed_ = reading;
  schedule();
}

void Connection::close(std::string_view reason) {
  if (std::exchange(closed_, true)) return;
  deadline_ = Clock::now() + close_within;
  if (!reason.empty()) {
    ++shared_.context.counts.closed_for_errors;
    shared_.context.log("warn", "client.closed",
                        shared_.protocol + " client " + address_ + ": " + printable(reason));
  }
  schedule();
}

void Connection::schedule() {
  if (!stream_ || std::exchange(scheduled_, true)) return;
  shared_.context.loop.defer([self = shared_from_this()] { self->advance(); });
}

void Connection::advance() {
  if (stream_ && std::exchange(resumed_, false)) {
    offer({});
    receive();
  }
  scheduled_ = false;
  if (!stream_) return;
  if (resumed_) schedule();
  send();
  count_memory();
  if (closed_) {
    if (const auto session = std::exchange(session_, nullptr)) session->on_closed();
    // Closing with unread input would reset the connection, and the client could miss the last answer.
    if (unsent() == 0 && !std::exchange(output_ended_, true)) stream_->finish_writing();
    if (output_ended_ && input_ended_) return end();
  } else if (owes_writable_ && unsent() <= shared_.client_bytes_max / 2 && !congested()) {
    owes_writable_ = false;
    session_->on_writable();
  }
  const bool blocked = (unsent() > 0 && !scheduled_) || (wants_input() && stream_->reads_need_writing());
  Loop::set_events(watch_, (wants_input() ? UV_READABLE : 0) | (blocked ? UV_WRITABLE : 0));
}

void Connection::end() {
  if (!stream_) return;
  const auto self = shared_from_this();
  closed_ = true;
  send();
  watch_.reset();
  stream_.reset();
  input_ = output_ = {};
  sent_ = 0;
  count_memory();
  if (const auto session = std::exchange(session_, nullptr)) session->on_closed();
  shared_.on_ended(*this);
}

void Connection::stop() {
  if (!closed_) session_->on_stop();
  end();
}

void Connection::on_second() {
  const bool overdue = (closed_ || !user_) && Clock::now() >= deadline_;
  if (closed_) return overdue ? end() : void();
  if (overdue) return close("no login within gateway.login_within");
  session_->on_second();
}

const User& Connection::user() const {
  static const User nobody;
  return user_ ? *user_ : nobody;
}

std::shared_ptr<const User> Connection::certified_user() const {
  for (const std::string& name : stream_->certified_names())
    if (auto user = shared_.credentials.find(name)) return user;
  return nullptr;
}

bool Connection::log_in_silently() {
  on_certificates_changed();  // the handshake may have begun before a reload
  if (closed_) return false;
  if (!user_) user_ = certified_user();
  if (!user_ && !shared_.credentials.needs_login()) user_ = shared_.credentials.find({});
  return user_ != nullptr;
}

void Connection::log_in(std::string name, std::optional<std::string> password,
                        std::function<void(const Result<void>&)> done) {
  on_certificates_changed();  // the handshake may have begun before a reload
  if (closed_) return;
  const auto finish = [weak = weak_from_this(), name,
                       done = std::move(done)](const Result<std::shared_ptr<const User>>& user) {
    const auto self = weak.lock();
    if (!self || self->closed_) return;
    if (user) {
      self->user_ = *user;
      return done({});
    }
    self->note_refused_login(name, user.error());
    done(user.error());
  };
  Loop& loop = shared_.context.loop;
  if (const auto user = certified_user()) return loop.defer([finish, user] { finish(user); });
  if (!password && shared_.credentials.needs_login())
    return loop.defer([finish] {
      finish(Error{Errc::not_allowed, "a user name and a password are needed"});
    });
  shared_.credentials.check(address_.substr(0, address_.rfind(':')), name, std::move(password).value_or(""),
                            finish);
}

bool Connection::conclude_login(const std::string& name, const Result<void>& proof) {
  const auto user = proof ? shared_.credentials.find(name) : nullptr;
  if (user)
    user_ = user;
  else
    note_refused_login(name, proof ? Error{Errc::not_allowed, "the user was removed"} : proof.error());
  return user != nullptr;
}

void Connection::note_refused_login(const std::string& name, const Error& error) {
  ++shared_.context.counts.logins_refused;
  shared_.context.log("warn", "client.refused",
                      shared_.protocol + " client " + address_ + " as '" + printable(name.substr(0, 64)) +
                          "': " + error.detail);
}

void Connection::on_users_changed() {
  if (!user_ || closed_) return;
  const auto current = shared_.credentials.find(user_->name);
  if (!current) return revoke("the user was removed");
  const bool has_new_password =
      shared_.credentials.needs_login() &&
      (current->hash != user_->hash || (!user_->scram.empty() && current->scram != user_->scram));
  user_ = current;
  if (has_new_password) close("the user has a new password");
}

void Connection::on_certificates_changed() {
  if (closed_ || stream_->is_trusted_by(shared_.tls)) return;
  const bool is_login = user_ && std::ranges::count(stream_->certified_names(), user_->name) > 0;
  const std::string_view reason = "the client's certificate is no longer trusted";
  return is_login ? revoke(reason) : close(reason);
}

void Connection::revoke(std::string_view reason) {
  revoked_ = true;
  user_ = std::make_shared<const User>(User{user_->name, {}, {}, {}});
  close(reason);
}

}  // namespace boato::gateway
