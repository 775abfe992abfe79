// SPDX-License-Identifier: Apache-2.0
// Voters lose what they remember: memory, a disk, or what was not synced.
#include "tests/sequencer/schedule_kit.hpp"
#include "tests/sequencer/schedules.hpp"

#include <algorithm>

namespace boato::lab {
namespace {

using wire::Kind;

std::string a_wiped_voter_comes_back_under_its_name() {
  VoterWorld world{on_disk()};
  const std::size_t stream = world.new_stream();
  begin(world);
  for (const std::size_t i : world.all()) {
    world.publish(stream, 10);
    world.run(seconds{1});
    world.crash(i);
    world.wipe(i);
    world.publish(stream, 10);
    world.run(seconds{1});
    world.restart(i);
    world.run(seconds{3});
  }
  Verdict v;
  v.quiet(settle(world));
  v.holds(world.judge().numbers() == 60, "not all have a number");
  v.holds(!world.judge().founded_anew(), "founded anew");
  return v;
}

std::string all_of_a_memory_topic_start_anew() {
  VoterWorld world{fixed()};
  const std::size_t stream = world.new_stream();
  begin(world);
  world.publish(stream, 10);
  world.run(seconds{1});
  for (const std::size_t i : world.all()) world.crash(i);
  for (const std::size_t i : world.all()) world.restart(i);
  world.run(seconds{1});
  world.publish(stream, 10);
  Verdict v;
  v.quiet(settle(world));
  v.holds(world.judge().founded_anew(), "nobody is told that numbers begin again");
  return v;
}

std::string all_restart_and_only_the_log_outlives_them() {
  VoterWorld world{fixed()};
  const std::size_t stream = world.new_stream(), leader = begin(world);
  world.publish(stream, 10);
  world.run(seconds{1});
  world.end_stream(stream);
  world.spread = false;
  for (const std::size_t i : {(leader + 1) % 3, (leader + 2) % 3, leader}) {
    world.crash(i);
    world.restart(i);
    world.run(milliseconds{500});
  }
  Verdict v;
  const OrderLog& log = world.voter((leader + 1) % 3).log();
  v.holds(log.whole() < log.committed(), "no committed payload is lost");
  world.run(seconds{10});
  v.holds(world.holder().has_value() && world.voter(0).has_committed_slot(), "no new generation has started");
  return v;
}

std::string a_stale_leader_meets_two_restarted_voters() {
  VoterWorld world{fixed()};
  const std::size_t stream = world.new_stream(), stale = begin(world);
  const std::size_t a = (stale + 1) % 3, b = (stale + 2) % 3;
  world.publish(stream, 10);
  world.run(seconds{1});
  world.spread = false;
  world.cut(stale, a);
  world.cut(stale, b);
  world.publish(stream, 10, {a, b});
  world.run(seconds{5});
  world.end_stream(stream);
  for (const std::size_t i : {a, b}) {
    world.crash(i);
    world.restart(i);
    world.cut(stale, i);
    world.run(milliseconds{200});
  }
  Verdict v;
  v.holds(world.voter(a).log().whole() < world.voter(a).log().committed(), "no committed payload is lost");
  world.heal();
  world.run(seconds{20});
  for (const std::size_t i : world.all())
    v.holds(!world.voter(i).view().forked && world.voter(i).has_committed_slot(), "a voter has stopped");
  return v;
}

std::string the_survivor_has_given_other_numbers() {
  VoterWorld world{fixed()};
  const std::size_t lost = world.new_stream(), kept = world.new_stream(), stale = begin(world);
  const std::size_t a = (stale + 1) % 3, b = (stale + 2) % 3;
  world.spread = false;
  world.cut(stale, a);
  world.cut(stale, b);
  world.publish(kept, 10, {stale});
  world.publish(lost, 10, {a, b});
  world.run(seconds{5});
  world.end_stream(lost);
  const std::uint64_t old_generation = world.voter(a).view().generation;
  for (const std::size_t i : {a, b}) world.crash(i);
  for (const std::size_t i : {a, b}) world.restart(i);
  world.spread = true;
  world.heal();
  world.run(seconds{20});
  Verdict v;
  const OrderLog& log = world.voter(stale).log();
  v.holds(world.voter(stale).view().generation > old_generation, "no new generation has started");
  v.holds(log.number_at(log.committed() + 1) == 11, "the survivor's events have no numbers");
  v.holds(log.number_at(log.seats(log.tail()).front().lsn) == 1,
          "two events share a number and a generation");
  return v;
}

std::string the_power_goes_for_all() {
  VoterWorld world{on_disk()};
  const std::size_t stream = world.new_stream();
  begin(world);
  for (int round = 0; round < 20; ++round) {
    world.publish(stream, 3);
    world.run(Duration{700 * round});
    for (const std::size_t i : world.all()) world.crash(i);
    for (const std::size_t i : world.all()) world.restart(i);
    world.run(milliseconds{300});
  }
  Verdict v;
  v.quiet(settle(world));
  v.holds(world.judge().numbers() == 60, "not all have a number");
  return v;
}

std::string a_promise_goes_with_the_power() {
  // b promises c its epoch and loses its power before the promise is synced. Then a and b decide an entry, a
  // dies, and c, if it was chosen, has the later log.
  VoterWorldOptions options = on_disk();
  options.sync = milliseconds{40};
  VoterWorld world{options};
  world.spread = false;
  const std::size_t x = world.new_stream(), y = world.new_stream(), a = begin(world);
  const std::size_t b = (a + 1) % 3, c = (a + 2) % 3;
  world.run(seconds{2});
  world.cut(a, c);
  world.run(milliseconds{30});
  world.lose = [=](std::size_t from, std::size_t to, Kind kind) {
    return kind == Kind::order || kind == Kind::ordered || (from == b && (to == a || kind == Kind::canvass));
  };
  world.publish(y, 1, {c});
  for (int i = 0; i < 4000 && world.holder() != c; ++i) {
    const OrderEpoch before = world.voter(b).promised();
    world.run(Duration{500});
    if (world.voter(b).promised() == before || world.voter(b).promised().voter != c) continue;
    world.run(Duration{200});
    world.crash(b);  // before the disk has it
    world.lose = [=](std::size_t from, std::size_t to, Kind) { return from == c || to == c; };
    world.restart(b);
    world.run(milliseconds{20});
    world.publish(x, 1, {a, b});
    world.run(seconds{1});
    break;
  }
  world.crash(a);
  world.lose = {};
  world.run(seconds{6});
  return settle(world);
}

// It comes back without what it had acknowledged, and gets it from the others. Had they died as well, it
// would be gone.
std::string a_disk_has_lied_about_its_sync() {
  Verdict v;
  for (std::size_t liar = 0; liar < 3; ++liar) {
    VoterWorld world{on_disk()};
    const std::size_t stream = world.new_stream();
    begin(world);
    world.publish(stream, 10);
    world.run(seconds{2});
    world.lie(liar);
    world.publish(stream, 5);
    world.run(seconds{1});
    world.crash(liar);
    world.publish(stream, 5);
    world.run(milliseconds{500});
    world.restart(liar);
    world.run(seconds{2});
    const std::size_t other = (liar + 1) % 3;
    v.holds(world.voter(liar).log().whole() == world.voter(other).log().whole(), "it still lacks something");
    world.crash(other);
    v.quiet(settle(world));
    v.holds(world.judge().numbers() == 20, "decided events are gone");
  }
  return v;
}

std::string an_empty_disk_and_a_stale_candidate_are_no_majority() {
  VoterWorld world{on_disk()};
  const std::size_t stream = world.new_stream(), a = begin(world), b = (a + 1) % 3, stale = (a + 2) % 3;
  world.cut(stale, a);
  world.cut(stale, b);
  world.run(milliseconds{50});
  world.publish(stream, 10);
  world.run(seconds{1});
  world.crash(a);
  world.crash(b);
  world.wipe(b);
  world.heal();
  world.restart(b);
  world.publish(stream, 5);
  world.run(seconds{10});
  const bool waits = !world.holder();
  Verdict v;
  v.holds(waits, "they have chosen a holder");
  v.quiet(settle(world));
  v.holds(world.judge().numbers() == 15, "decided events are gone");
  v.holds(!world.judge().founded_anew(), "founded anew");
  return v;
}

}  // namespace

std::vector<Schedule> loss_schedules() {
  return {
      BOATO_SCHEDULE(a_wiped_voter_comes_back_under_its_name),
      BOATO_SCHEDULE(all_of_a_memory_topic_start_anew),
      BOATO_SCHEDULE(all_restart_and_only_the_log_outlives_them),
      BOATO_SCHEDULE(a_stale_leader_meets_two_restarted_voters),
      BOATO_SCHEDULE(the_survivor_has_given_other_numbers),
      BOATO_SCHEDULE(the_power_goes_for_all),
      BOATO_SCHEDULE(a_promise_goes_with_the_power),
      BOATO_SCHEDULE(a_disk_has_lied_about_its_sync),
      BOATO_SCHEDULE(an_empty_disk_and_a_stale_candidate_are_no_majority),
  };
}

}  // namespace boato::lab
