// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/device_search.hpp"

#include "node/host/devices/device_message.hpp"
#include "node/host/devices/leaf_recorder.hpp"
#include "overlay/fleet/node_register.hpp"

#include <algorithm>

namespace boato {
namespace {

// The ids that begin with a text of at least 8 characters.
class IdPrefix {
 public:
  explicit IdPrefix(std::string_view start) : start_{start} {
    std::string padded = to_text(PeerId{});
    if (start.size() < letters_min_ || start.size() > padded.size()) return;
    if (PeerId id; from_text(padded.replace(0, start.size(), start), id)) lowest_ = id;
  }

  // Empty if no id begins so.
  [[nodiscard]] const std::optional<PeerId>& lowest() const { return lowest_; }
  [[nodiscard]] bool covers(const PeerId& id) const {
    return lowest_ && id.raw.front() == lowest_->raw.front() && to_text(id).starts_with(start_);
  }

 private:
  static constexpr std::size_t letters_min_ = 8;
  std::string_view start_;
  std::optional<PeerId> lowest_;
};

bool has_name_and_parent(const DeviceEntry& entry, const report::DeviceQuestion& question, const IdPrefix& id,
                         const IdPrefix& parent) {
  const auto has_part = [&](const std::string& name) {
    return name.find(question.name) != std::string::npos;
  };
  const report::Sighting& sighting = entry.record.sighting;
  return (has_part(entry.name()) || has_part(entry.invited_as) || has_part(entry.record.first_name) ||
          id.covers(entry.record.id)) &&
         (question.parent.empty() || sighting.parent_name == question.parent ||
          (entry.was_seen() && parent.covers(sighting.parent)));
}

}  // namespace

// A node with two keys is in the middle of a rotation, so its first key is the new one. All nodes judge by
// the register, and so agree before each of them has that key.
DeviceSearch::DeviceSearch(Time now, const PeerCore& core, const DeviceTable& table)
    : core_{core}, table_{table}, now_us_{core.self().wall_us(now)} {
  std::map<std::uint64_t, std::pair<std::size_t, std::size_t>> votes;  // of nodes with two keys, and of all
  const auto count = [&](std::string_view prints) {
    const std::uint64_t current = key_number(prints), previous = key_number(prints, true);
    if (current == 0) return;
    votes[current].first += previous != 0 ? 1 : 0;
    ++votes[current].second;
    accepted_keys_.insert({current, previous});
  };
  for (const auto& [id, node] : core.nodes().all())
    if (node.up() && id != core.self().id) count(node.key_prints);
  if (core.self().role != NodeRole::program || votes.empty()) count(core.self().key_prints);
  if (!votes.empty())
    current_key_ = std::ranges::max_element(votes, {}, [](const auto& vote) {
                     return std::pair{vote.second, vote.first};
                   })->first;
}

bool DeviceSearch::is_parent_up(const report::Sighting& sighting) const {
  if (sighting.parent == core_.self().id) return true;
  const NodeEntry* parent = core_.nodes().find(sighting.parent);
  const std::uint64_t lease_us = LeafRecorder::program_lease.count();
  return parent ? parent->up() : sighting.at_us + lease_us >= now_us_;
}

DeviceInfo::State DeviceSearch::state_of(const DeviceEntry& entry) const {
  using State = DeviceInfo::State;
  if (core_.access().denied(entry.record.id)) return State::denied;
  if (!entry.was_seen()) return entry.expires_us <= now_us_ ? State::expired : State::invited;
  const report::Sighting& sighting = entry.record.sighting;
  return sighting.is_connected && is_parent_up(sighting) ? State::connected : State::offline;
}

DeviceInfo::KeyState DeviceSearch::key_state_of(const DeviceEntry& entry) const {
  using KeyState = DeviceInfo::KeyState;
  if (entry.key() == 0 || current_key_ == 0) return KeyState::unknown;
  if (entry.key() == current_key_) return KeyState::current;
  return accepted_keys_.contains(entry.key()) ? KeyState::old : KeyState::refused;
}

bool DeviceSearch::has_state_and_key(const DeviceEntry& entry, const report::DeviceQuestion& question) const {
  const report::Sighting& sighting = entry.record.sighting;
  if (sighting.is_forgotten) return false;
  if (!question.key_states.empty()) {
    if (std::ranges::count(question.key_states, key_state_of(entry)) == 0) return false;
    const DeviceInfo::State state = state_of(entry);
    if (state == DeviceInfo::State::denied || state == DeviceInfo::State::expired) return false;
  }
  // A former leaf that runs as a node is no device.
  if (const NodeEntry* node = core_.nodes().find(entry.record.id);
      node && node->up() && !sighting.is_connected)
    return false;
  return !question.state || state_of(entry) == question.state;
}

report::DeviceRow DeviceSearch::row(const DeviceEntry& entry) const {
  report::DeviceRow made{entry.record, entry.invited_as, state_of(entry), key_state_of(entry)};
  made.record.invitation.clear();
  made.record.sighting.facts.name = entry.name();
  made.record.sighting.facts.key = entry.key();
  return made;
}

// Each event with a target may ask this, so it reads only the entries that fit.
report::DeviceAnswer DeviceSearch::find(const report::DeviceQuestion& question, std::size_t rows_max) const {
  std::set<PeerId> ids = table_.named(question.name);
  const IdPrefix prefix{question.name};
  const auto& all = table_.all();
  for (auto at = prefix.lowest() ? all.lower_bound(*prefix.lowest()) : all.end();
       at != all.end() && prefix.covers(at->first); ++at)
    ids.insert(at->first);
  report::DeviceAnswer answer;
  auto at = question.after_id ? ids.upper_bound(*question.after_id) : ids.begin();
  for (; at != ids.end() && answer.rows.size() < rows_max; ++at) answer.rows.push_back(row(all.at(*at)));
  answer.has_more = at != ids.end();
  return answer;
}

report::DeviceAnswer DeviceSearch::page(const report::DeviceQuestion& question, std::size_t rows_max) const {
  report::DeviceAnswer answer{.current_key = current_key_};
  const IdPrefix id{question.name}, parent{question.parent};
  const auto& entries = table_.by_name();
  auto at = question.after_id
                ? entries.upper_bound(DeviceTable::NameKey{question.after_name, *question.after_id})
                : entries.begin();
  for (; at != entries.end() && !(question.after_id && answer.has_more); ++at) {
    if (!has_state_and_key(**at, question) || !has_name_and_parent(**at, question, id, parent)) continue;
    answer.total += question.after_id ? 0 : 1;
    if (answer.rows.size() < std::min<std::uint64_t>(question.limit, rows_max))
      answer.rows.push_back(row(**at));
    else
      answer.has_more = true;
  }
  return answer;
}

}  // namespace boato
