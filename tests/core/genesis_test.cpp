// SPDX-License-Identifier: Apache-2.0
// Creation records: their two forms, their ranking, and what release 0.1.0 reads of them.
#include "overlay/membership/genesis.hpp"

#include "overlay/link/toy_crypto.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/records.hpp"

#include <gtest/gtest.h>

#include <array>

namespace boato {
namespace {

class Genesis : public ::testing::Test {
 protected:
  Genesis() { toy_crypto().sign_keypair(Key32{}, creator_, secret_); }

  std::unique_ptr<TopicRecord> record_of(const GenesisDraft& draft) {
    std::array<std::byte, wire::statement_body_bytes_max> body;
    std::array<std::byte, wire::statement_bytes_max> buffer;
    const Bytes bytes = wire::sign_statement(
        toy_crypto(), NetworkId{}, creator_, secret_,
        {wire::StatementType::topic_genesis, Incarnation{1}, 1, encode_genesis(draft, body)}, buffer);
    wire::StatementView statement;
    EXPECT_TRUE(wire::parse_statement(bytes, statement));
    return decode_genesis(toy_crypto(), statement);
  }
  [[nodiscard]] FirstReplicas creator_alone(Incarnation incarnation) const {
    return {wire::ReplicaSet{std::array{creator_}}, {incarnation}};
  }
  [[nodiscard]] const PeerId& creator() const { return creator_; }

 private:
  PeerId creator_;
  SignSecret secret_{};
};

TEST_F(Genesis, ADeclarationBeatsAnOlderImplicitTopic) {
  const auto implicit = record_of({"t", std::nullopt, 0, 1'000});
  const auto declared = record_of({"t", Contract{}, 0, 9'000});

  EXPECT_TRUE(implicit->implicit);
  EXPECT_FALSE(declared->implicit);
  EXPECT_EQ(implicit->id, declared->id);
  EXPECT_TRUE(genesis_wins(*declared, *implicit));
  EXPECT_FALSE(genesis_wins(*implicit, *declared));
}

TEST_F(Genesis, TheFirstReleaseRanksADeclarationBeforeTheTopicThatItReplaces) {
  const auto implicit = record_of({"t", std::nullopt, 0, 1'000});
  const auto declared = record_of({"t", Contract{.durability = Durability::disk}, 0, 9'000, 0, implicit.get(),
                                   creator_alone(Incarnation{1})});
  wire::StatementView statement;
  wire::ReplicatedGenesis old_form;

  ASSERT_TRUE(wire::parse_statement(declared->genesis, statement));
  ASSERT_TRUE(wire::decode_record(statement.body, old_form));
  EXPECT_LT(old_form.created_us, implicit->created_us);
  EXPECT_EQ(declared->created_us, 9'000U);
}

TEST_F(Genesis, ARestartedReplicaIsRecognisedWhateverTheCreatorsClockSays) {
  const Contract disk{.durability = Durability::disk};
  const Incarnation first{5'000}, second{6'000};
  const auto fast_clock = record_of({"t", disk, 0, 1'000'000, 0, nullptr, creator_alone(first)});
  const auto slow_clock = record_of({"t", disk, 0, 1, 0, nullptr, creator_alone(first)});

  EXPECT_TRUE(fast_clock->predates(creator(), second));
  EXPECT_FALSE(slow_clock->predates(creator(), first));
}

TEST_F(Genesis, CarriesTheMinimumOfReplicas) {
  const Contract strict{.durability = Durability::disk, .min_replicas = 3};

  EXPECT_EQ(record_of({"t", strict, 0, 1, 0, nullptr, creator_alone(Incarnation{1})})->contract, strict);
}

TEST_F(Genesis, TheLargestOneFitsIntoAStatement) {
  constexpr std::uint64_t large = std::uint64_t{1} << 61;
  const Contract contract{.order = Order::total,
                          .retain_for = Duration{large},
                          .retain_bytes = large,
                          .retain_count = large,
                          .hold = Hold::checkpoint,
                          .note = std::string(wire::note_bytes_max, '\0')};
  std::array<PeerId, wire::voters_max> ids{};
  for (std::size_t i = 0; i < ids.size(); ++i) ids[i].raw[0] = static_cast<std::uint8_t>(i);
  wire::AddressList addresses;
  while (!addresses.full()) addresses.push_back({});
  const FirstReplicas replicas{wire::ReplicaSet{ids}, std::vector<Incarnation>(ids.size()),
                               std::vector(ids.size(), addresses)};

  const auto record = record_of({std::string(255, 't'), contract, large, large, large, nullptr, replicas});

  EXPECT_EQ(record->contract.hold, Hold::checkpoint);
  EXPECT_EQ(record->contract.note.size() + record->note_missing, wire::note_bytes_max);
  EXPECT_FALSE(record->understood());
}

}  // namespace
}  // namespace boato
