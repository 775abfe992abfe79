// SPDX-License-Identifier: Apache-2.0
// A durable subscription's side of its cursor, which the replicas keep (cursor_keeper.hpp):
//   look at a quorum -> take it over at a quorum, under a higher number -> save what was taken, now and then
//                                                                      -> or have it forgotten
// Until it is taken over nothing is handed out; once a quorum has it as somebody else's, nothing more. If
// only some replica does, the other one may be on its way or have died there: nothing is handed out until
// that is known, and what nobody has after a while is taken over again. What was taken since the last save
// comes again to the next owner: at least once.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/cursor_keeper.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace boato {

class Attachment {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    const LinkTable& links;
    const wire::ReplicaSet& set;
    TopicTag tag;
  };
  Attachment(const Context& context, ReaderId reader, std::string name, Rng rng)
      : context_{context}, reader_{reader}, name_{std::move(name)}, rng_{rng} {}

  void start(Time now) { due_ = now; }
  // A quorum has it as ours.
  [[nodiscard]] bool attached() const { return state_ == State::attached; }
  [[nodiscard]] bool fenced() const { return state_ == State::fenced; }
  [[nodiscard]] const PeerId& owner() const { return owner_.peer; }     // fenced: by whom
  [[nodiscard]] bool doubts() const { return doubts_since_ != never; }  // that it is ours
  // It has positions; else the subscription says where it begins, by take() and begin().
  [[nodiscard]] bool begun() const { return begun_; }
  void begin(Time now, std::span<const StreamSpan> starts);
  // The cursor is new, and no quorum has its start yet. A successor would choose a later one.
  [[nodiscard]] bool stores_start() const { return start_version_ > 0 && !forgets_; }
  // The cursor is this reader's, and a successor would skip no event.
  [[nodiscard]] bool ready() const { return begun_ && !fenced() && !stores_start() && saved() > 0; }
  [[nodiscard]] std::vector<StreamSpan> taken() const;

  // Everything up to `upto` of these streams is taken.
  void take(Time now, std::span<const StreamSpan> spans);
  // Saves at once what was taken. Its number: a quorum keeps it when saved() has reached that.
  std::uint64_t save(Time now);
  [[nodiscard]] std::uint64_t saved() const;
  // Has the replicas forget it, every one of them: who still had it would bring it back. As save().
  std::uint64_t forget(Time now);
  [[nodiscard]] bool forgets() const { return forgets_; }
  [[nodiscard]] bool known() const { return known_; }  // some replica had it before we came
  [[nodiscard]] bool clean() const { return fenced() || !begun_ || (events_ == 0 && saved() >= version_); }

  [[nodiscard]] const std::string& name() const { return name_; }
  // False: malformed.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::CursorTell& tell);
  void on_link_up(Time now) { due_ = std::min(due_, now); }
  void on_link_down(Time now, const PeerId& peer);
  // The topic has other replicas now: they may have this cursor further on, and are told of ours.
  void ask_anew(Time now);
  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, Effects& fx);

  // True once, when so many replicas have no room for the cursor that no quorum can save it.
  [[nodiscard]] bool take_refusal() { return std::exchange(refused_, false); }

 private:
  // Doubting: as looking, but who had it before gives way to whoever has a quorum by now.
  enum class State : std::uint8_t { looking, taking, attached, doubting, fenced };
  struct Position {
    StreamSpan span;            // `upto` counts
    std::uint64_t version = 0;  // of the save that brought it
  };
  struct Voter {
    bool full = false;        // it has no room for this cursor
    bool told = false;        // looked at
    bool rival = false;       // has it as somebody else's
    std::uint64_t saved = 0;  // has on disk
    std::uint64_t asked = 0;  // was sent
    bool forgot = false;
    bool was_unlinked = false;  // Its notice of a successor may have been lost with the link.
    Time ask_at{};
    std::uint8_t unanswered = 0;
  };
  [[nodiscard]] std::optional<LinkId> link_to(const PeerId& voter) const;
  [[nodiscard]] bool idle(const Voter& voter) const {
    if (dropping()) return voter.forgot;
    if (state_ == State::doubting) return false;
    return state_ == State::looking ? voter.told : voter.saved >= version_ && !voter.was_unlinked;
  }
  [[nodiscard]] bool dropping() const { return forgets_ && state_ == State::attached; }
  void join(const StreamSpan& span, std::uint64_t version);
  void hear(Time now, Voter& voter, const CursorOwner& owner);
  [[nodiscard]] bool is_predecessor(const CursorOwner& owner) const;
  void take_over(Time now);
  void look_anew(Time now, State state);
  void ask(Time now, Effects& fx);
  void send(LinkId to, const Voter& voter, Effects& fx) const;

  const Context context_;
  const ReaderId reader_;
  const std::string name_;
  Rng rng_;
  State state_ = State::looking;
  CursorOwner owner_;      // we, from taking on; fenced: who has it
  CursorOwner rival_;      // the greatest that was heard of
  CursorOwner successor_;  // The greatest of those that are not predecessors.
  // The owners that the replicas named before this reader took the cursor.
  std::vector<CursorOwner> predecessors_;
  Time doubts_since_ = never;        // some replica has it as another one's
  std::vector<Position> positions_;  // by stream
  bool begun_ = false, known_ = false, forgets_ = false;
  bool refused_ = false;
  std::uint64_t version_ = 0;
  std::uint64_t start_version_ = 0;  // of the save with the start, until a quorum has it
  std::uint64_t events_ = 0;         // taken since the last save
  Time save_at_ = never;
  std::array<Voter, wire::voters_max> voters_{};
  std::vector<StreamSpan> spans_;
  Time due_ = never;
};

}  // namespace boato
