// SPDX-License-Identifier: Apache-2.0
// Peers stop, start and lose touch within seconds of each other, while topics without replicas begin. Each
// subscription that survives must have every later event once, or a gap, and no earlier one.
#include "overlay/base/text.hpp"
#include "tests/sim/true_answers.hpp"

#include <array>

namespace boato::sim {
namespace {

constexpr std::uint32_t name_storm_nodes = 4, name_storm_peers = name_storm_nodes + 3;
constexpr std::array name_storm_topics{"w/a", "w/b", "w/c"};

class NameStorm : public TrueAnswers, public testing::WithParamInterface<int> {
 protected:
  struct Sent {
    std::string topic, text;
    std::uint32_t peer = 0;
    Time began{}, confirmed = never;
    std::optional<boato::Publication> awaited{};
  };
  struct Process {
    bool is_up = false;
    std::string pattern{};
    Time called{};
    const Heard* heard = nullptr;
    Time ready_at = never;
  };

  NameStorm() : TrueAnswers{{}, 0, {}} {
    for (std::uint32_t peer = 0; peer < name_storm_peers; ++peer) {
      site.lifecycle().add_peer();
      if (peer < name_storm_nodes && has_folders_) site.disks().add(peer);
      if (peer < name_storm_nodes && !has_folders_) site.lifecycle().machine(peer).make_memory_node();
      if (peer > name_storm_nodes) site.lifecycle().make_leaf(peer);
    }
  }

  std::uint32_t draw_peer() { return static_cast<std::uint32_t>(rng_.below(peers_.size())); }
  std::string draw_topic() { return name_storm_topics.at(rng_.below(name_storm_topics.size())); }
  // The rule by which the control socket calls a subscription ready.
  bool is_ready(std::uint32_t peer) {
    const Process& process = peers_[peer];
    if (!process.is_up || !process.heard || !process.heard->is_subscribed) return false;
    const PeerCore& core = site.peer(peer).engine->core();
    if (!has_wildcard(process.pattern)) return process.heard->is_ready;
    return std::ranges::all_of(name_storm_topics, [&](const char* topic) {
      const TopicRecord* record = core.directory().find(topic);
      return !record || core.topic_ready(record->tag);
    });
  }
  void pass(Duration span) {
    site.pass(span);
    for (std::uint32_t peer = 0; peer < peers_.size(); ++peer)
      if (is_ready(peer)) peers_[peer].ready_at = std::min(peers_[peer].ready_at, site.now());
    for (Sent& sent : sent_) {
      if (!sent.awaited || TopicAccess::awaited_by(*sent.awaited) != nullptr) continue;
      if (TopicAccess::receipt(*sent.awaited)) sent.confirmed = site.now();
      sent.awaited.reset();
    }
  }

  void start(std::uint32_t peer) {
    if (peers_[peer].is_up) return;
    if (!has_folders_ && peer < name_storm_nodes) site.lifecycle().replace_key(peer);
    site.lifecycle().start(peer);
    Process& process = peers_[peer] = {.is_up = true, .called = site.now()};
    if (peer < name_storm_nodes && rng_.chance(0.6)) return;
    process.pattern = rng_.chance(0.7) ? "w/+" : draw_topic();
    process.heard = &begin_subscription(peer, process.pattern);
  }
  void end(std::uint32_t peer, bool is_orderly) {
    if (!std::exchange(peers_[peer].is_up, false)) return;
    for (Sent& sent : sent_)
      if (sent.peer == peer) sent.awaited.reset();
    if (!is_orderly) return site.crash(peer);
    site.lifecycle().leave(peer);
    pass(milliseconds{1100});
  }
  void begin_publishing(std::uint32_t peer) {
    if (!peers_[peer].is_up) return;
    Sent& sent = sent_.emplace_back(Sent{draw_topic(), std::to_string(sent_.size()), peer});
    start_call<Topic>(site.peer(peer), open_name_call(site.peer(peer), sent.topic, std::nullopt, within),
                      [this, &sent](const Result<Topic>& topic) {
                        if (!topic || !peers_[sent.peer].is_up) return;
                        sent.began = site.now();
                        if (auto made = TopicAccess::publish(*topic, bytes(sent.text), {}))
                          sent.awaited = *made;
                      });
  }
  void storm() {
    for (int step = 0; step < 50; ++step) {
      const std::uint32_t peer = draw_peer();
      const std::uint64_t action = rng_.below(14);
      if (action < 3 && (peer < name_storm_nodes || rng_.chance(0.2))) end(peer, action == 0);
      if (action < 7 && (action > 2 || rng_.chance(0.7))) start(peer);
      if (action > 6 && action < 11) begin_publishing(peer);
      const std::uint32_t other = action == 11 ? draw_peer() : 0;
      if (action == 11) site.cut_off({peer, other});
      if (action == 12) site.cut_off({});
      if (action == 13 && rng_.chance(0.3)) site.reset_connections();
      pass(milliseconds{1U << rng_.below(13)});
    }
  }

  void judge(const Process& process, const Sent& sent) const {
    SCOPED_TRACE(sent.topic + " " + sent.text);
    const Heard& heard = *process.heard;
    const auto copies = std::ranges::count(heard.events, sent.text);
    EXPECT_LE(copies, sent.confirmed < process.called - seconds{1} ? 0 : 1);
    // A node without a data folder that restarts alone cannot tell that it belongs to an overlay.
    if (!has_folders_ || sent.confirmed == never || sent.began <= process.ready_at) return;
    const auto covers = [&](const auto& gap) {
      return pattern_takes(gap.first, sent.topic) && gap.second >= sent.began;
    };
    EXPECT_TRUE(copies > 0 || std::ranges::any_of(heard.last_gap_at, covers));
  }

  Rng rng_{static_cast<std::uint64_t>(GetParam())};
  const bool has_folders_ = GetParam() % 4 != 0;
  std::vector<Process> peers_{name_storm_peers};
  std::deque<Sent> sent_;
};
INSTANTIATE_TEST_SUITE_P(Seeds, NameStorm, testing::Range(1, 121));
// A leaf's parent forgets the topic (345, 817), or loses touch with the publisher (511, 1431). The
// publisher's links are reset (1991), it is unknown to the subscriber (1954, 2086), or a silent member
// returns (1463).
// Members end while a leaf has no parent (395, 731, 979).
INSTANTIATE_TEST_SUITE_P(Saved, NameStorm,
                         testing::Values(345, 395, 511, 731, 817, 979, 1431, 1463, 1954, 1991, 2086));

TEST_P(NameStorm, GivesEachEventOnceOrAGap) {
  for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) start(peer);
  pass(seconds{3});

  storm();
  site.cut_off({});
  for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) start(peer);
  for (int second = 0; second < 300; ++second) pass(seconds{1});

  for (std::uint32_t peer = 0; peer < peers_.size(); ++peer) {
    SCOPED_TRACE(std::to_string(peer) + " " + peers_[peer].pattern);
    for (const Sent& sent : sent_)
      if (peers_[peer].heard && pattern_takes(peers_[peer].pattern, sent.topic)) judge(peers_[peer], sent);
  }
}

}  // namespace
}  // namespace boato::sim
