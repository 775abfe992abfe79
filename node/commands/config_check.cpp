// SPDX-License-Identifier: Apache-2.0
#include "node/commands/config_check.hpp"

#include "node/format/item_json.hpp"
#include "node/host/api/validation.hpp"
#include "node/server/control_path.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <filesystem>
#include <optional>

namespace boato {
namespace {

bool is_http_address(std::string text) {
  if (parse_count(text)) text.insert(0, "127.0.0.1:");
  const std::size_t colon = text.rfind(':');
  if (colon == std::string::npos) return false;
  // The server also takes an IPv6 address without brackets, and with a zone.
  std::string host = text.substr(0, std::min(colon, text.find('%')));
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const auto port = parse_count(text.substr(colon + 1));
  in6_addr address{};
  const int family = host.find(':') == std::string::npos ? AF_INET : AF_INET6;
  return ::inet_pton(family, host.c_str(), &address) == 1 && port && *port <= 65535;
}

std::optional<Error> first_fault(const Config& config) {
  const std::string& name = config.text("node.name");
  if (!name.empty() && !is_node_name(name))
    return Error{Errc::bad_config,
                 "a node name must have at most 64 letters, digits, '.', '_' or '-' and must not start with "
                 "'.': got '" +
                     printable(name) + "'"};
  std::error_code ignored;
  const std::string& folder = config.text("node.data_dir");
  if (std::filesystem::exists(folder, ignored) && !std::filesystem::is_directory(folder, ignored))
    return Error{Errc::bad_config, "node.data_dir: " + printable(folder) + " is not a folder"};
  if (const std::string& http = config.text("http.listen"); !http.empty() && !is_http_address(http))
    return Error{Errc::bad_config,
                 "http.listen must be a port, or an IP address and a port, not '" + printable(http) + "'"};
  AttributeSet attributes;
  const auto checked = check_options(config.options(attributes));
  return checked ? std::nullopt : std::optional{checked.error()};
}

}  // namespace

// The library's errors do not say which key they are about. That is the key whose default changes the error.
std::vector<Error> find_config_faults(Config config) {
  std::vector<Error> faults;
  for (auto fault = first_fault(config); fault; fault = first_fault(config)) {
    const auto keys = config_keys();
    const auto cause = std::ranges::find_if(keys, [&](const ConfigKey& key) {
      if (config.is_default(key.key)) return false;
      const auto other = first_fault(config.without(key));
      return !other || other->detail != fault->detail;
    });
    if (cause != keys.end()) fault->detail.insert(0, config.value(cause->key).origin + ": ");
    faults.push_back(*fault);
    if (cause == keys.end() || cause->key == "network.key_file") break;  // its default forbids other values
    config = config.without(*cause);
  }
  for (const auto& [name, declared] : config.topics())
    if (const auto checked = check_declaration(name, declared.contract); !checked)
      faults.emplace_back(checked.error().code, declared.origin + ": " + checked.error().detail);
  return faults;
}

}  // namespace boato
