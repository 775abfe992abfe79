// SPDX-License-Identifier: Apache-2.0
#include "overlay/relay/link_mover.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr Duration move_within = std::chrono::seconds{10};
constexpr std::size_t move_held_bytes_max = std::size_t{32} << 20;

}  // namespace

bool LinkMover::begin(Time now, const LinkUp& up) {
  if (up.is_keyless) return false;  // Its ticket must be judged, so it replaces the relayed link.
  const auto rival = std::ranges::find_if(moves_, [&](const Move& m) { return m.direct.peer == up.peer; });
  if (rival != moves_.end()) {
    // Both ends have dialled. As with any two links, the dial from the smaller key stays.
    const bool wins = rival->direct.incarnation != up.incarnation || rival->direct.dialed == up.dialed ||
                      up.dialed == (context_.self.id < up.peer);
    if (wins)
      abandon(rival, CloseReason::duplicate);
    else
      context_.fx.close(up.link, CloseReason::duplicate);
    return !wins;
  }
  const LinkInfo* old = context_.links.find(up.peer);
  if (!old || old->relays == 0 || old->incarnation != up.incarnation) return false;
  moves_.push_back({up, old->id, old->tag, now + move_within});
  context_.fx.send(up.link, Flow::control, wire::LinkMove{view(old->tag)});
  return true;
}

bool LinkMover::hold(LinkId connection, Flow flow, Bytes envelope, const EventRef& body) {
  const auto move = std::ranges::find_if(moves_, [&](const Move& m) { return m.direct.link == connection; });
  if (move == moves_.end()) return false;
  const bool decides = !move->agreed && flow == Flow::control;
  if (wire::LinkMove offer;
      decides && wire::decode(envelope, offer) && std::ranges::equal(offer.tag, view(move->tag))) {
    if (move->lost)
      abandon(move, CloseReason::duplicate);
    else
      agree(*move);
    return true;
  }
  move->held.push_back({connection, context_.slabs.copy(envelope), body});
  move->held_bytes += std::max<std::size_t>(envelope.size() + body.size(), SlabPool::classes[0]);
  if (decides) {
    context_.events.emplace_back(move->direct);
    replay(move, connection);
  } else if (move->held_bytes > move_held_bytes_max) {
    abandon(move, CloseReason::slow);
  }
  return true;
}

void LinkMover::agree(Move& move) {
  move.agreed = true;
  links_[move.direct.link] = move.link;
  connections_[move.link] = move.direct.link;
  relayed_.finish(move.link);
  if (const LinkId link = move.link; move.drained) completed_.emplace_back(link, *on_moved(link));
}

std::optional<LinkUp> LinkMover::on_moved(LinkId link) {
  const auto move = std::ranges::find(moves_, link, &Move::link);
  if (move == moves_.end()) return std::nullopt;
  move->drained = true;
  if (!move->agreed) return std::nullopt;
  LinkUp direct = move->direct;
  relayed_.release(link);
  context_.fx.count(Counter::links_moved);
  replay(move, link);
  return direct;
}

void LinkMover::replay(Moves::iterator move, LinkId as) {
  for (FrameArrived& frame : move->held) {
    frame.link = as;
    context_.events.emplace_back(std::move(frame));
  }
  moves_.erase(move);
}

// Frames have gone both ways if the move was agreed, so the link cannot go on.
void LinkMover::abandon(Moves::iterator move, CloseReason why) {
  context_.fx.close(move->direct.link, why);
  if (move->agreed) context_.fx.close(move->link, why);
  links_.erase(move->direct.link);
  connections_.erase(move->link);
  moves_.erase(move);
}

LinkId LinkMover::on_connection_down(LinkId connection) {
  std::erase_if(moves_, [&](const Move& m) { return m.direct.link == connection; });
  const LinkId link = link_of(connection);
  links_.erase(connection);
  connections_.erase(link);
  return link;
}

void LinkMover::on_link_down(LinkId link, CloseReason why) {
  const auto move = std::ranges::find(moves_, link, &Move::link);
  if (move == moves_.end()) return;
  if (move->agreed)
    abandon(move, why == CloseReason::cut ? CloseReason::duplicate : why);
  else
    move->lost = true;
}

void LinkMover::sweep(Time now) {
  const auto late = std::ranges::find_if(moves_, [&](const Move& m) { return m.until <= now; });
  if (late != moves_.end()) abandon(late, CloseReason::slow);
}

LinkId LinkMover::link_of(LinkId connection) const {
  const auto at = links_.find(connection);
  return at == links_.end() ? connection : at->second;
}

std::optional<LinkId> LinkMover::connection_of(LinkId link) const {
  const auto at = connections_.find(link);
  return at == connections_.end() ? std::nullopt : std::optional{at->second};
}

}  // namespace boato
