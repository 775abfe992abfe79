// SPDX-License-Identifier: Apache-2.0
#include "node/commands/config_check.hpp"

#include "node/format/item_json.hpp"
#include "node/gateway/common/settings.hpp"
#include "node/gateway/common/users.hpp"
#include "node/host/api/validation.hpp"
#include "node/http/http_server.hpp"
#include "node/server/base/domain_contract.hpp"
#include "node/server/socket/control_path.hpp"
#include "node/util/text.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>

namespace boato {
namespace {

// The part of the path that exists and is not a folder, or nothing.
std::string obstacle_in(std::filesystem::path path) {
  std::error_code ignored;
  while (path.has_relative_path() && !std::filesystem::exists(path, ignored)) path = path.parent_path();
  return std::filesystem::is_directory(path, ignored) ? "" : path.string();
}

// What a node would refuse in a topic of its configuration, even without other peers.
Result<void> check_topic(const Config& config, const std::string& name, const Config::Declared& declared) {
  if (auto checked = check_declaration(name, declared.contract); !checked) return checked;
  const std::string& domain_name = declared.contract.domain;
  if (name == "boato/all" && config.flag("node.broadcast") && declared.contract != Contract{})
    return Error{Errc::bad_config, "node.broadcast needs boato/all with the default contract"};
  const auto domain = config.topics().find(domain_name);
  if (domain_name.empty() || domain == config.topics().end()) return {};
  const Config::Declared& carrier = domain->second;
  if (!carrier.contract.domain.empty())
    return Error{Errc::bad_config, printable(domain_name) +
                                       " cannot be a domain, because it belongs to the domain " +
                                       printable(carrier.contract.domain)};
  // The domain may exist with the default retention of release 0.1.0.
  const auto agreed =
      contract_for(name, declared.fields, with_default_retention(carrier.contract, carrier.fields));
  if (agreed || contract_for(name, declared.fields, carrier.contract)) return {};
  return agreed.error();
}

std::optional<Error> first_fault(const Config& config) {
  const std::string& name = config.text("node.name");
  if (!name.empty() && !is_node_name(name))
    return Error{Errc::bad_config,
                 "a node name must have at most 64 letters, digits, '.', '_' or '-' and must not start with "
                 "'.': got '" +
                     printable(name) + "'"};
  if (const std::string obstacle = obstacle_in(config.text("node.data_dir")); !obstacle.empty())
    return Error{Errc::bad_config, "node.data_dir: " + printable(obstacle) + " is not a folder"};
  for (const char* key : {"http.listen", "http.metrics_listen"})
    if (const std::string& http = config.text(key); !http.empty())
      if (const auto address = parse_http_address(http, key); !address) return address.error();
  for (const char* key : {"gateway.users_file", "http.users_file"})
    if (const std::string& file = config.text(key); !file.empty() && ::access(file.c_str(), R_OK) == 0)
      if (const auto users = gateway::read_users(
              file, key,
              std::string_view{key}.starts_with("gateway") && gateway::serves_mqtt_without_amqp(config));
          !users)
        return users.error();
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
    if (const auto checked = check_topic(config, name, declared); !checked)
      faults.emplace_back(checked.error().code, declared.origin + ": " + checked.error().detail);
  // Each topic outside a domain takes a place.
  std::uint64_t room = config.number("limits.topics_max");
  for (const auto& [name, declared] : config.topics())
    if (declared.contract.domain.empty() && room-- == 0)
      faults.emplace_back(Errc::too_large,
                          declared.origin + ": there are more topics than limits.topics_max allows");
  return faults;
}

}  // namespace boato
