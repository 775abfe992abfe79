// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/state_comparison.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/link/sodium.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace boato {
namespace {

Digest chained(const Digest& before, std::string_view more) {
  const std::array<Bytes, 2> parts{std::as_bytes(std::span{before.raw}), bytes(more)};
  return fast_crypto().hash(personal("boato/1 state"), parts);
}

}  // namespace

void StateComparison::applied(std::string_view result) {
  if (every_ == 0) return;
  results_ = chained(results_, result);
  applied_ = true;
}

std::string StateComparison::close(std::uint64_t version, std::string_view state) {
  const std::uint64_t at = version / every_ * every_;
  const bool whole = closed_ / every_ * every_ + every_ == at && at - every_ >= begun_;
  closed_ = version;
  applied_ = false;
  const Digest digest = chained(std::exchange(results_, {}), state);
  if (!whole) return {};
  Round& round = round_at(at);
  round.own = to_hex(std::as_bytes(std::span{digest.raw}).first(16));
  return std::to_string(at) + " " + round.own;
}

// The oldest ones make room.
StateComparison::Round& StateComparison::round_at(std::uint64_t version) {
  Round& round = rounds_[version];
  while (rounds_.size() > rounds_max) rounds_.erase(rounds_.begin());
  return round;
}

void StateComparison::settle(Round& round, std::string_view right, Verdict& verdict) {
  round.right = right;
  for (const auto& [replica, digest] : round.told)
    if (digest != right) verdict.diverged.push_back(replica);
}

std::vector<StateComparison::Verdict> StateComparison::hear(const PeerId& replica, std::string_view told) {
  std::uint64_t version = 0;
  const auto [end, error] = std::from_chars(told.data(), told.data() + told.size(), version);
  const auto read = static_cast<std::size_t>(end - told.data());
  if (error != std::errc{} || read + 1 >= told.size() || told[read] != ' ') return {};
  const std::string_view digest = told.substr(read + 1);
  if (digest.size() > digest_bytes_max || version > closed_ || version < begun_) return {};
  if (rounds_.size() >= rounds_max && version < rounds_.begin()->first) return {};

  std::vector<Verdict> verdicts;
  for (auto& [at, round] : rounds_) {  // nobody has agreed with anybody
    if (at + late_rounds * every_ > version || !round.right.empty() || round.told.size() < 2) continue;
    verdicts.push_back({at, {}});
    settle(round, std::string{round.told.front().second}, verdicts.back());
  }
  Round& round = round_at(version);
  if (std::ranges::find(round.told, replica, &Told::first) == round.told.end()) {
    const bool agrees = std::ranges::find(round.told, digest, &Told::second) != round.told.end();
    round.told.emplace_back(replica, digest);
    verdicts.push_back({version, {}});
    if (round.right.empty() && agrees)
      settle(round, digest, verdicts.back());
    else if (!round.right.empty() && digest != round.right)
      verdicts.back().diverged.push_back(replica);
  }
  // What they said of rounds that are still open counts no more.
  for (const Verdict& verdict : verdicts)
    for (auto& [at, open] : rounds_)
      if (open.right.empty())
        std::erase_if(open.told, [&](const Told& word) {
          return std::ranges::find(verdict.diverged, word.first) != verdict.diverged.end();
        });
  std::erase_if(verdicts, [](const Verdict& verdict) { return verdict.diverged.empty(); });
  return verdicts;
}

std::optional<std::uint64_t> StateComparison::astray() const {
  for (const auto& [at, round] : rounds_)
    if (!round.own.empty() && !round.right.empty() && round.own != round.right) return at;
  return std::nullopt;
}

}  // namespace boato
