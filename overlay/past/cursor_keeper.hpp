// SPDX-License-Identifier: Apache-2.0
// A replica's side of durable subscriptions: the cursors of one topic, as (attach, owner) and positions. No
// consensus: whoever comes with a higher (attach, owner) takes a cursor over, an equal one is joined, a lower
// one is refused; positions only grow. Since an owner needs a quorum for each save and reads a quorum when it
// begins, what was saved is found again. Rule: a save is answered when the store has it. In a topic with a
// total order the position is one number, which stands in the place of a stream without a publisher.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/cursor_view.hpp"
#include "overlay/replica/journal.hpp"
#include "overlay/stream/kept_streams.hpp"
#include "overlay/wire/past_messages.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boato {

// Who has a cursor: of two, the greater.
struct CursorOwner {
  std::uint64_t attach = 0;
  PeerId peer;
  auto operator<=>(const CursorOwner&) const = default;
};

class CursorKeeper {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    const LinkTable& links;
    TopicTag tag;
    TopicId topic;
    bool holds = false;  // the contract keeps for cursors what they have not passed
  };
  CursorKeeper(const Context& context, LogSlot log) : context_{context}, log_{log} {
    if (context_.holds) hold_at_ = Time{};  // the store waits for it
  }

  void recover(Time now, const DurableCursor& stored);
  // False: malformed.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::CursorAsk& ask, Journal& journal,
                        Effects& fx);
  // To a peer that becomes a replica: all of them. And there:
  void tell_heir(const LinkInfo& heir, Effects& fx) const;
  [[nodiscard]] bool inherit(Time now, const wire::CursorTell& tell, Journal& journal);
  // The store has a save, or refused it.
  void on_saved(const Journal::Saved& saved, bool kept, Effects& fx) const;
  // `number`: the highest that was given, in a total order.
  [[nodiscard]] std::vector<CursorView> cursors(const KeptStreams& kept,
                                                std::optional<std::uint64_t> number = {}) const;
  // Calls f(name, positions) for each cursor that has begun, by name.
  template <class F>
  void each_position(const F& f) const {
    for (const Cursor& cursor : cursors_)
      if (cursor.begun) f(cursor.name, std::span<const StreamSpan>{cursor.taken});
  }
  // Marks cursors that nobody has used for long as dormant, and tells the store what the others need.
  [[nodiscard]] Time next_deadline() const { return std::min(forget_at_, hold_at_); }
  void on_deadline(Time now, Journal& journal);
  [[nodiscard]] std::size_t size() const { return cursors_.size(); }

 private:
  struct Cursor {
    std::string name;
    CursorOwner owner;
    bool begun = false;             // it has positions; an empty topic has none either
    std::vector<StreamSpan> taken;  // by stream; `upto` counts
    Time used{};                    // its owner was heard of
    bool dormant = false;           // it holds no events back, and gives way when a new cursor needs room
  };
  [[nodiscard]] std::vector<Cursor>::iterator find(std::string_view name);
  void save(Time now, const LinkInfo& from, const wire::CursorAsk& ask, Journal& journal, Effects& fx);
  void drop(Time now, const LinkInfo& from, const wire::CursorAsk& ask, Journal& journal, Effects& fx);
  bool make_room(Journal& journal, Effects& fx);
  void take_over(Cursor& cursor, const CursorOwner& owner, Effects& fx) const;
  void changed(Time now);  // some cursor has come, gone or moved on
  void merge(Cursor& cursor, std::span<const StreamSpan> spans) const;
  [[nodiscard]] StreamSpan print_of(std::string_view name) const;
  [[nodiscard]] bool was_evicted(std::string_view name) const;
  void keep_evicted(Journal& journal);
  void keep(const Cursor& cursor, Journal& journal, Journal::Saved what) const;
  void tell_all(const LinkInfo& from, const wire::CursorAsk& ask, const Cursor* cursor, Effects& fx) const;
  void fence(LinkId link, std::uint32_t reader, const Cursor& cursor, Effects& fx) const;
  [[nodiscard]] static std::uint64_t behind(const Cursor& cursor, const KeptStreams& kept);

  const Context context_;
  const LogSlot log_;
  std::vector<Cursor> cursors_;  // by name
  // Its positions are the hashes of the names that were deleted for room. Such a cursor starts at the
  // beginning.
  Cursor evicted_;
  std::vector<StreamSpan> spans_;
  Time forget_at_ = never, hold_at_ = never;
};

}  // namespace boato
