// SPDX-License-Identifier: Apache-2.0
// One client's connection: its buffers, its login and its limits.
#pragma once

#include "node/gateway/common/credentials.hpp"
#include "node/gateway/common/service.hpp"
#include "node/gateway/common/stream.hpp"

#include <chrono>

namespace boato::gateway {

struct ClientInfo {
  std::string address, user, label;
  bool encrypted = false;
  std::size_t unsent_bytes = 0;
};

class Connection final : public Client, public std::enable_shared_from_this<Connection> {
 public:
  // What all connections of a gateway share.
  struct Shared {
    Context& context;
    Credentials credentials{context.loop};
    TlsContext tls{};
    std::string protocol{};
    std::size_t client_bytes_max = context.settings.number("gateway.client_bytes_max");
    std::size_t memory_max = context.settings.number("gateway.memory_max");
    Duration login_within = context.settings.duration("gateway.login_within");
    std::size_t memory = 0;  // in all buffers
    std::vector<char> scratch = std::vector<char>(std::size_t{64} << 10);
    std::function<void(const Connection&)> on_ended{};
  };

  Connection(Shared& shared, Stream stream, std::string address)
      : shared_{shared}, stream_{std::move(stream)}, address_{std::move(address)} {}

  void start(std::shared_ptr<Session> session);
  void on_second();
  // Applies a reloaded users file. It closes the connection if the user or the password is gone.
  void on_users_changed();
  // Closes the connection if the reloaded authorities and revocation lists reject its certificate.
  void on_certificates_changed();
  // Ends the connection at once, after one attempt to send what was written.
  void end();
  // The same, after the session has told the client that the node stops.
  void stop();
  [[nodiscard]] ClientInfo info() const;
  [[nodiscard]] std::size_t buffered() const { return counted_; }

  void write(std::string_view data) override;
  [[nodiscard]] bool congested() const override;
  void set_reading(bool reading) override;
  void close(std::string_view reason) override;
  [[nodiscard]] bool closed() const override { return closed_; }
  void log_in(std::string name, std::optional<std::string> password,
              std::function<void(const Result<void>&)> done) override;
  [[nodiscard]] bool log_in_silently() override;
  bool conclude_login(const std::string& name, const Result<void>& proof) override;
  [[nodiscard]] std::string remote_address() const override { return address_; }
  [[nodiscard]] const User& user() const override;
  [[nodiscard]] bool hung_up() const override;
  [[nodiscard]] bool revoked() const override { return revoked_; }
  void set_label(std::string label) override { label_ = std::move(label); }
  [[nodiscard]] std::string local_address() const override;

 private:
  using Clock = std::chrono::steady_clock;

  [[nodiscard]] std::size_t unsent() const { return output_.size() - sent_; }
  [[nodiscard]] bool wants_input() const;
  [[nodiscard]] std::shared_ptr<const User> certified_user() const;
  void note_refused_login(const std::string& name, const Error& error);
  void revoke(std::string_view reason);
  void receive();
  void offer(std::string_view fresh);
  void send();
  void schedule();
  void advance();
  void count_memory();

  Shared& shared_;
  std::optional<Stream> stream_;  // empty when the connection has ended
  Loop::Handle watch_;
  std::shared_ptr<Session> session_;
  std::shared_ptr<const User> user_;
  std::string address_, label_, input_, output_;
  std::size_t sent_ = 0, counted_ = 0;
  Clock::time_point deadline_ = Clock::now() + shared_.login_within;  // for the login, and then for closing
  bool reading_ = true, resumed_ = false, scheduled_ = false, closed_ = false;
  bool input_ended_ = false, output_ended_ = false, revoked_ = false;
  mutable bool owes_writable_ = false;
};

// "host:port" of one end of a socket.
[[nodiscard]] std::string socket_address(int fd, bool remote);

}  // namespace boato::gateway
