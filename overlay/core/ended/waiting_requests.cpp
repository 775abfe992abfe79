// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/ended/waiting_requests.hpp"

#include "overlay/core/ended/ended_context.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/past/tag_list.hpp"
#include "overlay/wire/order_messages.hpp"
#include "overlay/wire/replica_messages.hpp"
#include "overlay/wire/selective_messages.hpp"
#include "overlay/wire/view_messages.hpp"

namespace boato {

namespace {

constexpr std::size_t waiting_requests_max = 128;

bool knows_tags(const KeptStreams& kept, Bytes streams) {
  bool knows_all = true;
  HaveReader reader{streams};
  for (HaveEntry entry; reader.next(entry);) knows_all &= kept.knows(entry.tag);
  return knows_all;
}

bool knows_spans(const EndedContext& context, Bytes encoded) {
  bool knows_all = true;
  if (std::vector<StreamSpan> spans; read_spans(encoded, spans))
    for (const StreamSpan& span : spans)
      knows_all &= context.kept().knows(
          context.peer.stream_tag(context.topic.id, {span.publisher, span.incarnation}), span.incarnation);
  return knows_all;
}

// VouchServer needs the stream in the stream set too.
bool prepare_vouch(const EndedContext& context, const wire::Vouch& vouch) {
  HaveEntry entry;
  if (vouch.to != ring_place(context.peer.self.id) || !HaveReader{vouch.held}.next(entry)) return true;
  if (!context.kept().knows(entry.tag)) return false;
  StreamSet& streams = context.topic.streams;
  if (const KeptStream* kept = context.kept().find(entry.tag); kept && kept->listed > Seq{} &&
                                                               kept->listed_at <= context.member_position() &&
                                                               !streams.find(entry.tag)) {
    streams.add_tombstone({entry.tag, kept->listed, {}, context.now});
    static_cast<void>(streams.find_or_add(context.now, kept->key));
  }
  return true;
}

// The handler rejects a malformed request.
bool can_answer(const EndedContext& context, wire::Kind kind, wire::Cursor in, std::uint32_t fields) {
  const auto is = [&](auto& message) { return kind == message.kind && wire::read(in, fields, message); };
  if (wire::Pull pull; is(pull)) return knows_tags(context.kept(), pull.streams);
  if (wire::Decided decided; is(decided)) return !decided.asks || knows_tags(context.kept(), decided.streams);
  if (wire::PastRead read; is(read)) return knows_spans(context, read.spans);
  if (wire::ViewAsk view; is(view))
    return view.seq == 0 ||
           context.kept().knows(context.peer.stream_tag(context.topic.id, {view.publisher, view.incarnation}),
                                view.incarnation);
  if (wire::PastAsk ask; is(ask) && static_cast<PastKind>(ask.what) == PastKind::beginning)
    return std::ranges::count_if(unpack_tags(ask.after),
                                 [&](StreamTag tag) { return !context.kept().knows(tag); }) == 0;
  if (wire::Vouch vouch; is(vouch)) return prepare_vouch(context, vouch);
  return true;
}

}  // namespace

bool waits_for_streams(Time now, PeerContext& peer, TopicTable& topics, const LinkInfo& from,
                       const Frame& frame) {
  wire::Cursor in{frame.bytes};
  wire::Kind kind{};
  std::uint32_t fields = 0;
  std::uint64_t tag = 0;
  if (!wire::open_frame(in, kind, fields)) return false;
  // The topic is the first field, or the second one of VIEW_ASK.
  if (wire::Cursor head = in; !head.uint(tag) || (kind == wire::Kind::view_ask && !head.uint(tag)))
    return false;
  const TopicState* topic = topics.find(TopicTag{tag});
  if (!topic || !topic->replica() || topic->replication->holder->kept().list.end == 0) return false;
  const EndedContext context{now, peer, topics.edit(*topic)};
  if (can_answer(context, kind, in, fields)) return false;
  if (auto& waiting = context.state.loading.waiting; waiting.size() < waiting_requests_max)
    waiting.push_back(
        {from, {frame.bytes.begin(), frame.bytes.end()}, frame.whole ? EventRef{} : frame.body});
  else
    peer.fx.drop(DropReason::put_off, topic->tag, from.peer);
  return true;
}

}  // namespace boato
