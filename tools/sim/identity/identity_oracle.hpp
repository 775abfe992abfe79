// SPDX-License-Identifier: Apache-2.0
// Judges events by their payloads, because their IDs are what may go wrong. It checks these rules:
//   receipt  Every reader gets each event that has had a receipt. The receipt `accepted` ends with the data
//            folder that held the event.
//   once     A reader gets an event once. After a restore, an event of the backup may come once more.
//   order    A reader gets the events that one data folder has accepted in that order.
//   one-log  Two logs of one name never both give a receipt.
#pragma once

#include "overlay/base/strong.hpp"
#include "tools/sim/oracles/verdicts.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace boato::sim {

// Every event of the world has its own number, from 1 on.
using EventNumber = std::uint32_t;

struct EventPayload {
  EventNumber number = 0;
  std::uint32_t is_restored = 0;
};

class IdentityOracle {
 public:
  // What one history subscription has delivered.
  struct Reading {
    std::set<EventNumber> events{}, restored{};
    std::set<EventNumber> overtaken{};  // The next event of their folder has been read.
  };

  explicit IdentityOracle(Verdicts& verdicts) : verdicts_{verdicts} {}

  [[nodiscard]] EventNumber on_published(std::size_t topic, EventNumber previous);
  // The folder has accepted the events that follow `known`, up to `last`.
  void on_accepted(EventNumber last, EventNumber known);
  void on_stored(EventNumber event);
  // The device's folder ended with the event `last`, and now ends with `kept`.
  void on_folder_reverted(EventNumber last, EventNumber kept);
  void on_read(Time now, std::uint32_t peer, Reading& reading, const EventPayload& payload);
  // A description of the first event that the reader still lacks, or nothing.
  [[nodiscard]] std::string first_missing(std::size_t topic, const Reading& reading) const;

  void on_log_receipt(Time now, const std::string& name, const Digest& genesis);
  [[nodiscard]] bool has_log_receipt(const std::string& name) const { return logs_.contains(name); }

  void count(std::string_view what) { ++counts_[std::string{what}]; }
  [[nodiscard]] const std::map<std::string, std::uint64_t>& counts() const { return counts_; }

 private:
  struct Event {
    std::size_t topic = 0;
    EventNumber previous = 0;
    bool is_accepted = false, is_stored = false;
  };

  Verdicts& verdicts_;
  std::vector<Event> events_{1};
  std::map<std::string, Digest> logs_;
  std::map<std::string, std::uint64_t> counts_;
};

}  // namespace boato::sim
