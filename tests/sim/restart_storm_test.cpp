// SPDX-License-Identifier: Apache-2.0
// Nodes stop, crash and start within seconds of each other, around a disk topic with few replicas. A stop
// hands the replica over, and each new process subscribes at once. Afterwards, the topic must work for all.
#include "tests/sim/storm.hpp"

namespace boato::sim {
namespace {

constexpr std::uint32_t storm_nodes = 5;

class RestartStorm : public TrueAnswers, public testing::WithParamInterface<int> {
 protected:
  RestartStorm()
      : TrueAnswers{
            {}, storm_nodes, GetParam() % 2 == 0 ? Duration{seconds{20}} : milliseconds{GetParam() % 300}} {}

  Contract draw_contract() {
    Contract contract = rng_.chance(0.5) ? ordered : on_disk;
    if (rng_.chance(0.6)) contract.reliability = Reliability::uniform;
    contract.replicas = rng_.chance(0.7) ? 1 : 3;
    return contract;
  }
  // The peer that holds a replica is chosen more often than the others.
  std::uint32_t draw_peer() {
    if (rng_.chance(0.4)) return replicas_[rng_.below(replicas_.size())];
    return static_cast<std::uint32_t>(rng_.below(peers_.size()));
  }
  void pause_briefly() { site.pass(milliseconds{1U << rng_.below(13)}); }

  void start(std::uint32_t peer) {
    if (peers_[peer].is_up) return;
    if (rng_.chance(0.3)) site.lifecycle().skew_clock(peer, minutes{60 * rng_.below(3)} - minutes{60}, 0);
    site.lifecycle().start(peer);
    peers_[peer] = {.is_up = true};
    listen(peer);
  }
  void listen(std::uint32_t peer) {
    peers_[peer].heard = &begin_subscription(peer, rng_.chance(0.5) ? "w/+" : "w/t");
  }
  void end(std::uint32_t peer, bool is_orderly) {
    if (!std::exchange(peers_[peer].is_up, false)) return;
    if (!is_orderly) return site.crash(peer);
    site.lifecycle().leave(peer);
    site.pass(milliseconds{1100});
  }
  void begin_publishing(std::uint32_t peer) {
    if (!peers_[peer].is_up) return;
    start_call<Topic>(site.peer(peer), open_name_call(site.peer(peer), "w/t", std::nullopt, within),
                      [text = std::to_string(++published_)](const Result<Topic>& topic) {
                        if (topic) std::ignore = TopicAccess::publish(*topic, bytes(text), {});
                      });
  }
  void storm() {
    for (int step = 0; step < 40; ++step) {
      const std::uint32_t peer = draw_peer();
      const std::uint64_t action = rng_.below(12);
      if (action == 10) site.cut_off({peer, draw_peer()});
      if (action == 11) site.cut_off({});
      if (action < 3) end(peer, action == 0);
      if (action < 3 && rng_.chance(0.5)) pause_briefly();
      if (action < 6 && (action > 2 || rng_.chance(0.7))) start(peer);
      if (action > 5 && action < 10) begin_publishing(peer);
      if (peers_[0].is_up) replicas_ = site.replicas_of("w/t");
      pause_briefly();
    }
  }

  struct Process {
    bool is_up = true;
    const Heard* heard = nullptr;
  };
  Rng rng_{static_cast<std::uint64_t>(GetParam())};
  std::vector<Process> peers_{storm_nodes + 1};
  std::vector<std::uint32_t> replicas_;
  int published_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Seeds, RestartStorm, testing::ValuesIn(storm_seeds(60)));
// The announcement that a subscriber needs is in its own store (74, 83), is there from a voter that it does
// not know yet (94, 300), or is in an unknown stream (1706). A replica gets an old event by repair (1550).
// A witness of a subscription's start becomes the replica (1135, 2679).
INSTANTIATE_TEST_SUITE_P(Saved, RestartStorm, testing::Values(74, 83, 94, 300, 1135, 1550, 1706, 2679));

TEST_P(RestartStorm, LeavesAWorkingTopic) {
  const Contract contract = draw_contract();
  publish(open(0, "w/t", contract), "before");
  site.add_device(true);
  replicas_ = site.replicas_of("w/t");
  for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) listen(peer);
  site.pass(seconds{2});

  storm();
  site.cut_off({});
  for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) start(peer);
  site.pass(seconds{20});
  for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) publish(open(peer, "w/t"), "after");
  site.pass(seconds{20});

  for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) {
    const std::vector<std::string>& events = peers_[peer].heard->events;
    SCOPED_TRACE(peer);
    EXPECT_EQ(std::ranges::count(events, "before"), 0);
    EXPECT_EQ(std::ranges::count(events, "after"), std::ssize(peers_));
    for (int event = 1; event <= published_; ++event)
      EXPECT_LE(std::ranges::count(events, std::to_string(event)), 1) << event;
  }
}

}  // namespace
}  // namespace boato::sim
