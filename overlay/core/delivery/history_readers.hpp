// SPDX-License-Identifier: Apache-2.0
// Subscriptions that start in the history of a replicated topic, and their durable cursors.
// A topic with an order channel is read by a NumberedReader, for which a PastReader reads the channel.
#pragma once

#include <boato/result.hpp>

#include "overlay/core/base/topic_table.hpp"

#include <span>
#include <string>

namespace boato {

struct Reading;
class NumberedReader;

class HistoryReaders {
 public:
  HistoryReaders(PeerContext& peer, TopicTable& topics) : peer_{peer}, topics_{topics} {}

  // PeerCore documents the arguments of these functions.
  Result<ReaderId, Errc> open(Time now, TopicState& topic, PastStart start, std::string durable,
                              std::string where);
  Result<ReaderId, Errc> open_replay(Time now, TopicState& topic, const MissingEvents& missing,
                                     std::string where);
  void set_room(Time now, TopicTag tag, ReaderId id, bool room);
  void acknowledge(Time now, TopicTag tag, ReaderId id, std::span<const StreamSpan> taken);
  std::uint64_t save(Time now, TopicTag tag, ReaderId id, bool forget);
  [[nodiscard]] bool has_unsaved_cursor() const;
  [[nodiscard]] bool position_is_durable(TopicTag tag, ReaderId id) const;
  // The reader stays until its cursor is saved or a timeout passes. False: there is no such open reader.
  bool close(Time now, TopicState& topic, ReaderId id);
  static void close_numbered(TopicState& topic, ReaderId id);

  // Reports changes of the reader's cursor, and starts the reader when the topic and the cursor are ready.
  void advance(Time now, TopicState& topic, Reading& reading);
  // Passes what was read from the order channel to the numbered readers.
  void pass_numbers(Time now, TopicState& channel);
  void on_deadline(Time now, TopicState& topic);
  void on_numbered_deadline(Time now, TopicState& topic);

 private:
  // Closes, starts or paces the reader of the order channel, as the numbered reader wishes.
  void steer_channel(Time now, TopicState& topic, NumberedReader& reader);
  void report_cursor(Time now, TopicState& topic, Reading& reading);
  void start_numbered(Time now, TopicState& topic, Reading& reading);
  // `generation` is that of the number before `from`, if the reader is owed all that follows that event.
  void add_numbered(Time now, TopicState& topic, ReaderId id, std::uint64_t from, const PastStart& start,
                    std::string where, std::uint64_t generation = 0);

  PeerContext& peer_;
  TopicTable& topics_;
  std::uint32_t last_id_ = 0;
};

}  // namespace boato
