// SPDX-License-Identifier: Apache-2.0
// The part of a peer's report that describes its links and the load of its topics. node_report.hpp describes
// the encoding.
#pragma once

#include <boato/types.hpp>

#include "overlay/wire/fields.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace boato::report {

using wire::Fields;

// The encoding has only integers, so rates of events are given per 1,000 s.
inline constexpr double rate_scale = 1000;

struct TopicBytes {
  std::string topic;
  std::uint64_t per_s = 0;
  static constexpr auto fields = Fields<&TopicBytes::topic, &TopicBytes::per_s>{};
};

struct LinkLoad {
  PeerId peer;
  std::uint64_t rtt_us = 0, sent_per_s = 0, received_per_s = 0, backlog = 0;
  bool is_saturated = false;
  std::vector<PeerId> relays{};
  std::vector<TopicBytes> topics{};
  // Of a saturated link: the subscribers of its topics that lie behind it, and the leaves that subscribe to
  // them. The reporter does not know the parents of those leaves.
  std::vector<PeerId> delayed{}, leaves{};
  // The other end seems to have a saturated link to the reporter. `delayed` then lists all subscribers.
  bool receives_slowly = false;
  static constexpr auto fields =
      Fields<&LinkLoad::peer, &LinkLoad::rtt_us, &LinkLoad::sent_per_s, &LinkLoad::received_per_s,
             &LinkLoad::backlog, &LinkLoad::is_saturated, &LinkLoad::relays, &LinkLoad::topics,
             &LinkLoad::delayed, &LinkLoad::leaves, &LinkLoad::receives_slowly>{};
};

struct Links {
  std::string site;
  bool relays = false;  // The peer carries circuits for others.
  std::vector<LinkLoad> all{};
  static constexpr auto fields = Fields<&Links::site, &Links::relays, &Links::all>{};
};

struct TopicLoad {
  std::string name;
  std::uint64_t events = 0, batches = 0, bytes_per_s = 0;  // that the peer publishes
  bool subscribes = false;
  std::string filter;
  std::uint64_t arrived = 0;
  static constexpr auto fields =
      Fields<&TopicLoad::name, &TopicLoad::events, &TopicLoad::batches, &TopicLoad::bytes_per_s,
             &TopicLoad::subscribes, &TopicLoad::filter, &TopicLoad::arrived>{};
};

// The peer dials these nodes directly, unless it has tried that within `age_us`. It takes their addresses
// from its own register, so nobody can make it dial anything else.
struct DialQuestion {
  std::vector<PeerId> nodes{};
  std::uint64_t age_us = 0;
  static constexpr auto fields = Fields<&DialQuestion::nodes, &DialQuestion::age_us>{};
};

struct Dials {
  std::vector<PeerId> reached{};
  bool is_running = false;  // Ask again.
  static constexpr auto fields = Fields<&Dials::reached, &Dials::is_running>{};
};

}  // namespace boato::report
