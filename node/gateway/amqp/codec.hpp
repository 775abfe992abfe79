// SPDX-License-Identifier: Apache-2.0
// AMQP 0-9-1 frames. librabbitmq encodes and decodes methods and properties. Its decoder recurses without a
// limit, so each field table is checked here first.
#pragma once

#include "node/gateway/amqp/refusal.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace boato::gateway::amqp {

constexpr std::string_view protocol_header{"AMQP\0\0\x09\x01", 8};
constexpr std::size_t frame_overhead = 8, short_string_max = 255;
constexpr int table_depth_max = 8;
// librabbitmq does not know connection.update-secret and its answer. A Method has no fields for them.
constexpr amqp_method_number_t update_secret_method = 0x000A0046, update_secret_ok_method = 0x000A0047;

[[nodiscard]] inline std::string_view view(amqp_bytes_t data) {
  return {static_cast<const char*>(data.bytes), data.len};
}
[[nodiscard]] inline std::string copy(amqp_bytes_t data) { return std::string{view(data)}; }
// librabbitmq does not write through the pointer.
[[nodiscard]] inline amqp_bytes_t raw(std::string_view text) {
  return {text.size(), const_cast<char*>(text.data())};
}

// The memory of decoded values. Their strings point into the input.
class Pool {
 public:
  Pool() { init_amqp_pool(&pool_, 512); }
  ~Pool() { empty_amqp_pool(&pool_); }
  Pool(const Pool&) = delete;
  Pool& operator=(const Pool&) = delete;
  [[nodiscard]] amqp_pool_t* get() { return &pool_; }

 private:
  amqp_pool_t pool_{};
};

struct Frame {
  std::uint8_t type = 0;
  std::uint16_t channel = 0;
  std::string_view payload;
};
// Empty: the frame is incomplete. `frame_max` includes the overhead.
[[nodiscard]] Outcome<std::optional<Frame>> read_frame(std::string_view input, std::size_t frame_max);

struct Method {
  amqp_method_number_t id = 0;
  const void* fields = nullptr;

  template <class Fields>
  [[nodiscard]] const Fields& as() const {
    return *static_cast<const Fields*>(fields);
  }
};
[[nodiscard]] Outcome<Method> decode_method(Pool& pool, std::string_view payload);

struct ContentHeader {
  std::uint64_t body_size = 0;
  std::string_view encoded;  // the flags and the properties
  amqp_basic_properties_t properties{};
};
[[nodiscard]] Outcome<ContentHeader> decode_header(Pool& pool, std::string_view payload);
// The fields that are not set are zero.
[[nodiscard]] std::optional<amqp_basic_properties_t> decode_properties(Pool& pool, std::string_view encoded);
[[nodiscard]] std::string encode_properties(amqp_basic_properties_t properties);

void append_frame(std::string& out, const Frame& frame);
// The fields must be those of the method, and have less than 2 KiB.
void append_method(std::string& out, std::uint16_t channel, amqp_method_number_t id, void* fields);
void append_content(std::string& out, std::uint16_t channel, std::string_view properties,
                    std::string_view body, std::size_t frame_max);
// "NOT_FOUND - no queue 'jobs'", as a short string.
[[nodiscard]] std::string reply_text(const Refusal& refusal);

// --- Field tables
// A table with its 32-bit length. Empty: it is malformed.
[[nodiscard]] std::optional<amqp_table_t> decode_table(Pool& pool, std::string_view encoded);
[[nodiscard]] std::span<const amqp_table_entry_t> entries_of(const amqp_table_t& table);
[[nodiscard]] const amqp_field_value_t* find_field(const amqp_table_t& table, std::string_view name);
[[nodiscard]] std::optional<std::int64_t> integer_of(const amqp_field_value_t& value);
[[nodiscard]] std::optional<std::string_view> string_of(const amqp_field_value_t& value);
// Equal values have equal texts, whatever their width: "i42", "sred", "V" for a void.
[[nodiscard]] std::string comparable(const amqp_field_value_t& value);

// These keep only views of their arguments.
[[nodiscard]] amqp_table_t table_of(std::span<amqp_table_entry_t> entries);
[[nodiscard]] amqp_field_value_t string_field(std::string_view text);
[[nodiscard]] amqp_field_value_t flag_field(bool flag);
// `kind` is the letter of an integer type or of the timestamp. Any other gives a signed 64-bit integer.
[[nodiscard]] amqp_field_value_t integer_field(std::int64_t number, char kind = 'l');
[[nodiscard]] amqp_field_value_t table_field(std::span<amqp_table_entry_t> entries);
[[nodiscard]] amqp_field_value_t array_field(std::span<amqp_field_value_t> values);

}  // namespace boato::gateway::amqp
