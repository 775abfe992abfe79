// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/queue_scan.hpp"

#include "node/engine/delivery/shared_batch.hpp"
#include "node/host/api/history_scan.hpp"
#include "node/host/base/clock.hpp"

#include <algorithm>
#include <thread>

namespace boato::backup {
namespace {

constexpr int cut_attempts_max = 5;
constexpr std::size_t scan_buffer_bytes = std::size_t{2} << 20;

// It is never 0, which would mean that there is no countdown.
Duration rest_of(const std::map<std::uint64_t, queue::Countdown>& countdowns, std::uint64_t number) {
  const auto found = countdowns.find(number);
  return found == countdowns.end() ? Duration{0} : std::max(found->second.left(wall_now_us()), Duration{1});
}

}  // namespace

// All cuts precede one instant, and all goals follow it. A message that was in a queue at that instant is in
// its cut, or was put afterwards. In that case it is new, or was forwarded before the goal.
Result<QueueScan::Intakes> QueueScan::run(Job& job, std::span<const Declaration> queues, Spool& spool,
                                          const OnMessage& on_message, const FindNew& find_new) {
  std::list<QueueScan> scans;
  const auto read_also = [&](std::span<const Declaration> more) -> Result<void> {
    for (const Declaration& queue : more) {
      const auto settings = queue::settings_of(queue.contract);
      if (!settings)
        return Error{Errc::not_allowed, "the options of " + queue.name + " need a later release"};
      if (!was_removed(job.peer, queue)) scans.emplace_back(job, queue, *settings, spool);
    }
    return read_all(job, scans);
  };
  for (int attempt = 0; attempt == 0 || !std::ranges::all_of(scans, &QueueScan::is_cut_); ++attempt) {
    if (attempt == cut_attempts_max)
      return Error{Errc::timeout, "the logs of the queues are trimmed faster than they can be read"};
    if (const auto read = read_also(std::exchange(queues, {})); !read) return read.error();
    for (QueueScan& scan : scans) scan.cut();
    if (!find_new || scans.empty()) break;
    const auto created = find_new();
    if (const auto read = created ? read_also(*created) : created.error(); !read) return read.error();
    for (QueueScan& scan : scans)
      if (std::ranges::count(*created, scan.topic_.tag, &Declaration::tag) > 0) scan.cut();
    if (const auto read = read_to_ends(job, scans); !read) return read.error();
  }
  for (QueueScan& scan : scans) scan.subscription_ = {};
  Intakes intakes;
  for (; !scans.empty(); scans.pop_front()) {
    if (const auto handed = scans.front().hand_out(on_message); !handed) return handed.error();
    intakes[scans.front().topic_.name] = scans.front().follower_.state().origins();
  }
  return intakes;
}

Result<void> QueueScan::read_to_ends(Job& job, std::list<QueueScan>& scans) {
  if (scans.size() == 1) return {};
  for (QueueScan& scan : scans)
    if (auto aimed = scan.aim_at_end(); !aimed && !was_removed(job.peer, scan.topic_)) return aimed;
  return read_all(job, scans);
}

Result<void> QueueScan::read_all(Job& job, std::list<QueueScan>& scans) {
  for (auto until = std::chrono::steady_clock::now() + stall_max;;) {
    const auto behind = std::ranges::find_if_not(scans, &QueueScan::arrived);
    if (behind == scans.end()) return {};
    if (std::chrono::steady_clock::now() >= until)
      return Error{Errc::timeout, "the replicas did not send the log of " + behind->topic_.name + " in time"};
    bool any = false;
    for (auto following = scans.begin(); following != scans.end();) {
      const auto scan = following++;
      const bool awaited = !scan->arrived();
      const auto moved = scan->step();
      if (!moved) {
        if (!was_removed(job.peer, scan->topic_)) return error_in(scan->topic_.name, moved.error());
        scans.erase(scan);
        continue;
      }
      any = any || *moved;
      if (*moved && awaited) until = std::chrono::steady_clock::now() + stall_max;
    }
    if (auto reported = job.report(); !reported) return reported;
    if (!any) std::this_thread::sleep_for(std::chrono::milliseconds{2});
  }
}

Result<bool> QueueScan::step() {
  if (const auto from = follower_.read_from()) {
    auto opened =
        job_.peer.subscribe(topic_.name, {.from = *from > 1 ? Start::number(*from) : Start::beginning(),
                                          .queue_bytes_max = scan_buffer_bytes});
    if (!opened) return opened.error();
    subscription_ = std::move(*opened);
    follower_.on_reading();
    is_cut_ = false;
  }
  const auto items = subscription_.poll(Duration{0});
  if (!items) return items.error();
  for (const Item& item : *items)
    if (auto taken = on_item(item); !taken) return taken.error();
  return !items->empty();
}

Result<void> QueueScan::on_item(const Item& item) {
  if (const auto* event = std::get_if<Event>(&item)) return on_event(*event);
  if (const auto* gap = std::get_if<Gap>(&item); gap && gap->reason == Gap::Reason::refused)
    return Error{Errc::too_large, "a message exceeds this peer's limits.payload_max"};
  const auto* status = std::get_if<Status>(&item);
  if (!status) return {};
  if (status->kind == Status::Kind::live) follower_.on_live();
  return error_of_scan(*status);
}

Result<void> QueueScan::on_event(const Event& event) {
  const EventId id = event.id();
  const queue::LogEvent entry{{EventAccess::batch(event)->generation, event.number()},
                              {id.publisher, Incarnation{id.incarnation}},
                              Seq{id.seq},
                              bytes_of(event)};
  const auto known = std::ranges::lower_bound(carriers_, event.number(), {}, &Carrier::position);
  const bool is_spooled = known != carriers_.end() && known->position == event.number() &&
                          known->generation == entry.place.generation;
  if (!is_spooled && queue::message_in(entry.bytes)) {
    const auto place = spool_.add(entry.bytes);
    if (!place) return place.error();
    carriers_.erase(known, carriers_.end());
    carriers_.push_back({event.number(), entry.place.generation, *place});
  }
  queue::Changes changes;
  if (!follower_.on_event(entry, changes) || !is_cut_) return {};
  const queue::Operation operation = queue::decode(entry.bytes);
  if (const auto* put = std::get_if<queue::Put>(&operation); put && put->origin.id != 0) want(event.number());
  return {};
}

void QueueScan::want(std::uint64_t number) {
  const queue::State& state = follower_.state();
  if (const auto stored = state.messages().find(number))
    wanted_.push_back({{stored->at, number},
                       nullptr,
                       rest_of(state.backlog().delayed(), number),
                       rest_of(state.mortal(), number)});
}

void QueueScan::cut() {
  const queue::State& state = follower_.state();
  wanted_.clear();
  is_cut_ = true;
  for (auto number = state.messages().next(0); number; number = state.messages().next(*number + 1))
    want(*number);
  for (const auto& [name, outbox] : state.outboxes().all()) {
    if (name == queue::discarding_target) continue;
    const std::string& target =
        *targets_
             .insert(name == queue::default_target
                         ? queue::default_dead_letter_queue(queue::name_of(topic_.name))
                         : name)
             .first;
    for (const queue::Forward& forward : outbox.entries)
      if (forward.at.position != 0) wanted_.push_back({forward, &target});
  }
}

Result<void> QueueScan::aim_at_end() {
  const auto bounds = bounds_of(job_.peer, topic_.name);
  if (!bounds) return bounds.error();
  goal_ = bounds->last;
  return {};
}

Result<void> QueueScan::hand_out(const OnMessage& on_message) {
  const std::string name = queue::name_of(topic_.name);
  for (const auto& [forward, target, delay, ttl] : wanted_) {
    const auto carrier = std::ranges::lower_bound(carriers_, forward.at.position, {}, &Carrier::position);
    if (carrier == carriers_.end() || carrier->position != forward.at.position) {
      ++job_.totals.missing;
      continue;
    }
    std::uint64_t offset = carrier->offset;
    const auto event = spool_.read(offset);
    if (!event) return event.error();
    queue::Message message =
        queue::message_at(*event, forward.at, forward.number).value_or(queue::Message{*event});
    queue::Buffer letter;
    if (target) message = queue::forwarded(message, forward, name, letter);
    if (auto taken = on_message({target ? *target : name, delay, ttl, message}); !taken) return taken;
  }
  return {};
}

}  // namespace boato::backup
