// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/topic_dump.hpp"

#include "node/host/api/history_scan.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/host/base/clock.hpp"
#include "overlay/past/numbered_position.hpp"

#include <algorithm>
#include <thread>

namespace boato::backup {

// An open topic has links to its replicas.
Result<void> TopicDump::read_cursors() {
  if (topic_.contract.durability != Durability::disk) return {};
  const auto open = open_any_topic(job_.peer, topic_.name);
  if (!open) return error_in(topic_.name, open.error());
  const PeerImpl& impl = PeerAccess::impl(job_.peer);
  Host& host = *impl.host;
  const std::uint64_t survey = wall_now_us();
  const auto until = std::chrono::steady_clock::now() + stall_max / 3;
  for (; std::chrono::steady_clock::now() < until;
       std::this_thread::sleep_for(std::chrono::milliseconds{2})) {
    auto positions = impl.common->inbox.call(
        [&] { return host.engine().topics().cursors().poll(host.now(), topic_.tag, survey); });
    if (!positions) return Error{Errc::closed, "the peer is closed"};
    if (!*positions && was_removed(job_.peer, topic_)) break;
    if (!*positions) continue;
    positions_ = std::move(**positions);
    return job_.report();
  }
  impl.common->inbox.call([&] { host.engine().topics().cursors().cancel(topic_.tag); });
  return Error{Errc::no_quorum, "no quorum of the replicas of " + topic_.name +
                                    " has listed its cursors: they must be reachable, and of release 0.3.0"};
}

bool TopicDump::has_taken(const std::vector<StreamSpan>& position, const Event& event) const {
  if (wire::is_decided(topic_.contract)) {
    const SharedBatch& batch = *EventAccess::batch(event);
    const NumberedPosition taken = position_of(position, batch.generation);
    return batch.generation <= taken.generation && batch.number_of(EventAccess::index(event)) <= taken.number;
  }
  const EventId id = event.id();
  const StreamKey stream{id.publisher, Incarnation{id.incarnation}};
  const auto stream_of = [](const StreamSpan& span) { return StreamKey{span.publisher, span.incarnation}; };
  const auto span = std::ranges::lower_bound(position, stream, {}, stream_of);
  return span != position.end() && stream_of(*span) == stream && id.seq <= span->upto.raw();
}

void TopicDump::add_binding(const std::string& cursor, BindingCut cut) {
  bindings_.emplace(cursor, Bound{positions_[cursor], std::move(cut)});
}

// An event of a removed topic of the domain must not come back in its successor.
Stored TopicDump::stored(const Event& event) const {
  const bool is_own =
      event.topic() == topic_.name || EventAccess::batch(event)->is_former(EventAccess::index(event));
  return {event.number(), is_own ? "" : event.topic(), bytes_of(event), event.id()};
}

// The values are read before the history. A value that is replaced in between has its successor there.
Result<void> TopicDump::spool_last_values(Spool& spool) {
  spool.clear();
  if (wire::is_decided(topic_.contract)) return {};
  queue::Buffer encoded;
  return scan_history(job_.peer, topic_.name, {.stall_max = stall_max, .from = Start::last()},
                      [&](const Item& item) -> Result<void> {
                        job_.totals.missing += count_unreadable(item);
                        const auto* event = std::get_if<Event>(&item);
                        if (!event) return {};
                        encode_record(LastValue{stored(*event)}, encoded);
                        const auto added = spool.add(encoded);
                        return added ? job_.report() : added.error();
                      });
}

Result<void> TopicDump::write_last_values(Spool& spool, FileWriter& file) {
  for (std::uint64_t offset = 0; offset < spool.size();) {
    const auto encoded = spool.read(offset);
    if (!encoded) return encoded.error();
    const auto record = decode_record(*encoded);
    const auto* value = record ? std::get_if<LastValue>(&*record) : nullptr;
    if (!value) return Error{Errc::bad_config, "a temporary file was changed"};
    const EventId& id = value->stored.id;
    if (const auto oldest = oldest_.find({id.publisher, id.incarnation});
        oldest != oldest_.end() && id.seq >= oldest->second)
      continue;
    file.add(*record);
    ++job_.totals.events;
  }
  return job_.report();
}

void TopicDump::add(const Event& event, FileWriter& file) {
  ++count_;
  ++job_.totals.events;
  last_number_ = event.number();
  const Stored record = stored(event);
  file.add(record);
  std::uint64_t& oldest =
      oldest_.try_emplace({record.id.publisher, record.id.incarnation}, UINT64_MAX).first->second;
  oldest = std::min(oldest, record.id.seq);
  for (auto& [name, bound] : bindings_)
    bound.cut.add(event, last_number_ > 0 ? last_number_ : count_, has_taken(bound.position, event), file);
  std::erase_if(positions_, [&](const auto& cursor) {
    if (has_taken(cursor.second, event)) return false;
    // A cursor that is behind the retention keeps its number, and so gets its gap.
    next_[cursor.first] =
        last_number_ > 0 ? std::min(last_number_, position_of(cursor.second, 0).number + 1) : count_;
    return true;
  });
}

Result<void> TopicDump::write(FileWriter& file, Spool& spool) {
  const std::uint64_t missing_before = job_.totals.missing;
  if (const auto read = spool_last_values(spool); !read) return error_in(topic_.name, read.error());
  const std::uint64_t missing_with_values = std::exchange(job_.totals.missing, missing_before);
  const bool total = wire::is_total(topic_.contract.order);
  const auto bounds = total ? bounds_of(job_.peer, topic_.name) : LogBounds{};
  if (!bounds) return bounds.error();
  file.add(Section{topic_.name});
  const auto on_item = [&](const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) add(*event, file);
    job_.totals.missing += count_unreadable(item);
    return job_.report();
  };
  Purged purged;
  const auto read = scan_topic(job_.peer, topic_, on_item, 1, &purged.number);
  if (auto written = read ? write_last_values(spool, file) : read; !written) return written;
  job_.totals.missing = std::max(job_.totals.missing, missing_with_values);
  // The newest numbers may have expired.
  if (total) file.add(LastNumber{last_number_ = std::max({last_number_, bounds->last, purged.number})});
  if (purged.number > 0) file.add(purged);
  for (const auto& [name, position] : positions_)
    next_[name] = (total ? std::min(last_number_, position_of(position, 0).number) : count_) + 1;
  for (const auto& [name, bound] : bindings_) next_[name] = std::max(next_[name], bound.cut.passed() + 1);
  for (const auto& [name, next] : next_) file.add(Cursor{name, next});
  job_.totals.cursors += next_.size();
  return {};
}

}  // namespace boato::backup
