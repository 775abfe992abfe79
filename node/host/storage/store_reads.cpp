// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/store_reads.hpp"

#include "node/store/packed_row.hpp"
#include "overlay/order/run_search.hpp"
#include "overlay/past/read_window.hpp"

namespace boato {
namespace {

constexpr std::size_t pull_bytes_max = std::size_t{256} << 10;

// A page can end a packed row late, and those of a topic and its order channel must fit into one repair
// queue.
constexpr std::size_t stored_page_bytes = read_page_bytes - 2 * packed_bytes_max;
constexpr std::size_t page_batches_max = 2048;  // for history readers and catch-ups

StreamSpan span_of(const GoneRange& gone) {
  return {gone.publisher, gone.incarnation, Seq{gone.range.first.raw() - 1}, gone.range.last};
}

class StoreRead {
 public:
  StoreRead(LogReader& reader, const ReadWish& wish) : reader_{reader}, wish_{wish}, read_{wish, {}, {}} {
    limits_.bytes_max =
        std::min(wish.reader == ReaderId{} ? pull_bytes_max : stored_page_bytes, wish.page_bytes);
    if (wish.reader != ReaderId{} && wish.reader.raw() < wire::catch_up_reader_first + wire::catch_up_readers)
      limits_.rows_max = page_batches_max;
    if (wish.window > 0) limits_.bytes_max = std::min<std::size_t>(limits_.bytes_max, wish.window);
  }
  HostStore::Read run() {
    if (wish_.ended)
      ended();
    else if (wish_.index_generation > 0)
      numbers();
    else if (wish_.seeks_number())
      seek();
    else if (wish_.place > 0)
      arrived();
    else if (!wish_.ranges.empty())
      ranges();
    else if (wish_.start.kind == PastKind::last)
      values();
    else
      begin();
    return std::move(read_);
  }

 private:
  // Notes a failure. A topic or stream that the store lacks is none.
  template <class T>
  bool has(const LogReader::Answer<T>& answer) {
    read_.answer.failed |= !answer && answer.error() != Errc::no_such;
    if constexpr (requires { answer->faulty; })
      if (answer)
        for (const FaultyRange& bad : answer->faulty)
          read_.answer.damaged.push_back(
              {bad.publisher, bad.incarnation, Seq{bad.range.first.raw() - 1}, bad.range.last});
    return answer.has_value();
  }

  std::optional<Announcement> announcement(const PeerId& voter, Incarnation incarnation, Seq seq) {
    const auto slice = reader_.stream({wish_.id, voter, incarnation}, path_.log, seq, {.rows_max = 1});
    if (!has(slice) || slice->batches.empty()) return std::nullopt;
    return parse_announcement(slice->batches.front().bytes, slice->batches.front().at);
  }

  void seek() {
    read_.answer = seek_number(wish_, [&](const StreamSpan& stream, Seq seq) {
      return announcement(stream.publisher, stream.incarnation, seq);
    });
  }

  void numbers() {
    auto rows = reader_.numbers(path_, wish_.index_generation, wish_.start.value, wish_.window);
    if (!has(rows)) return;
    for (NumberTable::Row& row : *rows) {
      const auto retained = first_retained(row.announcements, row.floor, [&](Seq seq) {
        return announcement(row.numbers.announcer, row.incarnation, seq);
      });
      if (!retained) continue;
      row.numbers.retained_from = *retained;
      read_.answer.numbers.push_back(std::move(row.numbers));
    }
  }

  void arrived() {
    auto slice = reader_.arrived(path_, wish_.place, limits_);
    if (!has(slice)) {
      read_.answer.place = wish_.place;  // nothing to be had here: by streams, of the others
      return;
    }
    take(*slice, nullptr);
    read_.answer.place = slice->next;
    read_.answer.more = !slice->end;
  }

  void ranges() {
    std::size_t bytes = 0;
    for (const StreamSpan& span : wish_.ranges) {
      if (bytes >= limits_.bytes_max) {
        read_.answer.more = true;
        return;
      }
      SliceLimits left = limits_;
      left.bytes_max -= bytes;
      left.upto = span.upto;
      left.below_floor = wish_.below_floor;
      auto slice =
          reader_.stream({wish_.id, span.publisher, span.incarnation}, path_.log, next(span.from), left);
      if (!has(slice)) continue;
      for (const StoredBatch& batch : slice->batches) bytes += batch.bytes.size();
      take(*slice, &span);
      if (!slice->end && slice->next <= span.upto.raw()) {
        read_.answer.more = true;
        return;
      }
    }
  }

  // As far as it lies in the span.
  void take(Slice& slice, const StreamSpan* span) {
    const std::size_t before = read_.batches.size();
    for (const GoneRange& gone : slice.gone)
      if (!span || gone.range.first <= span->upto)
        read_.answer.expired.push_back({before + gone.before, span_of(gone)});
    for (StoredBatch& batch : slice.batches)
      if (!span || batch.first <= span->upto) read_.batches.push_back(std::move(batch.bytes));
  }

  void ended() {
    if (auto list = reader_.ended(path_, *wish_.ended); has(list)) read_.answer.ended = std::move(*list);
  }

  void values() {
    const auto& after = wish_.start.after;
    auto slice = reader_.last_values(path_, after.empty() ? std::nullopt : std::optional{after}, limits_);
    if (!has(slice)) return;
    for (LastValue& value : slice->values) {
      read_.answer.values.push_back(value.index);
      read_.batches.push_back(std::move(value.batch.bytes));
    }
    read_.answer.more = !slice->end;
  }

  void begin() {
    TailStart tail;
    if (wish_.start.kind == PastKind::events) {
      const auto found = reader_.place_of_last(path_, wish_.start.value);
      if (!has(found)) return;
      tail = *found;
    } else {
      const auto found = reader_.place_of_time(path_, wish_.start.value);
      if (!has(found)) return;
      tail.at = *found;
    }
    read_.answer.place = std::max<RowId>(tail.at, 1);
    const auto beginnings = reader_.beginnings(path_, tail.at);
    if (!has(beginnings)) return;
    for (const LogReader::Beginning& b : *beginnings)
      read_.answer.starts.push_back({b.publisher, b.incarnation, Seq{b.first.raw() - 1}, b.first});
    const bool is_timed = wish_.start.kind == PastKind::time;
    if (tail.skip == 0 && !is_timed) return;
    // The batch that the tail begins in has some events too many.
    SliceLimits one = limits_;
    one.rows_max = 1;
    const auto first = reader_.arrived(path_, tail.at, one);
    if (!has(first) || first->batches.empty()) return;
    const StoredBatch& batch = first->batches.front();
    // A packed row can begin before the time.
    const auto reaching = std::ranges::find_if(
        first->batches, [&](const StoredBatch& b) { return b.time_us >= wish_.start.value; });
    if (is_timed && reaching != first->batches.end()) tail.skip = reaching->first.raw() - batch.first.raw();
    for (StreamSpan& s : read_.answer.starts)
      if (s.publisher == batch.publisher && s.incarnation == batch.incarnation && s.upto == batch.first)
        s.from = Seq{s.from.raw() + tail.skip}, s.upto = next(s.from);
  }

  LogReader& reader_;
  const ReadWish& wish_;
  const TopicPath path_{log_of(wish_.id), wish_.id};
  SliceLimits limits_;
  HostStore::Read read_;
};

}  // namespace

HostStore::Read read_store(LogReader& reader, const ReadWish& wish) { return StoreRead{reader, wish}.run(); }

}  // namespace boato
