// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/compacted_history.hpp"

#include "overlay/wire/attributes.hpp"

#include <algorithm>

namespace boato {
namespace {

std::uint64_t purged_before_part(const wire::EventView& part) {
  std::vector<Attribute> attributes;
  if (!wire::decode_attributes(part.attributes, attributes)) return 0;
  const auto found = std::ranges::find(attributes, purged_attribute, &Attribute::name);
  const auto* number = found == attributes.end() ? nullptr : std::get_if<std::int64_t>(&found->value);
  return number && *number > 0 ? static_cast<std::uint64_t>(*number) : 0;
}

}  // namespace

void CompactedHistory::on_events(const TopicRecord* record, SharedBatch* batch, std::uint32_t index,
                                 std::uint32_t count) {
  first_ = std::min(first_, batch->number_of(index));
  for (const std::uint32_t end = index + count; index < end;) {
    std::uint32_t run = 0;
    while (index + run < end && !(batch->aimed && batch->elsewhere[index + run])) ++run;
    if (run == 0) {
      on_hidden(record, *batch, index++);
      continue;
    }
    BatchHome::add(*batch);
    emit(Run{EventAccess::make(batch, index), run});
    index += run;
  }
}

void CompactedHistory::on_gap(const Gap& gap, std::uint64_t floor, std::uint64_t since) {
  if (!gap.between) first_ = std::min(first_, gap.first);
  // The topic's former retention has taken these events, so no checkpoint will bring them.
  if (gap.reason == Gap::Reason::expired && gap.last < since && floor <= since && !is_restoring())
    return send(Gap{topic_, std::nullopt, gap.first, gap.last, Gap::Reason::not_for_you});
  // The floor of an earlier generation may be unknown. Only a checkpoint removes the beginning of the log.
  const bool is_trimmed = gap.last < floor || !begun_;
  if (gap.reason != Gap::Reason::expired || !is_trimmed) return emit(gap);
  // The checkpoint of this floor also covers the events that wait.
  std::erase_if(waiting_, [](const Step& step) { return !std::holds_alternative<Status>(step); });
  if (!is_restoring()) next_ = gap.first;
  end_ = gap.last + 1;
  is_released_ = false;
}

void CompactedHistory::on_status(Status status) {
  is_live_ = is_live_ || status.kind == Status::Kind::live;
  end_restoring_if_due();
  emit(std::move(status));
}

void CompactedHistory::on_hidden(const TopicRecord* record, SharedBatch& batch, std::uint32_t index) {
  const std::uint64_t number = batch.number_of(index);
  wire::EventExt ext;
  const bool is_valid = wire::decode_ext(batch.ext(index), ext);
  if (is_valid && ext.content_type == purged_type) {
    purged_ = std::max(purged_, number);
    if (is_durable_ && first_ > 1)
      return emit(Gap{topic_, std::nullopt, number, number, Gap::Reason::expired});
  }
  if (is_valid && record && is_restoring()) {
    const Bytes payload = batch.payload(index);
    if (ext.content_type == endorsement_type) endorsements_.add(*record, batch.publisher, number, payload);
    if (ext.content_type == compacted_part_type && endorsements_.admit(*record, batch.publisher, payload))
      if (const auto part = CompactedPart::decode(payload))
        restore(batch, *part, purged_before_part(batch.view(index)));
    is_released_ = is_released_ || ext.keep_from >= end_;
    end_restoring_if_due();
  }
  emit(Gap{topic_, std::nullopt, number, number, Gap::Reason::not_for_you});
}

// A later checkpoint can replace an unusable one, so survivors count as lost only at the end of the log.
void CompactedHistory::end_restoring_if_due() {
  if (is_released_ && is_live_) skip_to(end_, Gap::Reason::expired);
  if (is_restoring()) return;
  endorsements_ = {};
  for (; !waiting_.empty(); waiting_.pop_front()) send(std::move(waiting_.front()));
}

// A part of any checkpoint will do, even of an unfinished one: what it omits has a successor in the log.
void CompactedHistory::restore(SharedBatch& batch, const CompactedPart& part, std::uint64_t purged) {
  if (part.after >= next_) return;
  if (purged > purged_ && (has_delivered_ || (is_durable_ && next_ > 1))) missed_ = purged;
  purged_ = std::max(purged_, purged);
  for (const CompactedPart::Survivor& survivor : part.survivors) {
    if (survivor.number < next_ || survivor.number >= end_) continue;
    skip_removed(survivor.number);
    Event event =
        batch.home->lend_event(batch.bytes, survivor.event, batch.topic, survivor.id, survivor.number);
    EventAccess::shared(event)->generation = batch.generation;
    send(Run{std::move(event), 1});
    ++next_;
  }
  skip_removed(std::min(part.upto, end_ - 1) + 1);
}

void CompactedHistory::skip_removed(std::uint64_t end) {
  skip_to(std::min(end, missed_ + 1), Gap::Reason::expired);
  skip_to(end, Gap::Reason::not_for_you);
}

void CompactedHistory::skip_to(std::uint64_t number, Gap::Reason reason) {
  if (number <= next_) return;
  send(Gap{topic_, std::nullopt, next_, number - 1, reason});
  next_ = number;
}

void CompactedHistory::emit(Step step) {
  begun_ = true;
  if (is_restoring())
    waiting_.push_back(std::move(step));
  else
    send(std::move(step));
}

void CompactedHistory::send(Step step) {
  if (auto* gap = std::get_if<Gap>(&step)) return output_.notice(std::move(*gap));
  if (auto* status = std::get_if<Status>(&step)) return output_.notice(std::move(*status));
  const Run& run = *std::get_if<Run>(&step);
  SharedBatch* batch = EventAccess::shared(run.first);
  std::uint32_t index = EventAccess::index(run.first);
  const std::uint32_t end = index + run.count;
  const auto start_us = static_cast<std::uint64_t>(start_.time_since_epoch().count());
  while (start_us > 0 && index < end && batch->view(index).time_us < start_us) ++index;
  if (index == end) return;
  start_ = {};
  has_delivered_ = true;
  batch->home->payloads().begin();  // it has the parsed payloads of another batch
  output_.events(batch, index, end - index);
}

}  // namespace boato
