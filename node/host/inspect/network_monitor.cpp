// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/network_monitor.hpp"

#include "node/util/join_texts.hpp"
#include "overlay/base/text.hpp"
#include "overlay/core/access/foreign_authority.hpp"
#include "overlay/core/links/identity_watch.hpp"
#include "overlay/membership/membership.hpp"

#include <algorithm>
#include <array>
#include <string>

namespace boato {
namespace {

using ProblemKind = NetworkProblem::Kind;

constexpr Duration alone_after = std::chrono::seconds{2};  // a seed that restarts is back by then
constexpr Duration remembered_peers_awaited = std::chrono::minutes{1};
constexpr Duration problems_logged_every = std::chrono::milliseconds{500};
constexpr unsigned refusals_reported = 3;
constexpr Duration refusal_lasts = std::chrono::minutes{1};  // longer than the pause between refused dials

// " at A, B", or nothing.
std::string at_addresses(const wire::AddressList& addresses) {
  std::string text;
  for (const Address& address : addresses) text += (text.empty() ? " at " : ", ") + to_text(address);
  return text;
}

bool lists_problem(const std::vector<NetworkProblem>& problems, const NetworkProblem& wanted) {
  return std::ranges::any_of(
      problems, [&](const NetworkProblem& p) { return p.kind == wanted.kind && p.peer == wanted.peer; });
}

}  // namespace

std::string_view to_string(NetworkProblem::Kind kind) {
  constexpr std::array<std::string_view, 4> names{"alone", "unreachable", "shared_identity", "settings"};
  return names[static_cast<std::size_t>(kind)];
}

NetworkMonitor::NetworkMonitor(Time now, const Settings& settings, bool remembers, PeerCore& core,
                               const Network& network, const SeedList& seeds, HostLog& log)
    : settings_{settings},
      core_{core},
      network_{network},
      seeds_{seeds},
      log_{log},
      expects_peers_{remembers || settings.discover || !settings.join.empty()},
      last_linked_{now},
      awaited_until_{remembers ? now + remembered_peers_awaited : now} {}

bool NetworkMonitor::linked_to_a_node() const {
  return std::ranges::any_of(core_.links().all(),
                             [](const LinkInfo& link) { return (link.flags & wire::flag_guest) == 0; });
}

void NetworkMonitor::find_isolation(Time now, std::vector<NetworkProblem>& out) const {
  if (core_.access().denied(core_.self().id))
    return out.push_back(
        {ProblemKind::alone,
         {},
         "this peer is denied, so the other peers refuse its links: run 'boato access allow " +
             to_text(core_.self().id) + "' at another node",
         true});
  if (core_.self().is_leaf() && core_.is_offline(now) && network_.has_met_a_node() &&
      seeds_.failures().empty())
    return out.push_back(
        {ProblemKind::alone,
         {},
         "this leaf has no parent: a parent needs release 0.4.0, and room under limits.leaves_max",
         true});
  if (!expects_peers_ || now - last_linked_ < alone_after || linked_to_a_node()) return;
  std::string detail = "this peer is alone: it has no link to another node";
  if (const std::string failures = seeds_.failures(); !failures.empty()) detail += " (" + failures + ")";
  out.push_back({ProblemKind::alone, {}, std::move(detail), !settings_.join.empty() || now < awaited_until_});
}

void NetworkMonitor::find_shared_identities(Time now, std::vector<NetworkProblem>& out) const {
  for (const IdentityWatch::Conflict& conflict : core_.identities().conflicts(now)) {
    const bool own = conflict.peer == core_.self().id;
    const std::string finding =
        own ? "another running peer" + at_addresses(conflict.addresses) + " has this peer's identity"
            : "two running peers share the identity " + to_text(conflict.peer) + ", one of them" +
                  (conflict.addresses.empty() ? " without an address" : at_addresses(conflict.addresses));
    out.push_back({ProblemKind::shared_identity, conflict.peer,
                   finding + ": give the clone an empty data folder, then restart both", own});
  }
}

void NetworkMonitor::find_different_settings(Time now, std::vector<NetworkProblem>& out) const {
  for (const Introductions::Heard& heard : core_.introductions().heard()) {
    const LinkInfo* link = core_.links().find(heard.link);
    if (!link || (link->flags & wire::flag_guest) != 0 || heard.payload_max == settings_.core.payload_max)
      continue;
    out.push_back({ProblemKind::settings, link->peer,
                   "limits.payload_max is " + std::to_string(settings_.core.payload_max) + " B here and " +
                       std::to_string(heard.payload_max) + " B at peer " + to_text(link->peer) +
                       ": a larger event becomes a gap at the peer with the lower limit"});
  }
  if (const auto authority = core_.foreign_authority().id())
    out.push_back({ProblemKind::settings, authority,
                   "linked peers have another access.authority than this one: set it to " +
                       to_text(*authority) + ", or correct it there"});
  // Without a key, a peer that only dials still finds an open overlay.
  if (settings_.discovery_lacks_key && !network_.has_met_a_node())
    out.push_back({ProblemKind::settings, {}, std::string{discovery_needs_key}});
  for (std::string& line : network_.web().problems())
    out.push_back({ProblemKind::settings, {}, std::move(line)});
  std::vector<std::string> refusing;
  for (const auto& [address, failure] : network_.dial_failures())
    if (failure.refusals >= refusals_reported && now - failure.at < refusal_lasts && refusing.size() < 3 &&
        std::ranges::count(seeds_.addresses(), address) > 0)
      refusing.push_back(network_.urls().text_of(address));
  if (!refusing.empty())
    out.push_back({ProblemKind::settings,
                   {},
                   "the seed at " + join_texts(refusing, ", ") +
                       " refuses the handshake: check that the network name and the network key match"});
}

std::vector<NetworkProblem> NetworkMonitor::problems(Time now) const {
  std::vector<NetworkProblem> found;
  find_shared_identities(now, found);
  find_isolation(now, found);
  for (const UnreachableMember& member : core_.unreachable(now))
    found.push_back({ProblemKind::unreachable, member.peer,
                     "cannot reach peer " + to_text(member.peer) + at_addresses(member.addresses) +
                         ", a member of topic " + member.topic + ": run 'boato doctor net' there"});
  find_different_settings(now, found);
  return found;
}

void NetworkMonitor::tick(Time now) {
  expects_peers_ = expects_peers_ || network_.has_met_a_node();
  if (linked_to_a_node()) {
    expects_peers_ = true;
    last_linked_ = now;
    awaited_until_ = never;
  } else if (awaited_until_ == never) {
    // A peer that said goodbye is in neither view.
    const bool lost = !core_.membership().passive().empty() || !core_.membership().lost_peers().empty();
    awaited_until_ = lost ? now + settings_.core.expect_neighbours_for : now;
  }
  if (now < next_report_) return;
  next_report_ = now + problems_logged_every;

  std::vector<NetworkProblem> current = problems(now);
  // These lines get a rate limit of their own, so that lines about strangers cannot suppress them.
  const LinkId folded_as{~std::uint32_t{0}};
  for (const NetworkProblem& problem : current)
    if (!lists_problem(logged_, problem))
      log_.line(now, folded_as, "network." + std::string{to_string(problem.kind)},
                {.level = "warn", .peer = problem.peer ? &*problem.peer : nullptr, .reason = problem.detail});
  for (const NetworkProblem& problem : logged_)
    if (!lists_problem(current, problem))
      log_.line(now, folded_as, "network.resolved",
                {.peer = problem.peer ? &*problem.peer : nullptr, .reason = to_string(problem.kind)});
  logged_ = std::move(current);
}

}  // namespace boato
