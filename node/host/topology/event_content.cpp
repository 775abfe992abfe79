// SPDX-License-Identifier: Apache-2.0
#include "node/host/topology/event_content.hpp"

#include "node/engine/api/name_calls.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/base/waits.hpp"

#include <algorithm>
#include <set>

namespace boato {
namespace {

constexpr std::size_t filter_bytes_per_question = 24 << 10, filters_per_question = 256;
constexpr std::size_t filter_questions_max = 16;

using Examiner = std::function<std::optional<report::HeldEvent>(const report::TraceQuestion&)>;

struct Doubts {
  bool exist = false;                      // Some verdict depends on the event's content or time.
  std::set<std::string> cursors, running;  // One that is not running needs the event's sequence number.
  std::set<std::string> filters;           // of the subscribers that lack the event

  void add(const report::Node& node) {
    if (!node.trace) return;
    for (const report::TracedCursor& cursor : node.trace->cursors)
      if (!cursor.has_passed) cursors.insert(cursor.name);
    for (const report::TracedSubscription& subscription : node.trace->subscriptions) {
      running.insert(subscription.durable);
      if (subscription.place > EventPlace::between && subscription.place != EventPlace::skipped) continue;
      exist = true;
      if (!subscription.rejection && !subscription.filter.empty()) filters.insert(subscription.filter);
    }
  }
};

Doubts doubts_in(const Reports& reports) {
  Doubts doubts;
  for (const auto& [id, node] : reports.by_peer) {
    doubts.add(node);
    for (const report::LeafReport& leaf : node.of_leaves)
      if (report::Node decoded; report::decode(leaf.report, decoded)) doubts.add(decoded);
  }
  return doubts;
}

// The replicas apply the filter. In a numbered log they search from the beginning, which may take too long.
std::optional<Event> read_stored_event(const Peer& peer, const report::TraceQuestion& question,
                                       const TracedEvent& traced, Duration within) {
  const EventId id{question.publisher, question.incarnation, question.seq};
  SubscribeOptions options;
  options.where = "$publisher = '" + to_text(id.publisher) + "' AND $seq = " + std::to_string(id.seq);
  options.from = traced.is_numbered ? Start::beginning() : Start::number(id.seq);
  options.also_for_others = true;
  options.all_partitions = false;
  const PeerImpl& impl = PeerAccess::impl(peer);
  // A refusal would show up in the next trace as that of a subscriber.
  const auto may_read = [&] {
    return impl.host->core().access().allows(impl.host->now(), peer.id(), Right::subscribe, question.topic);
  };
  if (!impl.common->inbox.call(may_read).value_or(false)) return std::nullopt;
  auto reader = await_call(*impl.common, subscribe_name_call(*impl.common, question.topic, options, {}));
  const SteadyTime deadline = steady_after(within);
  while (reader && std::chrono::steady_clock::now() < deadline) {
    const auto items = reader->poll(std::chrono::ceil<Duration>(deadline - std::chrono::steady_clock::now()));
    if (!items) break;
    for (const Item& item : *items) {
      if (const auto* event = std::get_if<Event>(&item); event && event->id() == id) return *event;
      if (const auto* status = std::get_if<Status>(&item); status && status->kind == Status::Kind::live)
        return std::nullopt;
    }
  }
  return std::nullopt;
}

void test_filters(const Examiner& examine, report::TraceQuestion question, std::set<std::string> filters,
                  TracedEvent& event) {
  for (std::size_t round = 0; round < filter_questions_max && (round == 0 || !filters.empty()); ++round) {
    question.filters.clear();
    std::size_t bytes = 0;
    while (!filters.empty() && bytes < filter_bytes_per_question &&
           question.filters.size() < filters_per_question)
      bytes += question.filters.emplace_back(filters.extract(filters.begin()).value()).size();
    const std::optional<report::HeldEvent> held = examine(question);
    if (!held) return;
    event.held = held;
    for (std::size_t i = 0; i < std::min(held->rejections.size(), question.filters.size()); ++i)
      event.rejections[question.filters[i]] = held->rejections[i];
  }
}

}  // namespace

void examine_event(const Peer& peer, report::TraceQuestion question, Duration within, TraceAnswers& answers) {
  std::optional<PeerId> holder;
  for (const auto& [id, node] : answers.reports.by_peer)
    if (node.trace && node.trace->held && (!holder || id == peer.id())) {
      holder = id;
      answers.event.held = node.trace->held;
    }
  Doubts doubts = doubts_in(answers.reports);
  const auto is_stored_at = [](const Topology& view) { return view.keeps.events > 0; };
  std::optional<Event> stored;
  const bool needs_copy = (!holder && doubts.exist) || !std::ranges::includes(doubts.running, doubts.cursors);
  if (needs_copy && !answers.event.is_compacted && std::ranges::any_of(answers.roll.views, is_stored_at))
    stored = read_stored_event(peer, question, answers.event, within);
  if (stored) answers.event.number = EventAccess::batch(*stored)->number_of(EventAccess::index(*stored));
  if (!doubts.exist) return;
  question.addressees = true;
  const Examiner examine = [&](const report::TraceQuestion& asked) -> std::optional<report::HeldEvent> {
    const PeerImpl& impl = PeerAccess::impl(peer);
    if (stored)
      return impl.common->inbox.call(
          [&] { return impl.host->observers().tracer().describe(*stored, asked); });
    if (!holder) return std::nullopt;
    const Reports reports = collect_reports(peer, {{*holder, {.trace = asked}}}, within);
    const auto node = reports.by_peer.find(*holder);
    return node != reports.by_peer.end() && node->second.trace ? node->second.trace->held : std::nullopt;
  };
  test_filters(examine, std::move(question), std::move(doubts.filters), answers.event);
}

}  // namespace boato
