// SPDX-License-Identifier: Apache-2.0
// One protocol between a socket and the bytes that it carries, such as TLS or WebSocket. A layer does no I/O.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato::transport {

class Layer {
 public:
  Layer() = default;
  virtual ~Layer() = default;
  Layer(const Layer&) = delete;
  Layer& operator=(const Layer&) = delete;

  // Takes bytes from the layer below, and appends what they carry to `payload`.
  virtual void receive(std::string_view bytes, std::string& payload) = 0;
  // These three are called only while the layer is open.
  virtual void send(std::string_view payload) = 0;
  virtual void ping() {}
  virtual void finish() {}
  // What the layer waits for until it is open, for a message such as "timed out during ...".
  [[nodiscard]] virtual std::string opening_step() const = 0;

  // The bytes for the layer below.
  [[nodiscard]] std::string take_output() { return std::exchange(output_, {}); }
  [[nodiscard]] std::size_t output_size() const { return output_.size(); }
  [[nodiscard]] bool is_open() const { return is_open_; }
  // Set when the layer receives no more. The text is the cause, and is empty after an orderly end.
  [[nodiscard]] const std::optional<std::string>& end() const { return end_; }

 protected:
  std::string output_;
  std::optional<std::string> end_;
  bool is_open_ = false;
};

// The first one is next to the socket.
using Layers = std::vector<std::unique_ptr<Layer>>;

}  // namespace boato::transport
