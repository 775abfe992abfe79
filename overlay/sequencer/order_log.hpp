// SPDX-License-Identifier: Apache-2.0
// One voter's copy of the log, and which payload it holds. Knows entries, numbers and streams; does not know
// voters, links or who may write.
//   base ... commit ... whole ... tail      whole: payload is held without a hole up to here
// Rules: (1) what is decided is never cut; (2) inside an epoch the log only grows; (3) a stream's events get
// their numbers in the order of the stream, each once; (4) whether a condition holds is seen from the entries
// before it alone, so it is the same at every voter, whoever wrote it. `chain` is a sum over the log from its
// founding: two logs with the same chain at the same lsn are the same up to there.
#pragma once

#include "overlay/base/ring.hpp"
#include "overlay/sequencer/entry.hpp"
#include "overlay/sequencer/producer_table.hpp"
#include "overlay/wire/condition.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <utility>
#include <vector>

namespace boato {

// All that entries up to `lsn` have left behind.
struct LogState {
  std::uint64_t lsn = 0;
  std::uint64_t chain = 0;
  OrderEpoch epoch;
  std::uint64_t number = 1;  // the next one
  Seats seats;
  std::vector<std::pair<StreamKey, Seq>> streams;  // the last event that has a number; by key
  Incarnation horizon{};                           // the highest incarnation of a retired stream
  std::vector<ProducerRow> producers{};
  // Release 0.4.0 has forgotten this publisher's streams below this incarnation. By key.
  std::vector<StreamKey> floors{};
  bool operator==(const LogState&) const = default;
};

class OrderLog {
 public:
  // The owner may admit up to `capacity` streams, even if has_room_for() is false.
  OrderLog(std::size_t streams_max, std::size_t starts_max, std::size_t capacity = 0)
      : streams_max_{streams_max}, starts_max_{starts_max}, capacity_{std::max(capacity, streams_max)} {}

  // Only for an empty log.
  void set_first_number(std::uint64_t number) { next_number_ = number; }

  // Returns the number that the entry of a conditional event demands. It may depend on the whole log.
  using ConditionResolver = std::function<std::uint64_t(const StreamKey&, const wire::Condition&)>;
  // If one voter of a topic changes conditions, all need a resolver before they get entries.
  void set_resolver(ConditionResolver resolver) { resolver_ = std::move(resolver); }

  // Payload of one stream is held from `first` to `upto`, without a hole. `conditions`: of its events, by
  // rising seq, those that are new here at least. False: no room for the stream.
  bool hold(const StreamKey& stream, Seq first, Seq upto, std::span<const wire::Condition> conditions = {});
  [[nodiscard]] bool pending() const { return pending_ > 0; }  // some of it has no number
  // Gives numbers to what is pending, first come first served, in at most `entries` runs of `run_max` events.
  void number_pending(const OrderEpoch& epoch, std::uint64_t entries, std::uint32_t run_max);

  enum class Taken : std::uint8_t {
    all,
    gap,      // entries before these are lacking
    other,    // the logs part before these
    decided,  // they part from what is decided, as no later log does
    fork,     // two contents at one place of one epoch: somebody has lied
    broken    // no log can go on like this
  };
  [[nodiscard]] Taken take(std::uint64_t after, std::uint64_t chain, std::span<const Entry> entries);
  // False: our own log has that entry, or more than it.
  bool install(const LogState& state);
  // Payload of what is decided up to here, and is lacking, will not come.
  void give_up(std::uint64_t lsn);
  void append(const Entry& entry);  // follows (checked)
  void cut(std::uint64_t from);     // this entry and all behind it; none is decided (checked)

  // Decided up to here. Returns whether that is news.
  bool commit(std::uint64_t upto);
  // Whether an event without an entry still has its payload here.
  [[nodiscard]] bool has_pending_payload() const;
  // Payload up to `upto` has been let go here.
  void let_go(const StreamKey& stream, Seq upto);
  [[nodiscard]] bool gone(std::uint64_t lsn) const;  // this entry, or its payload
  // Lets go what is decided and further back than `entries`.
  void trim(std::uint64_t entries);

  // Whether the payload of this stream may be admitted. hold() has spare room for what was admitted before.
  [[nodiscard]] bool has_room_for(const StreamKey& stream) const {
    return streams_.size() < streams_max_ || streams_.contains(stream) || is_over(stream);
  }
  // Half of the room for streams is used.
  [[nodiscard]] bool crowded() const { return streams_.size() >= streams_max_ / 2; }
  // Forgets the streams that are `finished` and are named by no entry that the log still has.
  // Voters do this independently: a voter that has forgotten a stream accepts any entry for it.
  void retire(const std::function<bool(const StreamKey&)>& finished);
  // True if the stream is unknown, but may have had numbers before this voter or another one retired it.
  [[nodiscard]] bool may_be_retired(const StreamKey& stream) const {
    return horizon_ > Incarnation{} && stream.incarnation <= horizon_ && !streams_.contains(stream);
  }
  // True if the stream gets no numbers, because release 0.4.0 has forgotten which of its events have one.
  [[nodiscard]] bool is_over(const StreamKey& stream) const;
  // A voter of release 0.4.0 rejects the entries of a stream once `starts_max` later streams of its publisher
  // have numbers. While the limit is set, such a stream waits.
  void limit_starts(bool is_limited);
  [[nodiscard]] bool limits_starts() const { return limits_starts_; }
  [[nodiscard]] bool may_number(const StreamKey& stream) const;

  [[nodiscard]] std::uint64_t base() const { return base_.lsn; }  // the last entry that was let go
  [[nodiscard]] std::uint64_t committed() const { return commit_; }
  [[nodiscard]] std::uint64_t whole() const { return whole_; }
  [[nodiscard]] std::uint64_t tail() const { return base_.lsn + slots_.size(); }
  [[nodiscard]] LogPosition position() const { return {epoch_at(whole_), whole_}; }
  // Whether a log that goes as far is the same one up to there, as far as this one remembers.
  [[nodiscard]] bool has(const LogPosition& at) const {
    return at.lsn >= base() && at.lsn <= tail() && epoch_at(at.lsn) == at.epoch;
  }
  [[nodiscard]] OrderEpoch epoch() const { return epoch_at(tail()); }
  [[nodiscard]] OrderEpoch epoch_at(std::uint64_t lsn) const;  // from base to tail
  [[nodiscard]] std::uint64_t chain_at(std::uint64_t lsn) const;
  [[nodiscard]] Entry entry(std::uint64_t lsn) const;  // behind base, up to tail
  // Of the first event that this entry, or one behind it, has or will have.
  [[nodiscard]] std::uint64_t number_at(std::uint64_t lsn) const {
    return lsn > tail() ? next_number_ : slot(lsn).number;
  }
  [[nodiscard]] LogState state(std::uint64_t lsn) const;  // from base to what is decided

  // The first entry that is new, gone or another one since the last saved().
  static constexpr std::uint64_t unchanged = ~std::uint64_t{};
  [[nodiscard]] std::uint64_t changed() const { return changed_; }
  void saved() { changed_ = unchanged; }

  // Whose word counts: the decided seats, and those that wait to be. Both must agree while there are two. Of
  // the log up to `upto`; none: it has not been founded.
  struct Seated {
    std::uint64_t lsn = 0;
    Seats seats;
    bool founds = false;
  };
  [[nodiscard]] std::span<const Seated> seats(std::uint64_t upto) const;
  // Rises with every change of what there is to be seen there, but for what is decided.
  [[nodiscard]] std::uint64_t seatings() const { return seatings_; }
  [[nodiscard]] std::size_t streams() const { return streams_.size(); }
  [[nodiscard]] Seq numbered(const StreamKey& stream) const;  // its last event in the log; 0: none
  // The last event of the stream whose number is decided, as far as the log remembers; 0: none.
  [[nodiscard]] Seq decided(const StreamKey& stream) const;

  void check_invariants() const;

 private:
  struct Stream {
    Seq begin{1};                // the first that there is here
    Seq held;                    // payload
    Seq numbered;                // in the log; 0: none
    Seq gone{};                  // payload that has been let go again
    std::uint64_t named_at = 0;  // no later entry names it
    bool queued = false;
    bool barred = false;                        // may_number() is false
    std::vector<wire::Condition> conditions{};  // of events that are not in the log
    [[nodiscard]] bool known() const { return numbered != Seq{}; }
    // The next events are a group, whose payload is not all here.
    [[nodiscard]] bool awaits_group() const;
    void reach(Seq last);  // in the log
  };
  using Named = std::pair<const StreamKey, Stream>;  // a node of the map: it stays where it is
  struct Slot {
    OrderEpoch epoch;
    EntryKind kind{};
    std::uint32_t count = 0;
    Named* stream = nullptr;
    Seq first, before;  // before: the stream's last number when this came
    std::uint64_t number = 0, chain = 0, only_as = 0;
    wire::EventGroup group{};
    bool refused = false;
    [[nodiscard]] Seq last() const { return Seq{first.raw() + count - 1}; }
    [[nodiscard]] std::uint32_t numbers() const { return refused ? 0 : count; }
  };
  [[nodiscard]] const Slot& slot(std::uint64_t lsn) const;
  [[nodiscard]] bool follows(const Entry& entry) const;
  [[nodiscard]] static bool waits(const Stream& s) {
    return !s.barred && s.held >= s.begin && s.held > s.numbered && !s.awaits_group();
  }
  template <class F>
  void change(Named& stream, F&& f);  // keeps pending_ and queue_ true
  void advance();
  [[nodiscard]] Named& oldest_waiting(Named& stream);
  void erase_streams(const std::function<bool(const Named&)>& unwanted);
  void look_again(const PeerId& publisher);

  const std::size_t streams_max_, starts_max_, capacity_;
  std::map<StreamKey, Stream> streams_;
  std::map<PeerId, Incarnation> floors_;
  std::size_t pending_ = 0;  // streams with events that have no number
  Ring<Named*> queue_;       // at least those, each once
  Ring<Slot> slots_;
  ProducerTable producers_;
  ConditionResolver resolver_;
  Incarnation horizon_;
  LogState base_;  // without its streams and producers
  std::vector<Seated> seats_;
  std::uint64_t seatings_ = 0;
  std::uint64_t commit_ = 0, whole_ = 0;
  std::uint64_t next_number_ = 1;
  std::uint64_t changed_ = unchanged;
  bool limits_starts_ = false;
};

// The chain behind an entry.
[[nodiscard]] std::uint64_t chained(std::uint64_t chain, const Entry& entry);

}  // namespace boato
