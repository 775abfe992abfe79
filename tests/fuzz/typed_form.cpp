// SPDX-License-Identifier: Apache-2.0
// Any text as each typed form: it is refused, or its value prints as a text that reads back as that value.
#include "node/format/event_format.hpp"
#include "node/format/item_json.hpp"
#include "node/http/http_server.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"
#include "node/util/unicode.hpp"
#include "node/util/units.hpp"
#include "overlay/base/text.hpp"

#include <cstdint>
#include <cstdlib>

namespace boato {
namespace {

template <class Parse, class Print>
void check_round_trip(std::string_view text, const Parse& parse, const Print& print) {
  if (const auto value = parse(text); value && parse(print(*value)) != value) std::abort();
}

void check_quantities(std::string_view text) {
  const auto as_text = [](const auto& value) { return to_text(value); };
  const auto as_json = [](auto value) { return to_line(Json(value)); };
  check_round_trip(text, parse_duration, as_text);
  check_round_trip(text, parse_size, size_text);
  check_round_trip(text, parse_count, as_json);
  check_round_trip(text, parse_integer, as_json);
  check_round_trip(text, parse_number, as_json);
  check_round_trip(text, parse_event_id, as_text);
  check_round_trip(text, from_base64, to_base64);
  check_round_trip(text, from_hex, [](const std::string& raw) { return to_hex(std::string_view{raw}); });
  // An offset can move a time out of the years that have four digits.
  if (!text.starts_with("0000") && !text.starts_with("9999"))
    check_round_trip(text, parse_wall_time, as_text);
  if (parse_list(join_texts(parse_list(text), ",")) != parse_list(text)) std::abort();
}

void check_addresses(const std::string& text) {
  if (const auto endpoint = parse_endpoint(text); endpoint && endpoint->address) {
    const auto again = parse_endpoint(to_text(*endpoint->address));
    if (!again || again->address != endpoint->address || again->port != endpoint->port) std::abort();
  }
  static_cast<void>(parse_http_address(text));
}

void check_attribute(const std::string& text) {
  const auto object = attributes_from(std::vector{text});
  if (!object) return;
  const auto set = attributes_from(Json::parse(to_line(*object)));
  if (!set || to_json(set->list.front().value) != object->front()) std::abort();
}

}  // namespace
}  // namespace boato

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  const std::string input{reinterpret_cast<const char*>(data), size};
  check_quantities(input);
  check_addresses(input);
  check_attribute(input);
  static_cast<void>(parse_start(input));
  static_cast<void>(EventFormat::parse(input));
  if (composed(decomposed(input)) != composed(input) || !is_text(printable(input))) std::abort();
  return 0;
}
