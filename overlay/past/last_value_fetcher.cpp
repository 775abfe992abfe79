// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/last_value_fetcher.hpp"

#include "overlay/past/page_key.hpp"
#include "overlay/wire/event_topic.hpp"

namespace boato {

void LastValueFetcher::request(Time now, Effects& fx) {
  if (is_done()) return;
  const Duration timeout = 3 * reader_.config.again_after;
  if (asked_ && is_answer_arriving(reader_.links, *asked_)) timeout_at_ = now + timeout;
  if (!asked_ || timeout_at_ <= now) {
    // A replica that lags has older values. It is asked only if the preferred one does not answer.
    if (asked_) preferred_.reset();
    asked_ = preferred_ ? replicas_.link_to(*preferred_) : std::nullopt;
    if (!asked_) asked_ = replicas_.pick();
    if (!asked_) return reader_.wake(now + ReaderState::poll_interval);
    timeout_at_ = now + timeout;
    const PageKey after = pack_page_key(reader_.start.after);
    fx.send(*asked_, Flow::control, wire::PastAsk{reader_.tag, reader_.id.raw(), after.what, 0, after.text});
  }
  reader_.wake(timeout_at_);
}

void LastValueFetcher::on_value(const wire::BatchView& batch, const EventRef& bytes, std::uint64_t index,
                                Effects& fx) {
  if (index >= batch.count) return;
  wire::EventCursor cursor{batch.events};
  wire::EventView event;
  for (std::uint64_t i = 0; i <= index; ++i)
    if (!cursor.next(event)) break;
  if (wire::EventExt ext; wire::decode_ext(event.ext, ext))
    reader_.start.after = std::max(reader_.start.after, wire::value_key(ext));
  const Seq seq{batch.first.raw() + index};
  const StreamKey key{batch.publisher, batch.incarnation};
  const ReadPosition* position = positions_.find(key);
  // A value above the start is delivered with its stream.
  if (!position || seq > position->start || !delivered_.emplace(key, seq).second) return;
  fx.deliver(Delivery{.topic = reader_.tag,
                      .batch = bytes,
                      .index = static_cast<std::uint16_t>(index),
                      .count = 1,
                      .reader = reader_.id});
}

void LastValueFetcher::on_destroyed(const StreamSpan& span, Effects& fx) {
  if (!reader_.is_live && delivered_.emplace(StreamKey{span.publisher, span.incarnation}, span.upto).second)
    fx.deliver(GapNotice{reader_.tag, span.publisher, span.incarnation, next(span.from), span.upto,
                         GapReason::lost, Order::fifo, reader_.id});
}

void LastValueFetcher::on_answer_end(Time now, LinkId from, bool has_more) {
  if (asked_ != from) return;
  asked_.reset();
  has_all_ = !has_more;
  reader_.wake(now);
}

}  // namespace boato
