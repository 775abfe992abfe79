// SPDX-License-Identifier: Apache-2.0
#include "node/transport/websocket_layer.hpp"

namespace boato::transport {

WebSocketLayer::WebSocketLayer(UpgradeRequest request) : request_{std::move(request)} {
  output_ = request_->text();
}

WebSocketLayer::WebSocketLayer(Answerer answerer) : answerer_{std::move(answerer)} {}

UpgradeRequest::Verdict WebSocketLayer::read_head() {
  if (request_) return request_->judge(head_);
  Upgrade answer = answerer_(head_);
  output_ += answer.response;
  return {answer.size, std::move(answer.refusal)};
}

void WebSocketLayer::receive(std::string_view bytes, std::string& payload) {
  if (frames_) return receive_frames(bytes, payload);
  head_ += bytes;
  UpgradeRequest::Verdict verdict = read_head();
  if (verdict.size == 0) return;
  const std::string head = std::exchange(head_, {});
  if (!verdict.refusal.empty()) {
    end_ = std::move(verdict.refusal);
    return;
  }
  frames_.emplace(request_ ? WebSocketFrames::Side::client : WebSocketFrames::Side::server);
  request_.reset();
  answerer_ = nullptr;
  is_open_ = true;
  receive_frames(std::string_view{head}.substr(verdict.size), payload);
}

void WebSocketLayer::receive_frames(std::string_view bytes, std::string& payload) {
  frames_->receive(bytes, payload);
  frames_->write_to(output_);
  switch (frames_->end()) {
    case WebSocketFrames::End::none: break;
    case WebSocketFrames::End::closed: end_.emplace(); break;
    case WebSocketFrames::End::text_frame: end_ = "a link needs binary WebSocket frames"; break;
    case WebSocketFrames::End::malformed: end_ = "a WebSocket frame is malformed"; break;
  }
}

void WebSocketLayer::send(std::string_view payload) {
  frames_->send(payload);
  frames_->write_to(output_);
}

void WebSocketLayer::ping() {
  frames_->ping();
  frames_->write_to(output_);
}

void WebSocketLayer::finish() {
  frames_->close();
  frames_->write_to(output_);
}

}  // namespace boato::transport
