// SPDX-License-Identifier: Apache-2.0
// The frames of an open WebSocket that carries a stream of bytes in binary messages. It does no I/O.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

struct wslay_event_context;

namespace boato::transport {

class WebSocketFrames {
 public:
  enum class Side : std::uint8_t { client, server };
  enum class End : std::uint8_t { none, closed, text_frame, malformed };

  explicit WebSocketFrames(Side side);
  WebSocketFrames(const WebSocketFrames&) = delete;
  WebSocketFrames& operator=(const WebSocketFrames&) = delete;

  // Appends the data of the frames to `payload`, without waiting for the end of a message.
  void receive(std::string_view bytes, std::string& payload);
  // Each of these queues one frame.
  void send(std::string_view payload);
  void ping();
  void close();
  // Appends the queued frames, and the answers to pings and to a close. Nothing is sent after a close.
  void write_to(std::string& output);

  [[nodiscard]] End end() const { return end_; }

 private:
  void queue(std::uint8_t opcode, std::string_view data);
  void on_frame_start(std::uint8_t opcode);

  std::shared_ptr<wslay_event_context> context_;  // null if there was no memory
  std::string_view unread_;                       // during receive()
  std::string* appended_ = nullptr;               // during receive() and write_to()
  End end_{};
  bool in_data_frame_ = false;
};

}  // namespace boato::transport
