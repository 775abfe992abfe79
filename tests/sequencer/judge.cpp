// SPDX-License-Identifier: Apache-2.0
#include "tests/sequencer/judge.hpp"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace boato::lab {
namespace {

std::string text(const OrderEpoch& e) { return std::to_string(e.round) + "." + std::to_string(e.voter); }

}  // namespace

std::uint64_t& Judge::Chains::at(std::uint64_t lsn) {
  if (chain.empty()) first = lsn;
  for (; lsn < first; --first) chain.push_front(0);
  if (lsn - first >= chain.size()) chain.resize(lsn - first + 1);
  return chain[lsn - first];
}

void Judge::look(std::size_t voter, Incarnation start, const OrderVoter& v) {
  const Process process{voter, start};
  const OrderLog& log = v.log();
  const OrderVoterView view = v.view();
  if (view.forked) fail(voter, "I3", "says that the log has forked");

  Marks& marks = marks_[process];
  if (v.promised() < marks.promised) fail(voter, "I6", "its promise fell");
  if (log.committed() < marks.commit && view.generation == marks.generation)
    fail(voter, "I6", "what is decided fell");
  const Marks now{v.promised(), log.committed(), view.generation, log.tail(),        log.chain_at(log.tail()),
                  view.end,     log.seatings(),  view.turn,       acknowledgements_, v.is_leader(),
                  log.pending()};
  if (std::exchange(marks, now) == now) return;
  v.check_invariants();

  if (v.is_leader()) {
    const auto [at, fresh] = writers_.try_emplace({v.promised(), view.turn}, process);
    if (!fresh && at->second != process)
      fail(voter, "I1",
           "writes in turn " + std::to_string(view.turn) + " of epoch " + text(v.promised()) + ", as voter " +
               std::to_string(at->second.first) + " did");
  }
  // A chain stands for all before it, so the first known one from the end is enough.
  for (std::uint64_t lsn = log.tail(); lsn > log.base(); --lsn) {
    std::uint64_t& known = chains_[log.epoch_at(lsn)].at(lsn);
    const std::uint64_t chain = log.chain_at(lsn);
    if (known != 0 && known != chain)
      fail(voter, "I2", "has another entry " + std::to_string(lsn) + " of epoch " + text(log.epoch_at(lsn)));
    if (std::exchange(known, chain) != 0) break;
  }
  if (view.generation > generation_) {  // what was decided before may be gone
    generation_ = view.generation;
    ++foundings_;
    founded_in_ = v.promised();
    decided_ = {};
    decided_upto_ = 0;
  }
  if (v.promised() >= founded_in_) decided(v, view, voter);
}

// What is decided is computed here anew, from what each voter holds of the epoch that it has promised.
void Judge::decided(const OrderVoter& v, const OrderVoterView& view, std::size_t voter) {
  const OrderLog& log = v.log();
  const auto active = log.seats(log.tail());
  if (const Seats* now = v.configuration()) {
    std::uint64_t peers = 0;  // a bit for each
    for (const Seat& seat : now->voters) peers |= std::uint64_t{1} << seat.peer.raw[0];
    if (configurations_.try_emplace(now->number, peers).first->second != peers)
      fail(voter, "I16", "has other voters of one configuration");
  }
  if (log.epoch() == v.promised() && !active.empty()) {
    auto& acks = acknowledged_[v.promised()];
    const auto of = [&](const Process& process) {
      return std::ranges::find(acks, process, &std::pair<Process, std::uint64_t>::first);
    };
    auto own = of({voter, v.incarnation()});
    if (own == acks.end()) own = acks.insert(own, {{voter, v.incarnation()}, 0});
    if (view.end > own->second) ++acknowledgements_;
    own->second = std::max(own->second, view.end);
    std::uint64_t upto = log.tail();
    for (const OrderLog::Seated& seated : active) {
      ends_.clear();
      for (const Seat& seat : seated.seats.voters) {
        const auto at = of({seat.peer.raw[0] - 1U, seat.life});
        ends_.push_back(at == acks.end() ? 0 : at->second);
      }
      std::ranges::sort(ends_, std::greater{});
      upto = std::min(upto, ends_[ends_.size() / 2]);
    }
    if (upto > decided_upto_ && log.epoch_at(upto) == v.promised()) {
      // A later epoch's log has all that was decided in those before, whether anybody had been shown it or
      // not.
      const std::uint64_t before = decided_upto_ >= log.base() ? decided_.at(decided_upto_) : 0;
      if (before != 0 && before != log.chain_at(decided_upto_))
        fail(voter, "I5", "decides behind another entry " + std::to_string(decided_upto_));
      for (std::uint64_t lsn = std::max(decided_upto_, log.base()) + 1; lsn <= upto; ++lsn)
        decided_.at(lsn) = log.chain_at(lsn);
      decided_upto_ = upto;
    }
  }
  const std::uint64_t commit = log.committed();
  if (commit > decided_upto_)
    fail(voter, "I20",
         "takes " + std::to_string(commit) + " for decided, a majority holds " +
             std::to_string(decided_upto_));
  if (const std::uint64_t chain = decided_.at(commit); chain != 0 && chain != log.chain_at(commit))
    fail(voter, "I4", "has decided another entry " + std::to_string(commit));
}

bool Judge::exposed(const OrderedRun& run, std::uint64_t only_as, const wire::EventGroup& group) {
  Generation& g = generations_[run.generation];
  const auto broken = [&](const char* rule, const std::string& what) {
    fail(std::string{rule} + " lsn " + std::to_string(run.lsn) + ": " + what);
  };
  if (run.lsn > decided_upto_) broken("I7", "is shown and not decided");
  const bool numbered = run.count > 0;
  if (numbered && group.count > 0 && run.count != group.count) broken("group", "is numbered in parts");
  if (group.producer.id == 0 && (only_as == 0 ? !numbered : numbered != (run.number == only_as)))
    broken("expect", "an event that wants " + (only_as == 0 ? "any number" : std::to_string(only_as)) +
                         (numbered ? " has " : " is refused at ") + std::to_string(run.number));
  const auto [at, fresh] = g.runs.try_emplace(run.lsn, run);
  if (!fresh) {
    if (at->second != run) broken("I4", "two voters show other events");
    return false;
  }
  if (run.lsn < g.upto) return true;  // a voter that is behind shows it first: compared when it comes again
  if (g.upto != 0 && run.number != g.number) broken("I11", "numbers are not dense");
  Seq& last = g.numbered[run.stream];
  if (std::uint64_t& highest = g.sequences[group.producer.id]; group.producer.id != 0) {
    if (numbered != (group.producer.sequence > highest))
      broken("group", numbered ? "is a duplicate" : "is refused");
    highest = std::max(highest, group.producer.sequence);
  }
  const std::uint64_t refused_before = numbered ? 0 : std::max(group.count, 1U) - 1;
  if (last != Seq{} && run.first.raw() != last.raw() + 1 + refused_before)
    broken("I12", "a stream's events are out of order");
  last = Seq{run.first.raw() + std::max(run.count, 1U) - 1};
  g.upto = run.lsn;
  g.number = run.number + run.count;
  numbers_ += run.count;
  return true;
}

}  // namespace boato::lab
