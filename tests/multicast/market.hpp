// SPDX-License-Identifier: Apache-2.0
// A lab in which each member says which events it wants.
#pragma once

#include "overlay/wire/attributes.hpp"
#include "tests/multicast/lab.hpp"

#include <array>
#include <initializer_list>

namespace boato::lab {

// Peer 0 publishes events that bear a number x; the others say which they want.
class Market : public ::testing::Test {
 protected:
  void gather(std::size_t peers, const std::function<std::string(std::size_t)>& wants,
              const std::optional<Contract>& contract = {}, Lacks last_lacks = {}) {
    lab = std::make_unique<Lab>(peers - 1, config);
    lab->add(last_lacks);
    for (std::size_t i = 1; i < peers; ++i) {
      const auto opened =
          lab->at(i).core->open_topic(lab->now(), "t", contract, Use::subscribe, {.interest = wants(i)});
      ASSERT_TRUE(opened.has_value());
      tag = *opened;
      lab->settle(i);
    }
    lab->open(0, Use::publish, contract);
    ASSERT_TRUE(lab->gather(tag));
    lab->pass(std::chrono::seconds{2});
    lab->sent.clear();
  }
  void publish(std::int64_t x) { publish_all({x}); }
  // In one batch.
  void publish_all(std::initializer_list<std::int64_t> xs) {
    wire::BatchBuilder batch{
        lab->slabs().take(wire::batch_header_bytes + xs.size() * (128 + payload.size()))};
    for (const std::int64_t x : xs) {
      std::array<std::byte, wire::attribute_bytes_max> room;
      const Attribute bears{"x", x};
      wire::EventView event;
      event.attributes = Bytes{room}.first(*wire::encode_attributes(std::span{&bears, 1}, room));
      event.payload = bytes(payload);
      ASSERT_TRUE(batch.add(event));
    }
    const Seq first{lab->at(0).published + 1};
    ASSERT_TRUE(lab->at(0).core->publish(lab->now(), tag, batch, first));
    lab->at(0).published += xs.size();
    lab->settle(0);
  }
  void want(std::size_t peer, std::string_view predicate) {
    ASSERT_TRUE(lab->at(peer).core->set_interest(lab->now(), tag, predicate).has_value());
    lab->settle(peer);
  }
  std::vector<std::uint64_t> numbers(std::size_t peer) {
    std::vector<std::uint64_t> out;
    for (const Got& got : lab->at(peer).got) out.push_back(got.seq);
    return out;
  }
  std::uint64_t lost(std::size_t peer) {
    return static_cast<std::uint64_t>(
        std::ranges::count(lab->at(peer).gaps, GapReason::lost, &GapNotice::reason));
  }

  CoreConfig config;
  std::string payload = "payload";
  std::unique_ptr<Lab> lab;
  TopicTag tag{};
};

inline std::string own_number(std::size_t i) { return "x = " + std::to_string(i); }

}  // namespace boato::lab
