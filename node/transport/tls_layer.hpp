// SPDX-License-Identifier: Apache-2.0
// TLS as a layer. Because it never touches the socket, it raises no SIGPIPE in a program that embeds a peer.
#pragma once

#include "node/transport/layer.hpp"
#include "node/transport/tls_stream.hpp"

namespace boato::transport {

class TlsLayer final : public Layer {
 public:
  // See TlsStream for `server_host`. Messages call the other end `other_end`, such as "the proxy".
  TlsLayer(const TlsContext& context, const std::string& server_host, std::string other_end);

  void receive(std::string_view bytes, std::string& payload) override;
  void send(std::string_view payload) override;
  void finish() override { stream_.finish_writing(); }
  [[nodiscard]] std::string opening_step() const override { return "the TLS handshake with " + other_end_; }

 private:
  bio_st* new_transport();
  void read_all(std::string& payload);
  void note_end(const TlsStream::Outcome& outcome);

  std::string other_end_;
  bool is_client_;
  std::string_view unread_;  // during receive()
  TlsStream stream_;
};

}  // namespace boato::transport
