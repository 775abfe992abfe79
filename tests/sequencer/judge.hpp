// SPDX-License-Identifier: Apache-2.0
// Sees every voter after every step, and remembers all there ever was. The names are those of the invariants
// in docs/design/sequencer.md. The first violation is kept in words.
#pragma once

#include "overlay/sequencer/order_voter.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

namespace boato::lab {

class Judge {
 public:
  // After a step of this voter, in this start of its process.
  void look(std::size_t voter, Incarnation start, const OrderVoter& v);
  // It shows these to its owner. `only_as`: the number that the event wants, if it wants a certain one.
  // Whether nobody had before.
  bool exposed(const OrderedRun& run, std::uint64_t only_as = 0, const wire::EventGroup& group = {});

  [[nodiscard]] const std::string& violation() const { return violation_; }
  // Of the log. More than one is right only if a majority had lost it.
  [[nodiscard]] bool founded_anew() const { return foundings_ > 1; }
  [[nodiscard]] std::uint64_t numbers() const { return numbers_; }
  void fail(const std::string& what) {
    if (violation_.empty()) violation_ = what;
  }

 private:
  void fail(std::size_t voter, const char* rule, const std::string& what) {
    fail(std::string{rule} + " voter " + std::to_string(voter) + ": " + what);
  }
  using Process = std::pair<std::size_t, Incarnation>;
  struct Marks {
    OrderEpoch promised;  // it never falls within a life, nor does what is decided of a generation
    std::uint64_t commit = 0, generation = 0;
    // What else there is to be judged: who looks as before has been.
    std::uint64_t tail = 0, chain = 0, end = 0, seatings = 0, turn = 0, acknowledgements = 0;
    bool holds = false, pending = false;
    bool operator==(const Marks&) const = default;
  };
  struct Generation {
    std::map<std::uint64_t, std::uint64_t> sequences;    // the highest of each producer
    std::unordered_map<std::uint64_t, OrderedRun> runs;  // by lsn
    std::uint64_t number = 1;                            // of the next run, in the order of the log
    std::uint64_t upto = 0;                              // lsn of the last run
    std::map<StreamKey, Seq> numbered;
  };
  struct Chains {  // of consecutive places; 0: not known
    std::uint64_t first = 0;
    std::deque<std::uint64_t> chain{};
    [[nodiscard]] std::uint64_t& at(std::uint64_t lsn);
  };
  void decided(const OrderVoter& v, const OrderVoterView& view, std::size_t voter);

  std::map<Process, Marks> marks_;
  std::map<std::pair<OrderEpoch, std::uint64_t>, Process> writers_;  // of each turn
  std::map<OrderEpoch, Chains> chains_;
  std::map<OrderEpoch, std::vector<std::pair<Process, std::uint64_t>>> acknowledged_;
  std::uint64_t acknowledgements_ = 0;  // how often somebody has acknowledged more
  Chains decided_;                      // of the generation under way
  std::uint64_t decided_upto_ = 0;
  std::vector<std::uint64_t> ends_;  // those of one seating, while it is looked at
  std::map<std::uint64_t, Generation> generations_;
  std::map<std::uint64_t, std::uint64_t> configurations_;
  std::uint64_t generation_ = 0, foundings_ = 0;
  OrderEpoch founded_in_;
  std::uint64_t numbers_ = 0;
  std::string violation_;
};

}  // namespace boato::lab
