// SPDX-License-Identifier: Apache-2.0
// One engine as a leaf without a store. JavaScript calls turn() after every input, and when it asks for it.
#pragma once

#include "node/host/base/tick_pace.hpp"
#include "node/wasm/leaf/leaf_network.hpp"
#include "node/wasm/leaf/leaf_ports.hpp"
#include "overlay/roster/record_pool.hpp"

namespace boato::wasm {

class Leaf final : private EngineObserver {
 public:
  explicit Leaf(std::unique_ptr<LeafSetup> setup);

  // Begins to dial. Errors: bad_config.
  Result<void> start();
  // Returns the time until the next turn is due.
  Duration turn();
  // Calls `done` in the last turn.
  void close(Duration within, std::function<void(const CloseReport&)> done);

  [[nodiscard]] bool has_joined();
  // The name that a peer has told in answer to PeerCore::ask_view(), or empty.
  [[nodiscard]] std::string name_of(const PeerId& peer) const;
  [[nodiscard]] PeerCommon& common() { return *common_; }
  [[nodiscard]] LeafSetup& setup() { return *setup_; }
  [[nodiscard]] Engine& engine() { return engine_; }
  [[nodiscard]] LeafNetwork& network() { return network_; }

 private:
  void step(Time now) override;
  void on_drop(Time now, const Drop& drop) override;
  void follow_wall_clock();
  void end();

  const std::unique_ptr<LeafSetup> setup_;
  const std::shared_ptr<LeafWaker> waker_ = std::make_shared<LeafWaker>();
  const std::shared_ptr<LeafDeliverer> deliverer_ = std::make_shared<LeafDeliverer>();
  const std::shared_ptr<PeerCommon> common_;
  RecordPool records_;
  NoStore store_;
  Engine engine_;
  LeafNetwork network_;
  TickPace ticks_;
  std::map<PeerId, std::string> names_;
  std::function<void(const CloseReport&)> on_closed_;
};

}  // namespace boato::wasm
