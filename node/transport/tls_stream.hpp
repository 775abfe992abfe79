// SPDX-License-Identifier: Apache-2.0
// One non-blocking TLS connection, over a socket or over any other OpenSSL transport (BIO).
#pragma once

#include "node/transport/tls_context.hpp"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

struct bio_st;
struct ssl_st;

namespace boato::transport {

class TlsStream {
 public:
  // The faults for which a caller can name a remedy.
  enum class Fault : std::uint8_t { other, other_protocol, unknown_authority, dates, revocation_list };
  struct Outcome {
    std::size_t size = 0;  // 0: it would block, or has ended
    bool ended = false;
    std::string error{};  // of TLS; the reason for a rejected certificate stands last, in parentheses
    Fault fault{};
    bool is_partial = false;  // bytes have arrived, but no whole TLS record
  };

  // Takes `transport` over. With a `server_host` it is a client, which accepts only a certificate for that
  // name or IP address. Otherwise it is a server.
  TlsStream(const TlsContext& context, bio_st* transport, const std::string& server_host);
  // The caller keeps the socket.
  [[nodiscard]] static TlsStream serve_socket(const TlsContext& context, int socket);

  // Both also advance the handshake.
  Outcome read(std::span<char> into);
  Outcome write(std::string_view data);
  void finish_writing();

  [[nodiscard]] bool is_established() const;
  // TLS has decrypted input that read() has not returned, or has to write before it can read on.
  [[nodiscard]] bool has_input() const;
  [[nodiscard]] bool reads_need_writing() const;
  // The common names of the client's verified certificate, in UTF-8 and in the subject's order.
  [[nodiscard]] std::vector<std::string> certified_names() const;
  // False if the client has shown a certificate that this context would not accept. Its dates do not count.
  [[nodiscard]] bool is_trusted_by(const TlsContext& tls) const;

 private:
  Outcome outcome_of(int result, std::size_t size);
  void explain_verdict(Outcome& outcome) const;

  std::shared_ptr<ssl_st> tls_;  // null if OpenSSL could not set it up
};

}  // namespace boato::transport
