// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/encoding.hpp"

#include "node/gateway/common/fields.hpp"

#include <array>

namespace boato::gateway::amqp::v1 {
namespace {

constexpr std::uint8_t described = 0, small_ulong = 0x53, large_ulong = 0x80;

// The upper half of a format code says how its value is measured.
std::size_t size_width(std::uint8_t code) { return (code >> 4) % 2 == 0 ? 1 : 4; }

void skip_value(FieldReader& in, std::uint8_t code) {
  constexpr std::array<std::size_t, 6> fixed{0, 1, 2, 4, 8, 16};
  if (!in.require(code >= 0x40)) return;
  in.bytes(code < 0xA0 ? fixed.at(static_cast<std::size_t>(code >> 4) - 4)
                       : in.be<std::size_t>(size_width(code)));
}

std::uint8_t read_constructor(FieldReader& in) {
  auto code = in.be<std::uint8_t>();
  if (code != described) return code;
  const auto descriptor = in.be<std::uint8_t>();
  if (in.require(descriptor < 0xC0)) skip_value(in, descriptor);
  return in.be<std::uint8_t>();
}

// Proton follows the count of a container in some places and its size in others, so they must agree.
// NOLINTNEXTLINE(misc-no-recursion): the depth is bounded
void check_value(FieldReader& in, std::uint8_t code, int levels, std::size_t& budget) {
  if (!in.require(levels > 0 && budget-- > 0)) return;
  if (code < 0xC0) return skip_value(in, code);
  const auto size = in.be<std::size_t>(size_width(code));
  const std::size_t before = in.left();
  const auto count = in.be<std::size_t>(size_width(code));
  const std::uint8_t of_array = code >= 0xE0 ? read_constructor(in) : 0;
  for (std::size_t index = 0; index < count && in.ok(); ++index)
    check_value(in, code >= 0xE0 ? of_array : read_constructor(in), levels - 1, budget);
  in.require(before - in.left() == size);
}

// Any other type counts as absent.
std::optional<std::uint32_t> read_uint(FieldReader& in) {
  const std::uint8_t code = read_constructor(in);
  if (code == 0x43 || code == 0x52 || code == 0x70)
    return in.be<std::uint32_t>(code == 0x70 ? 4 : code == 0x52 ? 1 : 0);
  skip_value(in, code);
  return std::nullopt;
}

std::size_t deliveries_named(FieldReader in) {
  constexpr std::uint64_t disposition = 0x15;
  in.bytes(1);
  if (in.be<std::uint64_t>(in.be<std::uint8_t>() == small_ulong ? 1 : 8) != disposition) return 1;
  in.bytes(2 * size_width(in.be<std::uint8_t>()));
  skip_value(in, read_constructor(in));
  const std::uint32_t first = read_uint(in).value_or(0), last = read_uint(in).value_or(first);
  return std::size_t{last - first} + 1;
}

}  // namespace

bool is_header(std::string_view input) {
  return input.starts_with(std::string_view{"AMQP\0\1\0\0", 8}) ||
         input.starts_with(std::string_view{"AMQP\3\1\0\0", 8});
}

bool is_shallow(std::string_view input) { return measure_performative(input).has_value(); }

std::optional<Performative> measure_performative(std::string_view body) {
  constexpr std::size_t values_max = 32768;
  FieldReader in{body};
  std::size_t budget = values_max;
  check_value(in, read_constructor(in), 32, budget);
  if (!in.ok()) return std::nullopt;
  return Performative{body.size() - in.left(), values_max - budget, deliveries_named(FieldReader{body})};
}

std::optional<std::vector<Part>> split_sections(std::string_view message) {
  std::vector<Part> parts;
  FieldReader in{message};
  for (std::uint64_t least = static_cast<std::uint64_t>(Section::header); in.left() > 0;) {
    const std::string_view whole = in.rest();
    in.require(in.be<std::uint8_t>() == described);
    const auto descriptor = in.be<std::uint8_t>();
    const auto number = in.be<std::uint64_t>(descriptor == small_ulong ? 1 : 8);
    in.require((descriptor == small_ulong || descriptor == large_ulong) && number >= least &&
               number <= static_cast<std::uint64_t>(Section::footer));
    const std::string_view value = in.rest();
    skip_value(in, read_constructor(in));
    if (!in.ok()) return std::nullopt;
    const auto section = static_cast<Section>(number);
    parts.push_back(
        {section, whole.substr(0, whole.size() - in.left()), value.substr(0, value.size() - in.left())});
    least = number + (section == Section::data || section == Section::sequence ? 0 : 1);
  }
  return parts;
}

std::optional<std::string_view> content_of(std::string_view value, Content type) {
  FieldReader in{value};
  const auto code = in.be<std::uint8_t>(), wide = static_cast<std::uint8_t>(type);
  if (code != wide && code != wide - 0x10) return std::nullopt;
  return in.bytes(in.be<std::size_t>(size_width(code)));
}

void append_section(std::string& out, Section section, Content type, std::string_view content) {
  for (const std::uint8_t byte :
       {described, small_ulong, static_cast<std::uint8_t>(section), static_cast<std::uint8_t>(type)})
    put_number(out, byte);
  put_field(out, content);
}

}  // namespace boato::gateway::amqp::v1
