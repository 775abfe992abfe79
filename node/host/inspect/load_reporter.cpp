// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/load_reporter.hpp"

#include "overlay/interest/summary_reference.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>
#include <cmath>

namespace boato {
namespace {

constexpr std::size_t link_topics_max = 3, delayed_subscribers_max = 2048;

std::uint64_t whole(double rate) { return static_cast<std::uint64_t>(std::llround(rate)); }

bool receives_slowly(const LinkInfo& link) {
  return link.relays == 0 && link.transfer.is_receiving && link.peer_congested;
}

}  // namespace

void LoadReporter::tick(Time now) {
  if (now < next_sample_) return;
  next_sample_ = now + std::chrono::milliseconds{500};
  for (auto& [peer, samples] : samples_) {
    samples.sending <<= 1;
    samples.receiving <<= 1;
  }
  std::erase_if(samples_,
                [](const auto& entry) { return (entry.second.sending | entry.second.receiving).none(); });
  for (const LinkInfo& link : core_.links().all()) {
    if (is_saturated(now, link)) samples_[link.peer].sending.set(0);
    if (receives_slowly(link)) samples_[link.peer].receiving.set(0);
  }
}

const Link* LoadReporter::link_of(const LinkInfo& link) const {
  return link.relays > 0 ? core_.relayed_link(link.id) : network_.link_to(link);
}

// Publishers wait for a full link, so its backlog can stay small. The time that it needs is what counts.
bool LoadReporter::is_saturated(Time now, const LinkInfo& link) const {
  // The relay holds a part of the backlog of a relayed link.
  const std::size_t backlog_least = link.relays > 0 ? 4 << 10 : 16 << 10;
  constexpr double drain_seconds_least = 0.25;
  if (link.transfer.is_delayed) return true;
  const Link* end = link.backlog >= backlog_least ? link_of(link) : nullptr;
  if (!end) return false;
  const double rate = end->load().sent_per_second(now);
  // A frozen peer takes nothing and sends nothing. A relay takes bytes only as fast as it passes them on.
  const bool moves = link.relays > 0 ? rate > 0 : now - end->last_received() < std::chrono::seconds{1};
  return moves &&
         (link.lagging || link.awaited || static_cast<double>(link.backlog) >= drain_seconds_least * rate);
}

report::LinkLoad LoadReporter::describe(Time now, const LinkInfo& link) const {
  const auto sampled = samples_.find(link.peer);
  const Samples recent = sampled == samples_.end() ? Samples{} : sampled->second;
  report::LinkLoad load{.peer = link.peer,
                        .rtt_us = static_cast<std::uint64_t>(link.rtt.count()),
                        .backlog = link.backlog,
                        .is_saturated = is_saturated(now, link) || recent.sending.count() > 1,
                        .relays = core_.relays_of(link.id)};
  load.receives_slowly = !load.is_saturated && (receives_slowly(link) || recent.receiving.count() > 1);
  const Link* end = link_of(link);
  if (!end) return load;
  load.sent_per_s = whole(end->load().sent_per_second(now));
  load.received_per_s = whole(end->load().received_per_second(now));
  load.backlog = std::max<std::uint64_t>(load.backlog, end->queued_bytes());
  add_topics(now, link, load);
  // A carrier cannot see the topics of its circuits, but this end of a relayed link can.
  if (load.is_saturated && link.relays == 0)
    for (const LinkInfo& relayed : core_.links().all())
      if (const auto relays = core_.relays_of(relayed.id); !relays.empty() && relays.front() == link.peer)
        add_topics(now, relayed, load);
  std::ranges::sort(load.topics, std::greater{}, &report::TopicBytes::per_s);
  load.topics.resize(std::min(load.topics.size(), link_topics_max));
  return load;
}

void LoadReporter::add_topics(Time now, const LinkInfo& link, report::LinkLoad& load) const {
  const Link* end = link_of(link);
  if (!end) return;
  for (const auto& [tag, rate] : end->load().busiest_topics(now)) {
    const TopicRecord* record = core_.directory().find(tag);
    if (!record) continue;
    const auto known = std::ranges::find(load.topics, record->name, &report::TopicBytes::topic);
    (known == load.topics.end() ? load.topics.emplace_back(report::TopicBytes{record->name}) : *known)
        .per_s += whole(rate);
    if (load.is_saturated || load.receives_slowly) add_delayed(now, link, tag, load);
  }
}

// One copy of an event crosses to another site, so it is late for all subscribers there. An event that is
// late in leaving its publisher is late for everybody.
void LoadReporter::add_delayed(Time now, const LinkInfo& link, TopicTag topic, report::LinkLoad& load) const {
  const Roster* roster = core_.roster(topic);
  const std::optional<TopicView> view = roster ? core_.topic(topic) : std::nullopt;
  if (!view) return;
  const bool has_narrow_way_out =
      link.is_parent || (core_.links().size() > 1 && core_.links().is_congested());
  const bool delays_all =
      load.receives_slowly || (has_narrow_way_out && view->rates.published_events.per_second(now) > 0);
  const PeerId& sender = load.receives_slowly ? link.peer : core_.self().id;
  for (const RingMember& entry : roster->all()) {
    const MemberRecord& member = *entry.record;
    if (!member.subscribes() || member.id == sender) continue;
    const bool is_behind =
        delays_all || member.id == link.peer || (link.other_site && member.site == link.site);
    std::vector<PeerId>& list = is_behind ? load.delayed : load.leaves;
    if ((is_behind || roster->is_leaf(member)) && list.size() < delayed_subscribers_max)
      list.push_back(member.id);
  }
}

report::Links LoadReporter::links(Time now) const {
  const Self& self = core_.self();
  report::Links links{wire::site_name(self.attributes), (self.flags & wire::flag_relay) != 0};
  for (const LinkInfo& link : core_.links().all()) links.all.push_back(describe(now, link));
  return links;
}

std::vector<report::TopicLoad> LoadReporter::topics(Time now) const {
  std::vector<report::TopicLoad> loads;
  const auto scaled = [&](const RateMeter& meter) {
    return whole(meter.per_second(now) * report::rate_scale);
  };
  for (TopicView& view : core_.topics()) {
    const bool has_filter = view.subscribed && view.interest != interest_everything;
    report::TopicLoad load{std::move(view.name),
                           scaled(view.rates.published_events),
                           scaled(view.rates.published_batches),
                           whole(view.rates.published_bytes.per_second(now)),
                           view.subscribed,
                           has_filter ? interest_in_words(view.interest) : "",
                           scaled(view.rates.arrived_events)};
    if (load.subscribes || load.events > 0) loads.push_back(std::move(load));
  }
  return loads;
}

}  // namespace boato
