// SPDX-License-Identifier: Apache-2.0
// The node's gateways. The main thread starts and stops them; any thread may look at them after start().
#pragma once

#include <boato/peer.hpp>

#include "node/config/config.hpp"
#include "node/util/json.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace boato {

class Log;
namespace gateway {
class Gateway;
}

class Gateways {
 public:
  Gateways();
  ~Gateways();
  Gateways(const Gateways&) = delete;
  Gateways& operator=(const Gateways&) = delete;

  // Binds the configured addresses. Errors: bad_config.
  [[nodiscard]] Result<void> bind(Peer& peer, const Config& config, const std::shared_ptr<Log>& log);
  // Begins to serve clients, when the peer has joined.
  [[nodiscard]] Result<void> serve();
  [[nodiscard]] Result<void> reload();
  void stop();

  // For the ready line: {"mqtt", "127.0.0.1:1883"}, {"mqtt_tls", ...}.
  [[nodiscard]] std::vector<std::pair<std::string, std::string>> addresses() const;
  [[nodiscard]] Json status() const;
  [[nodiscard]] bool empty() const { return gateways_.empty(); }
  // Passes the present state to the peer, which reports it in surveys.
  void report_to(const Peer& peer) const;
  void add_metrics(std::vector<Metric>& metrics) const;

 private:
  std::vector<std::unique_ptr<gateway::Gateway>> gateways_;
};

}  // namespace boato
