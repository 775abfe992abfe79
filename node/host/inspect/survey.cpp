// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/survey.hpp"

#include "node/util/awaited_words.hpp"
#include "overlay/base/text.hpp"
#include "overlay/wire/view_messages.hpp"

#include <array>

namespace boato {

static_assert(static_cast<int>(Topology::Way::repair) == static_cast<int>(wire::ViewWay::repair));

static_assert(static_cast<int>(Topology::Fate::passed) == static_cast<int>(wire::ViewFate::passed));

WaitingInfo to_info(const WaitingView& view) {
  constexpr std::array<std::string_view, 5> why{"seq", "cause", "number", "payload", "quorum"};
  WaitingInfo info;
  info.first = {view.stream.publisher, view.stream.incarnation.raw(), view.range.first.raw()};
  info.count = view.range.count();
  info.why = why[static_cast<std::size_t>(view.what)];
  info.number = view.number;
  if (view.awaited > Seq{} && view.of != StreamKey{})
    info.awaits = EventId{view.of.publisher, view.of.incarnation.raw(), view.awaited.raw()};
  return info;
}

std::string to_words(const WaitingInfo& waiting) {
  const auto& id = waiting.awaits;
  const std::string event =
      id ? to_text(id->publisher) + ':' + std::to_string(id->incarnation) + ':' + std::to_string(id->seq)
         : "";
  return awaited_words(waiting.why, event, waiting.number);
}

Topology to_topology(const PeerView& view, const std::vector<Address>& addresses) {
  Topology out;
  out.id = view.peer;
  out.name = view.name;
  out.topics = view.topics;
  out.passive = view.passive;
  for (const Address& address : addresses) out.addresses.push_back(to_text(address));
  for (const PeerView::Link& link : view.links) {
    Topology::Link each;
    each.peer = link.peer;
    each.active = (link.roles & wire::view_active) != 0;
    each.mesh = (link.roles & wire::view_mesh) != 0;
    each.finger = (link.roles & wire::view_finger) != 0;
    each.relayed = (link.roles & wire::view_relayed) != 0;
    each.rtt = link.rtt;
    for (const Address& address : link.addresses) each.addresses.push_back(to_text(address));
    out.links.push_back(std::move(each));
  }
  if (view.way <= wire::ViewWay::repair) out.way = static_cast<Topology::Way>(view.way);
  if (view.from != PeerId{}) out.from = view.from;
  out.hops = view.hops;
  for (const StreamHead& head : view.streams) {
    out.newest.push_back({head.stream.publisher, head.stream.incarnation.raw(), head.newest.raw()});
    if (head.held > Seq{})
      out.keeps.streams.push_back(
          {head.stream.publisher, head.stream.incarnation.raw(), head.first.raw(), head.held.raw()});
  }
  out.fate = static_cast<Topology::Fate>(view.fate);
  if (out.fate == Topology::Fate::waits) out.waits = to_info(view.waits);
  out.keeps.configuration = view.configuration;
  out.keeps.events = view.kept;
  out.keeps.behind = view.behind;
  return out;
}

Survey::Survey(Time until, std::span<const PeerId> peers, std::uint32_t token, const ViewQuestion& question,
               Done done)
    : Survey{until, peers.size(), token, question, std::move(done)} {
  for (const PeerId& peer : peers) peers_.try_emplace(peer);
}

void Survey::start(Time now, PeerCore& core, const std::vector<Address>& own_addresses) {
  const PeerView& own = core.own_view(question_);
  if (peers_.size() < peers_max_ || peers_.contains(own.peer)) {
    peers_[own.peer].state = State::answered;
    found_.push_back(to_topology(own, own_addresses));
  }
  learn(own);
  ask_more(now, core);
}

void Survey::add(const PeerId& peer, const wire::AddressList& addresses) {
  if (peers_.size() >= peers_max_ && !peers_.contains(peer)) return;
  Entry& entry = peers_[peer];
  if (entry.addresses.empty()) entry.addresses = addresses;
}

void Survey::learn(const PeerView& view) {
  for (const PeerView::Link& link : view.links) add(link.peer, link.addresses);
}

void Survey::ask_more(Time now, PeerCore& core) {
  for (auto& [id, entry] : peers_) {
    if (asked_ >= asked_max) return;
    if (entry.state != State::known) continue;
    entry.state = State::asked;
    entry.asked = now;
    entry.again = now + ask_again;
    ++asked_;
    core.ask_view(now, id, entry.addresses, token_, question_);
  }
}

bool Survey::on_view(Time now, PeerCore& core, const PeerView& view) {
  if (view.token != token_) return false;
  const auto at = peers_.find(view.peer);
  if (at == peers_.end() || at->second.state == State::answered) return true;
  if (at->second.state == State::asked) --asked_;
  if (at->second.state == State::overdue) --overdue_;
  at->second.state = State::answered;
  std::vector<Address> addresses{at->second.addresses.begin(), at->second.addresses.end()};
  found_.push_back(to_topology(view, addresses));
  learn(view);
  ask_more(now, core);
  return true;
}

bool Survey::on_tick(Time now, PeerCore& core) {
  for (auto& [id, entry] : peers_) {
    // Unreachable peers must not keep the others from being asked.
    if (entry.state == State::asked && entry.again <= now) {
      entry.state = State::overdue;
      --asked_;
      ++overdue_;
    }
    if (entry.state != State::overdue) continue;
    if (now - entry.asked >= answer_within) {
      entry.state = State::silent;
      --overdue_;
    } else if (entry.again <= now) {
      entry.again = now + ask_again;
      core.ask_view(now, id, entry.addresses, token_, question_);
    }
  }
  ask_more(now, core);
  if (asked_ + overdue_ > 0 && now < until_) return false;
  finish();
  return true;
}

void Survey::finish() { done_->give(std::move(found_)); }

}  // namespace boato
