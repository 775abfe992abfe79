// SPDX-License-Identifier: Apache-2.0
#include "node/transport/websocket_frames.hpp"

#include <sodium.h>
#include <wslay/wslay.h>

namespace boato::transport {

WebSocketFrames::WebSocketFrames(Side side) {
  wslay_event_callbacks callbacks{};
  callbacks.recv_callback = [](wslay_event_context_ptr context, std::uint8_t* buffer, std::size_t size, int,
                               void* data) -> ssize_t {
    std::string_view& unread = static_cast<WebSocketFrames*>(data)->unread_;
    if (unread.empty()) {
      wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK);
      return -1;
    }
    const std::size_t copied = unread.copy(reinterpret_cast<char*>(buffer), size);
    unread.remove_prefix(copied);
    return static_cast<ssize_t>(copied);
  };
  callbacks.send_callback = [](wslay_event_context_ptr, const std::uint8_t* buffer, std::size_t size, int,
                               void* data) {
    static_cast<WebSocketFrames*>(data)->appended_->append(reinterpret_cast<const char*>(buffer), size);
    return static_cast<ssize_t>(size);
  };
  callbacks.genmask_callback = [](wslay_event_context_ptr, std::uint8_t* mask, std::size_t size, void*) {
    randombytes_buf(mask, size);
    return 0;
  };
  callbacks.on_frame_recv_start_callback = [](wslay_event_context_ptr,
                                              const wslay_event_on_frame_recv_start_arg* frame, void* data) {
    static_cast<WebSocketFrames*>(data)->on_frame_start(frame->opcode);
  };
  callbacks.on_frame_recv_chunk_callback = [](wslay_event_context_ptr,
                                              const wslay_event_on_frame_recv_chunk_arg* chunk, void* data) {
    const auto& self = *static_cast<WebSocketFrames*>(data);
    if (self.in_data_frame_)
      self.appended_->append(reinterpret_cast<const char*>(chunk->data), chunk->data_length);
  };
  const auto init = side == Side::server ? wslay_event_context_server_init : wslay_event_context_client_init;
  wslay_event_context_ptr made = nullptr;
  if (init(&made, &callbacks, this) != 0) {
    end_ = End::malformed;
    return;
  }
  context_ = {made, wslay_event_context_free};
  wslay_event_config_set_no_buffering(made, 1);
}

void WebSocketFrames::on_frame_start(std::uint8_t opcode) {
  if (opcode == WSLAY_TEXT_FRAME && end_ == End::none) end_ = End::text_frame;
  in_data_frame_ = end_ == End::none && (opcode == WSLAY_BINARY_FRAME || opcode == WSLAY_CONTINUATION_FRAME);
}

void WebSocketFrames::receive(std::string_view bytes, std::string& payload) {
  if (end_ != End::none) return;
  unread_ = bytes;
  appended_ = &payload;
  const bool failed = wslay_event_recv(context_.get()) != 0;
  unread_ = {};
  appended_ = nullptr;
  if (end_ == End::none && (failed || wslay_event_want_read(context_.get()) == 0))
    end_ = wslay_event_get_close_received(context_.get()) != 0 ? End::closed : End::malformed;
}

void WebSocketFrames::queue(std::uint8_t opcode, std::string_view data) {
  const wslay_event_msg message{opcode, reinterpret_cast<const std::uint8_t*>(data.data()), data.size()};
  if (context_) wslay_event_queue_msg(context_.get(), &message);
}

void WebSocketFrames::send(std::string_view payload) { queue(WSLAY_BINARY_FRAME, payload); }
void WebSocketFrames::ping() { queue(WSLAY_PING, {}); }

void WebSocketFrames::close() {
  const auto code = end_ == End::none ? WSLAY_CODE_NORMAL_CLOSURE : WSLAY_CODE_UNSUPPORTED_DATA;
  if (context_) wslay_event_queue_close(context_.get(), code, nullptr, 0);
}

void WebSocketFrames::write_to(std::string& output) {
  appended_ = &output;
  if (context_) wslay_event_send(context_.get());
  appended_ = nullptr;
}

}  // namespace boato::transport
