// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/seed_list.hpp"

#include "overlay/base/text.hpp"
#include "overlay/membership/membership.hpp"

#include <algorithm>

namespace boato {

SeedList::SeedList(const std::vector<Endpoint>& join, PeerCore& core, Network& network)
    : core_{core}, network_{network}, names_(join.begin(), join.end()) {
  collect();
}

void SeedList::collect() {
  addresses_.clear();
  std::vector<std::pair<Address, PeerId>> expected;
  std::map<Address, std::string> zones;
  for (const HostName& name : names_)
    for (const Address& address : name.addresses()) {
      addresses_.push_back(address);
      if (const auto& id = name.endpoint().id) expected.emplace_back(address, *id);
      if (!name.endpoint().zone.empty()) zones.emplace(address, name.endpoint().zone);
    }
  network_.expect(std::move(expected));
  network_.set_zones(std::move(zones));
}

void SeedList::on_dial(Time now, const DialWish& dial) {
  for (HostName& name : names_)
    if (std::ranges::find_first_of(name.addresses(), dial.addresses) != name.addresses().end())
      name.refresh(now);
}

bool SeedList::tick(Time now) {
  constexpr Duration resolve_every = std::chrono::seconds{10};
  const bool is_due = now >= resolve_at_ && !core_.self().is_leaf();
  if (is_due) resolve_at_ = now + resolve_every;
  bool changed = false;
  for (HostName& name : names_) {
    changed = name.poll() || changed;
    if (is_due || name.addresses().empty() || core_.membership().active().empty()) name.refresh(now);
  }
  if (!changed) return false;
  const std::vector<Address> before = addresses_;
  collect();
  for (const Address& address : before) {
    if (std::ranges::count(addresses_, address) > 0) continue;
    core_.remove_seed(address);
    network_.forget_failures(address);
  }
  core_.add_seeds(now, addresses_);
  return true;
}

std::string SeedList::failures() const {
  std::string text;
  const auto add = [&](const std::string& cause) {
    constexpr std::size_t text_max = 400;
    if (!cause.empty() && text.size() < text_max) text += (text.empty() ? "" : "; ") + cause;
  };
  for (const HostName& name : names_) add(name.error());
  for (const bool seeds : {true, false})
    for (const auto& [address, failure] : network_.dial_failures())
      if ((std::ranges::count(addresses_, address) > 0) == seeds)
        add(to_text(address) + ": " + failure.cause);
  return text;
}

bool SeedList::awaits_answer() const {
  return std::ranges::any_of(addresses_, [this](const Address& address) {
    const auto failure = network_.dial_failures().find(address);
    return failure == network_.dial_failures().end() || failure->second.timed_out;
  });
}

}  // namespace boato
