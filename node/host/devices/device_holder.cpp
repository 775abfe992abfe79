// SPDX-License-Identifier: Apache-2.0
#include "node/host/devices/device_holder.hpp"

#include "node/host/devices/device_invitation.hpp"
#include "node/host/devices/device_search.hpp"
#include "overlay/membership/membership.hpp"

#include <algorithm>
#include <cstring>

namespace boato {
namespace {

using DeviceOutcome = report::DeviceAnswer::Outcome;

constexpr std::size_t local_device_rows_max = 1000;
constexpr std::size_t busy_link_bytes = std::size_t{256} << 10;
constexpr Duration neighbour_check_every = std::chrono::milliseconds{100};

}  // namespace

DeviceHolder::DeviceHolder(const PeerCore& core, const Network& network, HostLog& log, DeviceSend send,
                           const std::optional<PeerId>& authority, std::string path)
    : core_{core},
      send_{std::move(send)},
      table_{core.self().network, authority},
      file_{network.loop(), log, table_, std::move(path)},
      recorder_{core, network, log, table_} {}

bool DeviceHolder::on_message(Time now, const LinkInfo& from, Bytes message) {
  Bytes body;
  if (wire::LeafReport stated; wire::decode(message, stated, &body)) {
    report::DeviceFacts facts;
    if (!from.leads_to_leaf() || !report::decode(text(body), facts)) return false;
    recorder_.on_report(now, from, std::move(facts), stated.is_last);
    return true;
  }
  const PeerId peer = from.peer;  // Sending may change the table of links.
  if (wire::DeviceAsk ask; wire::decode(message, ask, &body)) {
    report::DeviceQuestion question;
    if (!report::decode(text(body), question) ||
        std::max(question.ids.size(), question.invitations.size()) > remote_rows_max)
      return false;
    send_(peer, device_message(wire::DeviceReply{ask.number}, report::encode(answer(now, peer, question))));
    return true;
  }
  return holds_devices(from.flags) && gossip_.on_message(now, peer, message);
}

// A neighbour of an older release passes nothing on, so its neighbours use all their links.
void DeviceHolder::follow_neighbours(Time now) {
  follow_at_ = now + neighbour_check_every;
  std::map<PeerId, DeviceGossip::Neighbour> neighbours;
  const auto add = [&](const LinkInfo& link) {
    if (holds_devices(link.flags))
      neighbours[link.peer] = {link.id, link.lagging || link.backlog > busy_link_bytes};
  };
  bool has_older = false;
  for (const ActivePeer& active : core_.membership().active())
    if (const LinkInfo* link = core_.links().find(active.link)) {
      add(*link);
      has_older = has_older || (link->flags & (wire::flag_lists_devices | wire::flag_guest)) == 0;
    }
  if (has_older) std::ranges::for_each(core_.links().all(), add);
  gossip_.set_neighbours(std::move(neighbours));
}

void DeviceHolder::pass_changes(Time now) {
  while (table_.has_changes())
    for (const DeviceTable::Change& change : table_.take_changes()) {
      file_.add(change.record);
      gossip_.on_change(now, change);
      if (change.source != DeviceTable::Source::here) recorder_.on_foreign_change(now, change.record.id);
    }
}

void DeviceHolder::step(Time now, bool is_closing) {
  if (now >= follow_at_) follow_neighbours(now);
  recorder_.step(now, is_closing);
  pass_changes(now);
  if (is_closing) gossip_.push();
  gossip_.step(now);
  file_.step(now);
}

Time DeviceHolder::next_deadline() const { return std::min(gossip_.next_deadline(), file_.next_deadline()); }

report::DeviceAnswer DeviceHolder::answer(Time now, const PeerId& asker,
                                          const report::DeviceQuestion& question) {
  using Verb = report::DeviceQuestion::Verb;
  if (question.verb == Verb::invite) return invite(now, question.invitations);
  follow_neighbours(now);
  if (!gossip_.has_caught_up()) return {DeviceOutcome::ask_again};
  if (question.verb == Verb::forget) return forget(now, asker, question.ids);
  if (question.verb == Verb::describe) return describe(now, question.ids);
  const DeviceSearch search{now, core_, table_};
  const std::size_t rows_max = asker == core_.self().id ? local_device_rows_max : remote_rows_max;
  if (question.verb == Verb::find) return search.find(question, rows_max);
  if (question.verb == Verb::list) return search.page(question, rows_max);
  return {DeviceOutcome::unknown_verb};
}

report::DeviceAnswer DeviceHolder::describe(Time now, const std::vector<PeerId>& ids) const {
  const DeviceSearch search{now, core_, table_};
  report::DeviceAnswer found;
  for (const PeerId& id : ids)
    if (const DeviceEntry* entry = table_.find(id)) found.rows.push_back(search.row(*entry));
  return found;
}

report::DeviceAnswer DeviceHolder::forget(Time now, const PeerId& asker, const std::vector<PeerId>& ids) {
  if (!core_.access().allows(now, asker, Right::administer, "#")) return {DeviceOutcome::not_allowed};
  report::DeviceAnswer found = describe(now, ids);
  if (std::ranges::count(found.rows, DeviceInfo::State::connected, &report::DeviceRow::state) > 0)
    return {DeviceOutcome::is_connected};
  for (const PeerId& id : ids)
    if (const DeviceEntry* entry = table_.find(id)) table_.forget(*entry);
  store(now, found);
  return found;
}

// The authority has signed each invitation, so the asker needs no right.
report::DeviceAnswer DeviceHolder::invite(Time now, const std::vector<std::string>& invitations) {
  report::DeviceAnswer added;
  for (const std::string& statement : invitations) {
    const auto invitation = read_device_invitation(statement);
    const auto merged = invitation ? table_.merge({.id = invitation->device, .invitation = statement},
                                                  DeviceTable::Source::here)
                                   : DeviceTable::Merge::invalid;
    if (merged == DeviceTable::Merge::invalid) added.outcome = DeviceOutcome::bad_invitation;
    added.total += merged == DeviceTable::Merge::changed ? 1 : 0;
  }
  store(now, added);
  return added;
}

// Such changes are rare, so the loop waits for the disk.
void DeviceHolder::store(Time now, report::DeviceAnswer& answer) {
  if (!table_.has_changes() && !has_unsynced_) return;
  pass_changes(now);
  const int error = file_.sync();
  has_unsynced_ = error != 0;
  if (error == 0) return;
  answer.outcome = DeviceOutcome::not_stored;
  answer.detail = std::strerror(error);
}

}  // namespace boato
