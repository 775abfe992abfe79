// SPDX-License-Identifier: Apache-2.0
// Topic records with contract fields and statements that this release does not know.
#include "overlay/wire/contract.hpp"
#include "tests/multicast/lab.hpp"

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <vector>

namespace boato::lab {
namespace {

using std::chrono::seconds;
using Blob = std::vector<std::byte>;

template <class Body>
Blob sign_as(const Self& self, std::uint8_t type, std::uint64_t version, const Body& body) {
  std::array<std::byte, wire::statement_body_bytes_max> encoded{};
  std::array<std::byte, wire::statement_bytes_max> room{};
  const Bytes statement = wire::sign_statement(*self.crypto, self.network, self.id, *self.secret,
                                               {wire::StatementType{type}, self.incarnation, version,
                                                Bytes{encoded}.first(*wire::encode_record(body, encoded))},
                                               room);
  return {statement.begin(), statement.end()};
}

Blob causal_contract() {
  std::array<std::byte, wire::contract_bytes_max> room{};
  const Bytes encoded = wire::encode_contract(Contract{.order = Order::causal}, room);
  return {encoded.begin(), encoded.end()};
}

class LaterRelease : public ::testing::Test {
 protected:
  LaterRelease() { lab_.pass(seconds{5}); }

  // Peer 0 stands for the later release. It starts with these statements and tells the others.
  void spread(const Blob& statements) {
    lab_.at(0).core->remember(lab_.now(), std::vector<Blob>{statements}, {});
    lab_.pass(seconds{60});
  }
  Blob genesis(const Blob& contract) {
    return sign_as(lab_.at(0).self, 3, 1, wire::TopicGenesis{"t", contract, 0, 1000, 1});
  }
  Blob with_extension(std::uint8_t type, std::uint64_t version) {
    Blob statements = genesis(causal_contract());
    const Blob extension =
        sign_as(lab_.at(0).self, type, version, wire::TopicExtension{topic_id(toy_crypto(), "t", 0)});
    statements.insert(statements.end(), extension.begin(), extension.end());
    return statements;
  }
  bool can_open() { return lab_.at(2).core->open_topic(lab_.now(), "t", {}, Use::subscribe).has_value(); }
  Lab& lab() { return lab_; }

 private:
  Lab lab_{3};
};

TEST_F(LaterRelease, AContractWithAnotherFieldIsCarriedAndRefused) {
  ASSERT_TRUE(lab().at(2).core->subscribe_pattern(lab().now(), "#"));
  Blob contract = causal_contract();
  contract.front() = std::byte{0x9b};  // an array of 11
  contract.push_back(std::byte{7});

  spread(genesis(contract));

  EXPECT_EQ(lab().at(2).core->directory().declarations(), std::vector<Blob>{genesis(contract)});
  EXPECT_FALSE(can_open());
  EXPECT_THAT(lab().at(2).notices,
              testing::Contains(testing::Field(&TopicNotice::kind, TopicNotice::Kind::unsupported)));
}

TEST_F(LaterRelease, AContractWithAnUnknownValueClosesTheImplicitTopicOfItsName) {
  const TopicTag tag = lab().open(2, Use::subscribe);
  Blob contract = causal_contract();
  contract.at(1) = std::byte{9};  // the reliability

  spread(genesis(contract));

  EXPECT_FALSE(lab().at(2).core->topic(tag).has_value());
  EXPECT_EQ(lab().at(2).core->directory().find("t")->contract.order, Order::causal);
  EXPECT_FALSE(can_open());
}

TEST_F(LaterRelease, TheNewestStatementOfAnUnknownTypeIsCarried) {
  spread(with_extension(20, 2));
  spread(with_extension(20, 3));
  spread(with_extension(20, 1));

  EXPECT_EQ(lab().at(2).core->directory().declarations(), std::vector<Blob>{with_extension(20, 3)});
  EXPECT_TRUE(can_open());
}

TEST_F(LaterRelease, ABindingStatementClosesItsTopic) {
  spread(genesis(causal_contract()));
  const TopicTag tag = lab().open(2, Use::subscribe);

  spread(with_extension(first_binding_extension, 1));

  EXPECT_FALSE(lab().at(2).core->topic(tag).has_value());
  EXPECT_FALSE(can_open());
}

TEST(Note, ALongOneReachesEveryPeerAndSurvivesAnUpdateAndTheCatalog) {
  Lab lab{3};
  lab.pass(seconds{5});
  Contract contract{
      .order = Order::total, .hold = Hold::checkpoint, .note = std::string(2047, '\xff') + '\0'};
  lab.open(0, Use::publish, contract);
  lab.pass(seconds{1});
  contract.replicas = 5;
  ASSERT_TRUE(lab.at(1).core->update_topic(lab.now(), "t", contract));
  lab.pass(seconds{5});

  Lab restarted{1};
  restarted.at(0).core->remember(restarted.now(), lab.at(2).core->directory().declarations(), {});

  EXPECT_EQ(restarted.at(0).core->directory().find("t")->contract, contract);
  EXPECT_TRUE(lab.at(2).core->open_topic(lab.now(), "t", contract, Use::publish));
  contract.note.back() = 'x';
  EXPECT_EQ(lab.at(2).core->open_topic(lab.now(), "t", contract, Use::publish).error(), Errc::conflict);
}

TEST(Note, PeersOfTheFirstReleaseAreNoReplicasOfExtendedTopics) {
  Lab lab{0};
  lab.add(first_release);
  lab.add();
  lab.add();
  lab.pass(seconds{5});
  const auto replicas_of = [&](const char* name, const Contract& contract) {
    lab.open(1, Use::publish, contract, name);
    return lab.at(1).core->directory().find(name)->replicas.size();
  };

  EXPECT_EQ(replicas_of("plain", {.order = Order::total}), 3U);
  EXPECT_EQ(replicas_of("held", {.order = Order::total, .hold = Hold::checkpoint}), 1U);
  EXPECT_EQ(replicas_of("noted", {.order = Order::total, .note = "n"}), 1U);
}

}  // namespace
}  // namespace boato::lab
