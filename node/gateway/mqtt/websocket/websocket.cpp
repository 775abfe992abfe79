// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/websocket/websocket.hpp"

#include <wslay/wslay.h>

namespace boato::gateway::mqtt {
namespace {

// Small writes share a frame. Beyond this size they are passed on at once, so that they count as congestion.
constexpr std::size_t frame_bytes = std::size_t{16} << 10;

}  // namespace

WebSocket::WebSocket(Loop& loop, const OriginRule& origins, std::shared_ptr<Client> connection)
    : loop_{loop}, origins_{origins}, connection_{std::move(connection)} {}

WebSocket::~WebSocket() { wslay_event_context_free(framing_); }

std::size_t WebSocket::upgrade(std::string_view input) {
  const Upgrade answer = answer_upgrade(input, origins_, connection_->local_address());
  if (answer.size == 0) return 0;
  connection_->write(answer.response);
  if (answer.refusal.empty())
    start_framing();
  else
    connection_->close(answer.refusal);
  return answer.size;
}

void WebSocket::start_framing() {
  wslay_event_callbacks callbacks{};
  callbacks.recv_callback = [](wslay_event_context_ptr framing, std::uint8_t* buffer, std::size_t size, int,
                               void* data) -> ssize_t {
    std::string_view& unread = static_cast<WebSocket*>(data)->unread_;
    if (unread.empty()) {
      wslay_event_set_error(framing, WSLAY_ERR_WOULDBLOCK);
      return -1;
    }
    const std::size_t copied = unread.copy(reinterpret_cast<char*>(buffer), size);
    unread.remove_prefix(copied);
    return static_cast<ssize_t>(copied);
  };
  callbacks.send_callback = [](wslay_event_context_ptr, const std::uint8_t* buffer, std::size_t size, int,
                               void* data) {
    static_cast<WebSocket*>(data)->connection_->write({reinterpret_cast<const char*>(buffer), size});
    return static_cast<ssize_t>(size);
  };
  callbacks.on_frame_recv_start_callback = [](wslay_event_context_ptr,
                                              const wslay_event_on_frame_recv_start_arg* frame, void* data) {
    static_cast<WebSocket*>(data)->on_frame_start(frame->opcode);
  };
  callbacks.on_frame_recv_chunk_callback = [](wslay_event_context_ptr,
                                              const wslay_event_on_frame_recv_chunk_arg* chunk, void* data) {
    auto& self = *static_cast<WebSocket*>(data);
    if (self.in_data_frame_)
      self.input_.append(reinterpret_cast<const char*>(chunk->data), chunk->data_length);
  };
  if (wslay_event_context_server_init(&framing_, &callbacks, this) != 0)
    return connection_->close("there is no memory for a WebSocket");
  wslay_event_config_set_no_buffering(framing_, 1);
}

void WebSocket::on_frame_start(std::uint8_t opcode) {
  if (opcode == WSLAY_TEXT_FRAME) end_reason_ = "MQTT needs binary WebSocket frames";
  in_data_frame_ = !end_reason_ && (opcode == WSLAY_BINARY_FRAME || opcode == WSLAY_CONTINUATION_FRAME);
}

std::size_t WebSocket::on_bytes(std::string_view input) {
  if (framing_ == nullptr) return upgrade(input);
  unread_ = input;
  const bool failed = wslay_event_recv(framing_) != 0;
  unread_ = {};
  if (!end_reason_ && (failed || wslay_event_want_read(framing_) == 0))
    end_reason_ = wslay_event_get_close_received(framing_) != 0 ? "" : "a WebSocket frame is malformed";
  offer();
  wslay_event_send(framing_);
  return input.size();
}

void WebSocket::offer() {
  std::string_view rest = input_;
  while (!rest.empty() && reading_ && !closed()) {
    const std::size_t used = session_->on_bytes(rest);
    if (used == 0) break;
    rest.remove_prefix(used);
  }
  if (rest.size() != input_.size()) std::string{rest}.swap(input_);
  if (!reading_) return;
  if (end_reason_) return close(*end_reason_);
  connection_->set_reading(true);
}

// The connection is read again only after the session has taken what waits here.
void WebSocket::set_reading(bool reading) {
  if (std::exchange(reading_, reading) == reading) return;
  if (!reading) return connection_->set_reading(false);
  loop_.defer([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->offer();
  });
}

void WebSocket::write(std::string_view data) {
  if (closed()) return;
  if (output_.empty())
    loop_.defer([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->flush();
    });
  output_ += data;
  if (output_.size() >= frame_bytes) flush();
}

void WebSocket::flush() {
  if (output_.empty()) return;
  const wslay_event_msg message{WSLAY_BINARY_FRAME, reinterpret_cast<const std::uint8_t*>(output_.data()),
                                output_.size()};
  wslay_event_queue_msg(framing_, &message);
  std::string{}.swap(output_);
  wslay_event_send(framing_);
}

void WebSocket::close(std::string_view reason) {
  if (closed()) return;
  flush();
  if (framing_ != nullptr) {
    wslay_event_queue_close(framing_, end_reason_ ? WSLAY_CODE_UNSUPPORTED_DATA : WSLAY_CODE_NORMAL_CLOSURE,
                            nullptr, 0);
    wslay_event_send(framing_);
  }
  connection_->close(reason);
}

}  // namespace boato::gateway::mqtt
