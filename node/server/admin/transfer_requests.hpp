// SPDX-License-Identifier: Apache-2.0
// The request `transfer` of the control socket. A client runs one at a time, and ends it by disconnecting.
// docs/control.md lists its actions.
#pragma once

#include <boato/peer.hpp>

#include "node/server/base/passed_files.hpp"
#include "node/server/base/send_answer.hpp"

#include <atomic>
#include <thread>

namespace boato {

class TransferRequests {
 public:
  TransferRequests(Peer& peer, SendAnswer send) : peer_{peer}, send_{std::move(send)} {}

  void on_request(std::int64_t id, const Json& request);
  [[nodiscard]] PassedFiles& passed_files() { return passed_; }

 private:
  // Returns the last item.
  [[nodiscard]] Result<Json> run(std::int64_t id, const Json& request, std::vector<FileHandle> files,
                                 const std::stop_token& stop);

  Peer& peer_;
  const SendAnswer send_;
  PassedFiles passed_;
  std::atomic<bool> running_{false};
  std::jthread thread_;
};

}  // namespace boato
