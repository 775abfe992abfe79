// SPDX-License-Identifier: Apache-2.0
#include "node/transport/tunnel_layer.hpp"

#include "node/util/ascii_case.hpp"

#include <sodium.h>

namespace boato::transport {
namespace {

std::string basic_authorization(const std::string& credentials) {
  if (credentials.empty()) return {};
  std::string encoded(sodium_base64_encoded_len(credentials.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
  sodium_bin2base64(encoded.data(), encoded.size(),
                    reinterpret_cast<const unsigned char*>(credentials.data()), credentials.size(),
                    sodium_base64_VARIANT_ORIGINAL);
  encoded.pop_back();
  return "Proxy-Authorization: Basic " + encoded + "\r\n";
}

}  // namespace

TunnelLayer::TunnelLayer(std::string target, const std::string& credentials, std::string proxy_name,
                         std::string variable)
    : target_{std::move(target)},
      proxy_name_{std::move(proxy_name)},
      variable_{std::move(variable)},
      has_credentials_{!credentials.empty()} {
  output_ = "CONNECT " + target_ + " HTTP/1.1\r\nHost: " + target_ + "\r\nUser-Agent: boato\r\n" +
            basic_authorization(credentials) + "\r\n";
}

std::string TunnelLayer::explain(const HttpHead& head) const {
  if (head.state != HttpHead::State::complete) return " does not answer in HTTP: check " + variable_;
  const std::string status = " (" + head.status_text() + ')';
  if (head.status >= 500) return " cannot reach " + target_ + status;
  if (head.status != 407)
    return " forbids a tunnel to " + target_ + status + ": have it allowed, or list the host in NO_PROXY";
  const std::string methods = ascii_lower(head.header("proxy-authenticate"));
  if (!methods.empty() && methods.find("basic") == std::string::npos)
    return " does not offer Basic authentication, which is the only kind that boato has" + status;
  if (has_credentials_) return " refuses the user or the password in " + variable_ + status;
  return " needs a password" + status + ": set " + variable_ + " to http://USER:PASSWORD@HOST:PORT";
}

void TunnelLayer::receive(std::string_view bytes, std::string& payload) {
  if (is_open_) {
    payload += bytes;
    return;
  }
  head_ += bytes;
  const HttpHead head = parse_response(head_);
  if (head.state == HttpHead::State::incomplete) return;
  is_open_ = head.status / 100 == 2;
  if (is_open_)
    payload.append(head_, head.size);
  else
    end_ = proxy_name_ + explain(head);
  std::string{}.swap(head_);
}

}  // namespace boato::transport
