// SPDX-License-Identifier: Apache-2.0
// What is judged of numbers in a total order, by an all-knowing record of which event had which:
//   unique   one number is one event and one event has one number, whoever is told of it, as long as the
//   voters
//            have not lost their log (a generation)
//   total    each session gets numbers rising
//   dense    what a session was left out between two numbers was told to it as a gap, or was published before
//   it
//            was ready, or it had it already
//   ordered  an event that its publisher was told to be ordered is not lost while the voters keep their log
#pragma once

#include "tools/sim/oracles/verdicts.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace boato::sim {

class NumberJudge {
 public:
  explicit NumberJudge(Verdicts& verdicts) : verdicts_{verdicts} {}

  struct Event {
    std::uint32_t stream = 0;
    std::uint64_t seq = 0;
    auto operator<=>(const Event&) const = default;
  };
  struct Place {
    std::uint64_t generation = 0, number = 0;
    auto operator<=>(const Place&) const = default;
  };

  void delivered(Time now, std::uint32_t session, std::uint32_t topic, const Place& place,
                 const Event& event);
  void gap(Time now, std::uint32_t session, std::uint64_t first, std::uint64_t last);
  // These numbers are said not to match the filter. They count as left out without a gap.
  void filtered(Time now, std::uint32_t session, std::uint64_t first, std::uint64_t last);
  // The next gap has numbers of this generation.
  void enter_generation(std::uint32_t session, std::uint64_t generation);
  // Whether a gap has told the subscriber that this event will not come.
  [[nodiscard]] bool was_reported(std::uint32_t session, std::uint32_t topic, const Event& event) const;
  // Its publisher was told.
  void receipt(Time now, std::uint32_t topic, const Place& place, const Event& event);
  // Two foundings met: what was numbered by the one that gave way does not count.
  void refounded(std::uint32_t topic) { topics_[topic].refounded = true; }

  struct Known {
    std::function<bool(std::uint32_t session, const Event&)> owed;  // published after it was ready
    std::function<bool(std::uint32_t session, const Event&)> got;
    std::function<bool(const Event&)> lost;  // somebody was owed it, and nobody has it
    std::function<std::string(const Event&)> name;
  };
  void judge(Time now, const Known& known);
  [[nodiscard]] std::uint64_t receipts() const { return receipts_; }  // events that have one

 private:
  struct Topic {
    std::map<Place, Event> events;
    std::map<std::pair<std::uint64_t, Event>, std::uint64_t> numbers;  // by generation and event
    std::vector<std::pair<Place, Event>> receipts;
    bool refounded = false;
  };
  struct Session {
    std::uint32_t topic = 0;
    Place last;
    std::vector<std::pair<Place, std::uint64_t>> left_out;      // from, and how many
    std::vector<std::pair<std::uint64_t, std::uint64_t>> gaps;  // the first and last number of each
  };
  void pass(Time now, Session& session, std::uint64_t first, std::uint64_t last);
  void place(Time now, Topic& topic, const Place& place, const Event& event);

  Verdicts& verdicts_;
  std::map<std::uint32_t, Topic> topics_;
  std::map<std::uint32_t, Session> sessions_;
  std::uint64_t receipts_ = 0;
};

}  // namespace boato::sim
