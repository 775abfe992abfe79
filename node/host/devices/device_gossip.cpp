// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/device_gossip.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration device_push_every = std::chrono::milliseconds{100};
// Digests differ while pushes are on their way, and a comparison costs 2.5 bytes for each device.
constexpr Duration device_quiet_for = std::chrono::seconds{5},
                   device_announce_within = std::chrono::minutes{5};
constexpr Duration device_page_within = std::chrono::seconds{30};
// A page of the largest records fits the smallest limit of a frame.
constexpr std::size_t device_page_records = 80, device_pushes_max = 1024;
constexpr std::size_t device_range_records = 16, device_fetch_ranges = 128;

}  // namespace

void DeviceGossip::set_neighbours(std::map<PeerId, Neighbour> neighbours) {
  for (const auto& [peer, neighbour] : neighbours) {
    const auto known = neighbours_.find(peer);
    if (known != neighbours_.end() && known->second.link == neighbour.link) continue;
    send_(peer, device_message(wire::DeviceDigest{table_.digest(), true}));
    if (fetching_ && fetching_->peer == peer && known != neighbours_.end()) fetching_->until = Time{};
  }
  if (fetching_ && neighbours_.contains(fetching_->peer) && !neighbours.contains(fetching_->peer))
    fetching_->until = Time{};
  neighbours_ = std::move(neighbours);
}

// Most neighbours have the records that this peer had to fetch.
void DeviceGossip::on_change(Time now, const DeviceTable::Change& change) {
  first_change_ = std::min(first_change_, now);
  last_change_ = now;
  if (change.source == DeviceTable::Source::fetched || unpushed_.size() >= device_pushes_max)
    has_unpushed_bulk_ = true;
  else
    unpushed_.insert_or_assign(change.record.id, change);
}

void DeviceGossip::push() {
  for (const auto& [peer, neighbour] : neighbours_) {
    if (neighbour.is_busy) continue;
    std::vector<report::DeviceRecord> page;
    const auto send_page = [&, to = peer] {
      send_(to, device_message(wire::DeviceEntries{}, report::encode(std::exchange(page, {}))));
    };
    for (const auto& [id, change] : unpushed_) {
      if (change.from != peer) page.push_back(change.record);
      if (page.size() == device_page_records) send_page();
    }
    if (!page.empty()) send_page();
  }
  unpushed_.clear();
}

Time DeviceGossip::announce_at() const {
  if (first_change_ == never || fetching_) return never;
  return std::min(last_change_ + (has_unpushed_bulk_ ? device_push_every : device_quiet_for),
                  first_change_ + (has_unpushed_bulk_ ? device_quiet_for : device_announce_within));
}

void DeviceGossip::step(Time now) {
  if (!unpushed_.empty() && now >= push_at_) {
    push();
    push_at_ = now + device_push_every;
  }
  if (fetching_ && now >= fetching_->until) {
    differing_.push_back(fetching_->peer);
    fetching_.reset();
  }
  while (!fetching_ && !differing_.empty()) {
    const PeerId peer = differing_.front();
    std::erase(differing_, peer);
    fetch(now, peer, {});
  }
  if (now < announce_at()) return;
  // The last announcement asks for the neighbours' digests, because a change can make room for a record that
  // this peer has evicted before.
  const bool is_last = !std::exchange(has_unpushed_bulk_, false);
  first_change_ = is_last ? never : now;
  for (const auto& [peer, neighbour] : neighbours_)
    send_(peer, device_message(wire::DeviceDigest{table_.digest(), is_last}));
}

Time DeviceGossip::next_deadline() const {
  return std::min(
      {unpushed_.empty() ? never : push_at_, fetching_ ? fetching_->until : never, announce_at()});
}

bool DeviceGossip::on_message(Time now, const PeerId& from, Bytes message) {
  Bytes body;
  if (wire::DeviceEntries entries; wire::decode(message, entries, &body))
    return on_entries(now, from, entries, text(body));
  if (wire::DeviceFetch asked; wire::decode(message, asked, &body)) return on_fetch(from, asked, text(body));
  wire::DeviceDigest digest;
  if (!wire::decode(message, digest)) return false;
  on_digest(from, digest);
  return true;
}

void DeviceGossip::on_digest(const PeerId& from, const wire::DeviceDigest& message) {
  if (message.wants_digest) send_(from, device_message(wire::DeviceDigest{table_.digest()}));
  std::erase(differing_, from);
  if (message.digest != table_.digest())
    differing_.push_back(from);
  else if (!fetching_ && differing_.empty())
    has_caught_up_ = true;
}

void DeviceGossip::fetch(Time now, PeerId peer, PeerId from) {
  std::vector<report::DeviceRange> ranges;
  const auto end = table_.all().end();
  auto at = table_.all().lower_bound(from);
  do {
    report::DeviceRange& range = ranges.emplace_back();
    for (std::size_t n = 0; n < device_range_records && at != end; ++n, ++at) range.hash ^= at->second.hash;
    if (at != end) range.end = at->first;
  } while (at != end && ranges.size() < device_fetch_ranges);
  fetching_.reset();
  if (send_(peer, device_message(wire::DeviceFetch{from}, report::encode(ranges))))
    fetching_ = {peer, from, now + device_page_within};
}

bool DeviceGossip::on_fetch(const PeerId& from, const wire::DeviceFetch& message, std::string_view body) {
  std::vector<report::DeviceRange> ranges;
  if (!report::decode(body, ranges) || ranges.empty()) return false;
  std::vector<report::DeviceRecord> page;
  PeerId next = ranges.back().end;
  auto at = table_.all().lower_bound(message.from);
  for (const report::DeviceRange& range : ranges) {
    const auto is_inside = [&](auto place) {
      return place != table_.all().end() && (range.end == PeerId{} || place->first < range.end);
    };
    std::uint64_t hash = 0;
    auto first = at;
    // An empty range differs as soon as this table has a record in it.
    for (; is_inside(at) && (range.hash != 0 || at == first); ++at) hash ^= at->second.hash;
    if (hash == range.hash) continue;
    for (at = first; is_inside(at) && page.size() < device_page_records; ++at)
      page.push_back(at->second.record);
    if (!is_inside(at)) continue;
    next = at->first;
    break;
  }
  send_(from, device_message(wire::DeviceEntries{true, next}, report::encode(page)));
  return true;
}

bool DeviceGossip::on_entries(Time now, const PeerId& from, const wire::DeviceEntries& message,
                              std::string_view body) {
  std::vector<report::DeviceRecord> records;
  if (!report::decode(body, records) || records.size() > device_page_records) return false;
  using Source = DeviceTable::Source;
  for (report::DeviceRecord& record : records)
    table_.merge(std::move(record), message.answers_fetch ? Source::fetched : Source::pushed, from);
  if (!message.answers_fetch || !fetching_ || fetching_->peer != from) return true;
  if (message.next == PeerId{}) {
    fetching_.reset();
    has_caught_up_ = true;
  } else if (message.next > fetching_->from) {
    fetch(now, from, message.next);
  }
  return true;
}

}  // namespace boato
