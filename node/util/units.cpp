// SPDX-License-Identifier: Apache-2.0
#include "node/util/units.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <ctime>
#include <limits>
#include <numeric>
#include <span>

namespace boato {
namespace {

struct Unit {
  std::uint64_t factor;
  std::array<std::string_view, 5> names;  // the first one is printed
};
constexpr std::array<Unit, 7> time_units{{{604'800'000'000, {"w", "week", "weeks"}},
                                          {86'400'000'000, {"d", "day", "days"}},
                                          {3'600'000'000, {"h", "hr", "hrs", "hour", "hours"}},
                                          {60'000'000, {"m", "min", "mins", "minute", "minutes"}},
                                          {1'000'000, {"s", "sec", "secs", "second", "seconds"}},
                                          {1000, {"ms", "msec"}},
                                          {1, {"us", "usec", "\u00b5s", "\u03bcs"}}}};
constexpr std::array<Unit, 11> size_units{{{std::uint64_t{1} << 50, {"PiB", "pib"}},
                                           {1'000'000'000'000'000, {"PB", "pb"}},
                                           {std::uint64_t{1} << 40, {"TiB", "tib", "Ti"}},
                                           {1'000'000'000'000, {"TB", "tb"}},
                                           {std::uint64_t{1} << 30, {"GiB", "gib", "Gi"}},
                                           {std::uint64_t{1} << 20, {"MiB", "mib", "Mi"}},
                                           {std::uint64_t{1} << 10, {"KiB", "kib", "Ki", "kiB"}},
                                           {1'000'000'000, {"GB", "gb"}},
                                           {1'000'000, {"MB", "mb"}},
                                           {1000, {"kB", "kb", "KB"}},
                                           {1, {"B", "byte", "bytes"}}}};
// Release 0.1.0 reads no larger units, so they are never printed.
constexpr auto printed_time_units = std::span{time_units}.subspan(1);
constexpr auto printed_size_units = std::span{size_units}.subspan(4);

constexpr std::string_view decimal_digits = "0123456789";

std::string_view take_prefix(std::string_view& text, std::size_t size) {
  const std::string_view taken = text.substr(0, size);
  text.remove_prefix(taken.size());
  return taken;
}

std::string_view take_digits(std::string_view& text) {
  return take_prefix(text, text.find_first_not_of(decimal_digits));
}

bool take_one_of(std::string_view& text, std::string_view signs) {
  return !text.empty() && signs.find(text.front()) != std::string_view::npos && !take_prefix(text, 1).empty();
}

template <class Number>
std::optional<Number> whole_number(std::string_view text) {
  Number value{};
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (failed != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return value;
}

// The value of "0.DIGITS" units, if it is whole.
std::optional<std::uint64_t> fraction_of(std::string_view digits, std::uint64_t factor) {
  digits = digits.substr(0, digits.find_last_not_of('0') + 1);
  if (digits.empty()) return 0;
  if (digits.size() > std::numeric_limits<std::uint64_t>::digits10) return std::nullopt;
  std::uint64_t divisor = 1;
  for (std::size_t i = 0; i < digits.size(); ++i) divisor *= 10;
  const std::uint64_t common = std::gcd(divisor, factor), numerator = parse_count(digits).value_or(0);
  if (numerator % (divisor / common) != 0) return std::nullopt;
  return numerator / (divisor / common) * (factor / common);
}

struct Quantity {
  std::uint64_t value = 0, factor = 0;
};

// Reads "DIGITS[.DIGITS][ ]UNIT" from the front of the text.
std::optional<Quantity> take_quantity(std::string_view& text, std::span<const Unit> units) {
  const auto whole = parse_count(take_digits(text));
  const std::string_view digits = take_one_of(text, ".") ? take_digits(text) : "0";
  take_one_of(text, " ");
  const std::string_view name = take_prefix(text, text.find_first_of("0123456789 "));
  const auto unit =
      std::ranges::find_if(units, [&](const Unit& u) { return std::ranges::count(u.names, name) > 0; });
  if (!whole || digits.empty() || name.empty() || unit == units.end()) return std::nullopt;
  const auto fraction = fraction_of(digits, unit->factor);
  if (!fraction || *whole > (std::numeric_limits<std::uint64_t>::max() - *fraction) / unit->factor)
    return std::nullopt;
  return Quantity{*whole * unit->factor + *fraction, unit->factor};
}

std::string in_units(std::uint64_t value, std::span<const Unit> units, std::string_view of_zero) {
  for (const Unit& unit : units)
    if (value != 0 && value % unit.factor == 0)
      return std::to_string(value / unit.factor).append(unit.names[0]);
  return std::to_string(value).append(of_zero);
}

// Reads exactly `width` digits whose value is at most `highest`.
bool take_field(std::string_view& text, std::size_t width, unsigned highest, unsigned& value) {
  const std::string_view digits = take_prefix(text, width);
  value = whole_number<unsigned>(digits).value_or(highest + 1);
  return digits.size() == width && value <= highest;
}

std::optional<Duration> take_time_of_day(std::string_view& text) {
  unsigned hour = 0, minute = 0, second = 0, micros = 0;
  if (!take_field(text, 2, 23, hour) || !take_one_of(text, ":") || !take_field(text, 2, 59, minute))
    return std::nullopt;
  if (take_one_of(text, ":")) {
    if (!take_field(text, 2, 59, second)) return std::nullopt;
    std::string digits{take_one_of(text, ".,") ? take_digits(text) : "0"};
    if (digits.empty()) return std::nullopt;
    const bool rounds_up = digits.find_first_not_of('0', 6) != std::string::npos;
    digits.resize(6, '0');
    micros = whole_number<unsigned>(digits).value_or(0) + (rounds_up ? 1 : 0);
  }
  return std::chrono::hours{hour} + std::chrono::minutes{minute} + std::chrono::seconds{second} +
         Duration{micros};
}

std::optional<Duration> parse_utc_offset(std::string_view text) {
  if (text.empty()) return Duration{0};
  take_one_of(text, " ");
  if (text == "Z" || text == "z" || text == "UTC") return Duration{0};
  const int sign = text.starts_with('-') ? -1 : 1;
  unsigned hours = 0, minutes = 0;
  if (!take_one_of(text, "+-") || !take_field(text, 2, 23, hours)) return std::nullopt;
  if ((take_one_of(text, ":") || !text.empty()) && !take_field(text, 2, 59, minutes)) return std::nullopt;
  if (!text.empty()) return std::nullopt;
  return sign * (std::chrono::hours{hours} + std::chrono::minutes{minutes});
}

}  // namespace

std::optional<Duration> parse_duration(std::string_view text) {
  constexpr auto longest = static_cast<std::uint64_t>(Duration::max().count());
  std::uint64_t sum = 0, larger_unit = longest;
  while (true) {
    const auto part = take_quantity(text, time_units);
    if (!part || part->factor >= larger_unit || part->value > longest - sum) return std::nullopt;
    sum += part->value;
    larger_unit = part->factor;
    if (text.empty()) return Duration{static_cast<Duration::rep>(sum)};
    take_one_of(text, " ");
  }
}

std::optional<std::uint64_t> parse_size(std::string_view text) {
  const auto size = take_quantity(text, size_units);
  return size && text.empty() ? std::optional{size->value} : std::nullopt;
}

std::optional<std::uint64_t> parse_count(std::string_view text) { return whole_number<std::uint64_t>(text); }
std::optional<std::int64_t> parse_integer(std::string_view text) { return whole_number<std::int64_t>(text); }

std::optional<double> parse_number(std::string_view text) {
  const auto number = whole_number<double>(text);
  return number && std::isfinite(*number) ? number : std::nullopt;
}

std::optional<WallTime> parse_wall_time(std::string_view text) {
  unsigned year = 0, month = 0, day = 0;
  if (!take_field(text, 4, 9999, year) || !take_one_of(text, "-") || !take_field(text, 2, 12, month) ||
      !take_one_of(text, "-") || !take_field(text, 2, 31, day))
    return std::nullopt;
  const std::chrono::year_month_day date{std::chrono::year{static_cast<int>(year)}, std::chrono::month{month},
                                         std::chrono::day{day}};
  const auto time_of_day = take_one_of(text, "Tt ") ? take_time_of_day(text) : Duration{0};
  const auto offset = parse_utc_offset(text);
  if (!date.ok() || !time_of_day || !offset) return std::nullopt;
  return WallTime{std::chrono::sys_days{date}} + *time_of_day - *offset;
}

std::vector<std::string> parse_list(std::string_view text) {
  std::vector<std::string> items;
  while (!text.empty()) {
    std::string_view item = take_prefix(text, text.find(','));
    take_one_of(text, ",");
    take_prefix(item, item.find_first_not_of(' '));
    if (!item.empty()) items.emplace_back(item.substr(0, item.find_last_not_of(' ') + 1));
  }
  return items;
}

std::string to_text(Duration duration) {
  return in_units(static_cast<std::uint64_t>(duration.count()), printed_time_units, "s");
}

std::string size_text(std::uint64_t bytes) { return in_units(bytes, printed_size_units, "B"); }

std::string to_text(WallTime time) {
  constexpr std::int64_t per_second = 1'000'000;
  const std::int64_t since_epoch = time.time_since_epoch().count();
  const std::int64_t micros = (since_epoch % per_second + per_second) % per_second;
  const std::time_t seconds = since_epoch / per_second - (since_epoch % per_second < 0 ? 1 : 0);
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 96> out{};
  std::snprintf(out.data(), out.size(), "%04d-%02d-%02dT%02d:%02d:%02d.%06dZ", parts.tm_year + 1900,
                parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec,
                static_cast<int>(micros));
  return out.data();
}

}  // namespace boato
