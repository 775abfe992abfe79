// SPDX-License-Identifier: Apache-2.0
#include "overlay/replica/succession.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/wire/configuration_number.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <algorithm>
#include <array>
#include <bit>

namespace boato {

using wire::NominateStep;

namespace {

constexpr Duration hurry_for = std::chrono::seconds{10}, hurried_look_every = std::chrono::milliseconds{100};

}  // namespace

void Succession::recover(const Epoch& promised, Bytes kept) {
  if (BOATO_MUTANT(411)) return;  // forgets over a restart what it has promised and accepted
  promised_ = promised;
  wire::StatementView word;
  for (; wire::parse_statement(kept, word); kept = kept.subspan(word.whole.size()))
    if (read_word(word.whole, context_.self.id)) accepted_.assign(word.whole.begin(), word.whole.end());
}

void Succession::on_change(Time now) {
  accepted_.clear();
  answers_.clear();
  give_up(now);
  away_since_ = never_yet();
  few_since_ = never;
}

void Succession::hurry(Time now) {
  hurry_until_ = now + hurry_for;
  if (!step_) due_ = now;
}

void Succession::want(Time now, std::uint32_t replicas) {
  if (std::exchange(wanted_, replicas) != replicas) hurry(now);
}

void Succession::on_gone(Time now, const PeerId& replica) {
  const auto index = context_.set.index_of(replica);
  const Time overdue = now - context_.config.replace_after;
  if (!index || away_since_[*index] <= overdue) return;
  away_since_[*index] = overdue;
  hurry(now);
}

void Succession::set_resigning(Time now, bool resigning) {
  if (std::exchange(resigning_, resigning) == resigning) return;
  if (!gathers_) give_up(now);
  hurry(now);
}

Time Succession::next_look(Time now) {
  return now +
         rng_.jitter(resigning_ || now < hurry_until_ ? hurried_look_every : context_.config.look_every);
}

// --- the voter

std::optional<wire::Configuration> Succession::read_word(Bytes statement, const PeerId& issuer) const {
  wire::StatementView word;
  wire::Configuration said;
  if (!wire::parse_statement(statement, word) || word.type != wire::StatementType::configuration ||
      word.issuer != issuer || !wire::decode_record(word.body, said) || said.founding != context_.founding ||
      said.number != wire::next_configuration(context_.number))
    return std::nullopt;
  return said;
}

std::vector<std::byte> Succession::signed_word(const wire::Nominate& m, const Epoch& ballot) const {
  std::array<std::byte, wire::statement_body_bytes_max> body;
  const auto size = wire::encode_record(wire::Configuration{context_.founding, m.number, ballot.round,
                                                            ballot.peer, ballot.incarnation, m.replicas},
                                        body);
  BOATO_CHECK(size.has_value());
  std::array<std::byte, wire::statement_bytes_max> room;
  const Bytes word = wire::sign_statement(
      *context_.self.crypto, context_.self.network, context_.self.id, *context_.self.secret,
      {wire::StatementType::configuration, context_.self.incarnation, m.number, Bytes{body}.first(*size)},
      room);
  return {word.begin(), word.end()};
}

void Succession::on(const LinkInfo& from, const wire::Nominate& m, bool whole, Effects& fx) {
  // Whoever asks about another number has missed a change, or we have: the directory tells.
  if (!context_.set.has(context_.self.id) || m.number != wire::next_configuration(context_.number) || !whole)
    return;
  const Epoch ballot{m.round, from.peer, from.incarnation};
  wire::Nominated answer{context_.tag, m.number, m.step, m.round, false, 0, {}};
  if (ballot < promised_ && !BOATO_MUTANT(410)) {  // 410: votes in every ballot that comes
    answer.higher = promised_.round;
    return fx.send(from.id, Flow::control, answer);
  }
  if (m.step == NominateStep::accept) {
    const auto next = wire::ReplicaSet::parse(m.replicas);
    if (!next) return fx.refuse(DropReason::malformed, from.id, from.peer, context_.tag);
    if (drops_one(*next, from.peer)) return fx.send(from.id, Flow::control, answer);
    accepted_ = signed_word(m, ballot);
  }
  answer.granted = true;
  promised_ = ballot;
  unsaved_ = true;
  answers_.push_back({++mark_, from.id, answer, accepted_});
}

bool Succession::drops_one(const wire::ReplicaSet& next, const PeerId& proposer) const {
  if (context_.set.has(proposer) && (!next.has(proposer) || context_.set.size() > target())) return false;
  return std::ranges::any_of(context_.set.voters(),
                             [&](const PeerId& voter) { return !next.has(voter) && here(voter); });
}

void Succession::testify(const LinkInfo& from, const wire::Nominate& m, const wire::ReplicaSet& decided,
                         std::uint64_t generation, Effects& fx) const {
  const std::vector<std::byte> packed = decided.packed();
  wire::Nominate words = m;
  words.replicas = packed;
  const std::vector<std::byte> word = signed_word(words, {generation, {}, {}});
  fx.send(from.id, Flow::control, wire::Nominated{context_.tag, m.number, m.step, m.round, true, 0, word});
}

void Succession::on_saved(std::uint64_t mark, bool kept, Effects& fx) {
  while (!answers_.empty() && answers_.front().mark <= mark) {
    Answer answer = std::move(answers_.front());
    answers_.pop_front();
    answer.said.statement = answer.statement;
    if (kept && (answer.to == LinkId{} || context_.links.find(answer.to)))
      fx.send(answer.to, Flow::control, answer.said);
  }
}

// --- the proposer

std::size_t Succession::target() const {
  const std::size_t most = std::min<std::size_t>(wanted_, wire::voters_max);
  return most - (most % 2 == 0 ? 1 : 0);
}

// A smaller set keeps the first of these.
std::vector<PeerId> Succession::reachable_first(std::vector<PeerId> replicas) const {
  std::ranges::stable_partition(replicas, [&](const PeerId& replica) { return here(replica); });
  if (replicas.size() > target()) replicas.resize(target());
  return replicas;
}

// Nobody is away, and nobody is wanted or to be had.
bool Succession::may_rest() const {
  return std::ranges::all_of(context_.set.voters(), [&](const PeerId& voter) { return here(voter); }) &&
         (context_.set.size() == target() || context_.links.size() == 0) &&
         !(resigning_ && context_.set.has(context_.self.id));
}

// Those who stay, if others are to keep the topic with them. Only the first that is here looks: the others
// follow when it is gone.
std::optional<std::vector<PeerId>> Succession::look(Time now) {
  std::vector<PeerId> stay;
  const auto voters = context_.set.voters();
  if (resigning_ && !context_.set.has(context_.self.id)) return std::nullopt;
  bool first = !resigning_;
  for (std::size_t i = 0; i < voters.size(); ++i) {
    if (resigning_ && voters[i] == context_.self.id) continue;
    if (here(voters[i])) {
      if (first && voters[i] != context_.self.id) return std::nullopt;
      first = false;
      away_since_[i] = never;
    } else if (away_since_[i] == never) {
      away_since_[i] = now;
    }
    if (away_since_[i] == never || now - away_since_[i] < context_.config.replace_after)
      stay.push_back(voters[i]);
  }
  if (stay.size() == voters.size() && voters.size() == target()) return std::nullopt;
  return reachable_first(std::move(stay));
}

void Succession::propose(Time now, wire::ReplicaSet next, Effects& fx) {
  const bool grows = std::ranges::all_of(context_.set.voters(), [&](const PeerId& v) { return next.has(v); });
  const std::size_t fewest = resigning_ ? 1 : std::min(context_.set.size(), target());
  if (next == context_.set || next.size() < fewest) {
    few_since_ = never;
    return;
  }
  if (grows && few_since_ == never) few_since_ = now;
  if (grows && now >= hurry_until_ && now - few_since_ < context_.config.grow_after) return;
  next_ = std::move(next);
  step_ = NominateStep::ready;
  ready_.clear();
  until_ = now + context_.config.give_up_after;
  if (std::ranges::all_of(next_.voters(), [&](const PeerId& peer) { return context_.set.has(peer); }))
    return begin_deciding(now, fx);
  ask(now, fx);
}

void Succession::begin_deciding(Time now, Effects& fx) {
  if (context_.by_log) return begin_gathering(now, fx);
  begin_ballot(now, fx);
}

void Succession::begin_ballot(Time now, Effects& fx) {
  step_ = NominateStep::promise;
  round_ = std::max({round_, highest_, promised_.round}) + 1;
  told_ = 0;
  best_ = {};
  for (auto& word : words_) word.clear();
  until_ = now + context_.config.give_up_after;
  ask(now, fx);
}

void Succession::gather(Time now, const wire::ReplicaSet& decided, Effects& fx) {
  if (gathers_ && step_ == NominateStep::accept && next_ == decided) return;
  next_ = decided;
  begin_gathering(now, fx);
  gathers_ = true;
}

void Succession::begin_gathering(Time now, Effects& fx) {
  gathers_ = false;
  step_ = NominateStep::accept;
  ++round_;
  told_ = 0;
  for (auto& word : words_) word.clear();
  until_ = now + context_.config.give_up_after;
  ask(now, fx);
}

// Words of the same say; of another one only after the log was founded anew, and then the later ones count.
void Succession::take_word(std::size_t voter, const wire::Configuration& said, Bytes statement) {
  wire::StatementView word, other;
  static_cast<void>(wire::parse_statement(statement, word));
  for (std::size_t i = 0; i < words_.size(); ++i) {
    if (!wire::parse_statement(words_[i], other) || std::ranges::equal(other.body, word.body)) continue;
    words_[i].clear();
    told_ &= ~(1U << i);
  }
  if (const auto replicas = wire::ReplicaSet::parse(said.replicas)) next_ = *replicas;
  words_[voter].assign(statement.begin(), statement.end());
}

void Succession::ask(Time now, Effects& fx) {
  due_ = now + rng_.jitter(now < hurry_until_ ? hurried_look_every : context_.config.again_after);
  const std::vector<std::byte> packed = next_.packed();
  const auto send = [&](const PeerId& peer) {
    const LinkInfo* link = context_.links.find(peer);
    if (!link && peer != context_.self.id) return;
    fx.send(link ? link->id : LinkId{}, Flow::control,
            wire::Nominate{context_.tag, wire::next_configuration(context_.number), *step_, round_,
                           *step_ == NominateStep::promise ? Bytes{} : Bytes{packed}});
  };
  if (step_ == NominateStep::ready) {
    for (const PeerId& peer : next_.voters())
      if (!context_.set.has(peer) && std::ranges::find(ready_, peer) == ready_.end()) send(peer);
    return;
  }
  for (std::size_t i = 0; i < context_.set.size(); ++i)
    if ((told_ >> i & 1U) == 0) send(context_.set.voters()[i]);
}

// A newcomer may take hours to hold everything, and is asked as long as it is there; a ballot is over soon.
void Succession::ask_again(Time now, Effects& fx) {
  if (step_ == NominateStep::ready &&
      std::ranges::all_of(next_.voters(), [&](const PeerId& p) { return context_.set.has(p) || here(p); }))
    until_ = now + context_.config.give_up_after;
  if (until_ <= now) return give_up(now);
  ask(now, fx);
}

void Succession::give_up(Time now) {
  step_.reset();
  gathers_ = false;
  until_ = never;
  due_ = next_look(now);
}

std::vector<std::byte> Succession::on(Time now, const LinkInfo& from, const wire::Nominated& m, Effects& fx) {
  if (!step_ || m.step != *step_ || m.number != wire::next_configuration(context_.number) ||
      m.round != round_)
    return {};
  if (!m.granted) {
    highest_ = std::max(highest_, m.higher);
    give_up(now);
    return {};
  }
  if (step_ == NominateStep::ready) {
    if (next_.has(from.peer) && std::ranges::find(ready_, from.peer) == ready_.end())
      ready_.push_back(from.peer);
    const bool all = std::ranges::all_of(next_.voters(), [&](const PeerId& peer) {
      return context_.set.has(peer) || std::ranges::find(ready_, peer) != ready_.end();
    });
    if (all) begin_deciding(now, fx);
    return {};
  }
  const auto voter = context_.set.index_of(from.peer);
  if (!voter) return {};
  const auto said = read_word(m.statement, from.peer);
  if (step_ == NominateStep::promise) {
    if (said) {  // somebody may have decided it: then it stays
      const Epoch ballot{said->round, said->proposer, said->start};
      const auto replicas = wire::ReplicaSet::parse(said->replicas);
      if (replicas && best_ < ballot && !BOATO_MUTANT(412)) {  // 412: proposes its own wish all the same
        best_ = ballot;
        next_ = *replicas;
      }
    }
  } else if (context_.by_log) {
    if (!said) return {};
    take_word(*voter, *said, m.statement);
  } else {
    if (!said || said->round != round_ || said->proposer != context_.self.id ||
        said->start != context_.self.incarnation)
      return {};
    words_[*voter].assign(m.statement.begin(), m.statement.end());
  }
  told_ |= 1U << *voter;
  if (static_cast<std::size_t>(std::popcount(told_)) < context_.set.quorum()) return {};
  if (step_ == NominateStep::promise) {
    step_ = NominateStep::accept;
    told_ = 0;
    ask(now, fx);
    return {};
  }
  std::vector<std::byte> decided;
  for (const auto& word : words_) decided.insert(decided.end(), word.begin(), word.end());
  return decided;
}

}  // namespace boato
