// SPDX-License-Identifier: Apache-2.0
// Any bytes as a configuration file, and the parts behind each NUL as --set options. They are refused with a
// cause, or `config check` ends and what `config show` prints reads back as the same configuration.
#include "node/commands/config_check.hpp"
#include "node/config/config_text.hpp"
#include "node/util/printable.hpp"
#include "tests/fuzz/memory_file.hpp"

#include <cstdint>
#include <cstdlib>

namespace boato {
namespace {

bool have_same_value(const Config& a, const Config& b, const ConfigKey& key) {
  if (key.kind == ConfigKind::count) return a.number(key.key) == b.number(key.key);
  if (key.kind == ConfigKind::attributes)
    return nlohmann::json::parse(to_line(a.attributes())) == nlohmann::json::parse(to_line(b.attributes()));
  // TOML cannot hold a path that is not UTF-8.
  return a.list(key.key) == b.list(key.key) || (key.kind == ConfigKind::file && !is_text(a.text(key.key)));
}

void check_read_back(const Config& config) {
  const MemoryFile shown{config_text(config)};
  const auto again = Config::load({.file = shown.path()});
  if (!again || again->topics().size() != config.topics().size()) std::abort();
  for (const ConfigKey& key : config_keys())
    if (!have_same_value(config, *again, key)) std::abort();
  for (const auto& [name, declared] : config.topics())
    if (again->topics().at(name).contract != declared.contract) std::abort();
}

}  // namespace
}  // namespace boato

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  std::size_t end = input.find('\0');
  const MemoryFile file{input.substr(0, end)};
  ConfigSources sources{.file = file.path()};
  while (end != std::string_view::npos) {
    const std::size_t from = end + 1;
    end = input.find('\0', from);
    sources.set.emplace_back(input.substr(from, end - from));
  }
  const auto config = Config::load(sources);
  if (!config && config.error().detail.empty()) std::abort();
  if (config && find_config_faults(*config).empty()) check_read_back(*config);
  return 0;
}
