// SPDX-License-Identifier: Apache-2.0
// A small world of voters and nothing else: links that lose, delay, reorder and end, one way or both,
// processes that pause, crash and come back with or without what they remembered, and a judge that sees
// everything after every step. A seed replays any of it. Payload is a number per stream: publishers push it,
// voters copy it from each other. Who the voters are is spread by a directory that is right and late.
#pragma once

#include "overlay/sequencer/order_voter.hpp"
#include "tests/sequencer/judge.hpp"

#include <cstdint>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato::lab {

using std::chrono::milliseconds;
using std::chrono::seconds;

[[nodiscard]] inline PeerId peer(std::size_t n) {
  PeerId id;
  id.raw[0] = static_cast<std::uint8_t>(n + 1);
  return id;
}
[[nodiscard]] inline std::size_t index_of(const PeerId& peer) { return peer.raw[0] - 1U; }

struct VoterWorldOptions {
  std::size_t voters = 3;  // that found the log
  std::size_t spares = 0;  // peers that may become voters
  std::uint64_t seed = 1;
  SequencerConfig config{};
  Duration delay = milliseconds{1};  // one way, at least
  Duration jitter = milliseconds{2};
  double loss = 0;               // of frames on links that stay
  double overtake = 0;           // frames that do not wait for those before them
  Duration sync{};               // that a disk takes at most
  std::vector<double> clocks{};  // of each voter: how many seconds it counts in one; 1 where none is named
  bool syncs_payload = false;    // A payload takes a sync too, which a crash can prevent.
};

class VoterWorld {
 public:
  explicit VoterWorld(const VoterWorldOptions& options);
  ~VoterWorld();

  // Events of a stream, at the voters named; the others copy them while `spread` is on.
  void publish(std::size_t stream, std::uint64_t events, std::vector<std::size_t> at);
  void publish(std::size_t stream, std::uint64_t events = 1) { publish(stream, events, all()); }
  // One event that gets this number or none.
  void publish_only_as(std::uint64_t number, std::size_t stream, std::vector<std::size_t> at);
  void publish_only_as(std::uint64_t number, std::size_t stream) { publish_only_as(number, stream, all()); }
  // Its events arrive one by one.
  void publish_group(const wire::EventGroup& group, std::size_t stream);
  // A stream whose publisher is this voter.
  [[nodiscard]] std::size_t stream_of(std::size_t voter);
  [[nodiscard]] std::size_t new_stream();
  [[nodiscard]] std::size_t streams() const { return streams_.size(); }
  void end_stream(std::size_t stream) { streams_[stream].alive = false; }  // nobody but voters has its events
  // Memory: nobody keeps the payload of what a majority knows to be decided.
  void let_go(std::size_t stream);

  void run(Duration time);
  bool step();  // false: nothing is left to happen

  void cut(std::size_t a, std::size_t b);       // the link ends at both ends, and no other comes
  void mute(std::size_t from, std::size_t to);  // frames vanish this way, the link stays
  void heal();                                  // all links and all ways
  void pause(std::size_t voter, Duration time);
  // These are to be the voters next, as some of the present ones hear; none named: all of them.
  void appoint(const std::vector<std::size_t>& voters, std::vector<std::size_t> tell = {});
  void crash(std::size_t voter);  // memory: it forgets all; disk: what was not synced
  void wipe(std::size_t voter);   // the disk of one that is down
  void lie(std::size_t voter);    // from now on its disk says that it has synced, and loses it with the power
  void restart(std::size_t voter);

  // Frames that this says yes to are lost: for schedules. from, to, kind.
  std::function<bool(std::size_t, std::size_t, wire::Kind)> lose;
  // What takes longer than with others: for schedules.
  std::function<Duration(std::size_t voter)> disk_delay;
  std::function<Duration(std::size_t from, std::size_t to)> link_delay;
  bool spread = true;
  bool directory = true;  // whoever the voters are, all peers hear of it
  std::function<void(std::size_t stream, const OrderedRun&)> shown;  // by each voter
  bool trace =
      std::getenv("BOATO_TRACE") != nullptr;  // a line for each turn of each voter, on standard error

  [[nodiscard]] std::vector<std::size_t> all() const;  // peers
  [[nodiscard]] std::vector<std::size_t> present()
      const;  // voters, by the last configuration that was decided
  [[nodiscard]] std::uint64_t configuration() const { return number_; }
  [[nodiscard]] bool up(std::size_t voter) const { return processes_[voter]->voter.has_value(); }
  [[nodiscard]] Incarnation life(std::size_t voter) const { return processes_[voter]->voter->incarnation(); }
  [[nodiscard]] OrderVoter& voter(std::size_t i) { return *processes_[i]->voter; }
  [[nodiscard]] std::optional<std::size_t> holder() const;  // of the latest epoch
  // It holds the turn, or has given it away and not seen it taken.
  [[nodiscard]] bool believes_to_hold(std::size_t i) const {
    return up(i) && processes_[i]->voter->view().holder == processes_[i]->self.id;
  }
  [[nodiscard]] Time now() const { return now_; }
  [[nodiscard]] Rng& rng() { return rng_; }
  [[nodiscard]] Judge& judge() { return judge_; }
  [[nodiscard]] std::uint64_t frames() const { return frames_; }
  [[nodiscard]] std::uint64_t steps() const { return steps_; }
  // All voters that are up have decided all that is held anywhere, alike, and nothing waits.
  [[nodiscard]] std::string unsettled();

 private:
  struct Process {
    Self self;
    LinkTable links;
    std::optional<OrderVoter> voter;
    std::vector<std::uint64_t> held, ever_held;  // payload, by stream
    Time paused_until{}, wake = never;
    std::uint64_t starts = 0;
    wire::ReplicaSet known;  // voters, as the directory said when it started last
    std::uint64_t number = 1;
    // Disk: what is synced, and what is on its way there.
    std::vector<std::vector<std::byte>> records;
    std::vector<OrderRecord> waiting;
    bool syncs = false;
    std::optional<std::vector<std::vector<std::byte>>> in_truth;  // what is on a disk that lies
  };
  struct Stream {
    StreamKey key;
    std::uint64_t published = 0;
    bool alive = true;
    std::uint64_t gone = 0;                     // nobody has payload up to here any more
    std::vector<wire::Condition> conditions{};  // of its events, by seq
  };
  struct Event {
    Time at;
    std::uint64_t order = 0;
    std::size_t voter = 0;
    std::function<void()> act;
    bool operator<(const Event& other) const { return at != other.at ? at > other.at : order > other.order; }
  };
  void at(Time when, std::size_t voter, std::function<void()> act);
  // One turn of a voter's owner: handlers, the end of the turn, the judge.
  template <class F>
  void turn(std::size_t voter, F&& handler) {
    if (!up(voter)) return;
    handler(*processes_[voter]->voter, effects_);
    end_turn(voter);
  }
  void end_turn(std::size_t voter);
  void send(std::size_t from, std::size_t to, LinkId link, Bytes frame);
  void link_up(std::size_t a, std::size_t b);
  void link_down(std::size_t a, std::size_t b);
  void drop_link(std::size_t at, std::size_t to);
  void copy_payload();
  void spread_configuration(const Seats& decided);
  void hear_configuration(std::size_t peer);
  void write(std::size_t voter);
  [[nodiscard]] SequencerConfig config_of(std::size_t voter) const;
  [[nodiscard]] std::string line(std::size_t voter) const;  // base/decided/whole/tail of its log, and more
  void receive(std::size_t voter, std::size_t stream, SeqRange events);
  void hold(std::size_t voter, std::size_t stream, std::uint64_t upto);
  [[nodiscard]] std::uint64_t& held(std::size_t voter, std::size_t stream);
  void judge_run(const OrderedRun& run, std::size_t quorum);
  [[nodiscard]] std::size_t pair(std::size_t a, std::size_t b) const { return a * processes_.size() + b; }

  const VoterWorldOptions options_;
  Rng rng_;
  Time now_{};
  std::vector<std::unique_ptr<Process>> processes_;
  std::vector<Stream> streams_;
  std::vector<Event> events_;  // a heap, the next one in front
  std::uint64_t order_ = 0, links_ = 0, frames_ = 0, steps_ = 0;
  std::vector<bool> linked_, severed_, muted_;  // pairs; ways
  bool copying_ = false;
  std::vector<Time> last_;  // arrival of the last frame this way
  wire::ReplicaSet set_;    // what the directory says
  std::uint64_t number_ = 1;
  Judge judge_;
  Effects effects_;  // of the turn under way
};

}  // namespace boato::lab
