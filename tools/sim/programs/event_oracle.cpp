// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/event_oracle.hpp"

#include "tools/sim/programs/client.hpp"

#include <algorithm>

namespace boato::sim {

std::string EventOracle::name_of(std::uint64_t event) const {
  const Published& published = events_[event - 1];
  return "event " + std::to_string(event) + " (" + published.topic + ", seq " +
         std::to_string(published.id.seq) + " of peer " + std::to_string(published.process.peer) +
         ", number " + std::to_string(published.number) + ")";
}

void EventOracle::on_published(ProcessId process, const EventTopicSpec& topic,
                               const boato::Publication& publication) {
  const std::uint64_t event = next_event();
  events_.push_back({process, &topic, std::string{publication.topic()}, publication.id(), stage_.now()});
  if (topic.partitions > 0 && publication.topic() != partition(topic.name, key_of(event), topic.partitions))
    stage_.violation("partition", name_of(event) + " is not in the partition of its key");
}

void EventOracle::on_receipt(std::uint64_t event, const Result<Receipt>& receipt) {
  Published& published = events_.at(event - 1);
  if (std::exchange(published.is_answered, true))
    stage_.violation("receipt", name_of(event) + " is answered twice");
  stage_.count(receipt ? "receipts" : "unknown_outcomes");
  if (!receipt) {
    const Errc code = receipt.error().code;
    published.is_refused = code != Errc::timeout && code != Errc::no_quorum && code != Errc::closed;
    return;
  }
  if (receipt->id != published.id)
    stage_.violation("receipt", name_of(event) + " gets the receipt of another event");
  published.acknowledged_at = stage_.now();
  if (published.spec->order == Order::total) note_number(event, receipt->number);
}

void EventOracle::note_number(std::uint64_t event, std::uint64_t number) {
  Published& published = events_[event - 1];
  const std::uint64_t holder = by_number_.try_emplace({published.topic, number}, event).first->second;
  if (holder != event || number == 0 || (published.number != 0 && published.number != number))
    stage_.violation(
        "receipt", name_of(event) + " gets the number " + std::to_string(number) + " of " + name_of(holder));
  published.number = number;
}

std::vector<std::uint64_t> EventOracle::acknowledged_in(const EventTopicSpec& topic) const {
  std::vector<std::uint64_t> found;
  for (std::uint64_t event = 1; event < next_event(); ++event)
    if (events_[event - 1].spec == &topic && events_[event - 1].acknowledged_at != never)
      found.push_back(event);
  return found;
}

Subscribed& EventOracle::begin_reading(ProcessId process, const Subscribed& wanted) {
  Subscribed& reading = readings_.try_emplace(wanted.label, wanted).first->second;
  reading.process = process;
  reading.recent.clear();
  reading.last_seq.clear();
  reading.last_number.clear();
  return reading;
}

void EventOracle::on_item(Subscribed& reading, const Item& item) {
  if (const auto* event = std::get_if<Event>(&item)) return on_event(reading, *event);
  if (const auto* gap = std::get_if<Gap>(&item)) {
    stage_.count(gap->between ? "gaps_with_a_period" : "gaps");
    stage_.log(reading.process, reading.label + " gets a gap in " + gap->topic + " " + gap->cause);
    reading.gaps.emplace_back(stage_.now(), *gap);
  }
  const auto* status = std::get_if<Status>(&item);
  if (!status) return;
  stage_.log(reading.process, reading.label + " gets " + std::string{to_string(status->kind)} + " " +
                                  status->topic + " " + status->detail);
  if (status->kind == Status::Kind::lagging) stage_.count("lags");
  if (status->kind == Status::Kind::topic_refused &&
      status->detail.find(" was declared: ") != std::string::npos)
    reading.declared_at.try_emplace(status->topic, stage_.now());
  if (status->kind == Status::Kind::ready) on_ready(reading, status->topic);
}

void EventOracle::on_event(Subscribed& reading, const Event& event) {
  stage_.count("deliveries");
  const std::uint64_t index = number_in(event.text());
  if (index == 0 || index >= next_event() || events_[index - 1].id != event.id() ||
      events_[index - 1].topic != event.topic())
    return stage_.violation("receipt", reading.label + " gets an event that nobody has published like this");
  const auto complain = [&](const char* rule, const char* how) {
    stage_.violation(rule, reading.label + " gets " + name_of(index) + how);
  };
  stage_.log(reading.process, reading.label + " gets event " + std::to_string(index));
  events_[index - 1].is_delivered = true;
  const bool is_known = !reading.events.insert(index).second;
  if (!reading.recent.insert(index).second || (is_known && !reading.may_repeat))
    return complain("repeat", " again");
  if (!reading.first_number) check_start(reading, index, event);
  if (reading.is_filtered && rest_of(index) != 0) complain("filter", ", which its filter does not take");
  const std::string topic{event.topic()};
  if (std::exchange(reading.last_seq[{topic, event.id().publisher, event.id().incarnation}], event.id().seq) >
      event.id().seq)
    complain("order", " after a later one of its stream");
  if (events_[index - 1].spec->order != Order::total) return;
  note_number(index, event.number());
  if (std::exchange(reading.last_number[topic], event.number()) > event.number())
    complain("order", " after a higher number");
  if (event.number() < reading.first_number.value_or(0)) complain("start", " before its start");
}

void EventOracle::check_start(const Subscribed& reading, std::uint64_t index, const Event& event) {
  const Published& published = events_[index - 1];
  if (published.acknowledged_at >= reading.called_at) return;
  // "An event that was stored less than a second before the call may still be in transit, and count as new."
  if (reading.called_at - published.acknowledged_at < std::chrono::seconds{1})
    return stage_.excuse("in_transit");
  // "An older event can count as new too if the clocks differ so much that its time lies after the call. That
  // happens only if the event arrives without repair, or the topic has no replicas."
  const bool has_replicas = published.spec->durability == Durability::disk;
  if (event.time() + std::chrono::seconds{1} >= reading.called_on && (event.hops() > 0 || !has_replicas))
    return stage_.excuse("dated_after_the_call");
  stage_.violation("early",
                   reading.label + " gets " + name_of(index) + ", which was acknowledged " +
                       std::to_string((reading.called_at - published.acknowledged_at).count() / 1000) +
                       " ms before the call");
}

// The replicas cannot date an event in these cases: "The event was stored just before the call. The replicas
// have restarted, the subscription has waited for ten minutes, or the subscriber's clock has jumped."
bool EventOracle::is_of_unknown_age(const Subscribed& reading, Time told_at, const Gap& gap) const {
  const Duration wait = told_at - reading.called_at, margin = std::chrono::seconds{5} + wait / 25;
  const auto is_recent = [&](const Published& published) {
    return published.topic == gap.topic && published.at <= reading.called_at &&
           published.acknowledged_at >= reading.called_at - margin;
  };
  const auto is_later = [&](Time start) { return start >= reading.called_at - margin && start <= told_at; };
  return std::ranges::any_of(events_, is_recent) || std::ranges::any_of(store_starts_, is_later) ||
         wait + margin >= Contract{}.age_limit() ||
         std::chrono::abs(gap.between->to - gap.between->from - wait) > std::chrono::seconds{1};
}

// The gap is idle if the subscription has every event of the topic that it may have wanted by then.
void EventOracle::check_gaps(const Subscribed& reading) {
  for (const auto& [told_at, gap] : reading.gaps) {
    bool is_on_disk = false, has_missed = false;
    for (std::uint64_t event = 1; gap.between && event < next_event(); ++event) {
      const Published& published = events_[event - 1];
      if (published.topic != gap.topic) continue;
      is_on_disk = published.spec->durability == Durability::disk;
      has_missed = has_missed || (published.at <= told_at && !reading.events.contains(event) &&
                                  (reading.first_number || published.acknowledged_at >= reading.called_at));
    }
    if (!is_on_disk || has_missed) continue;
    const auto declared = reading.declared_at.find(gap.topic);
    // "A topic that is used without a declaration is implicit, and has the default contract."
    if (declared != reading.declared_at.end() && told_at < declared->second)
      stage_.excuse("gap_in_implicit_topic");
    else if (gap.cause == "late_start" && is_of_unknown_age(reading, told_at, gap))
      stage_.excuse("age_unknown");
    else
      stage_.violation("idle", reading.label + " gets a gap in " + gap.topic + " (" + gap.cause + ") at " +
                                   std::to_string(told_at.time_since_epoch().count() / 1000) +
                                   " ms, although it has missed nothing");
  }
}

bool EventOracle::is_owed(const Subscribed& reading, std::uint64_t event) const {
  const Published& published = events_[event - 1];
  if (published.acknowledged_at == never ||
      (reading.topic ? reading.topic != published.spec : !published.spec->group.empty()) ||
      (reading.is_filtered && rest_of(event) != 0))
    return false;
  // "The publisher crashes after `stored`: delivered if a peer that holds it survives."
  if (published.spec->durability == Durability::memory && !stage_.is_up(published.process)) return false;
  if (!reading.first_number) {
    // "If a subscription starts more than five seconds after the call, it gets the events in between, or one
    // gap."
    if (published.spec->durability == Durability::disk &&
        published.at > reading.called_at + std::chrono::seconds{5})
      return true;
    const auto ready = reading.ready_at.find(reading.topic ? reading.topic->name : published.topic);
    return ready == reading.ready_at.end() ? published.at > stage_.plan().healed() + std::chrono::minutes{1}
                                           : published.at > ready->second;
  }
  return published.spec->order != Order::total || published.number >= *reading.first_number;
}

void EventOracle::check_missing(const Subscribed& reading, std::uint64_t event) {
  const Published& published = events_[event - 1];
  const auto names_it = [&](const std::pair<Time, Gap>& told) {
    const Gap& gap = told.second;
    const std::uint64_t place = gap.stream ? published.id.seq : published.number;
    return gap.topic == published.topic && place >= gap.first && place <= gap.last &&
           (!gap.stream || (gap.stream->publisher == published.id.publisher &&
                            gap.stream->incarnation == published.id.incarnation));
  };
  const auto may_mean_it = [&](const std::pair<Time, Gap>& told) {
    return told.second.between && told.first >= published.at &&
           (told.second.topic == published.topic || told.second.topic == all_event_topics);
  };
  if (std::ranges::any_of(reading.gaps, names_it)) {
    if (published.spec->durability == Durability::disk)
      stage_.violation("loss", reading.label + " gets a gap for " + name_of(event));
  } else if (std::ranges::any_of(reading.gaps, may_mean_it)) {
    // "The gap then gives a period in which an unknown number of events, perhaps none, were missed."
    stage_.excuse("gap_with_a_period");
  } else {
    stage_.violation("missed", reading.label + " gets neither " + name_of(event) + " nor a gap");
  }
}

void EventOracle::check_end() {
  for (std::uint64_t event = 1; event < next_event(); ++event) {
    const Published& published = events_[event - 1];
    if (!published.is_answered && stage_.is_up(published.process))
      stage_.violation("receipt", name_of(event) + " is never answered");
    if (published.is_refused && published.is_delivered)
      stage_.violation("refused", name_of(event) + " is refused and delivered");
  }
}

void EventOracle::check_readings(bool commit_first) {
  for (const auto& [label, reading] : readings_) {
    if (reading.may_skip != commit_first) continue;
    if (!stage_.is_up(reading.process) || (reading.may_skip && reading.process.start > 1)) continue;
    if (reading.ready_at.empty()) stage_.violation("resume", label + " never becomes ready");
    check_gaps(reading);
    for (std::uint64_t event = 1; event < next_event(); ++event)
      if (is_owed(reading, event) && !reading.events.contains(event)) check_missing(reading, event);
  }
}

}  // namespace boato::sim
