// SPDX-License-Identifier: Apache-2.0
// The fixture of the tests in which nodes, a guest and two leaves stop, start and lose touch within seconds
// of each other, while they publish and subscribe.
#pragma once

#include "overlay/base/text.hpp"
#include "overlay/order/strength.hpp"
#include "overlay/wire/contract.hpp"
#include "tests/sim/true_answers.hpp"

#include <array>

namespace boato::sim {

// A seed above this one takes eight times as many steps in a second, and also suspends peers.
inline constexpr int hurried_seeds = 100'000;
// Above this one, only some nodes have a data folder, the program is a guest that comes and goes, and clocks
// may be wrong. Half of these seeds are hurried.
inline constexpr int mixed_seeds = 200'000;
// Above this one, all seeds are hurried, and the faults begin while only the first node runs.
inline constexpr int young_seeds = 300'000;

// The first `count` seeds above `after`. For a campaign, BOATO_STORM_SEEDS gives another count.
std::vector<int> storm_seeds(int count, int after = 0);

class Storm : public TrueAnswers, public testing::WithParamInterface<int> {
 protected:
  static constexpr std::uint32_t node_count = 4, peer_count = node_count + 3;
  static constexpr std::array topics{"w/a", "w/b", "w/c"};

  struct Sent {
    std::string topic, text;
    std::uint32_t peer = 0;
    Time began{}, confirmed = never;
    std::optional<boato::Publication> awaited{};
    Receipt receipt{};
    TopicTag life{};  // with the genesis: the topic as the publisher knew it
    Digest genesis{};
    Duration clock{};
  };
  struct Process {
    bool is_up = false;
    std::uint32_t peer = 0;
    Duration clock{};  // ahead of the true time
    std::string pattern{};
    Time called{};
    const Heard* heard = nullptr;
    Time ready_at = never, resumes_at = never;
  };

  explicit Storm(bool has_outboxes = false)
      : TrueAnswers{{}, 0, {}}, has_folders_{has_outboxes || GetParam() % 4 != 0} {
    for (std::uint32_t peer = 0; peer < peer_count; ++peer) {
      site.lifecycle().add_peer();
      if (peer < node_count)
        has_folder_.at(peer) = has_folders_ && (!is_mixed_ || peer == 0 || rng_.chance(0.6));
      if (peer < node_count && has_folder_.at(peer)) site.disks().add(peer);
      if (peer < node_count && !has_folder_.at(peer)) site.lifecycle().machine(peer).make_memory_node();
      if (is_guest(peer)) site.lifecycle().machine(peer).make_guest();
      if (is_leaf(peer)) site.lifecycle().make_leaf(peer);
      if (is_leaf(peer) && has_outboxes) site.disks().add_outbox(peer);
      if (is_young_) site.lifecycle().seeds().fix(peer, young_seeds_of(peer));
    }
  }

  void TearDown() override {
    if (HasFailure()) print_story();
  }

  // Adds a line to the story that a failed test prints.
  void note(std::uint32_t peer, const std::string& text) { story_.push_back({site.now(), peer, text}); }
  void print_story();

  static std::vector<Address> young_seeds_of(std::uint32_t peer) {
    if (peer == 0) return {};
    if (peer % 2 == 1) return {address_of(0)};
    return {address_of(0), address_of(peer % node_count == 2 ? 1 : 2)};
  }
  static bool is_leaf(std::uint32_t peer) { return peer > node_count; }
  [[nodiscard]] bool is_guest(std::uint32_t peer) const { return is_mixed_ && peer == node_count; }
  std::uint32_t draw_peer() { return static_cast<std::uint32_t>(rng_.below(peers_.size())); }
  std::string draw_topic() { return topics.at(rng_.below(topics.size())); }
  [[nodiscard]] const Sent& sent_as(const SeenEvent& event) const { return sent_.at(std::stoul(event.text)); }
  const TopicRecord* record_at(std::uint32_t peer, std::string_view topic) {
    return site.peer(peer).engine->core().directory().find(topic);
  }
  // The rule by which the control socket calls a subscription ready.
  bool is_ready(std::uint32_t peer) {
    const Process& process = peers_[peer];
    if (!process.is_up || !process.heard || !process.heard->is_subscribed) return false;
    const PeerCore& core = site.peer(peer).engine->core();
    if (!has_wildcard(process.pattern)) return process.heard->is_ready;
    if (is_guest(peer) && !core.joined()) return false;
    const auto has_started = [&](std::string_view topic) {
      const TopicRecord* record = core.directory().find(topic);
      return !record || core.topic_ready(record->tag);
    };
    return std::ranges::all_of(topics, has_started) && std::ranges::all_of(further_names_, has_started);
  }
  void pass(Duration span) {
    site.pass(span);
    for (std::uint32_t peer = 0; peer < peers_.size(); ++peer)
      if (peers_[peer].resumes_at <= site.now()) resume(peer);
    for (std::uint32_t peer = 0; peer < peers_.size(); ++peer)
      if (is_ready(peer)) peers_[peer].ready_at = std::min(peers_[peer].ready_at, site.now());
    for (Sent& sent : sent_) {
      if (!sent.awaited || TopicAccess::awaited_by(*sent.awaited) != nullptr) continue;
      if (const auto receipt = TopicAccess::receipt(*sent.awaited)) {
        sent.confirmed = site.now();
        sent.receipt = *receipt;
        note(sent.peer, "has a receipt for " + sent.text);
      } else {
        note(sent.peer, "has no receipt for " + sent.text + ": " + receipt.error().detail);
      }
      sent.awaited.reset();
    }
  }

  Duration draw_clock() {
    if (!is_mixed_ || GetParam() % 3 != 0 || !rng_.chance(0.3)) return {};
    return seconds{std::array{-3600, -90, 90, 3600}.at(rng_.below(4))};
  }
  void start(std::uint32_t peer) {
    if (peers_[peer].is_up) return;
    if (is_guest(peer) || (peer < node_count && !has_folder_.at(peer))) site.lifecycle().replace_key(peer);
    if (is_guest(peer))
      site.lifecycle().seeds().fix(peer, {address_of(static_cast<std::uint32_t>(rng_.below(node_count)))});
    const Duration clock = draw_clock();
    if (is_mixed_) site.lifecycle().skew_clock(peer, clock, 0);
    site.lifecycle().start(peer);
    Process& process = peers_[peer] = {.is_up = true, .peer = peer, .clock = clock, .called = site.now()};
    note(peer, "starts as " + to_text(site.peer(peer).id).substr(0, 12) + ", clock " +
                   std::to_string(clock / seconds{1}) + (site.disks().find(peer) ? "" : ", no folder"));
    if (peer < node_count && rng_.chance(0.6)) return;
    process.pattern = rng_.chance(0.7) ? "w/+" : draw_topic();
    note(peer, "subscribes to " + process.pattern);
    process.heard = &begin_subscription(peer, process.pattern);
  }
  void end(std::uint32_t peer, bool is_orderly) {
    if (!std::exchange(peers_[peer].is_up, false)) return;
    resume(peer);
    note(peer, is_orderly ? "stops" : "crashes");
    if (peer < node_count) node_ends_.push_back(site.now());
    if (peers_[peer].heard) ended_.push_back(peers_[peer]);
    for (Sent& sent : sent_)
      if (sent.peer == peer) sent.awaited.reset();
    if (!is_orderly) return site.crash(peer);
    site.lifecycle().leave(peer);
    pass(milliseconds{1100});
  }
  void begin_publishing(std::uint32_t peer) {
    if (is_running(peer)) begin_publishing(peer, draw_topic());
  }
  void begin_publishing(std::uint32_t peer, const std::string& name,
                        ReceiptLevel level = ReceiptLevel::by_contract) {
    Sent& sent = sent_.emplace_back(Sent{name, std::to_string(sent_.size()), peer});
    start_call<Topic>(site.peer(peer), open_name_call(site.peer(peer), sent.topic, std::nullopt, within),
                      [this, &sent, level](const Result<Topic>& topic) {
                        if (!topic)
                          note(sent.peer, "cannot open " + sent.topic + ": " + topic.error().detail);
                        if (!topic || !peers_[sent.peer].is_up) return;
                        sent.began = site.now();
                        sent.clock = peers_[sent.peer].clock;
                        note(sent.peer, "publishes " + sent.text + " to " + sent.topic);
                        if (const TopicRecord* record = record_at(sent.peer, sent.topic))
                          std::tie(sent.life, sent.genesis) = std::tie(record->tag, record->genesis_hash);
                        if (auto made = TopicAccess::publish(*topic, bytes(sent.text), {.receipt = level}))
                          sent.awaited = *made;
                      });
  }
  void declare(std::uint32_t node, const std::string& name, const Contract& contract) {
    const std::string kind = std::string{to_string(contract.order)} +
                             (wire::is_decided(contract) ? ", uniform" : "") +
                             (contract.durability == Durability::disk ? ", disk" : "");
    attempt(node, "the declaration of " + name + " (" + kind + ")",
            open_name_call(site.peer(node), name, contract, within));
  }
  template <class T>
  void attempt(std::uint32_t node, const std::string& change, ApiCall<T> call) {
    note(node, "begins " + change);
    start_call<T>(site.peer(node), std::move(call), [this, node, change](const Result<T>& result) {
      note(node, result ? "has done " + change : "has failed in " + change + ": " + result.error().detail);
    });
  }
  void cut_off(const std::vector<std::uint32_t>& peers) {
    note(no_peer, "cut off: " + testing::PrintToString(peers));
    site.cut_off(peers);
  }
  // One fault, start or event, and the time until the next.
  void take_random_step() {
    const std::uint32_t peer = draw_peer();
    const std::uint64_t action = rng_.below(14);
    const bool may_end = action < 3 && std::ranges::count(spared_, peer) == 0;
    if (may_end && (peer < node_count || is_guest(peer) || rng_.chance(0.2))) end(peer, action == 0);
    if (action < 7 && (action > 2 || rng_.chance(0.7))) start(peer);
    if (action > 6 && action < 11) begin_publishing(peer);
    const std::uint32_t other = action == 11 ? draw_peer() : 0;
    if (action == 11) cut_off({peer, other});
    if (action == 12) cut_off({});
    if (action == 13 && rng_.chance(0.3)) {
      note(no_peer, "all connections are reset");
      site.reset_connections();
    }
    if (is_hurried_ && rng_.chance(0.06)) suspend(draw_peer());
    pass(milliseconds{1U << rng_.below(is_hurried_ ? 10 : 13)});
  }
  void suspend(std::uint32_t peer) {
    if (!is_running(peer)) return;
    note(peer, "is suspended");
    site.lifecycle().pause(peer);
    peers_[peer].resumes_at = site.now() + milliseconds{250U << rng_.below(5)};
  }
  void resume(std::uint32_t peer) {
    if (std::exchange(peers_[peer].resumes_at, never) == never) return;
    note(peer, "continues");
    site.lifecycle().resume(peer);
  }
  [[nodiscard]] bool is_running(std::uint32_t peer) const {
    return peers_[peer].is_up && peers_[peer].resumes_at == never;
  }
  // Guarantees: an old event may count as new if "clocks differ so much that its time lies after the call".
  static bool is_old(const Process& process, const Sent& sent) {
    const Duration lead = std::max(sent.clock - process.clock, Duration{0});
    return sent.confirmed != never && sent.confirmed + lead < process.called - seconds{1};
  }
  void start_all() {
    for (std::uint32_t peer = 0; peer < peer_count; ++peer) start(peer);
  }
  void begin(bool is_hasty = false) {
    if (is_young_) return start(0);
    start_all();
    pass(is_hasty ? milliseconds{100U << rng_.below(6)} : seconds{3});
  }
  void pass_seconds(int count) {
    for (int second = 0; second < count; ++second) pass(seconds{1});
  }

  std::vector<std::string> further_names_;  // Only a test itself publishes to them.
  std::vector<std::uint32_t> spared_;       // Random steps do not end these peers.
  Rng rng_{static_cast<std::uint64_t>(GetParam())};
  const bool has_folders_;
  const bool is_mixed_ = GetParam() > mixed_seeds;
  const bool is_young_ = GetParam() > young_seeds;
  const bool is_hurried_ = is_mixed_ ? is_young_ || GetParam() % 8 < 4 : GetParam() > hurried_seeds;
  std::array<bool, node_count> has_folder_{};
  std::vector<Process> peers_{peer_count};
  std::vector<Process> ended_;  // those with a subscription
  std::vector<Time> node_ends_;
  std::deque<Sent> sent_;

 private:
  struct Line {
    Time at;
    std::uint32_t peer = 0;
    std::string text;
  };
  static std::string describe(const SeenEvent& event);
  static std::string describe(const Gap& gap);
  static std::string describe(const Status& status);

  std::vector<Line> story_;
};

}  // namespace boato::sim
