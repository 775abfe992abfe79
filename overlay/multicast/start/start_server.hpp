// SPDX-License-Identifier: Apache-2.0
// Answers START_ASK. A start position is the number of a stream above which a new subscriber must receive
// every event. A member that has started itself answers with the positions of all streams. Any other member
// answers for its own stream only, and adds an empty HAVE_NOT so that the requester tries elsewhere.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/wire/event_messages.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <set>
#include <vector>

namespace boato {

// A value that joiners get with their start positions. The multicast keeps the greatest and does not
// interpret it. An order channel uses it for the newest sequence number. A disk topic uses it for
// the position and the horizon in its list of ended streams.
struct StartMark {
  std::uint64_t generation = 0, number = 0;
  auto operator<=>(const StartMark&) const = default;
};

class StartServer {
 public:
  StartServer(const MulticastContext& context, const Participation& participation)
      : context_{context}, participation_{participation} {}

  // `read` returns the first event of a stream that waits for a cause.
  void set_first_waiting(std::function<Seq(StreamIndex)> read) { first_waiting_ = std::move(read); }

  void on(Time now, const LinkInfo& from, const wire::StartAsk& ask, Effects& fx) const;

  // This peer has created the topic. For a moment, it knows where all streams begin, even as a publisher.
  void on_created(Time now) { created_at_ = now; }
  // The peer has just joined through this member, so no other member knew of it earlier. Events may be sent
  // to it before its START_ASK arrives, so the answer uses a snapshot of the positions at this moment.
  void on_joiner(Time now, const PeerId& peer);
  // A member that only publishes takes the same snapshot when another member begins to receive.
  void on_member_changed(Time now, const PeerId& peer);

  void raise_mark(const StartMark& mark) { mark_ = std::max(mark_, mark); }
  [[nodiscard]] const StartMark& mark() const { return mark_; }
  // The mark does not account for the events of these streams yet, so a joiner must read them whole.
  [[nodiscard]] std::set<StreamTag>& streams_beyond_mark() { return streams_beyond_mark_; }

 private:
  struct Position {
    StreamTag stream;
    Seq upto;
  };
  struct Snapshot {
    PeerId joiner;
    Time expires{};
    std::vector<Position> positions;
  };

  void send_all_streams(Time now, const LinkInfo& to, bool history, Effects& fx) const;
  void send_own_stream(Time now, const LinkInfo& to, bool history, Effects& fx) const;
  [[nodiscard]] const Snapshot* find_snapshot(Time now, const PeerId& joiner) const;
  [[nodiscard]] std::vector<Position> current_positions(Time now) const;
  // `positions` is indexed by stream.
  void lower_to_causal_cut(Time since, std::vector<Seq>& positions) const;

  const MulticastContext& context_;
  const Participation& participation_;
  std::vector<Snapshot> snapshots_;  // The oldest comes first.
  std::function<Seq(StreamIndex)> first_waiting_;
  Time created_at_ = never;
  StartMark mark_;
  std::set<StreamTag> streams_beyond_mark_;
};

}  // namespace boato
