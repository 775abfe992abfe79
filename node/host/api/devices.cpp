// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/devices.hpp"

#include "node/host/api/peer_impl.hpp"
#include "node/host/devices/device_holder.hpp"
#include "node/host/devices/device_invitation.hpp"
#include "node/util/printable.hpp"
#include "overlay/link/sodium.hpp"

#include <cinttypes>

namespace boato {
namespace {

using report::DeviceAnswer;
using report::DeviceQuestion;

constexpr Duration devices_answer_within = std::chrono::seconds{12};
constexpr Duration devices_ask_again_after = std::chrono::milliseconds{20};

Result<DeviceAnswer> device_result(DeviceAnswer answer) {
  switch (answer.outcome) {
    case DeviceAnswer::Outcome::done: return answer;
    case DeviceAnswer::Outcome::not_allowed:
      return Error{Errc::not_allowed, "forgetting a device needs a grant to administer #"};
    case DeviceAnswer::Outcome::is_connected:
      return Error{Errc::conflict, "the device is connected: stop it first, or run 'boato access deny'"};
    case DeviceAnswer::Outcome::bad_invitation:
      return Error{Errc::not_allowed,
                   "an invitation was not signed by this overlay's authority (access.authority)"};
    case DeviceAnswer::Outcome::not_stored:
      return Error{Errc::timeout,
                   "the device list has changed, but a restart may undo that: its file cannot be "
                   "written: " +
                       printable(answer.detail)};
    default: return Error{Errc::internal, "the neighbour does not understand this question about devices"};
  }
}

ApiCall<DeviceAnswer> ask_devices_call(Host& host, DeviceQuestion question, Duration within) {
  Engine& engine = host.engine();
  const Time deadline = host.now() + bounded(within);
  while (host.now() < deadline) {
    const auto asked = host.observers().devices().ask(host.now(), question);
    if (!asked)
      co_return Error{
          Errc::unreachable,
          "this peer does not hold the device list, and has no link to a node of release 0.5.0 or "
          "later: run this at such a node"};
    const auto has_ended = [&] { return asked->answer || !host.core().links().find(asked->link); };
    if (!has_ended()) {
      engine.carry_out();
      co_await engine.calls().until(has_ended, deadline);
    }
    if (asked->answer && asked->answer->outcome != DeviceAnswer::Outcome::ask_again)
      co_return device_result(std::move(*asked->answer));
    const Time again = host.now() + devices_ask_again_after;
    co_await engine.calls().sleep_until(again);
  }
  co_return Error{Errc::timeout, "the device list has not arrived from a neighbour yet: try again"};
}

Result<DeviceAnswer> ask_devices(const Peer& peer, DeviceQuestion question,
                                 Duration within = devices_answer_within) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return await_call(*impl.common, ask_devices_call(*impl.host, std::move(question), within));
}

std::string key_text(std::uint64_t key) {
  std::array<char, 17> digits{};
  if (key != 0) std::snprintf(digits.data(), digits.size(), "%016" PRIx64, key);
  return digits.data();
}

DeviceInfo device_info(const report::DeviceRow& row) {
  const report::Sighting& sighting = row.record.sighting;
  DeviceInfo info;
  info.id = row.record.id;
  info.name = row.name();
  info.invited_as = row.invited_as;
  info.first_name = row.record.first_name;
  info.state = row.state;
  if (sighting.at_us != 0) {
    info.last_contact = WallTime{Duration{static_cast<Duration::rep>(sighting.at_us)}};
    info.parent = {sighting.parent, sighting.parent_name};
  }
  info.version = sighting.facts.release;
  info.key = key_text(sighting.facts.key);
  info.key_state = row.key_state;
  if (const auto& outbox = sighting.facts.outbox)
    info.outbox = {outbox->events, outbox->bytes, outbox->is_stuck};
  info.keeps_identity = row.record.keeps_identity;
  return info;
}

Result<DevicePage> device_page(const Peer& peer, const DeviceQuestion& question, Duration within) {
  const auto answer = ask_devices(peer, question, within);
  if (!answer) return answer.error();
  DevicePage page;
  for (const report::DeviceRow& row : answer->rows) page.devices.push_back(device_info(row));
  if (!question.after_id) page.total = answer->total;
  if (answer->has_more && !page.devices.empty())
    page.next = to_text(page.devices.back().id) + ':' + page.devices.back().name;
  page.current_key = key_text(answer->current_key);
  return page;
}

Result<std::vector<report::DeviceRow>> find_devices(const Peer& peer, std::string_view name,
                                                    Duration within = devices_answer_within) {
  constexpr std::size_t name_bytes_max = 256;
  std::vector<report::DeviceRow> rows;
  DeviceQuestion question{.verb = DeviceQuestion::Verb::find, .name = std::string{name}};
  for (bool has_more = name.size() <= name_bytes_max; has_more;) {
    const auto answer = ask_devices(peer, question, within);
    if (!answer) return answer.error();
    rows.insert(rows.end(), answer->rows.begin(), answer->rows.end());
    has_more = answer->has_more && !answer->rows.empty();
    if (has_more) question.after_id = rows.back().record.id;
  }
  return rows;
}

// Tells the devices of one name apart.
std::string device_words(const report::DeviceRow& row, std::string_view name) {
  std::string words = "device, " + std::string{to_string(row.state)};
  if (row.record.sighting.is_forgotten) words += ", forgotten";
  if (!row.invited_as.empty()) words += ", invited as " + printable(row.invited_as);
  if (row.name() != name) words += ", now named " + printable(row.name());
  return words;
}

}  // namespace

std::string_view to_string(DeviceInfo::State state) {
  constexpr std::array<std::string_view, 5> names{"connected", "offline", "invited", "expired", "denied"};
  return static_cast<std::size_t>(state) < names.size() ? names.at(static_cast<std::size_t>(state))
                                                        : "unknown";
}

std::string_view to_string(DeviceInfo::KeyState state) {
  constexpr std::array<std::string_view, 4> names{"unknown", "current", "old", "refused"};
  return static_cast<std::size_t>(state) < names.size() ? names.at(static_cast<std::size_t>(state))
                                                        : "unknown";
}

Result<DevicePage> list_devices(const Peer& peer, const DeviceQuery& query) {
  constexpr std::size_t text_bytes_max = 256;
  if (std::max({query.name.size(), query.parent.size(), query.after.size()}) > text_bytes_max)
    return Error{Errc::bad_config, "a name or a position in the device list has at most 256 bytes"};
  DeviceQuestion question{
      .name = query.name, .parent = query.parent, .state = query.state, .limit = query.limit};
  if (query.has_old_key) question.key_states = {DeviceInfo::KeyState::old, DeviceInfo::KeyState::refused};
  if (!query.after.empty()) {
    const std::size_t colon = query.after.find(':');
    if (colon == std::string::npos || !from_text(query.after.substr(0, colon), question.after_id.emplace()))
      return Error{Errc::bad_config, "'after' must be the value of 'next' in the previous page"};
    question.after_name = query.after.substr(colon + 1);
  }
  return device_page(peer, question, devices_answer_within);
}

bool has_device_list(const Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox.call([&] { return impl.host->observers().devices().has_list(); }).value_or(false);
}

Result<DevicePage> devices_with_key(const Peer& peer, DeviceInfo::KeyState state, Duration within) {
  return device_page(peer, {.key_states = {state}}, within);
}

Result<DeviceInfo> forget_device(Peer& peer, std::string_view device) {
  auto rows = find_devices(peer, device);
  if (!rows) return rows.error();
  // Forgetting a device again succeeds, so that a command whose change was not stored can be repeated.
  const auto is_forgotten = [](const report::DeviceRow& row) { return row.record.sighting.is_forgotten; };
  if (std::ranges::all_of(*rows, is_forgotten))
    rows->resize(std::min<std::size_t>(rows->size(), 1));
  else
    std::erase_if(*rows, is_forgotten);
  if (rows->empty())
    return Error{Errc::no_such, "there is no device '" + printable(device) + "': see 'boato devices'"};
  if (rows->size() > 1) {
    Identities fitting;
    for (const report::DeviceRow& row : *rows) fitting[row.record.id] = device_words(row, device);
    return ambiguous_name(std::string{device}, fitting);
  }
  const auto forgotten =
      ask_devices(peer, {.verb = DeviceQuestion::Verb::forget, .ids = {rows->front().record.id}});
  if (!forgotten) return forgotten.error();
  return device_info(rows->front());
}

Result<DeviceIdentities> devices_fitting(const Peer& peer, const std::string& name, bool for_access) {
  const auto rows = find_devices(peer, name, for_access ? devices_answer_within : std::chrono::seconds{2});
  if (!rows) return rows.error();
  DeviceIdentities found;
  for (const report::DeviceRow& row : *rows) {
    const bool is_denied = row.state == DeviceInfo::State::denied;
    const bool is_forgotten = row.record.sighting.is_forgotten;
    const bool may_return = row.record.keeps_identity && row.state != DeviceInfo::State::expired;
    const bool is_retired = for_access ? is_denied && is_forgotten : is_denied || is_forgotten;
    const bool is_in_use = row.state == DeviceInfo::State::connected || (may_return && !is_retired);
    if (is_in_use || for_access || !is_forgotten)
      (is_in_use ? found.in_use : found.former)[row.record.id] = device_words(row, name);
  }
  return found;
}

std::map<PeerId, std::string> device_names(const Peer& peer, std::span<const PeerId> ids) {
  std::map<PeerId, std::string> names;
  while (!ids.empty()) {
    const auto some = ids.first(std::min(ids.size(), DeviceHolder::remote_rows_max));
    ids = ids.subspan(some.size());
    const auto answer =
        ask_devices(peer, {.verb = DeviceQuestion::Verb::describe, .ids = {some.begin(), some.end()}},
                    std::chrono::seconds{2});
    if (!answer) break;
    for (const report::DeviceRow& row : answer->rows)
      names[row.record.id] = row.invited_as.empty() ? row.name() : row.invited_as;
  }
  return names;
}

std::string sign_invited_device(const std::array<std::uint8_t, 32>& authority_key, std::string_view network,
                                const NamedPeer& device, std::string_view key_print, WallTime expires) {
  return sign_device_invitation(authority_key, network_id(sodium_crypto(), network),
                                {device.id, device_text(device.name), key_number(key_print),
                                 static_cast<std::uint64_t>(expires.time_since_epoch().count())});
}

Result<std::uint64_t> add_invited_devices(Peer& peer, std::span<const std::string> statements) {
  Result<std::uint64_t> added = std::uint64_t{0};
  while (!statements.empty()) {
    const auto some = statements.first(std::min(statements.size(), DeviceHolder::remote_rows_max));
    statements = statements.subspan(some.size());
    const auto answer =
        ask_devices(peer, {.verb = DeviceQuestion::Verb::invite, .invitations = {some.begin(), some.end()}});
    if (!answer && answer.error().code != Errc::not_allowed) return answer.error();
    if (!answer) added = answer.error();
    if (added) *added += answer->total;
  }
  return added;
}

}  // namespace boato
