// SPDX-License-Identifier: Apache-2.0
// One voter of a topic with a total order. Together the voters keep one log, in which every event of the
// topic has one number. One of them at a time holds the turn and writes; any majority of them decides.
//   payload held -> on_held() -> the holder numbers it -> ORDER -> voters hold it -> ORDERED -> committed()
// docs/design/sequencer.md explains the rules A1 to A9, which the comments name. Knows voters, entries and
// epochs; does not know payload, members or the application. Sans-I/O; flush() ends a turn of its owner.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/sequencer/config.hpp"
#include "overlay/sequencer/entry_codec.hpp"
#include "overlay/sequencer/order_log.hpp"
#include "overlay/sequencer/voter_view.hpp"
#include "overlay/stream/ring.hpp"
#include "overlay/wire/order_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>
#include <variant>
#include <vector>

namespace boato {

// What a voter on disk wants synced before it says more. Records are kept in their order; `anew`: this one
// stands for all before it.
struct OrderRecord {
  std::uint64_t mark = 0;  // rising
  bool anew = false;
  std::vector<std::byte> bytes;
};

class OrderVoter {
 public:
  // `voters`: of the topic's configuration `number`, who found the log if there is none. Who is none of them
  // follows the log, and has no say until it is seated.
  OrderVoter(const SequencerConfig& config, wire::ReplicaSet voters, const Self& self, const LinkTable& links,
             TopicTag topic, Rng rng, std::uint64_t number = 1);
  OrderVoter(const OrderVoter&) = delete;
  OrderVoter& operator=(const OrderVoter&) = delete;

  // Payload of a stream is held here without a hole (disk: synced) up to a number; from `held.first` on, if
  // what was before had passed when this peer began. `conditions`: of events that are new here.
  void on_held(Time now, const StreamKey& stream, Seq upto, Effects& fx) {
    on_held(now, stream, SeqRange{Seq{1}, upto}, fx);
  }
  void on_held(Time now, const StreamKey& stream, SeqRange held, Effects& fx,
               std::span<const wire::Condition> conditions = {});

  // Payload up to here is not kept any more: whoever lacks it gets the state of the log instead.
  void let_go(const StreamKey& stream, Seq upto) { log_.let_go(stream, upto); }

  void retire_streams(const std::function<bool(const StreamKey&)>& finished) { log_.retire(finished); }

  // Whether its owner takes payload in. One that does not, since its disk is full or has failed, could number
  // nothing: it makes room for another holder, and goes on following.
  void set_able(Time now, bool able);

  // These are to be the voters by configuration `number`. Whoever holds the turn has the log decide it, once
  // the newcomers have the log; without another word within seconds it is forgotten. `decided`: the topic's
  // record says so already, for good.
  void appoint(Time now, std::uint64_t number, const wire::ReplicaSet& voters, bool decided);
  // What the log has decided about that; null: there is none.
  [[nodiscard]] const Seats* configuration() const;
  // The log has seats from before the recovery that this configuration follows from. Only the survivor's log
  // continues, so any other voter must discard such a log.
  [[nodiscard]] bool predates(std::uint64_t configuration) const;
  // All voters except the `lost` ones would follow this one, but too few of them remember the log to elect
  // it.
  [[nodiscard]] bool is_deadlocked(std::span<const PeerId> lost) const;
  // Members know this generation and ignore lower ones. As leader, this voter raises a lower log above it.
  void reach_generation(std::uint64_t generation) {
    stirred_ = stirred_ || generation > std::max(known_generation_, generation_);
    known_generation_ = std::max(known_generation_, generation);
  }
  // The voters have started another log since this one was removed. It can only rejoin with an empty log.
  [[nodiscard]] bool is_superseded() const { return superseded_; }
  // Streams of a state that was installed, each with the last event that has a number: what came before has
  // had its turn. Memory: nobody may have it any more.
  [[nodiscard]] std::vector<std::pair<StreamKey, Seq>> take_begun() { return std::exchange(begun_, {}); }

  // Identifies the topic's creation record in this voter's messages (wire::WithGenesis).
  void set_genesis(const Digest& hash) { genesis_ = get_be<std::uint32_t>(boato::view(hash).data()); }
  [[nodiscard]] std::uint32_t genesis() const { return genesis_; }

  void on_link_up(Time now, const LinkInfo& link);  // of any peer
  void on_link_down(Time now, const PeerId& peer);

  void on(Time now, const LinkInfo& from, const wire::Order& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Ordered& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::GrantTurn& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Canvass& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Canvassed& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Prepare& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::Promise& m, Effects& fx);
  void on(Time now, const LinkInfo& from, const wire::OrderSnapshot& m, Effects& fx);

  // Disk: what the records say, when the process begins. Payload that is on disk is told by on_held() before
  // anything else is called. False: they are damaged; another OrderVoter starts without them, and is then
  // another life.
  [[nodiscard]] bool recover(std::span<const std::vector<std::byte>> records);
  // Disk: to be asked after flush(); on_kept() says that all up to this mark is synced, on_deadline or flush
  // follow.
  [[nodiscard]] std::vector<OrderRecord>& records() { return records_; }
  void on_kept(Time now, std::uint64_t mark, Effects& fx);

  // At the end of a turn in which any of the above was called: what came is numbered, sent and acknowledged
  // together. Who does not call it finds next_deadline() due at once.
  void flush(Time now, Effects& fx);

  // Decided, and not taken yet: in the order of the log, for whoever tells the members.
  [[nodiscard]] std::span<const OrderedRun> committed() const {
    return std::span{news_}.subspan(news_taken_);
  }
  void taken(std::size_t n);
  [[nodiscard]] std::uint64_t taken_upto() const { return taken_upto_; }  // lsn

  [[nodiscard]] bool holds_turn() const { return std::holds_alternative<Holding>(role_); }
  // This life is one of the voters, as decided. Who has come back without its memory is not until it gets its
  // seat.
  [[nodiscard]] bool seated() const;
  [[nodiscard]] OrderVoterView view() const;
  [[nodiscard]] const OrderLog& log() const { return log_; }
  // The next events of its log whose payload is not here, up to a number of their stream.
  [[nodiscard]] std::optional<std::pair<StreamKey, Seq>> lacks() const {
    if (log_.whole() >= log_.tail()) return std::nullopt;
    const Entry e = log_.entry(log_.whole() + 1);
    return std::pair{e.stream, Seq{e.first.raw() + e.count - 1}};
  }
  [[nodiscard]] OrderEpoch promised() const { return promised_; }
  [[nodiscard]] Incarnation life() const { return life_; }

  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now, Effects& fx);
  void check_invariants() const;

 private:
  // Whose word for a candidate has come, and of which life.
  using Votes = std::array<std::optional<Incarnation>, places_max>;
  struct Following {};
  struct Canvassing {  // would they follow?
    std::uint64_t attempt = 0;
    Votes votes{};
    Time until{};
  };
  struct Standing {  // for promised_
    Votes votes{};
    std::array<std::optional<std::uint64_t>, places_max> known{};  // they have our log up to here
    Time until{};
  };
  struct Holding {
    Time since{};
    std::uint64_t events = 0;                           // numbered since then
    std::array<std::uint64_t, places_max> published{};  // of them, by each voter itself
  };
  struct Passing {  // given away; nothing is numbered until another turn is seen at work
    wire::GrantTurn grant;
    std::size_t to = 0;
    Time again{}, until{};
  };
  // What another voter has said of itself, and what it was sent.
  struct Voter {
    std::optional<PeerId> peer;  // none: nobody has this place
    OrderEpoch epoch;
    Incarnation life;
    std::uint64_t end = 0;
    std::uint64_t sent = 0;  // entries up to here are on their way
    Incarnation process;     // of its link
    Time heard{};
    bool serve = false;         // it has asked for entries
    bool answer = false;        // it is owed our state
    bool told = false;          // and has got it with entries
    bool silent = false;        // its process is another one, and has not said what it remembers
    std::uint64_t renewed = 0;  // it had the state of the log up to here, since it lacked what nobody has
  };
  struct Given {  // the last promise; disk: it goes out when it is synced
    std::size_t to = 0;
    wire::Promise promise;
  };
  struct Wish {
    std::uint64_t number = 0;
    wire::ReplicaSet voters;
    bool decided = false;
    Time until = never;
  };
  enum class Elected : std::uint8_t { no, yes, founds };

  static constexpr std::uint64_t lsn_max = std::uint64_t{1} << 62;  // no honest voter counts so far
  static constexpr std::size_t no_place = places_max;
  [[nodiscard]] static bool sensible(const OrderEpoch& e) {
    return e.round <= lsn_max && e.voter < places_max;
  }
  [[nodiscard]] const LinkInfo* link(std::size_t voter) const;
  [[nodiscard]] std::optional<std::size_t> voter_of(const LinkInfo& from, const OrderEpoch& epoch,
                                                    Effects& fx) const;
  [[nodiscard]] bool following() const { return log_.epoch() == promised_; }
  [[nodiscard]] std::uint64_t end() const;
  [[nodiscard]] wire::VoterState state() const;
  template <class M>
  void send_all(const M& m, Effects& fx);
  template <class To, class M>
  void send(const To& to, Flow flow, const M& m, Effects& fx) const {
    fx.send(to, flow, wire::WithGenesis<M>{m, genesis_});
  }

  // following.cpp: what comes from others' logs, and what is decided (A1, A2, A4, A9)
  void note(Time now, std::size_t voter, const wire::VoterState& s);
  void adopt(Time now, const OrderEpoch& epoch);
  void want(Time now, std::size_t from, Effects& fx);
  [[nodiscard]] std::span<const OrderLog::Seated> seats() const;
  bool settle(Time now);
  void decide(Time now, std::uint64_t upto);
  void expose(std::uint64_t upto);
  void expose_run(std::uint64_t lsn);
  void say(Time now, Effects& fx);

  // holding.cpp: writing the log, and giving the turn away (A3, A5, A6)
  void number(Time now);
  void share(Effects& fx);
  void answer_stranger(Time now, const LinkInfo& from, std::uint64_t after, Effects& fx);
  void send_entries(std::uint64_t after, std::span<const LinkId> to, std::uint64_t& upto, Effects& fx);
  void consider_passing(Time now, Effects& fx);
  void pass(Time now, std::size_t to, Effects& fx);
  void take_turn(Time now, std::uint64_t turn);
  void resign(Time now);

  // seating.cpp: who the voters are
  void place_voters();
  [[nodiscard]] static std::span<const OrderLog::Seated> counting(std::span<const OrderLog::Seated> active);
  [[nodiscard]] bool sits(std::size_t place) const;
  [[nodiscard]] std::optional<std::size_t> place_of(const PeerId& peer) const;
  [[nodiscard]] bool alone() const;
  [[nodiscard]] bool up_to_date(std::size_t place) const;
  [[nodiscard]] bool has_all(std::size_t place) const;
  [[nodiscard]] bool waits_for_seat(std::size_t place) const;
  [[nodiscard]] bool makes_room(Time now);
  [[nodiscard]] std::optional<Seats> reseated(const Seats& present) const;
  [[nodiscard]] std::optional<Seats> raised(const Seats& present);
  [[nodiscard]] std::optional<Seats> appointed(Time now, const Seats& present);
  [[nodiscard]] bool awake(Time now);
  void seat(Time now);
  [[nodiscard]] bool unseated() const;

  // voting.cpp: who writes after the holder has gone (A7, A8)
  [[nodiscard]] bool suspects(Time now) const;
  [[nodiscard]] Elected elected(const Votes& votes) const;
  [[nodiscard]] bool electable() const;
  [[nodiscard]] bool may_follow(const LogPosition& candidate) const;
  void canvass(Time now, Effects& fx);
  [[nodiscard]] Time bid(Time now);
  void stand(Time now, Effects& fx);
  void win(Time now, Elected how);
  void take_over(Time now);

  // keeping.cpp: the disk
  struct Asked {
    std::uint64_t mark = 0;
    OrderEpoch promised;
    std::uint64_t tail = 0;  // of the log, as far as it has not changed since
  };
  [[nodiscard]] bool promise_kept() const { return !config_.disk || kept_promise_ == promised_; }
  void keep();

  [[nodiscard]] bool waiting() const;
  [[nodiscard]] bool undecided() const { return log_.tail() > log_.committed() || log_.pending(); }
  [[nodiscard]] bool lacking() const;
  [[nodiscard]] bool behind() const;
  [[nodiscard]] bool overtaken() const;
  void pace(Time now);
  void moved(Time now);
  void try_again(Time now, Effects& fx);
  void ask_again(Effects& fx);
  [[nodiscard]] Duration turn_of_candidate() const;
  [[nodiscard]] Duration patience() const;

  const SequencerConfig config_;
  wire::ReplicaSet set_;  // who found the log, if there is none ...
  std::uint64_t number_;  // ... and of which configuration they are
  const Self& self_;
  const LinkTable& links_;
  const TopicTag topic_;
  std::uint32_t genesis_ = 0;
  Rng rng_;
  std::size_t me_ = no_place;
  Incarnation life_;

  OrderLog log_;
  OrderEpoch promised_;
  std::uint64_t turn_ = 0;  // of the promised epoch, the latest seen at work
  std::uint8_t holder_ = wire::no_holder;
  OrderEpoch no_turn_upto_;  // promised by the process before this one (A6)
  std::variant<Following, Canvassing, Standing, Holding, Passing> role_;
  // By place: those whose word may count, and who is to be one of them. The last is ours while we have none.
  std::array<Voter, places_max + 1> voters_{};
  std::optional<Wish> wish_;
  bool counts_ = false;                                       // our word may, too
  std::pair<std::uint64_t, std::size_t> placed_{};            // as the log's seats were then
  bool unplaced_ = true;                                      // or something else has changed
  Time looked_at_{}, awake_since_{}, look_again_at_ = never;  // at a wish, as the holder: see awake()
  Time room_until_ = never;  // nothing is numbered until then: see makes_room()
  Time no_room_until_{};
  std::vector<std::pair<StreamKey, Seq>> begun_;
  LogPosition agreed_;             // up to here our log is that of this epoch
  std::uint64_t agreed_once_ = 0;  // up to here it was that of some epoch
  std::optional<Given> given_;
  Votes willing_{};                          // in the last canvass, if it failed and nothing has moved since
  std::uint64_t rounds_ = 0, attempts_ = 0;  // seen; made
  unsigned bids_ = 0;                        // since the last holder was seen at work
  Time bid_until_{};                         // of the candidate that was promised last
  unsigned resigned_ = 0;                    // since something was decided
  bool forked_ = false;
  bool superseded_ = false;
  bool able_ = true;

  std::vector<OrderedRun> news_;
  std::size_t news_taken_ = 0;
  std::uint64_t exposed_ = 0;     // entries up to here went into news_
  std::uint64_t taken_upto_ = 0;  // and those up to here out of it
  std::uint64_t generation_ = 0;
  std::uint64_t known_generation_ = 0;  // the highest one among the members

  OrderEpoch said_epoch_;  // in the last state that all were told
  std::uint64_t said_end_ = 0;
  std::uint8_t said_holder_ = wire::no_holder;
  Time aside_at_ = never;  // then those hear it, too, that do not wait for it
  bool announce_ = false;  // a new turn, though there may be nothing to write
  bool stirred_ = true;    // flush() has work

  // While something waits: since when, when to try again, and how long after that.
  Time waits_since_ = never, again_at_ = never;
  Duration again_every_{};
  Time doubts_since_ = never;  // another voter doubts the holder: we ask it, though we wait for nothing
  std::uint64_t asked_from_ = 0;
  Time asked_at_{}, stranger_at_{};

  // Disk only.
  std::vector<OrderRecord> records_;
  Ring<Asked> asked_;
  OrderEpoch kept_promise_, asked_promise_;
  std::uint64_t kept_tail_ = 0, marks_ = 0;
  bool state_changed_ = false;  // by a snapshot of another voter
  bool fresh_ = true;           // nothing that was kept before counts
  bool seats_decided_ = false;  // to be remembered: until then the seats before them count too
  std::size_t kept_bytes_ = 0;  // since the last record that stood for all before it

  EntryWriter writer_;  // scratch
  EntryReader reader_;
};

}  // namespace boato
