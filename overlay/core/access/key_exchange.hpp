// SPDX-License-Identifier: Apache-2.0
// Decides who gets a new network key, and whose key this peer takes. It sees only hashes and sealed keys: the
// host owns the secrets, and stores every change before it takes effect here.
//
// A node that may administer every topic signs a statement when its own key files show a rotation. Any node
// passes that statement on, with the key for those peers that have a valid grant.
#pragma once

#include "overlay/base/strong.hpp"
#include "overlay/wire/network_key_messages.hpp"

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace boato {

class AccessGossip;
class PeerContext;
struct LinkInfo;

struct SignedRotation : wire::KeyRotation {
  PeerId issuer;
  std::uint64_t version = 0;
  std::vector<std::byte> statement;
};
// Empty if the statement is malformed. The signature is not checked.
[[nodiscard]] std::optional<SignedRotation> decode_rotation(Bytes statement);

struct HeldKeys {
  wire::KeyHash key, previous;
  bool is_received = false;                  // The key came over a link, and not from the operator.
  std::vector<wire::KeyHash> former{};       // never taken again
  std::optional<SignedRotation> rotation{};  // that of the last KeyChange
  wire::SealingKey seal_to{};
  // Seals the current key for a peer. The result is empty if the peer's key is invalid.
  std::function<std::vector<std::byte>(const wire::SealingKey&)> seal{};
};

struct KeyChange {
  SignedRotation rotation;
  std::vector<std::byte> sealed_key{};  // empty: this peer has the key already
};

class KeyExchange {
 public:
  KeyExchange(PeerContext& peer, const AccessGossip& gossip) : peer_{peer}, gossip_{gossip} {}

  // Nothing is sent or taken before the first call.
  void set_keys(Time now, HeldKeys keys);
  // The host checks a sealed key against the statement, stores the change, and calls set_keys().
  [[nodiscard]] std::optional<KeyChange> take_change() { return std::exchange(change_, std::nullopt); }

  void on_link_up(const LinkInfo& link);
  void on(Time now, const LinkInfo& from, const wire::NetworkKeyRequest& message);
  void on(Time now, const LinkInfo& from, const wire::NetworkKeyOffer& message);
  void finish_step(Time now);
  // Follows the access rules, which may allow later what they refuse now.
  void sweep(Time now);

 private:
  struct Offer {
    KeyChange change;
    std::vector<std::byte> grant;
  };

  [[nodiscard]] bool is_active() const;
  [[nodiscard]] wire::KeyHash unfinished_previous() const;
  [[nodiscard]] bool administers_all(Time now, const PeerId& id) const;
  [[nodiscard]] bool has_rights(Time now, const PeerId& id) const;
  [[nodiscard]] const SignedRotation* valid_rotation(Time now) const;
  void sign_own_rotation(Time now);

  void note_witness(Time now, const LinkInfo& link);
  [[nodiscard]] bool has_current_rules(Time now, const PeerId& requester) const;
  // True: the request is answered.
  bool answer(Time now, LinkId link, const wire::NetworkKeyRequest& request, const SignedRotation& rotation);
  void answer_requests(Time now);

  [[nodiscard]] bool continues_own_keys(Time now, const KeyChange& change) const;
  [[nodiscard]] bool is_authorised(Time now, const Offer& offer) const;
  void judge_offer(Time now, LinkId link);

  PeerContext& peer_;
  const AccessGossip& gossip_;
  HeldKeys held_{};
  std::optional<KeyChange> change_;
  std::map<LinkId, wire::NetworkKeyRequest> requests_;
  std::set<LinkId> answered_;       // with the present rotation
  std::map<LinkId, Offer> offers_;  // They wait for access rules.
  std::set<LinkId> comparing_;      // Their access rules are still arriving.
  std::set<PeerId> witnesses_;      // This peer has compared its access rules with theirs since its start.
  std::uint64_t swept_links_ = 0;
};

}  // namespace boato
