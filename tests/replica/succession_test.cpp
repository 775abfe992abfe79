// SPDX-License-Identifier: Apache-2.0
// Voters alone, over links that lose, double and reorder, who die and come back with what their disks have:
// several propose others at once, and whatever is decided of one number is the same.
#include "overlay/replica/succession.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/link/toy_crypto.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <set>
#include <vector>

namespace boato {
namespace {

using wire::NominateStep;

constexpr std::uint32_t voters = 3, peers = 7;

PeerId peer(std::uint32_t n) {
  PeerId id;
  id.raw[0] = static_cast<std::uint8_t>(n + 1);
  return id;
}
wire::ReplicaSet set_of(std::initializer_list<std::uint32_t> who) {
  std::vector<PeerId> ids;
  for (const std::uint32_t n : who) ids.push_back(peer(n));
  return wire::ReplicaSet{ids};
}

class Council {
 public:
  explicit Council(std::uint64_t seed) : rng_{seed} {
    config_.grow_after = Duration{0};
    config_.again_after = std::chrono::milliseconds{200};
    config_.give_up_after = std::chrono::seconds{2};
    for (std::uint32_t n = 0; n < voters; ++n) start(n, {}, {});
  }

  void step() {
    now_ += Duration{static_cast<std::int64_t>(rng_.below(100'000))};
    const auto n = static_cast<std::uint32_t>(rng_.below(voters));
    Voter& v = *voters_[n];
    switch (rng_.below(12)) {
      case 0: propose(n); break;
      case 1: save(v); break;
      case 2:
        if (rng_.below(8) == 0) crash(n);
        break;
      case 3:
        v.machine->on_deadline(
            now_, true, [&](auto) { return set_; }, v.fx);
        break;
      default: deliver(); break;
    }
    for (std::uint32_t i = 0; i < voters; ++i) collect(i);
  }
  [[nodiscard]] const std::set<std::vector<std::byte>>& decided() const { return decided_; }

 private:
  struct Voter {
    Self self;
    LinkTable links;
    Effects fx;
    std::unique_ptr<Succession> machine;
    std::uint64_t asked = 0;  // of its disk
    Epoch promised, saved_promise;
    std::vector<std::byte> word, saved_word;
  };
  struct Frame {
    std::uint32_t from, to;
    Incarnation sender, receiver;  // a link is between two processes, and ends with either
    std::vector<std::byte> bytes;
  };

  void start(std::uint32_t n, const Epoch& promised, const std::vector<std::byte>& word) {
    auto v = std::make_unique<Voter>();
    v->self.id = peer(n);
    v->self.incarnation = Incarnation{++starts_};
    v->self.crypto = &toy_crypto();
    v->self.secret = &secret_;
    for (std::uint32_t other = 0; other < peers; ++other)
      if (other != n) {
        LinkUp up;
        up.link = LinkId{other + 1};
        up.peer = peer(other);
        up.incarnation = start_of(other);
        up.flags = wire::release_flags;
        v->links.add(up, now_);
      }
    v->machine = std::make_unique<Succession>(
        Succession::Context{config_, v->self, v->links, set_, number_, founding_, TopicTag{1}, 7},
        rng_.fork("v"));
    v->machine->recover(promised, word);
    v->promised = v->saved_promise = promised;
    v->word = v->saved_word = word;
    voters_[n] = std::move(v);
    for (std::uint32_t other = 0; other < voters; ++other)
      if (other != n && voters_[other])
        voters_[other]->links.edit(LinkId{n + 1})->incarnation = Incarnation{starts_};
  }
  [[nodiscard]] Incarnation start_of(std::uint32_t n) const {
    return n < voters && voters_[n] ? voters_[n]->self.incarnation : Incarnation{1};
  }
  void crash(std::uint32_t n) {
    const Epoch promised = voters_[n]->saved_promise;
    const std::vector<std::byte> word = voters_[n]->saved_word;
    start(n, promised, word);
  }
  void propose(std::uint32_t n) {
    Voter& v = *voters_[n];
    if (v.machine->proposing()) return;
    constexpr std::uint32_t others = peers - voters;
    const auto a = static_cast<std::uint32_t>(rng_.below(others));
    const auto b = (a + 1 + static_cast<std::uint32_t>(rng_.below(others - 1))) % others;
    v.machine->propose(now_, set_of({0, 1, 2, voters + a, voters + b}), v.fx);
  }
  void save(Voter& v) {
    v.saved_promise = v.promised;
    v.saved_word = v.word;
    v.machine->on_saved(v.asked, true, v.fx);
  }
  void collect(std::uint32_t n) {
    Voter& v = *voters_[n];
    if (const std::uint64_t mark = v.machine->take_unsaved()) {
      v.asked = mark;
      v.promised = v.machine->promised();
      v.word.assign(v.machine->kept().begin(), v.machine->kept().end());
    }
    for (const Send& send : v.fx.sends()) {
      const Bytes bytes = v.fx.envelope(send);
      const std::uint32_t to = send.link == LinkId{} ? n : send.link.raw() - 1;
      for (std::uint64_t copies = rng_.below(10) == 0 ? rng_.below(3) : 1; copies > 0; --copies)
        frames_.push_back({n, to, start_of(n), start_of(to), {bytes.begin(), bytes.end()}});
    }
    v.fx.clear();
  }
  void deliver() {
    if (frames_.empty()) return;
    const std::size_t at = rng_.below(frames_.size());
    const Frame frame = std::move(frames_[at]);
    frames_.erase(frames_.begin() + static_cast<std::ptrdiff_t>(at));
    if (start_of(frame.from) != frame.sender || start_of(frame.to) != frame.receiver) return;
    LinkInfo from;
    from.id = frame.to == frame.from ? LinkId{} : LinkId{frame.from + 1};
    from.peer = peer(frame.from);
    from.incarnation = frame.sender;
    from.flags = wire::release_flags;
    wire::Nominate ask;
    if (frame.to >= voters) {  // a newcomer, which is ready at once
      if (!wire::decode(frame.bytes, ask)) return;
      LinkInfo back;
      back.id = LinkId{frame.to + 1};
      back.peer = peer(frame.to);
      back.flags = wire::release_flags;
      take(frame.from, back, {ask.topic, ask.number, ask.step, ask.round, true, 0, {}});
      return;
    }
    Voter& v = *voters_[frame.to];
    if (wire::decode(frame.bytes, ask)) return v.machine->on(from, ask, true, v.fx);
    wire::Nominated answer;
    if (wire::decode(frame.bytes, answer)) take(frame.to, from, answer);
  }
  void take(std::uint32_t n, const LinkInfo& from, const wire::Nominated& answer) {
    Voter& v = *voters_[n];
    const std::vector<std::byte> words = v.machine->on(now_, from, answer, v.fx);
    if (words.empty()) return;
    wire::StatementView word;
    wire::Configuration said;
    ASSERT_TRUE(wire::parse_statement(words, word) && wire::decode_record(word.body, said));
    decided_.insert({said.replicas.begin(), said.replicas.end()});
  }

  Rng rng_;
  SuccessionConfig config_;
  SignSecret secret_{};
  wire::ReplicaSet set_ = set_of({0, 1, 2});
  std::uint64_t number_ = 1, starts_ = 0;
  Digest founding_{};
  Time now_{std::chrono::seconds{10}};
  std::array<std::unique_ptr<Voter>, voters> voters_;
  std::vector<Frame> frames_;
  std::set<std::vector<std::byte>> decided_;
};

struct Tally {
  int decided = 0, torn = 0;
};
Tally play(std::uint64_t seeds) {
  Tally tally;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Council council{seed};
    for (int i = 0; i < 3000 && council.decided().size() < 2; ++i) council.step();
    tally.decided += council.decided().empty() ? 0 : 1;
    tally.torn += council.decided().size() > 1 ? 1 : 0;
  }
  return tally;
}

TEST(Succession, DecidesOneSetHoweverManyPropose) {
  const char* asked = std::getenv("BOATO_SEEDS");
  const std::uint64_t seeds = asked ? std::strtoull(asked, nullptr, 10) : 300;

  const Tally tally = play(seeds);

  EXPECT_EQ(tally.torn, 0);
  EXPECT_GT(tally.decided, static_cast<int>(seeds / 2));
}

#ifdef BOATO_MUTANTS
TEST(Succession, ItsRulesAreNeeded) {
  for (const int fault : {410, 411, 412}) {
    planted_mutant = fault;
    EXPECT_GT(play(500).torn, 0) << "fault " << fault;
  }
  planted_mutant = 0;
}
#endif

}  // namespace
}  // namespace boato
