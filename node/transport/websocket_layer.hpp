// SPDX-License-Identifier: Apache-2.0
// A WebSocket as a layer: the HTTP exchange that opens it, and then its frames.
#pragma once

#include "node/transport/layer.hpp"
#include "node/transport/websocket_frames.hpp"
#include "node/transport/websocket_upgrade.hpp"

#include <functional>

namespace boato::transport {

class WebSocketLayer final : public Layer {
 public:
  // Gets the bytes that have arrived so far. See answer_upgrade().
  using Answerer = std::function<Upgrade(std::string_view request)>;

  explicit WebSocketLayer(UpgradeRequest request);  // a client
  explicit WebSocketLayer(Answerer answerer);       // a server

  void receive(std::string_view bytes, std::string& payload) override;
  void send(std::string_view payload) override;
  void ping() override;
  void finish() override;
  [[nodiscard]] std::string opening_step() const override { return "the WebSocket upgrade"; }

 private:
  UpgradeRequest::Verdict read_head();
  void receive_frames(std::string_view bytes, std::string& payload);

  std::optional<UpgradeRequest> request_;
  Answerer answerer_;
  std::string head_;                       // until the layer is open
  std::optional<WebSocketFrames> frames_;  // from then on
};

}  // namespace boato::transport
