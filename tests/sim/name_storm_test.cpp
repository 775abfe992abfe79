// SPDX-License-Identifier: Apache-2.0
// Peers stop, start and lose touch within seconds of each other, while topics without replicas begin. Each
// subscription that survives must have every later event once, or a gap, and no earlier one.
#include "tests/sim/storm.hpp"

namespace boato::sim {
namespace {

class NameStorm : public Storm {
 protected:
  virtual void before_step() {}
  void play() {
    begin();

    for (int step = 0; step < 50; ++step) {
      before_step();
      take_random_step();
    }
    cut_off({});
    start_all();
    pass_seconds(300);
    // No peer can see that a guest has crashed. Guarantees: "The wait for a member ends with the retention".
    if (is_mixed_) pass(minutes{6});

    for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) {
      SCOPED_TRACE(std::to_string(peer) + " " + peers_[peer].pattern);
      for (const Sent& sent : sent_)
        if (peers_[peer].heard && pattern_takes(peers_[peer].pattern, sent.topic)) judge(peers_[peer], sent);
    }
  }

  void judge(const Process& process, const Sent& sent) const {
    SCOPED_TRACE(sent.topic + " " + sent.text);
    const Heard& heard = *process.heard;
    const auto copies = std::ranges::count(heard.events, sent.text);
    EXPECT_LE(copies, is_old(process, sent) ? 0 : 1);
    if (sent.confirmed == never || sent.began <= process.ready_at) return;
    const auto covers = [&](const auto& gap) {
      return pattern_takes(gap.first, sent.topic) && gap.second >= sent.began;
    };
    EXPECT_TRUE(copies > 0 || std::ranges::any_of(heard.last_gap_at, covers));
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, NameStorm, testing::ValuesIn(storm_seeds(120)));
INSTANTIATE_TEST_SUITE_P(Hurried, NameStorm, testing::ValuesIn(storm_seeds(40, hurried_seeds)));
INSTANTIATE_TEST_SUITE_P(Mixed, NameStorm, testing::ValuesIn(storm_seeds(20, mixed_seeds)));
INSTANTIATE_TEST_SUITE_P(Young, NameStorm, testing::ValuesIn(storm_seeds(20, young_seeds)));
// A leaf's parent forgets the topic (345, 817), or loses touch with the publisher (511, 1431). The
// publisher's links are reset (1991), it is unknown to the subscriber (1954, 2086), or a silent member
// returns (1463).
// Members end while a leaf has no parent (395, 731, 979).
// A publisher crashes before it hears of the subscriber (100710).
INSTANTIATE_TEST_SUITE_P(Saved, NameStorm,
                         testing::Values(345, 395, 511, 731, 817, 979, 1431, 1463, 1954, 1991, 2086, 100710));

TEST_P(NameStorm, GivesEachEventOnceOrAGap) { play(); }

// Two peers also publish under new names, whose rosters begin from those of earlier names. They keep running,
// because the guarantees allow a publisher that ends to lose its first events without a trace.
class ManyNamesStorm : public NameStorm {
 protected:
  ManyNamesStorm() { spared_ = {1, node_count}; }

  void before_step() override {
    if (further_names_.empty() || rng_.chance(0.7))
      further_names_.push_back("w/" + std::to_string(further_names_.size()));
    const std::uint32_t publisher = spared_.at(rng_.below(spared_.size()));
    if (is_running(publisher)) begin_publishing(publisher, further_names_.back());
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, ManyNamesStorm, testing::ValuesIn(storm_seeds(25)));
INSTANTIATE_TEST_SUITE_P(Hurried, ManyNamesStorm, testing::ValuesIn(storm_seeds(25, hurried_seeds)));
// A leaf starts while its parent has a later event, but not the first one.
INSTANTIATE_TEST_SUITE_P(Saved, ManyNamesStorm, testing::Values(33, 68, 127, 100038));

TEST_P(ManyNamesStorm, GivesEachEventOnceOrAGap) { play(); }

}  // namespace
}  // namespace boato::sim
