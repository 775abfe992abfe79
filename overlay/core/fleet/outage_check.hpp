// SPDX-License-Identifier: Apache-2.0
// Finds out whether the overlay may have forgotten a publisher that came and went while this peer was out of
// touch, and answers that question for its neighbours.
//
// The only trace of such a publisher is its entry in the topic's record. The entry ends with the lease of an
// implicit topic, and with the last process that knows it. A node sees in its register whether the processes
// beyond its reach have outlasted the outage. Any other peer asks a neighbour after its return.
#pragma once

#include "overlay/core/delivery/absence_watch.hpp"
#include "overlay/core/fleet/first_contact.hpp"
#include "overlay/wire/node_messages.hpp"

#include <vector>

namespace boato {

class OutageCheck {
 public:
  OutageCheck(PeerContext& peer, AbsenceWatch& absences, FirstContact& first_contact)
      : peer_{peer}, absences_{absences}, first_contact_{first_contact} {}

  // Call it while the register still has the records from the data folder.
  void start(Time now);
  // Call it every second.
  void sweep(Time now);
  void on_neighbours_changed(Time now);
  void on(Time now, const LinkInfo& from, const wire::OutageQuery& message);
  void on(Time now, const LinkInfo& from, const wire::OutageAnswer& message);

 private:
  struct Run {
    PeerId peer;
    Incarnation incarnation;
    bool operator==(const Run&) const = default;
  };

  [[nodiscard]] bool is_away(Time now) const;
  void note_in_touch(Time now);
  void note_unreached_nodes(Time now);
  [[nodiscard]] bool still_runs(const Run& run) const;
  [[nodiscard]] bool remembers_other_nodes() const;
  void ask(Time now);
  void judge_first_contact(Time now, bool is_unbroken);
  void end_outage(Time now, Duration unobserved);

  PeerContext& peer_;
  AbsenceWatch& absences_;
  FirstContact& first_contact_;
  std::vector<Run> stored_runs_;  // the nodes that were up when the previous run of this peer ended
  std::vector<Run> neighbours_;   // the last ones before an outage
  std::vector<Run> unreached_;    // some nodes to which this node had no link during the outage
  Time started_at_{};
  Time in_touch_at_{};        // the last sweep before an outage
  Time returned_at_ = never;  // never: no outage awaits its verdict.
  Time queried_outage_ = never;
  Time traces_lost_at_ =
      never;  // the last time at which this node found a process that had not outlasted an outage
  bool has_outage_ = false, has_asked_ = false;
  bool may_be_split_ = false;  // Not all of the unreached nodes have refused a connection.
};

}  // namespace boato
