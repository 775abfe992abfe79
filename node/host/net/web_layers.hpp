// SPDX-License-Identifier: Apache-2.0
// Builds the layers of the links that run in WebSockets, and holds their TLS contexts. A build without
// OpenSSL, wslay or Boost.Beast has no_web_layers.cpp, which refuses URLs. Loop thread only.
#pragma once

#include "node/host/config/settings.hpp"
#include "node/host/net/reloaded_tls.hpp"
#include "node/transport/layer.hpp"

#include <optional>
#include <string>
#include <vector>

namespace boato {

class WebLayers {
 public:
  // `settings` must outlive it.
  explicit WebLayers(const Settings& settings) : settings_{settings} {}

  // Reads the files that the URLs of the settings need. Errors: bad_config.
  [[nodiscard]] Result<void> load();
  void refresh();

  [[nodiscard]] transport::Layers for_dial(const Endpoint& url, const std::optional<HttpProxy>& proxy);
  // Returns none for a plain link, which every listener accepts too. See Channel::Chooser.
  [[nodiscard]] transport::Layers for_accept(Time now, const Endpoint& listener, char first_byte,
                                             std::string& forwarded_for);
  // One line for each file that cannot be reloaded, and for a certificate that is about to expire.
  [[nodiscard]] std::vector<std::string> problems() const;

 private:
  bool admits_tls_handshake(Time now);

  const Settings& settings_;
  std::optional<ReloadedTls> server_, client_;
  Time handshakes_paid_until_{};
};

}  // namespace boato
