// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"
#include "node/commands/commands.hpp"
#include "node/format/event_format.hpp"
#include "node/util/file_text.hpp"
#include "node/util/text.hpp"

#include <unistd.h>

namespace boato {
namespace {

constexpr std::size_t key_value_bytes_max = std::size_t{512} << 10;  // in base64 it fits into one request

Exit watch_keys(Arguments arguments, const Config& config, Report& report) {
  SubArguments& sub = arguments.sub;
  sub.patterns = {arguments.kv.topic};
  sub.from = "last";
  sub.format = "%n\\t%k\\t%p\\t%a{boato_deleted}\\n";
  for (const char character : arguments.kv.key) sub.where.append(character == '\'' ? 2 : 1, character);
  if (!sub.where.empty()) sub.where = "$key = '" + sub.where + "'";
  return run_sub(arguments, config, report);
}

}  // namespace

Exit run_key_value(const Arguments& arguments, const Config& config, Report& report) {
  const KeyValueArguments& kv = arguments.kv;
  Json request{{"do", "kv"},
               {"topic", kv.topic},
               {"action", kv.action == "watch" ? "open" : kv.action},
               {"key_b64", to_base64(kv.key)},
               {"within_us", static_cast<std::uint64_t>(kv.within.count())}};
  if (kv.expect) request["expect"] = *kv.expect;
  if (kv.action == "put") {
    std::string value = kv.value.value_or("-");
    if (value == "-") {
      auto input = text_from(STDIN_FILENO, key_value_bytes_max);
      if (!input)
        return report.error(
            Error{Errc::too_large,
                  "stdin cannot be read, or has more than 512 KiB: 'boato pub -k' takes larger values"});
      value = std::move(*input);
    }
    request["payload_b64"] = to_base64(value);
  }
  const Asked asked = ask_once(arguments, config, report, request, 3 * kv.within + std::chrono::seconds{1});
  if (asked.failed) return *asked.failed;
  if (kv.action == "watch") return watch_keys(arguments, config, report);
  for (const Json& item : asked.items) {
    std::string text;
    EventFormat::parse("%p\\n")->print(item, text);
    if (report.json())
      report.out.line(to_line(item));
    else if (kv.action == "get")
      report.out.write(::isatty(STDOUT_FILENO) == 1 ? printable(text, Lines::keep) : text);
    else if (kv.action == "put")
      report.out.line(std::to_string(item.value("number", std::uint64_t{0})));
  }
  return Exit::done;
}

}  // namespace boato
