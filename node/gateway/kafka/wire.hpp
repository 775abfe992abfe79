// SPDX-License-Identifier: Apache-2.0
// The primitive types and the error codes of the Kafka protocol.
#pragma once

#include "node/gateway/common/fields.hpp"

#include <algorithm>
#include <optional>
#include <vector>

namespace boato::gateway::kafka {

// NOLINTNEXTLINE(performance-enum-size): it has 16 bits on the wire
enum class Code : std::int16_t {
  unknown_server_error = -1,
  none = 0,
  offset_out_of_range = 1,
  corrupt_message = 2,
  unknown_topic_or_partition = 3,
  leader_not_available = 5,
  not_leader_or_follower = 6,
  request_timed_out = 7,
  message_too_large = 10,
  offset_metadata_too_large = 12,
  coordinator_not_available = 15,
  not_coordinator = 16,
  invalid_topic = 17,
  record_list_too_large = 18,
  not_enough_replicas = 19,
  not_enough_replicas_after_append = 20,
  invalid_required_acks = 21,
  illegal_generation = 22,
  inconsistent_group_protocol = 23,
  invalid_group_id = 24,
  unknown_member_id = 25,
  invalid_session_timeout = 26,
  rebalance_in_progress = 27,
  invalid_commit_offset_size = 28,
  topic_authorization_failed = 29,
  group_authorization_failed = 30,
  unsupported_sasl_mechanism = 33,
  illegal_sasl_state = 34,
  unsupported_version = 35,
  topic_already_exists = 36,
  invalid_partitions = 37,
  invalid_replication_factor = 38,
  invalid_replica_assignment = 39,
  invalid_config = 40,
  invalid_request = 42,
  unsupported_for_message_format = 43,
  policy_violation = 44,
  out_of_order_sequence_number = 45,
  duplicate_sequence_number = 46,
  invalid_producer_epoch = 47,
  transactional_id_authorization_failed = 53,
  storage_error = 56,
  sasl_authentication_failed = 58,
  non_empty_group = 68,
  group_id_not_found = 69,
  fetch_session_id_not_found = 70,
  unsupported_compression_type = 76,
  group_max_size_reached = 81,
  fenced_instance_id = 82,
  invalid_record = 87,
};

struct Refusal {
  Code code = Code::none;
  std::string detail{};
};

inline constexpr std::int32_t operations_omitted = INT32_MIN;  // in place of a client's rights

using Nullable = std::optional<std::string_view>;

// After a failed read, all reads return zero or nothing, and ok() is false.
class Reader : public FieldReader {
 public:
  static constexpr std::size_t elements_max = 65536;  // of all arrays of one request

  using BasicReader::BasicReader;

  std::int8_t int8() { return be<std::int8_t>(); }
  std::int16_t int16() { return be<std::int16_t>(); }
  std::int32_t int32() { return be<std::int32_t>(); }
  std::int64_t int64() { return be<std::int64_t>(); }
  std::int64_t signed_varint() {
    std::uint64_t zigzag = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      const auto byte = be<std::uint8_t>();
      zigzag |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return static_cast<std::int64_t>((zigzag >> 1) ^ (0 - (zigzag & 1)));
    }
    fail();
    return 0;
  }
  Nullable sized(std::int64_t size) {
    if (size < -1) fail();
    return size < 0 ? Nullable{} : bytes(static_cast<std::size_t>(size));
  }
  // These two read null as empty.
  std::string_view string() { return sized(int16()).value_or(""); }
  std::string_view blob() { return sized(int32()).value_or(""); }

  // Calls `element` for each element. False: the array is null.
  template <class F>
  bool array(const F& element) {
    const std::int32_t count = int32();
    if (count > 0) elements_ += static_cast<std::size_t>(count);
    if (count < -1 || elements_ > elements_max) fail();
    for (std::int32_t i = 0; i < count && ok(); ++i) element();
    return count >= 0;
  }

 private:
  std::size_t elements_ = 0;
};

class Writer {
 public:
  Writer& int8(std::int8_t value) { return put(value); }
  Writer& int16(std::int16_t value) { return put(value); }
  Writer& int32(std::int32_t value) { return put(value); }
  Writer& int64(std::int64_t value) { return put(value); }
  Writer& code(Code value) { return put(static_cast<std::int16_t>(value)); }
  Writer& count(std::size_t value) { return put(static_cast<std::int32_t>(value)); }
  Writer& raw(std::string_view value) {
    out_ += value;
    return *this;
  }
  Writer& string(std::string_view value) {
    value = value.substr(0, INT16_MAX);
    return put(static_cast<std::int16_t>(value.size())).raw(value);
  }
  Writer& string_or_null(std::string_view value) { return value.empty() ? int16(-1) : string(value); }
  Writer& blob(std::string_view value) { return count(value.size()).raw(value); }
  // These two are for the versions with tagged fields.
  Writer& compact_count(std::size_t value) {
    for (++value; value >= 0x80; value >>= 7) put(static_cast<std::uint8_t>(value | 0x80));
    return put(static_cast<std::uint8_t>(value));
  }
  Writer& compact_string(std::string_view value) { return compact_count(value.size()).raw(value); }
  // The field throttle_time_ms, if this version has it.
  Writer& throttle(bool present) { return present ? int32(0) : *this; }

  // Writes an array of topics, each with an array of partitions. `fields` writes what follows a partition's
  // index, and gets its position in `parts`.
  template <class Part, class F>
  Writer& by_topic(const std::vector<Part>& parts, const F& fields) {
    std::vector<std::size_t> ends;
    for (std::size_t i = 1; i <= parts.size(); ++i)
      if (i == parts.size() || parts[i].topic != parts[i - 1].topic) ends.push_back(i);
    count(ends.size());
    std::size_t at = 0;
    for (const std::size_t end : ends) {
      string(parts[at].topic).count(end - at);
      for (; at < end; ++at) {
        int32(parts[at].index);
        fields(at);
      }
    }
    return *this;
  }

  [[nodiscard]] std::string take() { return std::move(out_); }

 private:
  template <class Number>
  Writer& put(Number value) {
    put_number(out_, value);
    return *this;
  }

  std::string out_;
};

}  // namespace boato::gateway::kafka
