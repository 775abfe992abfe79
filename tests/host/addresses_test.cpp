// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/address_choice.hpp"
#include "node/host/net/beacon.hpp"
#include "overlay/base/text.hpp"
#include "overlay/link/sodium.hpp"

#include <gmock/gmock.h>

namespace boato::addresses_test {
namespace {

Address at(std::string_view text) {
  Address address;
  EXPECT_TRUE(from_text(text, address)) << text;
  return address;
}

InterfaceAddress device(std::string_view text, bool bridge = false) {
  InterfaceAddress made{at(text)};
  made.bridge = bridge;
  return made;
}

TEST(AddressChoice, TheRouteToTheSeedComesFirstAndIpv6KeepsAPlace) {
  AddressFacts facts;
  facts.listeners = {at("[::]:7470")};
  facts.interfaces = {device("127.0.0.1:0"), device("172.17.0.1:0", true), device("10.0.0.1:0"),
                      device("10.0.1.1:0"), device("[fd00::1]:0")};
  facts.seed_routes = {at("10.0.1.1:0")};
  facts.observed = {{at("198.51.100.7:0"), false}};

  EXPECT_THAT(choose_addresses(facts).span(),
              testing::ElementsAre(at("10.0.1.1:7470"), at("198.51.100.7:7470"), at("[fd00::1]:7470")));
}

TEST(AddressChoice, AConfiguredAddressReplacesObservedOnes) {
  AddressFacts facts;
  facts.configured = {at("198.51.100.9:8000")};
  facts.listeners = {at("0.0.0.0:7470")};
  facts.interfaces = {device("10.0.0.1:0"), device("[fd00::1]:0")};
  facts.observed = {{at("198.51.100.7:0"), false}};

  EXPECT_THAT(choose_addresses(facts).span(),
              testing::ElementsAre(at("198.51.100.9:8000"), at("10.0.0.1:7470")));
}

TEST(AddressChoice, LoopbackIsTheLastResort) {
  AddressFacts facts;
  facts.listeners = {at("0.0.0.0:7470")};
  facts.interfaces = {device("127.0.0.1:0")};
  EXPECT_THAT(choose_addresses(facts).span(), testing::ElementsAre(at("127.0.0.1:7470")));

  facts.interfaces.push_back(device("172.17.0.1:0", true));
  EXPECT_THAT(choose_addresses(facts).span(), testing::ElementsAre(at("172.17.0.1:7470")));
}

TEST(Beacons, OnlyAnIntactBeaconOfTheSameKeyOpens) {
  const Key32 key = beacon_key(fast_crypto(), NetworkId{}, Key32{1});
  Beacon beacon;
  beacon.peer.addresses.push_back(at("10.0.0.1:7470"));
  std::vector<std::byte> datagram = seal_beacon(key, beacon);

  const auto opened = open_beacon(key, datagram);
  ASSERT_TRUE(opened.has_value());
  EXPECT_EQ(opened->peer.addresses[0], at("10.0.0.1:7470"));
  EXPECT_FALSE(open_beacon(beacon_key(fast_crypto(), NetworkId{}, std::nullopt), datagram));
  for (std::size_t i = 0; i < datagram.size(); ++i) {
    EXPECT_FALSE(open_beacon(key, Bytes{datagram}.first(i))) << i;
    datagram[i] ^= std::byte{1};
    EXPECT_FALSE(open_beacon(key, datagram)) << i;
    datagram[i] ^= std::byte{1};
  }
}

}  // namespace
}  // namespace boato::addresses_test
