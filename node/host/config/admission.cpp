// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/admission.hpp"

#include <algorithm>
#include <utility>

namespace boato {
namespace {

double seconds(Duration d) { return std::chrono::duration<double>(d).count(); }

constexpr std::array<std::uint8_t, 12> v4_mapped{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};

bool is_v4(const AdmissionGate::Ip& ip) { return std::equal(v4_mapped.begin(), v4_mapped.end(), ip.begin()); }

}  // namespace

bool AdmissionGate::loopback(const Ip& ip) {
  if (is_v4(ip)) return ip[12] == 127;
  return ip.back() == 1 && std::all_of(ip.begin(), ip.end() - 1, [](std::uint8_t b) { return b == 0; });
}

AdmissionGate::Ip AdmissionGate::net_of(const Ip& ip) {
  Ip net = ip;
  std::fill(net.begin() + (is_v4(ip) ? 15 : 6), net.end(), std::uint8_t{0});
  return net;
}

AdmissionGate::Source& AdmissionGate::source(Time now, const Ip& ip) {
  auto at = sources_.find(ip);
  if (at == sources_.end()) {
    if (sources_.size() >= limits_.addresses_max) forget_one();
    at = sources_.emplace(ip, Source{}).first;
    at->second.tokens = limits_.address_handshakes_burst;
    at->second.filled = now;
  }
  at->second.seen = now;
  return at->second;
}

void AdmissionGate::forget_one() {
  auto oldest = sources_.end();
  for (auto at = sources_.begin(); at != sources_.end(); ++at) {
    if (at->second.strangers > 0) continue;
    if (oldest == sources_.end() || at->second.seen < oldest->second.seen) oldest = at;
  }
  if (oldest != sources_.end()) sources_.erase(oldest);
}

AdmissionGate::Entry AdmissionGate::enter(Time now, const Ip& ip) {
  Entry entry;
  if (!loopback(ip)) {
    const Source& from = source(now, ip);
    if (from.strangers >= limits_.strangers_per_address_max)
      entry.why = Refusal::per_address;
    else if (nets_[net_of(ip)] >= limits_.strangers_per_net_max)
      entry.why = Refusal::per_net;
    if (entry.why != Refusal::none) {
      ++refused_;
      return entry;
    }
  }
  if (strangers_.size() >= limits_.strangers_max) {
    entry.evicted = strangers_.begin()->first;
    leave(now, *entry.evicted);
  }
  entry.ticket = next_++;
  strangers_.emplace(entry.ticket, Stranger{ip});
  if (!loopback(ip)) {
    ++source(now, ip).strangers;
    ++nets_[net_of(ip)];
  }
  return entry;
}

bool AdmissionGate::begin(Time now, Ticket ticket, bool has_key) {
  const auto at = strangers_.find(ticket);
  if (at == strangers_.end()) return false;
  tokens_ = std::min(limits_.handshakes_burst, tokens_ + seconds(now - filled_) * limits_.handshakes_per_s);
  filled_ = now;
  Stranger& stranger = at->second;
  Source* from = loopback(stranger.ip) ? nullptr : &source(now, stranger.ip);
  if (from) {
    from->tokens = std::min(limits_.address_handshakes_burst,
                            from->tokens + seconds(now - from->filled) * limits_.address_handshakes_per_s);
    from->filled = now;
  }
  const bool is_over_rate = from && from->tokens < 1;
  const bool may_borrow = has_key && tokens_ > limits_.handshakes_burst / 2;
  if (tokens_ < 1 || (is_over_rate && !may_borrow)) {
    ++refused_;
    return false;
  }
  tokens_ -= 1;
  stranger.has_common_token = true;
  stranger.has_address_token = from && !is_over_rate;
  if (stranger.has_address_token) from->tokens -= 1;
  return true;
}

void AdmissionGate::refund(Ticket ticket) {
  const auto at = strangers_.find(ticket);
  if (at == strangers_.end()) return;
  if (std::exchange(at->second.has_common_token, false)) tokens_ += 1;
  if (std::exchange(at->second.has_address_token, false)) sources_.at(at->second.ip).tokens += 1;
}

void AdmissionGate::leave(Time now, Ticket ticket) {
  const auto at = strangers_.find(ticket);
  if (at == strangers_.end()) return;
  const Ip ip = at->second.ip;
  strangers_.erase(at);
  if (loopback(ip)) return;
  if (const auto net = nets_.find(net_of(ip)); net != nets_.end() && --net->second == 0) nets_.erase(net);
  Source& from = source(now, ip);
  if (from.strangers > 0) --from.strangers;
}

std::uint64_t AdmissionGate::refusals_to_log(Time now, const Ip& ip) {
  Source& from = source(now, ip);
  ++from.unlogged;
  if (now < from.log_at) return 0;
  from.log_at = now + std::chrono::minutes{1};
  return std::exchange(from.unlogged, 0);
}

}  // namespace boato
