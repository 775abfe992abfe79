// SPDX-License-Identifier: Apache-2.0
// The messages of request/reply and of last values. Each one is the body of a DIRECT message.
#pragma once

#include "overlay/wire/codec.hpp"

#include <cstdint>
#include <string_view>

namespace boato::wire {

// To Service::responder. The receiver answers with a ResponderList, even if it is not in the topic.
struct ResponderQuery {
  static constexpr Kind kind{104};
  std::uint64_t round = 0;
  std::uint64_t roster_digest = 0;  // of the last roster that the sender has received
  static constexpr auto fields = Fields<&ResponderQuery::round, &ResponderQuery::roster_digest>{};
};

// To Service::requester. The body has `responders` entries of: id u64 | length u8 | pattern | length u8 |
// group. The roster entries of the topic's subscribers follow, unless the query named the same digest.
struct ResponderList {
  static constexpr Kind kind{105};
  std::uint64_t round = 0;  // of the query
  std::uint64_t roster_digest = 0;
  std::uint32_t responders = 0;
  static constexpr auto fields =
      Fields<&ResponderList::round, &ResponderList::roster_digest, &ResponderList::responders>{};
};

// To Service::responder. The body is an unsigned batch of one event. The receiver sends one Reply on the same
// link.
struct Request {
  static constexpr Kind kind{106};
  std::uint64_t request = 0;
  std::uint64_t responder = 0;
  std::uint64_t within_us = 0;  // the requester waits this much longer
  std::string_view name;
  static constexpr auto fields =
      Fields<&Request::request, &Request::responder, &Request::within_us, &Request::name>{};
};

// To Service::responder. The receiver sends a Reply with the outcome `working` or `unknown`.
struct RequestProbe {
  static constexpr Kind kind{107};
  std::uint64_t request = 0;
  std::uint64_t responder = 0;
  static constexpr auto fields = Fields<&RequestProbe::request, &RequestProbe::responder>{};
};

// Wire values. A requester takes an unknown one as `declined`.
enum class RequestOutcome : std::uint8_t {
  answered,  // the body is an unsigned batch of one event
  failed,    // the body is the reason as text
  declined,  // ask another responder
  busy,      // ask another responder, or this one later
  working,   // the request is open
  unknown,   // the request or its reply was lost
};

// To Service::requester.
struct Reply {
  static constexpr Kind kind{108};
  std::uint64_t request = 0;
  std::uint64_t responder = 0;
  RequestOutcome outcome{};
  static constexpr auto fields = Fields<&Reply::request, &Reply::responder, &Reply::outcome>{};
};

// To Service::last_values. The receiver sends each batch that holds a last value of the topic.
struct LastValueQuery {
  static constexpr Kind kind{109};
  std::uint64_t query = 0;
  static constexpr auto fields = Fields<&LastValueQuery::query>{};
};

// To Service::last_values. The body is a signed batch. An empty body ends the answer.
struct LastValue {
  static constexpr Kind kind{110};
  std::uint64_t query = 0;
  static constexpr auto fields = Fields<&LastValue::query>{};
};

// The end of an answer whose sender has evicted values of the topic.
struct LastValuesEvicted {
  static constexpr Kind kind = LastValue::kind;
  std::uint64_t query = 0;
  bool evicted = true;
  static constexpr auto fields = Fields<&LastValuesEvicted::query, &LastValuesEvicted::evicted>{};
};

}  // namespace boato::wire
