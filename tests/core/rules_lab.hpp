// SPDX-License-Identifier: Apache-2.0
// A guarded overlay for the tests of large tables, erasure and leaves.
#pragma once

#include "tests/core/lifecycle_lab.hpp"

namespace boato::lab {

class RulesLab : public Lab {
 public:
  static constexpr std::uint64_t day_us = 86'400'000'000, today_us = 1000 * day_us;
  static constexpr Lacks release_0_4{wire::flag_access_scopes};

  explicit RulesLab(std::size_t nodes, const CoreConfig& config = {}) : Lab{0, guarded(config)} {
    drop = [this](const Packet& packet, wire::Kind kind) {
      bytes_to[packet.to] += packet.envelope.size() + packet.body.size();
      if (kind >= wire::Kind::access_digest && kind <= wire::Kind::access_scope)
        access_bytes += packet.envelope.size();
      return false;
    };
    for (std::size_t i = 0; i < nodes; ++i) join();
  }

  static Rights rights_on(const std::string& pattern, std::uint64_t expires_us = today_us + 9000 * day_us) {
    return {{{{pattern}, {pattern}, {pattern}}}, expires_us};
  }

  // The new peer brings its own grant, as one with an invitation does.
  std::size_t join(std::uint32_t flags = 0, std::size_t seed = 0, Lacks lacks = {},
                   const Rights& rights = rights_on("#")) {
    const auto rule = std::exchange(can_dial, [](std::size_t, std::size_t) { return false; });
    const std::size_t peer = add(lacks, flags, seed);
    at(peer).self.started_us = today_us;
    apply(peer, grant(id(peer), rights));
    can_dial = rule;
    pass(seconds{10});
    return peer;
  }
  std::size_t join_leaf(std::size_t parent = 0, Lacks lacks = {}) {
    return join(wire::leaf_flags, parent, lacks);
  }

  static PeerId device(std::uint64_t number) { return first_id_at((number + 1) * 0x9e3779b97f4a7c15); }
  // Each rule is later than the one before, unless it gets a version.
  std::vector<std::byte> grant(const PeerId& subject, const Rights& rights, std::uint64_t version = 0,
                               bool is_erasable = true) {
    return sign({subject, {}, wire::AccessVerb::grant, version, rights, {}, is_erasable});
  }
  std::vector<std::byte> issuer_grant(const PeerId& subject, const Rights& rights) {
    return sign({subject, {}, wire::AccessVerb::grant, 0, rights, {}, true, true});
  }
  std::vector<std::byte> denial(const PeerId& subject) {
    return sign({subject, {}, wire::AccessVerb::deny, 0, {}, {}});
  }
  AccessTable::Merge apply(std::size_t peer, Bytes statements) {
    const AccessTable::Merge merged = at(peer).core->add_rule(statements);
    settle(peer);
    return merged;
  }
  void grant_devices(std::size_t peer, std::uint64_t count, const Rights& rights = rights_on("d")) {
    std::vector<std::byte> all;
    for (std::uint64_t number = 0; number < count; ++number)
      std::ranges::copy(grant(device(number), rights), std::back_inserter(all));
    EXPECT_EQ(apply(peer, all), AccessTable::Merge::changed);
  }
  // A leaf must have a topic's record before it opens the topic.
  void look_up_topic(std::size_t leaf) {
    static_cast<void>(at(leaf).core->ask_about(now(), "t", now()));
    settle(leaf);
    pass(seconds{1});
  }
  // Both ends lose their link, and may dial again.
  void cut(std::size_t one, std::size_t other) {
    for (const auto& [peer, remote] : {std::pair{one, other}, {other, one}})
      if (const LinkInfo* link = at(peer).core->links().find(id(remote)))
        at(peer).core->on_link_down(now(), link->id, CloseReason::cut);
    settle(one);
    settle(other);
  }
  void isolate(std::size_t peer) {
    can_dial = [peer](std::size_t from, std::size_t to) { return from != peer && to != peer; };
    for (std::size_t other = 0; other < size(); ++other)
      if (other != peer && at(other).up) cut(peer, other);
  }
  void heal() {
    can_dial = {};
    pass(minutes{2});
  }

  const PeerId& id(std::size_t peer) { return at(peer).self.id; }
  const AccessTable& table(std::size_t peer) { return at(peer).core->access(); }
  std::uint64_t refusals(std::size_t peer) {
    std::uint64_t sum = 0;
    for (const auto& [what, count] : at(peer).drops) sum += what.first == DropReason::not_allowed ? count : 0;
    return sum;
  }

  std::map<std::size_t, std::size_t> bytes_to;
  std::size_t access_bytes = 0;

 private:
  static std::pair<PeerId, SignSecret> authority() {
    std::pair<PeerId, SignSecret> keys{};
    toy_crypto().sign_keypair(Key32{7, 7, 7}, keys.first, keys.second);
    return keys;
  }
  static CoreConfig guarded(CoreConfig config) {
    config.access.authority = authority().first;
    return config;
  }
  std::vector<std::byte> sign(SignedRule rule) {
    const auto [issuer, secret] = authority();
    rule.issuer = issuer;
    if (rule.version == 0) rule.version = ++version_;
    return sign_rule(toy_crypto(), NetworkId{}, secret, rule);
  }

  std::uint64_t version_ = today_us;
};

}  // namespace boato::lab
