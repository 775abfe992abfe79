// SPDX-License-Identifier: Apache-2.0
// What the gateway reads of the encoding of AMQP 1.0 itself. Proton's decoder recurses without a limit, so
// its input is checked first. Its messages also keep only the last section of a body.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace boato::gateway::amqp::v1 {

// The header of AMQP 1.0, or of its SASL layer.
[[nodiscard]] bool is_header(std::string_view input);
// The input begins with a value of at most 32 levels.
[[nodiscard]] bool is_shallow(std::string_view input);

// The first value of a frame. A payload may follow it.
struct Performative {
  std::size_t bytes = 0, values = 0;
  std::size_t deliveries = 1;  // that a disposition names
};
// Empty unless is_shallow().
[[nodiscard]] std::optional<Performative> measure_performative(std::string_view body);

enum class Section : std::uint8_t {
  header = 0x70,
  delivery_annotations,
  annotations,
  properties,
  application_properties,
  data,
  sequence,
  value,
  footer
};
struct Part {
  Section section{};
  std::string_view encoded;  // with its descriptor
  std::string_view value;    // with its constructor
};
// Empty if the sections are malformed or out of order.
[[nodiscard]] std::optional<std::vector<Part>> split_sections(std::string_view message);

enum class Content : std::uint8_t { binary = 0xB0, string = 0xB1 };
// Empty if the value has another type.
[[nodiscard]] std::optional<std::string_view> content_of(std::string_view value, Content type);
void append_section(std::string& out, Section section, Content type, std::string_view content);

}  // namespace boato::gateway::amqp::v1
