// SPDX-License-Identifier: Apache-2.0
#include "overlay/relay/hole_puncher.hpp"

#include "overlay/base/address_kinds.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

// The pause is longer than a connection attempt, so two attempts never both succeed.
constexpr Duration punch_pause = std::chrono::seconds{4};
constexpr Duration punch_pause_max = std::chrono::minutes{10};
constexpr unsigned quick_punches = 3;
constexpr std::size_t punches_per_sweep = 8;
// Linux takes the ports of other connections from below this range.
constexpr std::uint64_t punch_port_first = 61'000, punch_ports = 4'500;

Duration pause_after(unsigned attempts) {
  const unsigned doublings = attempts < quick_punches ? 0 : std::min(attempts, 8U);
  return std::min(punch_pause * (1U << doublings), punch_pause_max);
}

}  // namespace

bool HolePuncher::is_eligible(const LinkInfo& link) const {
  return context_.config.punches && link.relays > 0 && !link.is_keyless &&
         (context_.self.flags & link.flags & wire::flag_routes) != 0;
}

void HolePuncher::sweep(Time now) {
  std::erase_if(attempts_, [&](const auto& attempt) {
    const LinkInfo* link = context_.links.find(attempt.first);
    return !link || link->relays == 0;
  });
  std::size_t offers = 0;
  for (const LinkInfo& link : context_.links.all()) {
    if (!is_eligible(link) || link.peer < context_.self.id) continue;
    Attempt& attempt = attempts_[link.id];
    if (now < attempt.next_at) continue;
    if (!send_endpoint(link, attempt, wire::PunchStep::offer)) return;
    attempt.expects = wire::PunchStep::answer;
    attempt.offered_at = now;
    attempt.next_at = now + pause_after(attempt.count);
    if (++offers == punches_per_sweep) return;
  }
}

// Neighbours on the own segment see a private address, so the attempts take turns with the reported ones.
bool HolePuncher::send_endpoint(const LinkInfo& link, Attempt& attempt, wire::PunchStep step) {
  std::vector<Address> seen;
  for (const LinkInfo& neighbour : context_.links.all()) {
    Address address = neighbour.observed;
    address.port = 0;
    if (neighbour.other_host && address != Address{} && std::ranges::count(seen, address) == 0)
      seen.push_back(address);
  }
  if (seen.empty()) return false;
  std::ranges::stable_partition(seen, [&](const Address& address) {
    return std::ranges::count(context_.self.addresses, address.ip, &Address::ip) == 0;
  });
  attempt.own = seen[attempt.count++ % seen.size()];
  attempt.own.port = static_cast<std::uint16_t>(punch_port_first + rng_.below(punch_ports));
  wire::Punch message{step, {}};
  message.endpoint.push_back(attempt.own);
  context_.fx.send(link.id, Flow::control, message);
  return true;
}

void HolePuncher::on(Time now, const LinkInfo& from, const wire::Punch& message) {
  if (!is_eligible(from)) return;
  Attempt& attempt = attempts_[from.id];
  const bool is_offer =
      message.step == wire::PunchStep::offer && from.peer < context_.self.id && now >= attempt.next_at;
  if (!is_offer && attempt.expects != message.step) return;
  attempt.expects.reset();
  if (message.step == wire::PunchStep::go) return connect(from, attempt);
  if (message.endpoint.empty() || is_loopback(message.endpoint[0])) return;
  attempt.other = message.endpoint[0];
  if (is_offer) {
    attempt.next_at = now + punch_pause / 2;
    if (send_endpoint(from, attempt, wire::PunchStep::answer)) attempt.expects = wire::PunchStep::go;
    return;
  }
  context_.fx.send(from.id, Flow::control, wire::Punch{wire::PunchStep::go, {}});
  attempt.connect_at = now + (now - attempt.offered_at) / 2;
  attempt.next_at = std::max(attempt.next_at, attempt.connect_at + punch_pause);
}

void HolePuncher::connect(const LinkInfo& link, const Attempt& attempt) {
  DialWish dial{link.peer, {}};
  dial.addresses.push_back(attempt.other);
  dial.punch_port = attempt.own.port;
  dial.responds = link.peer < context_.self.id;
  dials_.push_back(dial);
}

Time HolePuncher::next_deadline() const {
  Time soonest = never;
  for (const auto& [link, attempt] : attempts_) soonest = std::min(soonest, attempt.connect_at);
  return soonest;
}

void HolePuncher::on_deadline(Time now) {
  for (auto& [id, attempt] : attempts_) {
    if (attempt.connect_at > now) continue;
    attempt.connect_at = never;
    if (const LinkInfo* link = context_.links.find(id); link && link->relays > 0) connect(*link, attempt);
  }
}

void HolePuncher::take_dials(std::vector<DialWish>& out) {
  out.insert(out.end(), dials_.begin(), dials_.end());
  dials_.clear();
}

}  // namespace boato
