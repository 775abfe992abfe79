// SPDX-License-Identifier: Apache-2.0
// The events of a batch as predicates ask about them. Its room is reused: a warm one allocates nothing.
#pragma once

#include "overlay/base/bytes.hpp"
#include "overlay/interest/payload_values.hpp"
#include "overlay/interest/subject.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/target.hpp"

#include <algorithm>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class BatchReader {
 public:
  explicit BatchReader(std::string_view topic) : topic_{topic} {  // outlives this
    facts_.payload = &payload_;
  }
  BatchReader(const BatchReader&) = delete;  // facts_ points into it
  BatchReader& operator=(const BatchReader&) = delete;

  // Of the event that was read last, as it stands in it; empty: it is for everybody.
  [[nodiscard]] Bytes target() const { return target_; }

  // Every event then counts as one for everybody.
  void ignore_targets() { reads_targets_ = false; }
  [[nodiscard]] bool reads_targets() const { return reads_targets_; }

  // An event whose attributes are none (its publisher signed what it should not) is asked about as if it had
  // none; who takes everything is handed it anyway. Valid until the next one is read.
  Subject read(const PeerId& publisher, std::uint64_t seq, const wire::EventView& event) {
    if (publisher_ != publisher || publisher_text_.empty()) {
      publisher_ = publisher;
      publisher_text_ = to_text(publisher_);
    }
    constexpr auto latest = std::numeric_limits<std::int64_t>::max();
    if (!wire::decode_attributes(event.attributes, attributes_)) attributes_.clear();
    wire::EventExt ext;
    const bool with_ext = !event.ext.empty() && wire::decode_ext(event.ext, ext);
    target_ = reads_targets_ && with_ext && (event.flags & wire::event_for_some) != 0 ? ext.target : Bytes{};
    const bool of_another = with_ext && (event.flags & wire::event_with_topic) != 0 && !ext.topic.empty();
    facts_.topic = of_another ? ext.topic : topic_;
    facts_.publisher = publisher_text_;
    facts_.key = with_ext ? text(ext.key) : std::string_view{};
    facts_.type = with_ext ? ext.content_type : std::string_view{};
    facts_.seq = static_cast<std::int64_t>(std::min<std::uint64_t>(seq, latest));
    facts_.time_us = static_cast<std::int64_t>(std::min<std::uint64_t>(event.time_us, latest));
    facts_.size = static_cast<std::int64_t>(event.payload.size());
    payload_.look_at(facts_.type, text(event.payload));
    return {attributes_, &facts_};
  }

  // f(const Subject&) for each event until f answers false.
  template <class F>
  void each(const wire::BatchView& batch, F&& f) {
    wire::EventCursor cursor{batch.events};
    wire::EventView event;
    for (std::uint64_t seq = batch.first.raw(); cursor.next(event); ++seq)
      if (!f(read(batch.publisher, seq, event))) return;
  }

 private:
  std::string_view topic_;
  EventFacts facts_;
  PayloadValues payload_;
  PeerId publisher_{};
  std::string publisher_text_;
  std::vector<Attribute> attributes_;
  Bytes target_;
  bool reads_targets_ = true;
};

}  // namespace boato
