// SPDX-License-Identifier: Apache-2.0
// How a replica comes by what others hold: one that is about to become a replica, and each one after a
// change.
//   a quorum of the former replicas says what it holds, and its cursors (PAST_ASK as heir_reader)
//   -> one of them is read in its order of arrival -> what is still missing is asked for, by number
// Whatever was acknowledged is held by a quorum, so one of those that answer has it; a present replica that
// has done all this is as good as a quorum, which may be gone by then. Rule: after a change only the word of
// a replica counts that follows it, since that acknowledges nothing under the former configuration any more.
// Who has lost its disk had a part in quorums of the present configuration as well: it hears so many of the
// others that one of each such quorum is among them, before it counts as a replica that has everything.
// Knows numbers; what comes goes to the holder as any other batch.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/past/config.hpp"
#include "overlay/replica/holder.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace boato {

class Inheritance {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    const LinkTable& links;
    TopicTag tag;
    TopicId topic;
    Holder& holder;
    Journal& journal;
  };
  // What this peer has of its own.
  enum class Own : std::uint8_t {
    nothing,  // it becomes a replica
    former,   // it is one of the former ones, and has what it had
    lost,     // it is a present one, and its disk is gone
  };
  // `number`: a configuration that those who answer follow; 0: whichever.
  Inheritance(const Context& context, wire::ReplicaSet former, wire::ReplicaSet present, std::uint64_t number,
              Own own)
      : context_{context},
        former_{std::move(former)},
        present_{std::move(present)},
        number_{number},
        own_{own} {}

  // After `patience`, it stops waiting for the replicas that have not answered.
  void start(Time now, Duration patience) {
    due_ = started_ = now;
    give_up_at_ = now + patience;
  }
  // All that a quorum held is on this peer's disk.
  [[nodiscard]] bool done() const { return done_; }
  [[nodiscard]] std::uint64_t number() const { return number_; }

  // False: malformed, or a signature that does not hold.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  void on_link_down(Time now, LinkId link);
  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, Effects& fx);

 private:
  struct Estate {  // of one stream
    StreamKey key;
    StreamTag tag;
    Seq from, upto;
  };
  [[nodiscard]] bool told(std::size_t voter) const { return (told_ >> voter & 1U) != 0; }
  [[nodiscard]] bool heard_enough(Time now) const;
  [[nodiscard]] bool has_all() const;
  void ask(Time now, Effects& fx);
  void read(Time now, Effects& fx);
  void read_again();

  const Context context_;
  const wire::ReplicaSet former_, present_;
  const std::uint64_t number_;
  const Own own_;
  // Who has said all, by index: former ones, such as have lost their disk, and present ones.
  std::uint32_t told_ = 0, lost_ = 0, present_told_ = 0;
  std::optional<PeerId> whole_;  // a present one that has all has said so
  Time give_up_at_ = never;      // who has not answered by then is gone, and what only it had with it
  std::vector<Estate> estates_;  // by key
  std::vector<StreamSpan> spans_;
  Time started_{}, ask_at_{};
  std::optional<LinkId> source_;  // whose order of arrival is read
  std::uint64_t place_ = 1;       // in it; 0: it has ended
  Time asked_until_ = never;
  Time mend_at_{};
  // If events are still missing after a repair, each replica that has answered is read once more. Nobody has
  // them if all these passes bring nothing.
  std::optional<PeerId> rereads_;
  bool pass_brought_events_ = false;
  std::vector<PeerId> exhausted_;
  Time due_ = never;
  bool done_ = false;
};

}  // namespace boato
