// SPDX-License-Identifier: Apache-2.0
// Peer::trace. A survey finds the event's path, a round of reports finds it within each subscription, and a
// peer that holds the event tests the filters of those that lack it.
#include <boato/compaction.hpp>

#include "node/host/api/peer_impl.hpp"
#include "node/host/topology/event_content.hpp"
#include "overlay/membership/domains.hpp"
#include "overlay/wire/contract.hpp"

namespace boato {
namespace {

constexpr std::size_t roster_witnesses = 3;

std::optional<TracedEvent> describe_carrier(const PeerImpl& impl, const std::string& topic) {
  const auto describe = [&]() -> std::optional<TracedEvent> {
    const Domains& domains = impl.host->core().domains();
    const TopicRecord* record = domains.carrier(topic);
    if (!record) return std::nullopt;
    return TracedEvent{record->name, record->contract.reliability != Reliability::unreliable,
                       domains.has(record->name), is_compacted(record->contract),
                       wire::is_decided(record->contract)};
  };
  return impl.common->inbox.call(describe).value_or(std::nullopt);
}

// The publisher's roster decided who was sent the event. Further members know those who have joined since.
void choose_witnesses(const RollCall& roll, const PeerId& publisher,
                      std::map<PeerId, report::Question>& questions) {
  std::size_t chosen = 0;
  for (const Topology& view : roll.views)
    if (view.way != Topology::Way::none && (view.id == publisher || chosen++ < roster_witnesses))
      questions.at(view.id).trace->members = true;
}

}  // namespace

Result<EventTree> Peer::trace(std::string_view topic, const EventId& event, Duration within) const {
  EventTree tree{std::string{topic}, event, {}};
  const std::optional<TracedEvent> traced = describe_carrier(*impl_, tree.topic);
  RollCall roll = traced ? call_roll(*this, within, {tree.topic, event}) : RollCall{};
  if (!traced && describe_carrier(*impl_, tree.topic + "/0"))
    return Error{Errc::no_such,
                 tree.topic + " has partitions: name the event's own, such as " + tree.topic + "/0"};
  if (!traced || roll.views.empty())
    return Error{Errc::no_such,
                 "there is no topic " + tree.topic + "; run 'boato topic ls' to list the topics"};
  const report::TraceQuestion question{tree.topic, traced->carrier, event.publisher, event.incarnation,
                                       event.seq};
  auto questions =
      roll.to_all({.leaves = true, .to_leaves = leaf_time(within), .trace = question, .links = true});
  choose_witnesses(roll, event.publisher, questions);
  Reports reports = collect_reports(*this, std::move(questions), roll.within);
  const auto lacks_right = [&](const PeerId& id) {
    const auto cause = [&]() -> std::string {
      const AccessTable& access = impl_->host->core().access();
      if (access.denied(id)) return "the peer is denied";
      if (access.is_partial() && !access.holds(id)) return "";
      const bool may_read = access.allows(impl_->host->now(), id, Right::subscribe, tree.topic);
      return may_read || traced->is_shared ? "" : "the peer has no valid grant to subscribe to " + tree.topic;
    };
    return impl_->common->inbox.call(cause).value_or("");
  };
  TraceAnswers answers{std::move(roll), std::move(reports), *traced, lacks_right};
  examine_event(*this, question, within, answers);
  assemble_trace(answers, tree);
  return tree;
}

}  // namespace boato
