// SPDX-License-Identifier: Apache-2.0
// Passes the bytes of one connection through its layers. Each layer begins when the one below it is open.
#pragma once

#include "node/transport/layer.hpp"

namespace boato::transport {

class LayerStack {
 public:
  // There is at least one layer.
  explicit LayerStack(Layers layers) : layers_{std::move(layers)} {}

  // Takes bytes from the socket, and returns their payload. Payload that precedes an end is still returned.
  [[nodiscard]] std::string receive(std::string_view bytes);
  // These two are called only while the stack is open.
  void send(std::string_view payload) { layers_.back()->send(payload); }
  void ping() { layers_.back()->ping(); }
  // Announces the end of the output in every open layer.
  void finish();
  // The bytes for the socket.
  [[nodiscard]] std::string take_output();

  // Counts only what take_output() can return now.
  [[nodiscard]] std::size_t output_size() const;
  [[nodiscard]] bool is_open() const { return layers_.back()->is_open(); }
  [[nodiscard]] std::optional<std::string> end() const;
  [[nodiscard]] std::string opening_step() const;

 private:
  void pass_down(std::size_t from);

  Layers layers_;
};

}  // namespace boato::transport
