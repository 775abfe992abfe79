// SPDX-License-Identifier: Apache-2.0
// The primitive types and the error codes of the Kafka protocol. The flexible versions of a message differ
// from the others in their lengths and tagged fields. Only Reader and Writer know that difference.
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
  invalid_timestamp = 32,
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
  member_id_required = 79,
  group_max_size_reached = 81,
  fenced_instance_id = 82,
  invalid_record = 87,
  unknown_topic_id = 100,
};

struct Refusal {
  Code code = Code::none;
  std::string detail{};
};

inline constexpr std::int32_t operations_omitted = INT32_MIN;  // in place of a client's rights

using Nullable = std::optional<std::string_view>;

inline constexpr std::size_t uuid_bytes = 16;

// After a failed read, all reads return zero or nothing, and ok() is false.
class Reader : public FieldReader {
 public:
  static constexpr std::size_t elements_max = 65536;  // of all arrays of one request

  using BasicReader::BasicReader;

  void set_flexible(bool flexible) { flexible_ = flexible; }

  bool flag() { return int8() != 0; }
  std::int8_t int8() { return be<std::int8_t>(); }
  std::int16_t int16() { return be<std::int16_t>(); }
  std::int32_t int32() { return be<std::int32_t>(); }
  std::int64_t int64() { return be<std::int64_t>(); }
  std::int64_t signed_varint() {
    const std::uint64_t zigzag = unsigned_varint();
    return static_cast<std::int64_t>((zigzag >> 1) ^ (0 - (zigzag & 1)));
  }
  Nullable sized(std::int64_t size) {
    if (size < -1) fail();
    return size < 0 ? Nullable{} : bytes(static_cast<std::size_t>(size));
  }
  Nullable nullable_string() { return sized(length<std::int16_t>()); }
  // These three read null as empty.
  std::string_view string() { return nullable_string().value_or(""); }
  std::string_view blob() { return sized(length<std::int32_t>()).value_or(""); }
  std::string_view uuid() {
    const std::string_view id = bytes(uuid_bytes);
    return id.find_first_not_of('\0') == std::string_view::npos ? std::string_view{} : id;
  }

  // Calls `element` for each number or string of an array. False: the array is null.
  template <class F>
  bool array(const F& element) {
    const std::int64_t count = length<std::int32_t>();
    if (count > 0) elements_ += static_cast<std::size_t>(count);
    if (count < -1 || elements_ > elements_max) fail();
    for (std::int64_t i = 0; i < count && ok(); ++i) element();
    return count >= 0;
  }
  // The same for an array of structures.
  template <class F>
  bool structs(const F& fields) {
    return array([&] {
      fields();
      end_struct();
    });
  }
  // Skips the tagged fields.
  void end_struct() {
    for (std::uint64_t left = flexible_ ? unsigned_varint() : 0; left > 0 && ok(); --left) {
      unsigned_varint();
      bytes(unsigned_varint());
    }
  }

 private:
  // Unlike varint(), it accepts a number that is longer than necessary.
  std::uint64_t unsigned_varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      const auto byte = be<std::uint8_t>();
      value |= std::uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) return value;
    }
    fail();
    return 0;
  }
  // -1 stands for null.
  template <class Fixed>
  std::int64_t length() {
    return flexible_ ? static_cast<std::int64_t>(unsigned_varint() - 1) : be<Fixed>();
  }

  bool flexible_ = false;
  std::size_t elements_ = 0;
};

class Writer {
 public:
  explicit Writer(bool flexible = false) : flexible_{flexible} {}

  Writer& flag(bool value) { return int8(value ? 1 : 0); }
  Writer& int8(std::int8_t value) { return put(value); }
  Writer& int16(std::int16_t value) { return put(value); }
  Writer& int32(std::int32_t value) { return put(value); }
  Writer& int64(std::int64_t value) { return put(value); }
  Writer& code(Code value) { return put(static_cast<std::int16_t>(value)); }
  Writer& count(std::size_t value) { return length<std::int32_t>(static_cast<std::int64_t>(value)); }
  Writer& raw(std::string_view value) {
    out_ += value;
    return *this;
  }
  Writer& string(std::string_view value) {
    value = value.substr(0, INT16_MAX);
    return length<std::int16_t>(std::ssize(value)).raw(value);
  }
  Writer& string_or_null(std::string_view value) {
    return value.empty() ? length<std::int16_t>(-1) : string(value);
  }
  Writer& blob(std::string_view value) { return count(value.size()).raw(value); }
  Writer& uuid(std::string_view value) { return value.empty() ? int64(0).int64(0) : raw(value); }
  // The field throttle_time_ms, if this version has it.
  Writer& throttle(bool present) { return present ? int32(0) : *this; }
  Writer& numbers(const std::vector<std::int32_t>& values) {
    count(values.size());
    for (const std::int32_t value : values) int32(value);
    return *this;
  }
  // Writes an array with a structure for each element.
  template <class Range, class F>
  Writer& structs(const Range& elements, const F& fields) {
    count(std::size(elements));
    for (const auto& element : elements) {
      fields(element);
      end_struct();
    }
    return *this;
  }
  // The gateway sends no tagged fields.
  Writer& end_struct() { return flexible_ ? int8(0) : *this; }
  // Ends the outermost structure.
  [[nodiscard]] std::string finish() { return end_struct().take(); }

  [[nodiscard]] std::string take() { return std::move(out_); }

 private:
  template <class Number>
  Writer& put(Number value) {
    put_number(out_, value);
    return *this;
  }

  template <class Fixed>
  Writer& length(std::int64_t value) {
    if (!flexible_) return put(static_cast<Fixed>(value));
    for (++value; value >= 0x80; value >>= 7) put(static_cast<std::uint8_t>(value | 0x80));
    return put(static_cast<std::uint8_t>(value));
  }

  bool flexible_;
  std::string out_;
};

}  // namespace boato::gateway::kafka
