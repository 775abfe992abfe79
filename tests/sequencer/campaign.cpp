// SPDX-License-Identifier: Apache-2.0
#include "tests/sequencer/campaign.hpp"

#include "tests/sequencer/world.hpp"

#include <algorithm>
#include <vector>

namespace boato::lab {
namespace {

VoterWorldOptions draw(std::uint64_t seed) {
  Rng rng{seed ^ 0x5eed};
  constexpr std::size_t sizes[] = {3, 3, 3, 3, 5, 5, 7, 1};
  VoterWorldOptions o;
  o.seed = seed;
  o.voters = sizes[rng.below(8)];
  o.delay = Duration{static_cast<Duration::rep>(100 + rng.below(5000))};
  o.jitter = Duration{static_cast<Duration::rep>(rng.below(20'000))};
  if (rng.chance(0.5)) o.loss = static_cast<double>(rng.below(100)) / 1000;
  if (rng.chance(0.5)) o.overtake = static_cast<double>(rng.below(300)) / 1000;
  o.config.rotation = static_cast<Rotation>(rng.below(3));
  o.config.turn_time = milliseconds{1 + rng.below(20)};
  o.config.turn_events = 1 + static_cast<std::uint32_t>(rng.below(64));
  if (rng.chance(0.3)) {
    o.config.disk = true;
    o.sync = Duration{static_cast<Duration::rep>(rng.below(rng.chance(0.2) ? 300'000 : 10'000))};
    o.config.journal_bytes = 100 + rng.below(5000);
  }
  if (rng.chance(0.3)) o.config.starts_max = 1 + rng.below(3);
  if (rng.chance(0.3)) o.config.log_entries = 1 + rng.below(30);
  if (rng.chance(0.3)) o.config.window_entries = 1 + rng.below(20);
  if (rng.chance(0.3)) o.config.page_bytes = 20 + rng.below(200);
  if (rng.chance(0.5)) o.spares = 1 + rng.below(4);
  o.syncs_payload = o.config.disk && seed % 4 == 0;
  return o;
}

class Campaign {
 public:
  explicit Campaign(std::uint64_t seed) : options_{draw(seed)}, world_{options_}, rng_{seed ^ 0xfa017} {
    streams_ = {world_.new_stream(), world_.new_stream()};
    violence_ = rng_.below(100);
  }

  Played play(std::uint64_t steps) {
    while (world_.steps() < steps && world_.judge().violation().empty()) {
      act();
      world_.run(Duration{static_cast<Duration::rep>(rng_.below(30'000))});
    }
    for (const std::size_t i : world_.all()) world_.restart(i);
    world_.heal();
    // A long log takes its time through a narrow window, and in pages of a few entries.
    const SequencerConfig& config = options_.config;
    const bool slow = config.window_entries <= 20 || config.page_bytes <= 220;
    world_.run(seconds{30});
    for (int i = 0; i < 40 && slow && !world_.unsettled().empty(); ++i) world_.run(seconds{30});
    Played played{world_.judge().violation(), world_.steps(), world_.judge().numbers()};
    if (played.violation.empty()) played.violation = world_.unsettled();
    if (played.violation.empty() && world_.judge().founded_anew())
      played.violation = "founded anew, though a majority remembered";
    return played;
  }

 private:
  std::size_t any() { return rng_.below(options_.voters + options_.spares); }

  // As many as a log in memory survives may have lost what they remembered, at any time: by all seats that
  // may count for any of them.
  bool may_crash(std::size_t i) {
    // Who was up to date when it was seated, and forgets all at once, is more than a log in memory may lose.
    if (!world_.up(i) || (i < named_until_.size() && world_.now() < named_until_[i])) return false;
    std::size_t asked = 0;
    for (const std::size_t k : world_.all()) {
      if (!world_.up(k)) continue;
      const OrderLog& log = world_.voter(k).log();
      for (const OrderLog::Seated& seated : log.seats(log.tail())) {
        const auto lost = [&](const Seat& seat) {
          const std::size_t other = seat.peer.raw[0] - 1U;
          return other == i || !world_.up(other) || world_.life(other) != seat.life;
        };
        const auto count = std::ranges::count_if(seated.seats.voters, lost);
        if (static_cast<std::size_t>(count) > (seated.seats.voters.size() - 1) / 2) return false;
        ++asked;
      }
    }
    return asked > 0;
  }

  // One voter makes room, two more come, or two go.
  void change() {
    std::vector<std::size_t> next = world_.present(), others;
    for (const std::size_t i : world_.all())
      if (std::ranges::find(next, i) == next.end()) others.push_back(i);
    rng_.shuffle(std::span{next});
    rng_.shuffle(std::span{others});
    const std::uint64_t how = rng_.below(10);
    if (how < 2 && others.size() >= 2 && next.size() < 7)
      next.insert(next.end(), others.begin(), others.begin() + 2);
    else if (how < 3 && next.size() > 3)
      next.resize(next.size() - 2);
    else if (!others.empty())
      next.front() = others.front();
    std::vector<std::size_t> tell = world_.present();
    if (rng_.chance(0.3)) tell.resize(1 + rng_.below(tell.size()));
    world_.appoint(next, tell);
    changed_ = world_.now();
    named_until_.resize(world_.all().size());
    const std::vector<std::size_t> before = world_.present();
    for (const std::size_t i : next)
      if (std::ranges::find(before, i) == before.end()) named_until_[i] = world_.now() + seconds{6};
  }

  // Of two configurations the former one counts until the disks know that the next one is decided.
  void watch_seats() {
    for (const std::size_t i : world_.all())
      if (world_.up(i) && world_.voter(i).log().seats(world_.voter(i).log().tail()).size() > 1)
        changed_ = world_.now();
  }

  void act() {
    if (options_.config.disk) watch_seats();
    if (options_.spares > 0 && rng_.chance(0.03)) return change();
    if (!options_.config.disk && rng_.chance(0.02)) return world_.let_go(rng_.below(world_.streams()));
    const std::uint64_t what = rng_.below(100);
    if (what < 50 || rng_.below(100) >= violence_) {
      std::vector<std::size_t> at = world_.all();
      if (rng_.chance(0.3)) {
        rng_.shuffle(std::span{at});
        at.resize(1 + rng_.below(at.size()));
      }
      const std::size_t own = any();
      const std::size_t stream =
          rng_.chance(0.5) && world_.up(own) ? world_.stream_of(own) : streams_[rng_.below(streams_.size())];
      if (rng_.chance(0.3)) return race(stream, at);
      world_.publish(stream, 1 + rng_.below(rng_.chance(0.1) ? 500 : 5), at);
      return;
    }
    // Compilers differ in which argument they draw first.
    if (what < 68) {
      const std::size_t to = any(), from = any();
      return what < 60 ? world_.cut(from, to) : world_.mute(from, to);
    }
    if (what < 80) return world_.heal();
    if (what < 86) {
      const milliseconds time{rng_.below(rng_.chance(0.2) ? 3000 : 300)};
      return world_.pause(any(), time);
    }
    if (what < 92) {
      const std::size_t i = any();
      const bool may_forget = may_crash(i);
      if (may_forget || options_.config.disk) world_.crash(i);
      // Who no longer is a voter is needed until the others have synced that.
      const bool changes = world_.now() < changed_ + seconds{6};
      if (may_forget && !changes && options_.config.disk && rng_.chance(0.2)) world_.wipe(i);
      return;
    }
    if (what < 98) return world_.restart(any());
    const std::size_t which = rng_.below(streams_.size());
    world_.end_stream(streams_[which]);
    streams_[which] = world_.new_stream();
  }

  // Some writers want the next number that they know of, or nearly.
  void race(std::size_t stream, const std::vector<std::size_t>& at) {
    std::uint64_t number = 0;
    for (const std::size_t i : world_.all())
      if (world_.up(i)) number = std::max(number, world_.voter(i).view().number);
    for (const std::size_t writer : {stream, streams_[0], streams_[1]})
      world_.publish_only_as(number + 1 + rng_.below(2), writer, at);
  }

  const VoterWorldOptions options_;
  VoterWorld world_;
  Rng rng_;
  std::vector<std::size_t> streams_;
  std::uint64_t violence_ = 0;
  std::vector<Time> named_until_;       // newcomers
  Time changed_ = Time{} - seconds{6};  // the voters, or their seats
};

}  // namespace

Played play(std::uint64_t seed, std::uint64_t steps) { return Campaign{seed}.play(steps); }

}  // namespace boato::lab
