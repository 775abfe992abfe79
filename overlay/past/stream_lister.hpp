// SPDX-License-Identifier: Apache-2.0
// Sends PAST_TELL: a replica's streams, each with the start and the end for one reader. The streams in memory
// go at once, and the listed ones follow from the store as the link takes them.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/stream/kept_streams.hpp"
#include "overlay/wire/past_messages.hpp"

#include <map>
#include <span>
#include <utility>
#include <vector>

namespace boato {

class StreamLister {
 public:
  explicit StreamLister(const TopicId& topic) : topic_{topic} {}

  // `starts` are the streams that begin elsewhere than `start` alone implies.
  void tell(LinkId to, wire::OpenPastTell header, const PastStart& start, std::span<const StreamSpan> starts,
            const KeptStreams& kept, Effects& fx);
  void on_read(const ReadWish& wish, const ReadAnswer& answer, const KeptStreams& kept, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, const LinkTable& links, Effects& fx);

 private:
  struct Answer {
    wire::OpenPastTell header;
    PastStart start;
    std::vector<StreamSpan> starts;
    ListPosition sent = 0;
    bool is_reading = false;

    [[nodiscard]] StreamSpan span_of(const StreamKey& stream, Seq floor, Seq upto) const;
    void send(LinkId to, std::span<const StreamSpan> spans, bool has_more, Effects& fx) const;
  };

  static void tell_requested(LinkId to, const Answer& answer, const KeptStreams& kept, Effects& fx);

  TopicId topic_;
  std::map<std::pair<LinkId, ReaderId>, Answer> answers_;
  Time due_ = never;
};

}  // namespace boato
