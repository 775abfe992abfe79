// SPDX-License-Identifier: Apache-2.0
// Who answers for which part: per link, the CASTs that were sent and not yet taken, and which were received
// and not yet told. One for all topics of a peer, since CASTs are numbered by link: a frame that finds no
// room in the queue of its link leaves a hole, which the other end tells. Knows links and time; does not know
// rosters or what a part contains. Invariant: entries of a link rise in number.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/multicast/base/config.hpp"
#include "overlay/multicast/tree/cast_arrivals.hpp"
#include "overlay/roster/member.hpp"
#include "overlay/wire/event_messages.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

namespace boato {

// Places of members that need no copy inside a part.
class Excepted {
 public:
  void add(std::uint64_t place) {
    if (count_ < places_.size()) places_[count_++] = place;  // one too many costs a duplicate, not a loss
  }
  [[nodiscard]] bool holds(std::uint64_t place) const {
    for (std::size_t i = 0; i < count_; ++i)
      if (places_[i] == place) return true;
    return false;
  }
  [[nodiscard]] std::span<const std::uint64_t> places() const { return {places_.data(), count_}; }

 private:
  std::array<std::uint64_t, wire::except_max> places_{};
  std::size_t count_ = 0;
};

// A part of one batch's work, with all that is needed to hand it to somebody else.
struct Duty {
  TopicTag topic;
  EventRef batch;
  Interval interval;
  Excepted except;
  EventRef list;                // of a CAST_TO: its recipients as they travel, in place of the interval
  std::uint64_t tried[3] = {};  // places of children that had it before
  std::uint8_t takeovers = 0;
  std::uint8_t hops = 0;  // of the frame that carries it
  std::uint8_t flags = 0;
  bool in_person = false;    // its only recipient is to take it itself, from us
  wire::Site site = 0;       // of the members in the interval, if the flags have wire::cast_in_site
  bool is_for_leaf = false;  // No other member can take it over.
  bool is_last_hop = false;  // The child has nobody to forward it to, so no takeover is urgent.
  bool is_answer = false;    // Its recipient has asked for it, and asks again if it does not come.
};

// A duty that nobody has taken in time, and who should have.
struct Overdue {
  LinkId link;
  Duty duty;
};

class CastLedger {
 public:
  explicit CastLedger(const MulticastConfig& config) : config_{config} {}

  void on_link_up(LinkId link, bool interleaves = false);
  // The link's unfinished duties go to `lost`.
  void on_link_down(LinkId link, std::vector<Duty>& lost);

  // False: too many are outstanding; the link counts as lagging.
  [[nodiscard]] bool may_send(LinkId link) const;
  // The backlog of the link belongs to a few other topics, and a CAST of this one would overtake it.
  [[nodiscard]] bool overtakes(LinkId link, TopicTag topic) const;
  [[nodiscard]] bool may_send(const LinkInfo& link, TopicTag topic) const {
    return (!link.lagging && may_send(link.id)) || overtakes(link.id, topic);
  }
  // A duty was sent and is not overdue, or one was received and that is not told: closing now costs copies.
  [[nodiscard]] bool open(LinkId link) const;
  // The number that the next frame carries; sent() or sent_without_duty() follows.
  [[nodiscard]] std::uint64_t next_number(LinkId link) const;
  // The flags of the frame that carries the duty. Call it just before sent().
  [[nodiscard]] std::uint8_t flags_for(const LinkInfo& link, const Duty& duty) const;
  void sent(Time now, const LinkInfo& link, Duty duty);
  // This event of the batch was sent on the link, with others or alone, and it is not yet time that it was
  // taken.
  [[nodiscard]] bool under_way(LinkId link, TopicTag topic, const EventRef& batch, Seq seq,
                               bool even_overdue = false) const;
  // A frame without a part: the other end counts it all the same.
  void sent_without_duty(LinkId link);
  // A program has begun to wait for the receipts of patient CASTs of this topic.
  void ask_for_taken(Time now, TopicTag topic, Effects& fx);
  void received(Time now, LinkId link, std::uint64_t number, Effects& fx, std::uint8_t flags = 0);
  void on_asked(LinkId link, std::uint64_t upto, Effects& fx);
  // Adds the patient TAKENs of the links on which `fx` sends something anyway.
  void tell_with_other_frames(Effects& fx);
  // Instead of received(): the CAST was dropped here. The sender is told at once that it is missing.
  void declined(LinkId link, std::uint64_t number, Effects& fx);
  // emit(Duty&&) for each duty that the link has taken; those that did not arrive, and were not given to
  // others yet, go to `lost`. False: it claims more than was sent.
  template <class Emit, class Message = wire::Taken>
  [[nodiscard]] bool on_taken(LinkId link, const Message& taken, std::vector<Duty>& lost, Emit&& emit) {
    Line* line = find(link);
    if (!line || !judge(*line, taken)) return line == nullptr;
    settle(*line, lost);
    for (; !taken_.empty(); taken_.pop_back()) emit(std::move(taken_.back()));
    return true;
  }
  // Its queue has room again: whatever is late found none, and would count against it for ever.
  void on_lag_ended(LinkId link);

  // Before this peer leaves: whoever sent to us shall not wait for a word that never comes.
  void tell_all(Effects& fx);

  // Kept, not computed: it is asked for after each frame of the peer.
  [[nodiscard]] Time next_deadline() const { return next_; }
  // Tells what is due to be told; duties that nobody has taken in time go to `overdue`, except those that
  // wait at this end because the way out of the host is full: nobody else would get them sooner.
  void on_deadline(Time now, const LinkTable& links, Effects& fx, std::vector<Overdue>& overdue);
  [[nodiscard]] std::size_t outstanding() const;
  void check_invariants() const;

 private:
  struct Waiting {
    std::uint64_t number = 0;
    std::uint64_t bytes_upto = 0;  // sent on the link with this one
    Time due{}, since{};
    Duty duty;
    bool is_patient = false;
  };
  struct Line {
    LinkId link;
    CastArrivals arrivals{false};
    std::uint64_t sent = 0, bytes_sent = 0;
    std::uint32_t untold = 0;  // received since the last TAKEN
    std::uint64_t last_received = 0, asked_upto = 0;
    Time tell_at = never;
    bool is_patient = false;  // All untold CASTs are patient.
    bool flows = false;       // the last TAKEN covered several CASTs
    Ring<Waiting> waiting;
    std::size_t late = 0;  // so many at the front were given to others already; a late TAKEN still counts
    [[nodiscard]] Time due() const {
      return std::min(tell_at, waiting.size() > late ? waiting[late].due : never);
    }
    Duty take() {
      Duty duty = std::move(waiting[0].duty);
      waiting.pop_front();
      late -= late > 0 ? 1 : 0;
      return duty;
    }
  };
  enum class Fate : std::uint8_t { open, taken, lost };
  // Both fill fates_. False: the message claims more than was sent.
  bool judge(const Line& line, const wire::Taken& taken);
  bool judge(const Line& line, const wire::TakenRuns& taken);
  // Moves the duties with a fate to taken_, newest first, or to `lost`.
  void settle(Line& line, std::vector<Duty>& lost);
  Line* find(LinkId link);
  [[nodiscard]] const Line* find(LinkId link) const;
  void tell(Line& line, Effects& fx, std::uint64_t declined = 0);
  void set_patient(Line& line, bool is_patient);
  [[nodiscard]] bool allows_patience(const Line& line, const LinkInfo& link, const Duty& duty) const;
  // The other end is about to acknowledge all CASTs, so the patient ones become due like new ones.
  void end_patience(Time now, Line& line) const;
  // Whether the first duty that is not late waits at this end with much else.
  [[nodiscard]] bool held_up(Time now, const Line& line, const LinkTable& links) const;
  [[nodiscard]] Time earliest() const;
  void plan(const Line& line);  // after each change of it
  const MulticastConfig& config_;
  std::vector<Line> lines_;  // by link
  // Of lines_, dense: each frame looks for one line and for the earliest of all.
  std::vector<LinkId> links_;
  std::vector<Time> due_;
  Time next_ = never;
  std::size_t patient_lines_ = 0;
  std::vector<Fate> fates_;  // of the first duties of a line
  std::vector<Duty> taken_;
};

}  // namespace boato
