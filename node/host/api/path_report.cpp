// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/path_report.hpp"

#include "node/host/api/peer_impl.hpp"

#include <chrono>
#include <thread>

namespace boato {

PathReport test_paths(Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds{20};
  impl.common->inbox.call([&] { impl.host->connectivity().network().test_paths(impl.host->now()); });
  PathReport report;
  do {
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
    report.is_running = false;  // A peer that has closed runs no call.
    impl.common->inbox.call(
        [&] { report = impl.host->connectivity().network().path_tests().report(impl.host->now()); });
  } while (report.is_running && std::chrono::steady_clock::now() < until);
  return report;
}

}  // namespace boato
