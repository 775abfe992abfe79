// SPDX-License-Identifier: Apache-2.0
// Offers that no unmodified peer sends. tests/cli/rotation.py has the honest peers.
#include "overlay/core/access/key_exchange.hpp"

#include "overlay/effects/signing.hpp"
#include "tests/core/lifecycle_lab.hpp"

namespace boato::lab {
namespace {

constexpr wire::KeyHash older_hash{{1}}, old_hash{{2}}, new_hash{{3}}, other_hash{{4}};

class KeyExchangeLab : public Lab {
 public:
  static constexpr std::size_t server = 0, small = 1, victim = 2;

  KeyExchangeLab() : Lab{3, config()} {
    pass(seconds{5});
    rule(server, wire::AccessVerb::grant, "#");
    rule(small, wire::AccessVerb::grant, "sensors/#");
    rule(victim, wire::AccessVerb::grant, "sensors/#");
  }

  void rule(std::size_t subject, wire::AccessVerb verb, const std::string& pattern = "#") {
    PeerId authority;
    SignSecret secret{};
    toy_crypto().sign_keypair(Key32{7, 7}, authority, secret);
    const Rights rights{{{{pattern}, {pattern}, {pattern}}}, UINT64_MAX};
    at(victim).core->add_rule(sign_rule(toy_crypto(), at(victim).self.network, secret,
                                        {at(subject).self.id, authority, verb, ++version_, rights, {}}));
    settle(victim);
    pass(seconds{1});
  }

  std::vector<std::byte> statement(std::size_t issuer, const wire::KeyRotation& rotation) {
    return sign_body(at(issuer).self, wire::StatementType::key_rotation, Incarnation{}, ++version_, rotation);
  }

  // The small member offers the statement to the victim, which holds these keys.
  bool is_taken(Bytes offered, HeldKeys held) {
    PeerCore& core = *at(victim).core;
    core.key_exchange().set_keys(now(), std::move(held));
    std::array<std::byte, 512> room{};
    const auto size = wire::encode(wire::NetworkKeyOffer{offered, {}, bytes("sealed")}, room);
    core.on_frame(now(), core.links().find(at(small).self.id)->id, Flow::control,
                  Frame{Bytes{room}.first(*size), {}, false});
    settle(victim);
    pass(seconds{3});
    return core.key_exchange().take_change().has_value();
  }

 private:
  static CoreConfig config() {
    CoreConfig guarded;
    SignSecret secret{};
    toy_crypto().sign_keypair(Key32{7, 7}, guarded.access.authority.emplace(), secret);
    return guarded;
  }

  std::uint64_t version_ = 0;
};

TEST(KeyExchange, OnlyAnAdministratorOfAllTopicsIntroducesAKey) {
  KeyExchangeLab lab;
  const auto genuine = lab.statement(KeyExchangeLab::server, {old_hash, new_hash});
  EXPECT_FALSE(lab.is_taken(lab.statement(KeyExchangeLab::small, {old_hash, new_hash}), {old_hash, {}}));
  EXPECT_TRUE(lab.is_taken(genuine, {old_hash, {}}));
  lab.rule(KeyExchangeLab::server, wire::AccessVerb::deny);
  EXPECT_FALSE(lab.is_taken(genuine, {old_hash, {}}));
}

TEST(KeyExchange, AChangedStatementClosesTheLink) {
  KeyExchangeLab lab;
  auto forged = lab.statement(KeyExchangeLab::server, {old_hash, new_hash});
  forged.back() ^= std::byte{1};
  EXPECT_FALSE(lab.is_taken(forged, {old_hash, {}}));
  EXPECT_EQ(
      (lab.at(KeyExchangeLab::victim).drops[{DropReason::forged, lab.at(KeyExchangeLab::small).self.id}]),
      1U);
}

TEST(KeyExchange, ARepeatedStatementBringsNoKeyBack) {
  KeyExchangeLab lab;
  const auto signed_by_server = [&](const wire::KeyRotation& rotation) {
    return lab.statement(KeyExchangeLab::server, rotation);
  };
  const auto abandoned = signed_by_server({old_hash, other_hash});
  const HeldKeys held{
      new_hash, old_hash, true, {older_hash}, decode_rotation(signed_by_server({old_hash, new_hash}))};
  EXPECT_FALSE(lab.is_taken(abandoned, held));
  EXPECT_FALSE(lab.is_taken(signed_by_server({older_hash, old_hash}), held));
  EXPECT_FALSE(lab.is_taken(signed_by_server({new_hash, old_hash}), held));
  EXPECT_FALSE(lab.is_taken(signed_by_server({new_hash, older_hash}), held));
  EXPECT_TRUE(lab.is_taken(signed_by_server({old_hash, other_hash}), held));
}

TEST(KeyExchange, OnlyAnAdministratorWithdrawsAKeyAndOnlyAReceivedOne) {
  KeyExchangeLab lab;
  const wire::KeyRotation finished{old_hash, new_hash, true};
  EXPECT_FALSE(lab.is_taken(lab.statement(KeyExchangeLab::small, finished), {new_hash, old_hash, true}));
  EXPECT_FALSE(lab.is_taken(lab.statement(KeyExchangeLab::server, finished), {new_hash, old_hash, false}));
  EXPECT_TRUE(lab.is_taken(lab.statement(KeyExchangeLab::server, finished), {new_hash, old_hash, true}));
}

}  // namespace
}  // namespace boato::lab
