// SPDX-License-Identifier: Apache-2.0
// Makes the row of a batch, and counts it in the sums of its stream and its topic.
#pragma once

#include "node/store/book.hpp"

#include <algorithm>

namespace boato {

// A damaged batch gets a digest of zeros, which no bytes have.
[[nodiscard]] inline EventRow make_row(Book& book, const StreamRow& stream, const AppendBatch& op, RowId at) {
  EventRow row;
  row.at = at;
  row.topic = stream.topic;
  row.stream = stream.id;
  row.first = op.first;
  row.count = op.count;
  row.time = op.time_us;
  row.peak = std::max(book.topic(stream.topic).peak, op.time_us);
  row.stored = book.store.clock;
  row.expires = op.ttl.count() > 0 ? row.stored + static_cast<std::uint64_t>(op.ttl.count()) : 0;
  row.size = op.bytes.size();
  if (row.last() <= stream.floor) row.state = RowState::last_value;
  if (op.kind == BatchKind::expired) row.state = RowState::expired;
  if (op.kind != BatchKind::damaged)
    row.digest = event_digest(book.name_of(stream), op.first, op.count, op.bytes.bytes());
  return row;
}

inline void count_row(Book& book, StreamRow& stream, const EventRow& row) {
  TopicRow& topic = book.topic(stream.topic);
  topic.peak = std::max(topic.peak, row.peak);
  if (row.state == RowState::last_value)
    topic.size += row.size;
  else
    stream.add(row);
  if (row.state == RowState::held) topic.add(row);
  book.touch(stream);
  book.touch(topic);
}

}  // namespace boato
