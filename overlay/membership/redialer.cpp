// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/redialer.hpp"

#include "overlay/base/identity_mutants.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr Duration redial_first = std::chrono::milliseconds{250};
constexpr Duration redial_every = std::chrono::seconds{1};
constexpr Duration redial_spacing =
    std::chrono::milliseconds{200};  // leaves most of the dial budget to others
constexpr Duration redial_result_within = std::chrono::seconds{5};  // the dialer may drop a wish in silence
constexpr std::array<int, 7> neighbour_pauses_s{1, 1, 1, 1, 2, 4, 8};
constexpr std::uint32_t seedless_attempts = 900;
constexpr std::ptrdiff_t departed_max = 4;  // of each kind
constexpr std::ptrdiff_t redials_parallel_max = 4;

}  // namespace

bool leads_to(const LinkInfo& link, const Address& address) {
  return (link.dialed && link.remote == address) || std::ranges::count(link.addresses, address) > 0;
}

PeerId Redialer::Entry::expected() const {
  return target == Target::seed || BOATO_MUTANT(mutant::remembered_address_admits_strangers) ? PeerId{}
                                                                                             : peer;
}

void Redialer::watch(Time now, Target target, const PeerId& peer, const wire::AddressList& addresses) {
  if (addresses.empty()) return;
  for (Entry& entry : entries_) {
    if (entry.addresses[0] != addresses[0]) continue;
    entry.target = std::max(entry.target, target);
    if (peer != PeerId{}) entry.peer = peer;
    return;
  }
  if (target != Target::seed && std::ranges::count(entries_, target, &Entry::target) >= departed_max)
    entries_.erase(std::ranges::find(entries_, target, &Entry::target));
  entries_.push_back({target, peer, addresses, now + redial_first});
}

void Redialer::forget(const Address& address) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.addresses[0] == address; });
}

bool Redialer::watches(const Address& address) const {
  return std::ranges::any_of(entries_, [&](const Entry& entry) { return entry.addresses[0] == address; });
}

bool Redialer::on_link_up(const LinkInfo& link) {
  const auto found = [&](const Entry& entry) {
    return entry.peer == link.peer ||
           std::ranges::any_of(entry.addresses, [&](const Address& a) { return leads_to(link, a); });
  };
  return std::erase_if(entries_, found) > 0;
}

void Redialer::on_dial_failed(const DialWish& dial) {
  if (dial.addresses.empty()) return;
  for (Entry& entry : entries_)
    if (entry.expected() == dial.peer && entry.addresses[0] == dial.addresses[0])
      entry.dialing_until = Time{};
}

// A dial to a silent host holds one of the dialer's few places. Ordinary neighbours get only one of them.
Time Redialer::due_at(const Entry& entry) const {
  if (entry.dialing_until != Time{}) return entry.dialing_until;
  const auto dialing = std::ranges::count_if(entries_, [&](const Entry& other) {
    return other.dialing_until != Time{} &&
           (entry.target != Target::neighbour || other.target == entry.target);
  });
  const bool has_place = dialing < (entry.target == Target::neighbour ? 1 : redials_parallel_max);
  return has_place ? std::max(entry.due, next_dial_) : never;
}

Time Redialer::next_deadline() const {
  Time at = never;
  for (const Entry& entry : entries_) at = std::min(at, due_at(entry));
  return at;
}

void Redialer::on_deadline(Time now, Effects& fx) {
  for (Entry& entry : entries_)
    if (entry.dialing_until <= now) entry.dialing_until = Time{};
  auto next = entries_.end();
  for (auto at = entries_.begin(); at != entries_.end(); ++at)
    if (due_at(*at) <= now && (next == entries_.end() || at->due < next->due)) next = at;
  if (next == entries_.end()) return;

  DialWish wish;
  wish.peer = next->expected();
  wish.addresses = next->addresses;
  wish.paced = true;
  fx.dial(wish);
  next_dial_ = now + redial_spacing;
  const std::uint32_t attempt = next->attempts++;
  const bool neighbour = next->target == Target::neighbour;
  if (next->target != Target::seed &&
      attempt >= (neighbour ? neighbour_pauses_s.size() : seedless_attempts)) {
    entries_.erase(next);
    return;
  }
  next->due = now + (neighbour ? std::chrono::seconds{neighbour_pauses_s[attempt]} : redial_every);
  next->dialing_until = now + redial_result_within;
}

}  // namespace boato
