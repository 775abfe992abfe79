// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/event_filter.hpp"

#include "node/util/join_texts.hpp"
#include "overlay/base/bytes.hpp"
#include "overlay/interest/explain.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>
#include <cstdint>
#include <limits>

namespace boato {

EventFilter::EventFilter(Predicate predicate) : predicate_{std::move(predicate)} {
  for (const FieldName& name : predicate_.program().names()) {
    reads_publisher_ = reads_publisher_ || name.reserved == Reserved::publisher;
    reads_payload_ = reads_payload_ || name.reserved == Reserved::payload;
    reads_ext_ =
        reads_ext_ || reads_payload_ || name.reserved == Reserved::key || name.reserved == Reserved::type;
  }
}

bool EventFilter::takes(SharedBatch& batch, std::uint32_t index) {
  EventFacts facts;
  const std::optional<Subject> subject = subject_of(batch, index, facts);
  return !subject || predicate_.matches(*subject);
}

// One failed part of a conjunction is enough. Any other predicate fails as a whole.
std::string EventFilter::rejection(SharedBatch& batch, std::uint32_t index) {
  EventFacts facts;
  const std::optional<Subject> subject = subject_of(batch, index, facts);
  if (!subject || predicate_.matches(*subject)) return {};
  const std::vector<ExplainedPart> parts = explain(predicate_, *subject);
  const auto failed = std::ranges::find_if(parts, [&](const ExplainedPart& part) {
    return parts.front().text == "AND" && part.depth == 1 && part.truth != Truth::yes && !part.read.empty();
  });
  if (failed != parts.end()) return failed->text + " (" + failed->read + ')';
  std::vector<std::string_view> read;
  for (const ExplainedPart& part : parts)
    if (!part.read.empty() && std::ranges::count(read, part.read) == 0) read.emplace_back(part.read);
  return predicate_.text() + (read.empty() ? "" : " (" + join_texts(read, ", ") + ')');
}

std::optional<Subject> EventFilter::subject_of(SharedBatch& batch, std::uint32_t index, EventFacts& facts) {
  Subject subject;
  if (!batch.plain) {
    if (!batch.look_through(index)) return std::nullopt;
    const std::uint32_t begin = index == 0 ? 0 : batch.ends[index - 1];
    subject.attributes = std::span{batch.attributes}.subspan(begin, batch.ends[index] - begin);
  }
  const wire::EventView event = batch.view(index);
  facts.topic = batch.topic_of(index);
  facts.seq = static_cast<std::int64_t>(batch.first + index);
  // The publisher says what it likes: beyond 63 bits it is the latest time, not a negative one.
  constexpr auto latest = std::numeric_limits<std::int64_t>::max();
  facts.time_us = static_cast<std::int64_t>(std::min<std::uint64_t>(event.time_us, latest));
  facts.size = static_cast<std::int64_t>(event.payload.size());
  if (reads_publisher_) {
    if (publisher_text_.empty() || publisher_ != batch.publisher) {
      publisher_ = batch.publisher;
      publisher_text_ = to_text(publisher_);
    }
    facts.publisher = publisher_text_;
  }
  wire::EventExt ext;
  if (reads_ext_ && wire::decode_ext(event.ext, ext)) {
    facts.key = text(ext.key);
    facts.type = ext.content_type;
  }
  if (reads_payload_) facts.payload = &batch.home->payloads().at(index, facts.type, text(event.payload));
  subject.event = &facts;
  return subject;
}

}  // namespace boato
