// SPDX-License-Identifier: Apache-2.0
#include <boato/network.hpp>

#include "node/host/api/peer_impl.hpp"
#include "overlay/base/text.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

namespace boato {

NetworkState network_state(const Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  NetworkState state;
  impl.common->inbox.call([&] {
    for (const Address& address : impl.host->core().self().addresses)
      state.advertised.push_back(to_text(address));
    state.problems = impl.host->connectivity().monitor().problems(impl.host->now());
  });
  return state;
}

std::vector<UrlCheck> check_urls(Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds{12};
  impl.common->inbox.call([&] { impl.host->connectivity().network().test_urls(impl.host->now()); });
  std::vector<UrlCheck> checks;
  for (bool is_testing = true; is_testing && std::chrono::steady_clock::now() < until;) {
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
    is_testing = false;
    impl.common->inbox.call([&] {
      is_testing = impl.host->connectivity().network().is_testing_urls();
      checks = impl.host->connectivity().seeds().url_checks();
    });
  }
  return checks;
}

std::vector<AddressReach> check_addresses(Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  const auto until = std::chrono::steady_clock::now() + AddressChecks::check_within;
  wire::AddressList own;
  std::vector<AddressChecks::Verdict> verdicts;
  impl.common->inbox.call([&] {
    own = impl.host->core().self().addresses;
    impl.host->connectivity().start_address_check(impl.host->now());
  });
  do {
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
    impl.common->inbox.call([&] { verdicts = impl.host->core().address_checks().verdicts(); });
  } while (!std::ranges::all_of(verdicts, &AddressChecks::Verdict::answered) &&
           std::chrono::steady_clock::now() < until);

  std::vector<AddressReach> reaches;
  for (const Address& address : own) {
    AddressReach& reach = reaches.emplace_back();
    reach.address = to_text(address);
    for (const AddressChecks::Verdict& verdict : verdicts)
      if (std::ranges::count(verdict.tried, address) > 0)
        (std::ranges::count(verdict.reached, address) > 0 ? reach.reached_by : reach.failed_for)
            .push_back(verdict.peer);
  }
  return reaches;
}

}  // namespace boato
