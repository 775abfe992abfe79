// SPDX-License-Identifier: Apache-2.0
#include "node/cli/key_value_options.hpp"

#include "node/util/printable.hpp"
#include "node/util/units.hpp"

namespace boato {
namespace {

// `parse` returns an empty value for a text that is not `needed`.
template <class Into, class Parse>
CLI::Option* add_parsed(CLI::App* app, const std::string& names, Into& into, Parse parse, const char* needed,
                        const std::string& what) {
  const auto read = [&into, names, parse, needed](const std::string& text) {
    const auto value = parse(text);
    if (!value) throw CLI::ValidationError{names, "needs " + std::string{needed} + ", not '" + text + "'"};
    if constexpr (std::is_assignable_v<Into&, decltype(value)>)
      into = value;
    else
      into = *value;
  };
  return app->add_option_function<std::string>(names, read, what);
}

}  // namespace

void add_key_value_actions(CLI::App& command, Arguments& args,
                           const std::function<void(CLI::App*)>& add_join) {
  const auto utf8 = [](const std::string& text) {
    return is_text(text) ? std::optional{text} : std::nullopt;
  };
  const auto count = [](const std::string& text) { return parse_count(text); };
  const auto duration = [](const std::string& text) {
    const auto parsed = parse_duration(text);
    return parsed ? std::optional{bounded(*parsed)} : std::nullopt;
  };
  const auto add = [&](const char* action, const char* what) {
    CLI::App* app =
        command.add_subcommand(action, what)->callback([&args, action] { args.kv.action = action; });
    add_parsed(app, "TOPIC", args.kv.topic, utf8, "UTF-8", "the compacted topic")->required();
    add_join(app);
    return app;
  };
  command.require_subcommand(1);
  CLI::App* get = add("get", "print the value of a key");
  CLI::App* put = add("put", "set a key, and print its new revision");
  CLI::App* remove = add("rm", "delete a key");
  for (CLI::App* app : {get, put, remove}) {
    app->add_option("KEY", args.kv.key, "the key, of at most 255 bytes")->required();
    add_parsed(app, "-W,--within", args.kv.within, duration, "a duration, such as 10s",
               "timeout (default 10s)")
        ->type_name("TIME");
  }
  put->add_option_function<std::string>(
      "VALUE", [&args](const std::string& value) { args.kv.value = value; },
      "the value; if omitted or '-', it is read from stdin");
  for (CLI::App* app : {put, remove})
    add_parsed(app, "--expect", args.kv.expect, count, "a whole number",
               "write only if the key has this revision; 0 means that it is absent")
        ->type_name("REVISION");

  CLI::App* watch = add("watch", "print the newest value of each key, and then every change");
  add_parsed(watch, "KEY", args.kv.key, utf8, "UTF-8", "watch only this key");
  watch->add_flag("--exit-at-end", args.sub.exit_at_end, "exit after the present values are printed");
  add_parsed(watch, "-C,--count", args.sub.count, count, "a whole number", "exit after COUNT events")
      ->type_name("COUNT");
  add_parsed(watch, "-W,--within", args.sub.within, duration, "a duration, such as 10s",
             "exit after this time")
      ->type_name("TIME");
}

}  // namespace boato
