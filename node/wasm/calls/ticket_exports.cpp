// SPDX-License-Identifier: Apache-2.0
// Issuing tickets, and holding one. tools/js/src/tickets.js decides when a peer needs a new one.
#include "node/engine/access/tickets.hpp"
#include "node/wasm/calls/instance.hpp"
#include "overlay/link/sodium.hpp"

namespace boato::wasm {
namespace {

std::vector<std::string> read_patterns(Arguments& in) {
  std::vector<std::string> patterns(in.size());
  for (std::string& pattern : patterns) pattern = in.text();
  return patterns;
}

// The first ticket tells the peer which overlay it joins.
Result<void> adopt_ticket(LeafSetup& setup, Ticket& ticket) {
  if (ticket.rule.subject != setup.self.id)
    return Error{Errc::not_allowed, "the ticket is for the peer " + to_text(ticket.rule.subject) +
                                        ", but this one is " + to_text(setup.self.id)};
  const NetworkId network = network_id(*setup.self.crypto, ticket.network);
  std::optional<PeerId>& authority = setup.engine.core.access.authority;
  if (authority && (authority != ticket.authority || setup.self.network != network))
    return Error{Errc::not_allowed, "the new ticket is for another overlay than the first one"};
  authority = ticket.authority;
  setup.self.network = setup.link.network = network;
  setup.self.holds_ticket = true;
  setup.dials_others = false;
  setup.link.keyless = LinkSetup::Keyless::always;
  setup.link.ticket = setup.ticket = std::move(ticket.rule.statement);
  ++setup.tickets_held;
  return {};
}

}  // namespace

// It needs no peer.
BOATO_EXPORT(ticketIssue) void ticket_issue(Call call) {
  Arguments in;
  const std::string issuer = in.text(), holder = in.text();
  const std::uint64_t now_us = LeafClock{}.wall_us();
  const Rights rights{{read_patterns(in), read_patterns(in), {}},
                      now_us + static_cast<std::uint64_t>(in.seconds().count())};
  PeerId id;
  if (!from_text(holder, id)) return fail(call, {Errc::bad_config, "the holder is not a peer's id"});
  answer(call, sign_ticket(fast_crypto(), issuer, id, rights, now_us));
}

// Before the start, or to renew. The result is the ticket's whole lifetime, in microseconds.
BOATO_EXPORT(ticketHold) void ticket_hold(Call call) {
  auto ticket = read_ticket(Arguments{}.text());
  if (!ticket) return fail(call, ticket.error());
  Leaf* leaf = instance().leaf.get();
  LeafSetup& setup = leaf ? leaf->setup() : *instance().setup;
  if (const auto adopted = adopt_ticket(setup, *ticket); !adopted) return fail(call, adopted.error());
  if (leaf) leaf->engine().core().present_ticket(setup.ticket);
  const std::uint64_t expires_us = ticket->rule.rights.expires_us;
  answer(call, Result<std::uint64_t>{expires_us - std::min(expires_us, ticket->rule.version)});
}

}  // namespace boato::wasm
