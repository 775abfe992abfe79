// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/access/key_exchange.hpp"

#include "overlay/core/access/access_gossip.hpp"
#include "overlay/core/base/peer_context.hpp"
#include "overlay/effects/signing.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t rotation_bytes_max = 255, key_witnesses_max = 8;
// Sealing takes a key exchange, so a parent of many leaves spreads that work over several sweeps.
constexpr std::size_t key_answers_per_sweep_max = 500;
constexpr std::uint64_t rotation_version_max = std::uint64_t{1} << 62;

bool is_guest_flagged(std::uint32_t flags) { return (flags & wire::flag_guest) != 0; }

}  // namespace

std::optional<SignedRotation> decode_rotation(Bytes statement) {
  wire::StatementView view;
  wire::KeyRotation body;
  if (statement.size() > rotation_bytes_max || !wire::parse_statement(statement, view) ||
      view.whole.size() != statement.size() || view.type != wire::StatementType::key_rotation ||
      view.version >= rotation_version_max || !wire::decode_record(view.body, body) ||
      body.previous == wire::KeyHash{} || body.previous == body.key)
    return std::nullopt;
  return SignedRotation{body, view.issuer, view.version, {statement.begin(), statement.end()}};
}

bool KeyExchange::is_active() const { return held_.key != wire::KeyHash{} && peer_.access.has_authority(); }

// A node whose operator has removed the previous key still needs the statement that finishes the rotation,
// because its leaves get it from nobody else.
wire::KeyHash KeyExchange::unfinished_previous() const {
  const auto& last = held_.rotation;
  const bool is_open = last && last->key == held_.key && !last->is_finished;
  return held_.previous == wire::KeyHash{} && is_open ? last->previous : held_.previous;
}

bool KeyExchange::administers_all(Time now, const PeerId& id) const {
  return peer_.access.allows(now, id, Right::administer, "#");
}

// A revoked grant has no patterns. A ticket never earns the network key.
bool KeyExchange::has_rights(Time now, const PeerId& id) const {
  const Rights* rights = peer_.access.valid_grant(now, id);
  return rights && peer_.access.rules().contains({id, true}) &&
         !std::ranges::all_of(rights->patterns, [](const auto& each) { return each.empty(); });
}

// Null unless the statement describes the present keys, and its issuer still has its rights.
const SignedRotation* KeyExchange::valid_rotation(Time now) const {
  const auto& last = held_.rotation;
  if (!last || last->key != held_.key || !administers_all(now, last->issuer)) return nullptr;
  return held_.previous == (last->is_finished ? wire::KeyHash{} : last->previous) ? &*last : nullptr;
}

void KeyExchange::set_keys(Time now, HeldKeys keys) {
  const bool have_changed = keys.key != held_.key || keys.previous != held_.previous;
  held_ = std::move(keys);
  change_.reset();
  answered_.clear();
  if (have_changed)
    for (const LinkInfo& link : peer_.links.all()) on_link_up(link);
  sweep(now);
}

// A node that never had the previous key, such as one that was invited meanwhile, finishes no rotation.
void KeyExchange::sign_own_rotation(Time now) {
  const Self& self = peer_.self;
  if (change_ || held_.is_received || is_guest_flagged(self.flags) || valid_rotation(now) ||
      !administers_all(now, self.id))
    return;
  const auto& last = held_.rotation;
  wire::KeyRotation body{held_.previous, held_.key, held_.previous == wire::KeyHash{}};
  if (body.is_finished && last && last->key == held_.key) body.previous = last->previous;
  if (body.previous == wire::KeyHash{} || body.previous == body.key) return;
  const std::uint64_t least = last && administers_all(now, last->issuer) ? last->version + 1 : 0;
  const std::uint64_t version = std::min(std::max(self.wall_us(now), least), rotation_version_max - 1);
  change_ = KeyChange{{body, self.id, version,
                       sign_body(self, wire::StatementType::key_rotation, Incarnation{}, version, body)}};
}

void KeyExchange::on_link_up(const LinkInfo& link) {
  if (is_active() && (link.flags & wire::flag_ranks) != 0)
    peer_.fx.send(link.id, Flow::control,
                  wire::NetworkKeyRequest{held_.key, unfinished_previous(), held_.seal_to});
}

void KeyExchange::on(Time now, const LinkInfo& from, const wire::NetworkKeyRequest& message) {
  if (!is_active() || is_guest_flagged(peer_.self.flags)) return;
  requests_.insert_or_assign(from.id, message);
  answered_.erase(from.id);
  note_witness(now, from);
  if (const SignedRotation* rotation = valid_rotation(now);
      rotation && answer(now, from.id, message, *rotation))
    answered_.insert(from.id);
}

// The request follows the digest of the rules on its link, so a fetch has begun by now if they differ.
void KeyExchange::note_witness(Time now, const LinkInfo& link) {
  if (is_guest_flagged(link.flags)) return;
  if (gossip_.is_fetching(link.id)) {
    comparing_.insert(link.id);
    return;
  }
  std::erase_if(witnesses_, [&](const PeerId& id) { return !has_rights(now, id); });
  if (witnesses_.size() < key_witnesses_max && has_rights(now, link.peer)) witnesses_.insert(link.peer);
}

// The requester may have been denied while this node was down, and would not say so.
bool KeyExchange::has_current_rules(Time now, const PeerId& requester) const {
  const auto is_third = [&](const PeerId& id) { return id != requester && id != peer_.self.id; };
  return std::ranges::any_of(witnesses_, is_third) ||
         std::ranges::none_of(peer_.nodes.all(), [&](const auto& entry) {
           const NodeEntry& node = entry.second;
           return is_third(node.id) && !node.gone() && (node.flags & wire::flag_ranks) != 0 &&
                  administers_all(now, node.id);
         });
}

bool KeyExchange::answer(Time now, LinkId link, const wire::NetworkKeyRequest& request,
                         const SignedRotation& rotation) {
  const bool lacks_key = request.key != rotation.key;
  const bool has_previous = request.key == rotation.previous || request.previous == rotation.previous;
  const LinkInfo* to =
      has_previous && !(lacks_key && rotation.is_finished) ? peer_.links.find(link) : nullptr;
  if (!to) return false;
  if (lacks_key && !(has_rights(now, to->peer) && has_current_rules(now, to->peer))) return false;
  const std::vector<std::byte> sealed = lacks_key ? held_.seal(request.seal_to) : std::vector<std::byte>{};
  const auto grant = peer_.access.rules().find({rotation.issuer, true});
  peer_.fx.send(link, Flow::control,
                wire::NetworkKeyOffer{rotation.statement, grant->second.statement, sealed});
  return true;
}

void KeyExchange::answer_requests(Time now) {
  const SignedRotation* rotation = valid_rotation(now);
  if (!rotation) return;
  std::size_t answers = 0;
  for (const auto& [link, request] : requests_) {
    if (answered_.contains(link) || !answer(now, link, request, *rotation)) continue;
    answered_.insert(link);
    if (++answers == key_answers_per_sweep_max) return;
  }
}

void KeyExchange::on(Time now, const LinkInfo& from, const wire::NetworkKeyOffer& message) {
  if (!is_active() || is_guest_flagged(from.flags))
    return peer_.fx.drop(DropReason::not_allowed, {}, from.peer);
  auto rotation = decode_rotation(message.statement);
  wire::StatementView view;
  if (!rotation || !wire::parse_statement(message.statement, view)) return peer_.reject_malformed(from);
  if (!wire::statement_holds(*peer_.self.crypto, peer_.self.network, view))
    return peer_.fx.refuse(DropReason::forged, from.id, from.peer);
  offers_.insert_or_assign(
      from.id, Offer{{std::move(*rotation), {message.sealed_key.begin(), message.sealed_key.end()}},
                     {message.grant.begin(), message.grant.end()}});
  judge_offer(now, from.id);
}

bool KeyExchange::continues_own_keys(Time now, const KeyChange& change) const {
  const SignedRotation& offered = change.rotation;
  if (offered.key == held_.key) {
    if (offered.previous != unfinished_previous()) return false;
    // Only the operator withdraws a key that the operator has installed.
    return offered.is_finished ? held_.is_received || held_.previous == wire::KeyHash{}
                               : held_.previous != wire::KeyHash{} && !valid_rotation(now);
  }
  if (offered.is_finished || change.sealed_key.empty() || offered.key == held_.previous ||
      std::ranges::count(held_.former, offered.key) > 0)
    return false;
  if (offered.previous == held_.key) return true;
  // The operator has abandoned a rotation, and has begun another one from the same key.
  const auto& last = held_.rotation;
  return held_.is_received && offered.previous == held_.previous &&
         (!last || offered.version > last->version || peer_.access.denied(last->issuer));
}

bool KeyExchange::is_authorised(Time now, const Offer& offer) const {
  const PeerId& issuer = offer.change.rotation.issuer;
  if (!peer_.self.is_leaf() || peer_.access.grant_of(issuer) || peer_.access.denied(issuer))
    return administers_all(now, issuer);
  AccessTable carried{peer_.config.access, peer_.self};
  wire::StatementView grant;
  return wire::parse_statement(offer.grant, grant) && carried.merge(grant) == AccessTable::Merge::changed &&
         carried.allows(now, issuer, Right::administer, "#");
}

// The rules that are on their way may deny the issuer.
void KeyExchange::judge_offer(Time now, LinkId link) {
  const auto at = offers_.find(link);
  if (at == offers_.end() || change_) return;
  if (gossip_.is_fetching(link)) {
    comparing_.insert(link);
    return;
  }
  Offer& offer = at->second;
  const LinkInfo* from = peer_.links.find(link);
  if (from && !peer_.access.denied(from->peer) && continues_own_keys(now, offer.change)) {
    if (!is_authorised(now, offer)) return;
    change_ = std::move(offer.change);
  }
  offers_.erase(at);
}

void KeyExchange::finish_step(Time now) {
  for (auto at = comparing_.begin(); at != comparing_.end();) {
    const LinkInfo* link = peer_.links.find(*at);
    if (link && gossip_.is_fetching(link->id)) {
      ++at;
      continue;
    }
    at = comparing_.erase(at);
    if (!link) continue;
    note_witness(now, *link);
    judge_offer(now, link->id);
  }
}

void KeyExchange::sweep(Time now) {
  if (!is_active()) return;
  if (swept_links_ != peer_.links.revision()) {
    swept_links_ = peer_.links.revision();
    const auto has_ended = [&](LinkId link) { return !peer_.links.find(link); };
    std::erase_if(requests_, [&](const auto& entry) { return has_ended(entry.first); });
    std::erase_if(answered_, has_ended);
  }
  if (witnesses_.size() < 2)
    for (const LinkInfo& link : peer_.links.all())
      if (!is_guest_flagged(link.flags) && requests_.contains(link.id)) note_witness(now, link);
  sign_own_rotation(now);
  for (auto at = offers_.begin(); at != offers_.end();) judge_offer(now, (at++)->first);
  answer_requests(now);
}

}  // namespace boato
