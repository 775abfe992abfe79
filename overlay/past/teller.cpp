// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/teller.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/interest/limits.hpp"
#include "overlay/parse/hex.hpp"
#include "overlay/past/page_key.hpp"
#include "overlay/past/read_window.hpp"
#include "overlay/past/sieve.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/stream/divider.hpp"
#include "overlay/wire/batch.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace boato {
namespace {

constexpr std::size_t left_out_max = 128;                         // spans of one message
constexpr std::size_t page_charge_least = std::size_t{64} << 10;  // also if its events were filtered
constexpr Duration page_poll_every = std::chrono::milliseconds{1};
// The pages of many readers would overflow their link's queue, so further requests wait for their turn.
constexpr std::ptrdiff_t link_reads_max = 4;
constexpr std::size_t waiting_pages_max = 4096;

template <class Reads>
bool is_link_busy(const Reads& reads, LinkId link) {
  return link != LinkId{} && std::ranges::count(reads, link, [](const auto& read) {
                               return std::get<LinkId>(read);
                             }) >= link_reads_max;
}

}  // namespace

// One question of each kind per reader at a time; what is refused is asked again.
namespace {

// A hole below the frontier was lost with an earlier log (Holder::give_up). Its events may have numbers all
// the same, and a reader would wait a minute for each run of them.
void add_given_up(StreamSpan span, Seq frontier, ReadAnswer& answer) {
  span.upto = std::min(span.upto, frontier);
  const auto first = std::ranges::find_if(answer.batches, [&](const EventRef& bytes) {
    const auto batch = wire::parse_batch(bytes.bytes(), wire::payload_bytes_limit);
    return batch && batch->publisher == span.publisher && batch->incarnation == span.incarnation &&
           batch->last() > span.from;
  });
  if (first != answer.batches.end())
    span.upto = std::min(span.upto, Seq{wire::first_of(first->bytes()).raw() - 1});
  else if (answer.more)
    return;
  if (span.from < span.upto) answer.expired.push_back({0, span});
}

}  // namespace

void PastTeller::read(ReadWish wish, const KeptStreams& kept, Effects& fx) {
  if (context_.read_memory) {
    ReadAnswer answer = context_.read_memory(wish);
    for (const StreamSpan& span : wish.seeks_number() ? std::span<const StreamSpan>{} : wish.ranges) {
      const KeptStream* stream = kept.find(
          wire::stream_tag(*context_.self.crypto, context_.topic, span.publisher, span.incarnation));
      if (stream) add_given_up(span, stream->stored.frontier(), answer);
    }
    return on_read(wish, answer, kept, fx);
  }
  // A reader asks for events as soon as any replica has told it where to start. This replica may still be
  // searching for that start, so the two kinds of request do not exclude each other.
  const std::tuple reader{wish.to, wish.reader, wish.start.kind};
  if (reading_.size() >= context_.config.reads_max || std::ranges::find(reading_, reader) != reading_.end()) {
    fx.count(Counter::pulls_put_off);
    return;
  }
  reading_.push_back(reader);
  fx.read(std::move(wish));
}

PastTeller::Turn PastTeller::withdraw(const ReadWish& wish) {
  const auto turn = std::ranges::find_if(next_pages_, [&](const NextPage& page) {
    return page.wish.to == wish.to && page.wish.reader == wish.reader &&
           page.wish.start.kind == wish.start.kind;
  });
  return turn == next_pages_.end() ? turn : next_pages_.erase(turn);
}

void PastTeller::read_in_turn(const LinkInfo& from, ReadWish wish, Turn turn, const KeptStreams& kept,
                              Effects& fx) {
  if (from.id != LinkId{}) wish.page_bytes = context_.config.page_bytes_max;
  const bool waits = from.repair_backlog > context_.config.page_backlog_max ||
                     is_link_busy(reading_, from.id) ||
                     std::ranges::count(next_pages_, from.id,
                                        [](const NextPage& page) { return page.wish.to; }) >= link_reads_max;
  if (!waits || next_pages_.size() >= waiting_pages_max) return read(std::move(wish), kept, fx);
  next_pages_.insert(turn, {std::move(wish)});
  due_ = Time{};
}

void PastTeller::on(const LinkInfo& from, const wire::PastAsk& ask, const KeptStreams& kept, Effects& fx) {
  PastStart start{static_cast<PastKind>(ask.what), ask.value, std::string{ask.after}};
  // Without a valid key, the kind stays unknown and the request is dropped.
  if (auto key = ask.what == last_after_binary_key ? from_hex(ask.after) : std::nullopt)
    start = {PastKind::last, 0, std::move(*key)};
  const ReaderId reader{ask.reader};
  ReadWish wish{from.id, context_.tag, context_.topic, reader, {}, 0, start};
  if (wish.seeks_number() && start.value > 1)
    for (const KeptStream& s : kept.all())
      if (s.floor < s.stored.frontier())
        wish.ranges.push_back({s.key.publisher, s.key.incarnation, s.floor, s.stored.frontier()});
  if (!wish.ranges.empty()) return read(std::move(wish), kept, fx);
  switch (start.kind) {
    case PastKind::now:
    case PastKind::number: return tell(from.id, reader, start, 0, {}, kept, fx);
    case PastKind::beginning: return tell(from.id, reader, start, 1, {}, kept, fx);
    case PastKind::events:
    case PastKind::time: return read(std::move(wish), kept, fx);
    case PastKind::last: {
      const auto turn = withdraw(wish);
      return read_in_turn(from, std::move(wish), turn, kept, fx);
    }
  }
  fx.drop(DropReason::unknown_kind, context_.tag, from.peer);  // of a later version
}

void PastTeller::tell(LinkId to, ReaderId reader, const PastStart& start, std::uint64_t place,
                      std::span<const StreamSpan> starts, const KeptStreams& kept, Effects& fx) {
  const std::uint64_t configuration = context_.lost ? 0 : context_.configuration;
  const bool is_whole = context_.whole == context_.configuration;
  const std::uint64_t log_end =
      context_.log_end && reader.raw() != wire::heir_reader ? context_.log_end() : 0;
  lister_.tell(to, {{context_.tag, reader.raw(), place, false, {}, configuration, is_whole}, log_end}, start,
               starts, kept, fx);
}

bool PastTeller::on(const LinkInfo& from, const wire::PastRead& read, const KeptStreams& kept, Effects& fx,
                    std::uint64_t window) {
  if (read.where.size() > predicate_bytes_max) return false;
  ReadWish wish{from.id,    context_.tag, context_.topic,         ReaderId{read.reader}, {},
                read.place, {},           std::string{read.where}};
  wish.window = std::min(window, read_window_max);
  wish.below_floor = wire::is_catch_up_reader(read.reader) && !context_.read_memory;
  const auto turn = withdraw(wish);
  if (read.place > 0) {
    read_in_turn(from, std::move(wish), turn, kept, fx);
    return true;
  }
  std::vector<StreamSpan> spans, expired, before_start;
  if (!read_spans(read.spans, spans)) return false;
  const auto is_final = [&](const StreamSpan& span) {
    return context_.expects && !context_.expects({span.publisher, span.incarnation});
  };
  const unsigned absent = std::ranges::all_of(spans, is_final) ? unsigned{wire::past_absent} : 0;
  bool has_rest = false;
  for (StreamSpan span : spans) {
    const KeptStream* stream =
        kept.find(wire::stream_tag(*context_.self.crypto, context_.topic, span.publisher, span.incarnation));
    if (!stream || span.from >= span.upto) continue;
    if (context_.read_memory && span.from < stream->floor && stream->floor < stream->begins &&
        !wire::is_catch_up_reader(read.reader)) {
      before_start.push_back({span.publisher, span.incarnation, span.from, stream->floor});
      // The reader may get the first events elsewhere, so it asks again for the rest of this stream.
      has_rest = has_rest || (stream->floor < span.upto &&
                              kept.any_stored(stream->tag, {next(stream->floor), span.upto}));
      continue;
    }
    if (span.from < stream->floor && !BOATO_MUTANT(409)) {  // 409: does not say what it has let go
      const Seq upto = std::min(span.upto, stream->floor);
      expired.push_back({span.publisher, span.incarnation, span.from, upto});
      if (wish.below_floor) {
        wish.ranges.push_back(span);
        continue;
      }
      span.from = upto;
    }
    if (span.from < span.upto && kept.any_stored(stream->tag, {next(span.from), span.upto}))
      wish.ranges.push_back(span);
  }
  if (wish.below_floor && !expired.empty())
    give(wish, wire::past_floor, 0, std::exchange(expired, {}), {}, fx);
  // What has expired is said at once: the reader goes on, and asks for the rest.
  if (!before_start.empty()) give(wish, wire::past_absent, 0, before_start, {}, fx);
  if (wish.ranges.empty() || !expired.empty())
    give(wish, wire::past_last | (wish.ranges.empty() && !has_rest ? absent : unsigned{wire::past_more}), 0,
         expired, {}, fx);
  else
    read_in_turn(from, std::move(wish), turn, kept, fx);
  return true;
}

void PastTeller::give(const ReadWish& wish, unsigned flags, std::uint64_t place,
                      std::span<const StreamSpan> left_out, const EventRef& batch, Effects& fx) const {
  std::array<std::byte, spans_part_bytes> room;
  SpanWriter writer{room};
  for (const StreamSpan& span : left_out)
    if (!writer.add(span)) break;  // it is asked for again
  fx.send(wish.to, Flow::repair,
          wire::PastGive{context_.tag, wish.reader.raw(), static_cast<std::uint8_t>(flags), place,
                         writer.written()},
          batch);
}

void PastTeller::on_read(const ReadWish& wish, const ReadAnswer& answer, const KeptStreams& kept,
                         Effects& fx) {
  std::erase(reading_, std::tuple{wish.to, wish.reader, wish.start.kind});
  const PastKind kind = wish.start.kind;
  const bool is_damaged = std::ranges::any_of(answer.damaged, [&](const StreamSpan& span) {
    const KeptStream* stream =
        kept.find(wire::stream_tag(*context_.self.crypto, context_.topic, span.publisher, span.incarnation));
    return !stream || stream->destroyed_from(next(span.from)) < span.upto;
  });
  // The reader asks another replica. It notices omitted events itself, but no omitted value or wrong start.
  const auto awaits_repair = [](const KeptStream& stream) { return stream.awaits_repair(); };
  if (kind == PastKind::last && std::ranges::any_of(kept.all(), awaits_repair)) return;
  if (answer.failed ||
      (is_damaged && (kind == PastKind::last || kind == PastKind::events || wish.seeks_number())))
    return;
  if (kind == PastKind::events || kind == PastKind::time || wish.seeks_number())
    return tell(wish.to, wish.reader, wish.start, answer.place, answer.starts, kept, fx);
  const unsigned end = wire::past_last | (answer.more ? unsigned{wire::past_more} : 0U) |
                       (is_damaged ? unsigned{wire::past_damaged} : 0U);
  if (kind == PastKind::last) {
    for (std::size_t i = 0; i < answer.batches.size(); ++i)
      give(wish, wire::past_value, answer.values[i], {}, answer.batches[i], fx);
    return give(wish, end | wire::past_value, 0, answer.damaged, {}, fx);
  }
  // Numbers that come before the next batch and are not sent: all have expired, or all are not wanted.
  std::vector<StreamSpan> left_out;
  unsigned why = 0;
  const auto leave_out = [&](const StreamSpan& span, unsigned reason) {
    const auto joins = std::ranges::find_if(left_out, [&](const StreamSpan& s) {
      return s.publisher == span.publisher && s.incarnation == span.incarnation && s.upto == span.from;
    });
    if (why == reason && joins != left_out.end()) {
      joins->upto = span.upto;
      return;
    }
    if (!left_out.empty() && (why != reason || left_out.size() >= left_out_max)) {
      give(wish, why, 0, left_out, {}, fx);
      left_out.clear();
    }
    why = reason;
    left_out.push_back(span);
  };
  std::size_t sent = 0;
  ReadWish rest = wish;
  const auto send = [&](const EventRef& batch) {
    give(wish, why, 0, left_out, batch, fx);
    left_out.clear();
    sent += batch.size();
    ++rest.batches_sent;
  };
  Divider divider;
  Sieve sieve{wish.where, context_.name};
  auto gone = answer.expired.begin();
  for (std::size_t i = 0; i <= answer.batches.size(); ++i) {
    for (; gone != answer.expired.end() && gone->before <= i; ++gone) leave_out(gone->span, 0);
    if (i == answer.batches.size()) break;
    const EventRef& bytes = answer.batches[i];
    const auto wanted = sieve.wanted(bytes);
    if (!wanted || (!wanted->empty() && !context_.slabs)) {
      send(bytes);
      continue;
    }
    const wire::BatchView batch = wire::view_of(bytes.bytes());
    Seq done{batch.first.raw() - 1};
    const auto pass_upto = [&](Seq last) {
      if (done < last) leave_out({batch.publisher, batch.incarnation, done, last}, wire::past_passed);
    };
    if (!wanted->empty()) divider.begin(*context_.self.crypto, batch);
    for (const SeqRange& run : *wanted) {
      pass_upto(Seq{run.first.raw() - 1});
      send(divider.cut(*context_.slabs, run));
      done = run.last;
    }
    pass_upto(batch.last());
  }
  const bool is_counted = wish.place == 0 && wire::is_catch_up_reader(wish.reader.raw());
  const std::uint64_t place = is_counted ? rest.batches_sent : answer.place;
  if (!plan_next_page(std::move(rest), answer, sent))
    give(wish, end | why, place, left_out, {}, fx);
  else if (!left_out.empty())
    give(wish, why, 0, left_out, {}, fx);
  fx.count(Counter::pulls_answered);
}

bool PastTeller::plan_next_page(ReadWish wish, const ReadAnswer& answer, std::size_t sent) {
  const std::size_t used = std::max(sent, page_charge_least);
  if (!answer.more || answer.batches.empty() || wish.window <= used ||
      next_pages_.size() >= context_.config.reads_max)
    return false;
  wish.window -= used;
  if (wish.place > 0) {
    wish.place = answer.place;
  } else {
    const wire::BatchView last = wire::view_of(answer.batches.back().bytes());
    auto span = std::ranges::find_if(wish.ranges, [&](const StreamSpan& s) {
      return s.publisher == last.publisher && s.incarnation == last.incarnation && s.upto >= last.first;
    });
    if (span == wish.ranges.end()) return false;
    span->from = std::max(span->from, last.last());
    wish.ranges.erase(wish.ranges.begin(), span->from < span->upto ? span : span + 1);
    if (wish.ranges.empty()) return false;
  }
  next_pages_.push_back({std::move(wish)});
  due_ = Time{};
  return true;
}

void PastTeller::on_deadline(Time now, const LinkTable& links, const KeptStreams& kept, Effects& fx) {
  lister_.on_deadline(now, links, fx);
  std::map<LinkId, std::ptrdiff_t> started;  // A read from memory ends at once, so `reading_` never shows it.
  for (NextPage& page : std::exchange(next_pages_, {})) {
    const LinkInfo* link = links.find(page.wish.to);
    if (!link) continue;
    if (std::exchange(page.is_flushed, true) && link->repair_backlog <= context_.config.page_backlog_max &&
        !is_link_busy(reading_, link->id) && ++started[link->id] <= link_reads_max)
      read(std::move(page.wish), kept, fx);
    else
      next_pages_.push_back(std::move(page));
  }
  due_ = next_pages_.empty() ? never : now + page_poll_every;
}

}  // namespace boato
