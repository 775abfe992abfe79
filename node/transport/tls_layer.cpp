// SPDX-License-Identifier: Apache-2.0
#include "node/transport/tls_layer.hpp"

#include <openssl/bio.h>

#include <array>

namespace boato::transport {
namespace {

std::string_view remedy_for(TlsStream::Fault fault) {
  switch (fault) {
    case TlsStream::Fault::other_protocol: return ": this port does not speak TLS";
    case TlsStream::Fault::unknown_authority:
      return ": add the certificate of its authority to the system's trust store or to network.tls_ca_file";
    case TlsStream::Fault::dates: return ": renew the certificate, or correct this host's clock";
    default: return "";
  }
}

}  // namespace

TlsLayer::TlsLayer(const TlsContext& context, const std::string& server_host, std::string other_end)
    : other_end_{std::move(other_end)},
      is_client_{!server_host.empty()},
      stream_{context, new_transport(), server_host} {
  std::string none;
  if (is_client_) read_all(none);  // writes the client's first message
}

// OpenSSL's own memory transport would keep the buffer of its largest burst for every idle link.
bio_st* TlsLayer::new_transport() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "boato layer");
    if (made == nullptr) return made;
    BIO_meth_set_read_ex(made, [](BIO* bio, char* into, std::size_t room, std::size_t* size) {
      std::string_view& unread = static_cast<TlsLayer*>(BIO_get_data(bio))->unread_;
      BIO_clear_retry_flags(bio);
      if (unread.empty()) BIO_set_retry_read(bio);
      *size = unread.copy(into, room);
      unread.remove_prefix(*size);
      return *size > 0 ? 1 : 0;
    });
    BIO_meth_set_write_ex(made, [](BIO* bio, const char* data, std::size_t size, std::size_t* written) {
      static_cast<TlsLayer*>(BIO_get_data(bio))->output_.append(data, size);
      *written = size;
      return 1;
    });
    BIO_meth_set_ctrl(made,
                      [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  BIO* bio = method == nullptr ? nullptr : BIO_new(method);
  if (bio != nullptr) {
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
  }
  return bio;
}

void TlsLayer::note_end(const TlsStream::Outcome& outcome) {
  if (!outcome.ended || end_) return;
  end_ = outcome.error;
  if (is_client_ && !outcome.error.empty())
    end_ = "with " + other_end_ + ", " + outcome.error + std::string{remedy_for(outcome.fault)};
}

void TlsLayer::read_all(std::string& payload) {
  std::array<char, std::size_t{16} << 10> record;
  for (;;) {
    const TlsStream::Outcome read = stream_.read(record);
    payload.append(record.data(), read.size);
    note_end(read);
    if (read.ended || (read.size == 0 && unread_.empty())) break;
  }
  is_open_ = is_open_ || stream_.is_established();
}

void TlsLayer::receive(std::string_view bytes, std::string& payload) {
  unread_ = bytes;
  read_all(payload);
  unread_ = {};
}

void TlsLayer::send(std::string_view payload) {
  while (!payload.empty()) {
    const TlsStream::Outcome written = stream_.write(payload);
    // The transport takes every byte, so TLS has no reason to wait.
    if (written.size == 0) return note_end({0, true, written.error});
    payload.remove_prefix(written.size);
  }
}

}  // namespace boato::transport
