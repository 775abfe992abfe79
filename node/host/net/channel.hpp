// SPDX-License-Identifier: Apache-2.0
// What lies between a socket and its link: a proxy's header or tunnel, TLS, and WebSocket. It does no I/O.
// A connection that carries its link directly has no channel.
#pragma once

#include "node/transport/layer_stack.hpp"
#include "overlay/base/strong.hpp"

#include <functional>
#include <optional>
#include <string>

namespace boato {

class Channel {
 public:
  // Returns the layers for an accepted connection, or none if the link begins at once. They store the header
  // X-Forwarded-For in the string.
  using Chooser = std::function<transport::Layers(char first_byte, std::string& forwarded_for)>;

  explicit Channel(transport::Layers layers) : stack_{std::move(layers)} {}  // of a dial
  Channel(Chooser chooser, bool accepts_proxy_header)
      : chooser_{std::move(chooser)}, accepts_proxy_header_{accepts_proxy_header}, pings_{true} {}
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Takes bytes from the socket, and returns those of the link.
  [[nodiscard]] std::string receive(Bytes bytes);
  // Only while is_open().
  void send(Bytes bytes);
  // Keeps proxies from closing an idle connection. True: it has new output.
  bool keep_alive(Time now);
  // Announces the end of the output. True the first time.
  bool finish();
  // The bytes for the socket.
  [[nodiscard]] std::string take_output();

  [[nodiscard]] bool has_output() const { return stack_ && stack_->output_size() > 0; }
  [[nodiscard]] bool is_open() const { return is_plain() || (stack_ && stack_->is_open()); }
  // The link's bytes need no wrapping, so the channel has done its work.
  [[nodiscard]] bool is_plain() const { return !chooser_ && !stack_ && !end_; }
  // Set when it receives no more. The text is the cause, and is empty after an orderly end.
  [[nodiscard]] std::optional<std::string> end() const { return end_ || !stack_ ? end_ : stack_->end(); }
  [[nodiscard]] std::string opening_step() const { return stack_ ? stack_->opening_step() : ""; }

  // What the other end has said about its client.
  [[nodiscard]] const std::optional<Address>& proxied_client() const { return proxied_client_; }
  [[nodiscard]] const std::string& forwarded_for() const { return forwarded_for_; }

 private:
  std::string choose_layers();

  Chooser chooser_;          // empty once it has chosen
  std::string first_bytes_;  // until then
  std::optional<transport::LayerStack> stack_;
  std::optional<std::string> end_;
  std::optional<Address> proxied_client_;
  std::string forwarded_for_;
  Time written_at_{};
  bool accepts_proxy_header_ = false, pings_ = false, has_written_ = true, has_finished_ = false;
};

}  // namespace boato
