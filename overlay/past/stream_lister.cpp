// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/stream_lister.hpp"

#include "overlay/past/spans.hpp"
#include "overlay/past/tag_list.hpp"
#include "overlay/wire/ended_message.hpp"

#include <algorithm>
#include <array>

namespace boato {

namespace {

constexpr std::size_t listings_max = 4096, listing_reads_max = 8,
                      listing_backlog_max = std::size_t{128} << 10;
constexpr Duration listing_poll = std::chrono::milliseconds{5};

}  // namespace

StreamSpan StreamLister::Answer::span_of(const StreamKey& stream, Seq floor, Seq upto) const {
  upto = std::max(upto, floor);
  Seq from = start.kind == PastKind::beginning ? floor : upto;
  if (start.kind == PastKind::number && start.value > 0) from = Seq{start.value - 1};
  const auto key = [](const StreamSpan& span) { return StreamKey{span.publisher, span.incarnation}; };
  if (const auto at = std::ranges::lower_bound(starts, stream, {}, key);
      at != starts.end() && key(*at) == stream)
    from = at->from;
  return {stream.publisher, stream.incarnation, std::clamp(from, floor, upto), upto};
}

void StreamLister::Answer::send(LinkId to, std::span<const StreamSpan> spans, bool has_more,
                                Effects& fx) const {
  std::array<std::byte, spans_part_bytes> buffer;
  do {
    SpanWriter writer{buffer};
    while (!spans.empty() && writer.add(spans.front())) spans = spans.subspan(1);
    wire::OpenPastTell part = header;
    part.spans = writer.written();
    part.more = has_more || !spans.empty();
    if (part.log_end > 0)
      fx.send(to, Flow::repair, part);
    else
      fx.send(to, Flow::repair, static_cast<const wire::PastTell&>(part));
  } while (!spans.empty());
}

// The request has waited until its streams were loaded.
void StreamLister::tell_requested(LinkId to, const Answer& answer, const KeptStreams& kept, Effects& fx) {
  std::vector<StreamSpan> spans;
  for (const StreamTag tag : unpack_tags(answer.start.after))
    if (const KeptStream* stream = kept.find(tag))
      spans.push_back(answer.span_of(stream->key, stream->floor, stream->stored.highest()));
    else if (kept.list.end > 0 && kept.knows(tag))
      spans.push_back(unknown_stream(tag));
  answer.send(to, spans, false, fx);
}

void StreamLister::tell(LinkId to, wire::OpenPastTell header, const PastStart& start,
                        std::span<const StreamSpan> starts, const KeptStreams& kept, Effects& fx) {
  if (start.kind == PastKind::beginning && !start.after.empty())
    return tell_requested(to, {header, start, {}}, kept, fx);
  // The reader asks again.
  if (answers_.size() >= listings_max || std::ranges::any_of(kept.all(), &KeptStream::is_loading)) return;
  const bool is_heir = header.reader == wire::heir_reader;
  const bool follows_list = is_heir && start.value == wire::heir_follows_list;
  if (follows_list) header.place = kept.list.end + 1;
  Answer answer{header, start, {starts.begin(), starts.end()}};
  std::vector<StreamSpan> spans;
  spans.reserve(kept.size());
  // An heir owes only what was acknowledged. Events above a hole were not.
  for (const KeptStream& stream : kept.all())
    if (!follows_list || !stream.is_listed())
      spans.push_back(answer.span_of(stream.key, stream.floor,
                                     is_heir ? stream.stored.frontier() : stream.stored.highest()));
  const bool has_more = kept.list.end > 0 && !follows_list;
  answer.send(to, spans, has_more, fx);
  const std::pair reader{to, ReaderId{header.reader}};
  // A repeated request must not restart a long answer.
  if (const auto open = answers_.find(reader);
      open != answers_.end() && (!has_more || open->second.header.configuration != header.configuration))
    answers_.erase(open);
  if (!has_more) return;
  answers_.try_emplace(reader, std::move(answer));
  due_ = Time{};
}

void StreamLister::on_read(const ReadWish& wish, const ReadAnswer& answer, const KeptStreams& kept,
                           Effects& fx) {
  const auto at = answers_.find({wish.to, wish.reader});
  if (at == answers_.end() || at->second.sent != wish.ended->position) return;
  Answer& open = at->second;
  std::vector<StreamSpan> spans;
  for (const EndedEntry& entry : answer.ended.entries) {
    // Events of a publisher that has returned since the request are new to the reader.
    const KeptStream* loaded = kept.find(entry.tag);
    spans.push_back(open.span_of({entry.publisher, entry.incarnation}, entry.floor,
                                 loaded ? std::max(loaded->listed, entry.last) : entry.held));
    open.sent = entry.position;
  }
  open.is_reading = false;
  const bool has_more = spans.size() == list_page_entries;
  if (!answer.failed) open.send(wish.to, spans, has_more, fx);
  if (!has_more) answers_.erase(at);
  due_ = Time{};
}

void StreamLister::on_deadline(Time now, const LinkTable& links, Effects& fx) {
  due_ = never;
  std::erase_if(answers_, [&](const auto& open) {
    return open.first.first != LinkId{} && !links.find(open.first.first);
  });
  auto reads = static_cast<std::size_t>(
      std::ranges::count_if(answers_, [](const auto& open) { return open.second.is_reading; }));
  for (auto& [reader, open] : answers_) {
    if (open.is_reading) continue;
    if (const LinkInfo* link = links.find(reader.first);
        reads >= listing_reads_max || (link && link->repair_backlog > listing_backlog_max)) {
      due_ = now + listing_poll;
      continue;
    }
    open.is_reading = true;
    ++reads;
    ReadWish wish{reader.first, open.header.topic, topic_, reader.second};
    wish.ended = {EndedQuery::Purpose::history, open.sent};
    fx.read(std::move(wish));
  }
}

}  // namespace boato
