// SPDX-License-Identifier: Apache-2.0
// The devices that lack the current network key.
#include "node/health/rules.hpp"

#include <algorithm>

namespace boato::health {
namespace {

void report_devices(const DevicePage& page, Problem problem, std::vector<Problem>& out) {
  if (page.devices.empty()) return;
  for (const DeviceInfo& device : page.devices) {
    const std::string id = to_text(device.id);
    const std::string& name = device.invited_as.empty() ? device.name : device.invited_as;
    problem.subjects.push_back({"device", name.empty() ? id.substr(0, 12) : name, id});
  }
  problem.unlisted =
      page.total.value_or(0) - std::min<std::uint64_t>(page.total.value_or(0), page.devices.size());
  problem.cause += " 'boato devices --old-key' lists all devices without it.";
  out.push_back(std::move(problem));
}

// A parent of release 0.4.0 puts no leaf into the list. Its report has only their names.
void check_unknown_keys(const Overlay& overlay, std::vector<Problem>& out) {
  if (std::ranges::none_of(overlay.peers,
                           [](const auto& peer) { return peer.second.info.key_prints.size() > 1; }))
    return;
  for (const auto& [id, peer] : overlay.peers) {
    if (!peer.report || peer.info.version != "0.4.0") continue;
    for (const report::Leaf& leaf : peer.report->leaves)
      out.push_back({.kind = "key_unknown",
                     .title = "Network key unknown",
                     .subjects = {{"device", leaf.name, to_text(leaf.id)}},
                     .cause = "The parent runs release 0.4.0, which does not report the keys of its leaves.",
                     .remedy = "Upgrade the parent, or run 'boato key show' on each of these devices."});
  }
}

}  // namespace

void find_device_problems(const Overlay& overlay, std::vector<Problem>& out) {
  const DeviceKeys& devices = overlay.device_keys;
  if (!devices.failure.empty())
    out.push_back({.kind = "devices_unknown",
                   .title = "Device list unknown",
                   .subjects = {node_subject(overlay, overlay.self)},
                   .cause = "The keys of the devices were not checked, because " + devices.failure + '.',
                   .remedy = "Run the command again, or at another node.",
                   .may_be_brief = true});
  report_devices(
      devices.old,
      {.kind = "key_differs",
       .title = "Network key missing",
       .cause = "The new key has the fingerprint " + devices.old.current_key + '.',
       .remedy = "Give each device that key or a new invitation, or run 'boato devices forget' for a "
                 "retired one. Do not remove network.key.previous anywhere before that."},
      out);
  report_devices(
      devices.refused,
      {.kind = "device_cut_off",
       .title = "Cut off by the network key",
       .cause = "The nodes accept only the key with the fingerprint " + devices.refused.current_key + '.',
       .remedy = "Put the old key back as network.key.previous on the nodes, or give each device the "
                 "new key or a new invitation. Run 'boato devices forget' for a retired one."},
      out);
  check_unknown_keys(overlay, out);
}

}  // namespace boato::health
