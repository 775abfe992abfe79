// SPDX-License-Identifier: Apache-2.0
// Messages between the replicas of a topic and those who read its past. Each comment states the receiver's
// duty. `spans`: overlay/past/spans.hpp. `reader` is the asker's own number for its question; answers repeat
// it. All answers go in the flow repair, so that they keep their order.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <cstdint>
#include <string_view>
#include <tuple>

namespace boato::wire {

// A peer that becomes a replica and takes over what the present ones hold asks as this reader: it is told
// what is held without a hole, which is all that was ever acknowledged, and the cursors before.
inline constexpr std::uint32_t heir_reader = 0xffff'ffff;
// A replica that catches up numbers its requests from here. It also gets the last values below a floor.
inline constexpr std::uint32_t catch_up_reader_first = 0xffff'0000, catch_up_readers = 0x8000;
[[nodiscard]] constexpr bool is_catch_up_reader(std::uint32_t reader) {
  return reader - catch_up_reader_first < catch_up_readers;
}

// A replica marks the reads for its own use with these numbers, so it serves no request that has one.
[[nodiscard]] constexpr bool is_reserved_reader(std::uint32_t reader) {
  return reader == 0 || (reader >= catch_up_reader_first + catch_up_readers && reader != heir_reader);
}

// Receiver: a replica answers with PAST_TELL, where each stream begins for this reader (`what`, `value`:
// effects/past.hpp). Of `last`, it gives the last value of each key behind `after`, too. In an order channel,
// `beginning` with a value lets it skip the announcements of lower sequence numbers. With `beginning`,
// `after` may have stream tags (past/tag_list.hpp). The answer then need not name any other stream.
struct PastAsk {
  static constexpr Kind kind = Kind::past_ask;
  TopicTag topic;
  std::uint32_t reader = 0;
  std::uint8_t what = 0;
  std::uint64_t value = 0;
  std::string_view after;
  static constexpr auto fields =
      Fields<&PastAsk::topic, &PastAsk::reader, &PastAsk::what, &PastAsk::value, &PastAsk::after>{};
};

// Spans: of each stream that the sender keeps, from behind which number on the reader wants it, and up to
// which the sender has it. `place`: where the reader may begin in the order of arrival; 0: nowhere. `more`
// announces a further part.
struct PastTell {
  static constexpr Kind kind = Kind::past_tell;
  TopicTag topic;
  std::uint32_t reader = 0;
  std::uint64_t place = 0;
  bool more = false;
  Bytes spans;
  std::uint64_t configuration = 0;  // of the topic's replicas, that the sender follows; 0: it lost its disk
  bool whole = false;               // and it has all that the former ones had acknowledged
  static constexpr auto fields =
      Fields<&PastTell::topic, &PastTell::reader, &PastTell::place, &PastTell::more, &PastTell::spans,
             &PastTell::configuration, &PastTell::whole>{};
};

// A PastTell of an order channel with an appended field, which earlier releases skip. The sender's log has
// sequence numbers up to `log_end` that may be committed, and whose announcements the spans may lack.
struct OpenPastTell : PastTell {
  std::uint64_t log_end = 0;
  static constexpr auto fields =
      Fields<&PastTell::topic, &PastTell::reader, &PastTell::place, &PastTell::more, &PastTell::spans,
             &PastTell::configuration, &PastTell::whole, &OpenPastTell::log_end>{};
};

// Receiver: a replica answers with PAST_GIVE: the spans that are asked for, one after another; or, if `place`
// is not 0, what stands from there on in its order of arrival. `where`: a predicate; batches of which it
// takes nothing need not be sent, their numbers are. Empty: all are wanted.
struct PastRead {
  static constexpr Kind kind = Kind::past_read;
  TopicTag topic;
  std::uint32_t reader = 0;
  std::uint64_t place = 0;
  Bytes spans;
  std::string_view where;
  static constexpr auto fields =
      Fields<&PastRead::topic, &PastRead::reader, &PastRead::place, &PastRead::spans, &PastRead::where>{};
};

// A PastRead with an appended field, which earlier releases skip. Receiver: continue the answer with further
// pages until it has about `window` bytes.
struct LongPastRead : PastRead {
  std::uint64_t window = 0;
  static constexpr auto fields = Fields<&PastRead::topic, &PastRead::reader, &PastRead::place,
                                        &PastRead::spans, &PastRead::where, &LongPastRead::window>{};
};

enum PastFlags : std::uint8_t {
  past_last = 1,  // the answer ends here
  past_more = 2,  // with it: there is more of what was asked for
  // The body holds the last value of a key: event `place` of the batch. Spans name destroyed last values.
  past_value = 4,
  past_passed = 8,  // the spans are kept, and the reader's predicate takes nothing of them
  // With past_last: the replica stores none of the requested events, and their publishers are gone.
  // Without it: the spans lie before the start of this replica in memory, and another one may have them.
  past_absent = 16,
  past_floor = 32,    // Retention has removed all events up to the ends of the spans.
  past_damaged = 64,  // With past_last: the replica still tries to repair some of the requested events.
};
// Body: one batch, or none. Spans: numbers that come before it and are not kept any more, since their time is
// over. With past_last, `place` is where to go on in the order of arrival. Receiver: check the signature.
// If a catch-up has asked for spans, that `place` is the number of batches in the answer.
// Without flags and spans, the body for a peer with flag_joins may have several batches.
struct PastGive {
  static constexpr Kind kind = Kind::past_give;
  TopicTag topic;
  std::uint32_t reader = 0;
  std::uint8_t flags = 0;
  std::uint64_t place = 0;
  Bytes spans;
  bool is_verified = false;  // Not sent: this peer has checked the batch through its chain.
  static constexpr auto fields =
      Fields<&PastGive::topic, &PastGive::reader, &PastGive::flags, &PastGive::place, &PastGive::spans>{};
};

// Receiver: a replica with flag_joins answers with INDEX_PAGE, from about `bytes` of its index by number.
struct IndexRead {
  static constexpr Kind kind = Kind::index_read;
  TopicTag channel;
  std::uint32_t reader = 0;
  std::uint64_t generation = 0, number = 0, bytes = 0;
  static constexpr auto fields = Fields<&IndexRead::channel, &IndexRead::reader, &IndexRead::generation,
                                        &IndexRead::number, &IndexRead::bytes>{};
};

// Body: merged runs (order/merged_runs.hpp) without a hole. If they begin after the requested `number`, the
// numbers in between have expired. An empty body proves nothing.
struct IndexPage {
  static constexpr Kind kind = Kind::index_page;
  TopicTag channel;
  std::uint32_t reader = 0;
  std::uint64_t number = 0;
  static constexpr auto fields = Fields<&IndexPage::channel, &IndexPage::reader, &IndexPage::number>{};
};

// A cursor is kept by each replica as (attach, owner) and positions. What comes with a higher (attach, owner)
// takes it over, with an equal one is joined, with a lower one is refused: positions only grow.
enum class CursorVerb : std::uint8_t {
  look = 0,  // answer with all of it
  save = 1,  // keep the positions (`upto` of each span), and answer once that is on disk
  drop = 2,  // forget it, and answer
  full = 3,  // only in an answer to a save: there is no room for another cursor; `version` is the limit
};
// `version`: of the last part of a save, which is answered; 0 in the parts before it. `begun`: the cursor has
// positions; else it is only taken over.
struct CursorAsk {
  static constexpr Kind kind = Kind::cursor_ask;
  TopicTag topic;
  std::uint32_t reader = 0;
  std::string_view name;
  CursorVerb verb{};
  std::uint64_t attach = 0;
  std::uint64_t version = 0;
  bool begun = false;
  Bytes spans;
  static constexpr auto fields =
      Fields<&CursorAsk::topic, &CursorAsk::reader, &CursorAsk::name, &CursorAsk::verb, &CursorAsk::attach,
             &CursorAsk::version, &CursorAsk::begun, &CursorAsk::spans>{};
};

// Receiver: whoever has the cursor with a lower (attach, owner) hands out nothing until it knows whether a
// quorum says so: then it is fenced. After a look `begun` tells whether it has positions, which come in
// parts; after a save `version` is on disk.
struct CursorTell {
  static constexpr Kind kind = Kind::cursor_tell;
  TopicTag topic;
  std::uint32_t reader = 0;
  std::string_view name;
  CursorVerb verb{};
  std::uint64_t attach = 0;
  PeerId owner;
  std::uint64_t version = 0;
  bool begun = false;
  bool more = false;
  Bytes spans;
  static constexpr auto fields =
      Fields<&CursorTell::topic, &CursorTell::reader, &CursorTell::name, &CursorTell::verb,
             &CursorTell::attach, &CursorTell::owner, &CursorTell::version, &CursorTell::begun,
             &CursorTell::more, &CursorTell::spans>{};
};

// The sender is a replica of a topic with checkpoints. The event with the number `checkpoint` is committed,
// and the events below `keep_from` are released. It precedes each answer to a reader. Receiver: readers stop
// waiting for those events, and a replica deletes them.
struct Trimmed {
  static constexpr Kind kind = Kind::trimmed;
  TopicTag topic;
  std::uint64_t generation = 0, checkpoint = 0, keep_from = 0;
  static constexpr auto fields =
      Fields<&Trimmed::topic, &Trimmed::generation, &Trimmed::checkpoint, &Trimmed::keep_from>{};
};

// `streams` as HAVE, without runs: the sender, a replica, has let go of everything up to each number, as the
// contract says. Receiver: what it lacks up to there has expired; it asks nobody for it any more.
// Where there are no replicas a publisher says so of its own stream. Receiver: ask a few others, then give
// up.
struct Expired {
  static constexpr Kind kind = Kind::expired;
  TopicTag topic;
  Bytes streams;
  static constexpr auto fields = Fields<&Expired::topic, &Expired::streams>{};
};

}  // namespace boato::wire
