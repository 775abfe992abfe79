// SPDX-License-Identifier: Apache-2.0
#include "node/server/process/gateways.hpp"

#include "node/gateway/common/gateway.hpp"
#include "node/gateway/protocols.hpp"
#include "node/host/api/reports.hpp"
#include "node/util/join_texts.hpp"
#include "node/util/log.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <set>

namespace boato {
namespace {

// "mqtt" for the key "listen", and "mqtt_tls" for "tls_listen".
std::string listener_word(const std::string& protocol, const std::string& key) {
  return key == "listen" ? protocol : protocol + '_' + key.substr(0, key.find('_'));
}

// Kafka clients dial the address that the other nodes tell them. kafka.advertise is a host, or a host and a
// port.
Result<void> advertise_kafka(Peer& peer, const gateway::GatewayStatus& kafka, const std::string& advertised) {
  const bool has_port = advertised.find(':') != std::string::npos && !advertised.ends_with(']');
  if (has_port && kafka.addresses.size() > 1)
    return Error{Errc::bad_config,
                 "kafka.advertise must be a host without a port, because there are two listeners"};
  const std::size_t colon = has_port ? advertised.rfind(':') : advertised.size();
  const std::string host = advertised.substr(0, colon);
  const std::uint64_t port = has_port ? parse_count(advertised.substr(colon + 1)).value_or(0) : 1;
  if (port == 0 || port > UINT16_MAX || (has_port && host.empty()) ||
      host.find_first_of(host.starts_with('[') ? "/, " : "/, :") != std::string::npos)
    return Error{Errc::bad_config, "kafka.advertise = '" + printable(advertised) +
                                       "': it must be HOST or HOST:PORT, with an IPv6 address in brackets"};
  for (const auto& [key, bound] : kafka.addresses) {
    if (advertised.empty() && (bound.starts_with("0.0.0.0:") || bound.starts_with("[::]:")))
      return Error{Errc::bad_config, "Kafka clients cannot dial " + bound +
                                         ": set kafka.advertise to this host's name or address"};
    std::string address = advertised.empty() ? bound : advertised;
    if (!advertised.empty() && !has_port) address += bound.substr(bound.rfind(':'));
    if (const auto set = peer.set_attribute({listener_word("kafka", key), address}); !set)
      return Error{Errc::bad_config,
                   "the Kafka address does not fit into the node's attributes: " + set.error().detail};
  }
  return {};
}

}  // namespace

Gateways::Gateways() = default;
Gateways::~Gateways() = default;

Result<void> Gateways::bind(Peer& peer, const Config& config, const std::shared_ptr<Log>& log) {
  gateway::Settings settings;
  for (const ConfigKey& key : config_keys()) settings.values.emplace(key.key, config.list(key.key));
  const auto line = [log](std::string_view level, std::string_view event, const std::string& reason) {
    log->line(level, event, Json{{"reason", reason}});
  };
  for (const std::string protocol : {"mqtt", "kafka", "amqp"}) {
    const auto has = [&](const char* key) { return !settings.text(protocol + '.' + key).empty(); };
    if (std::ranges::none_of(gateway::listener_keys, has)) continue;
    if (gateway::service_factory(protocol) == nullptr)
      return Error{Errc::bad_config, "this build of boato has no " + protocol + " gateway"};
    auto bound = gateway::Gateway::bind(protocol, peer, settings, line);
    if (!bound) return bound.error();
    if (protocol == "kafka")
      if (auto told = advertise_kafka(peer, (*bound)->status(), config.text("kafka.advertise")); !told)
        return told;
    gateways_.push_back(std::move(*bound));
  }
  return {};
}

Result<void> Gateways::serve() {
  for (const auto& each : gateways_)
    if (auto served = each->serve(gateway::service_factory(each->status().protocol)); !served) return served;
  return {};
}

Result<void> Gateways::reload() {
  std::set<std::string> faults;
  for (const auto& each : gateways_) {
    if (const auto users = each->reload_users(); !users)
      faults.insert("the users are unchanged: " + users.error().detail);
    if (const auto tls = each->reload_certificates(); !tls)
      faults.insert("the certificates are unchanged: " + tls.error().detail);
  }
  return faults.empty() ? Result<void>{} : Error{Errc::bad_config, join_texts(faults, "; ")};
}

void Gateways::stop() {
  for (const auto& each : gateways_) each->stop();
}

std::vector<std::pair<std::string, std::string>> Gateways::addresses() const {
  std::vector<std::pair<std::string, std::string>> words;
  for (const auto& each : gateways_) {
    const gateway::GatewayStatus status = each->status();
    for (const auto& [key, address] : status.addresses)
      words.emplace_back(listener_word(status.protocol, key), address);
  }
  return words;
}

Json Gateways::status() const {
  Json list = Json::array();
  for (const auto& each : gateways_) {
    const gateway::GatewayStatus status = each->status();
    Json item{{"protocol", status.protocol},
              {"listen", Json::array()},
              {"connections", status.open},
              {"messages_in", status.counts.messages_in},
              {"messages_out", status.counts.messages_out},
              {"clients", Json::array()}};
    for (const auto& [key, address] : status.addresses) item["listen"].push_back(address);
    for (const gateway::ClientInfo& client : status.clients)
      item["clients"].push_back(Json{{"address", client.address},
                                     {"user", client.user},
                                     {"label", client.label},
                                     {"tls", client.encrypted},
                                     {"unsent_bytes", client.unsent_bytes}});
    list.push_back(std::move(item));
  }
  return list;
}

void Gateways::report_to(const Peer& peer) const {
  std::vector<report::Gateway> reports;
  std::vector<report::Limit> limits;
  for (const auto& each : gateways_) {
    const gateway::GatewayStatus status = each->status();
    report::Gateway reported{status.protocol,
                             {},
                             status.open,
                             status.counts.messages_in,
                             status.counts.messages_out,
                             status.certificate_expires_us};
    reported.revocations_from_us = status.revocations.from_us;
    reported.revocations_until_us = status.revocations.until_us;
    for (const auto& [key, address] : status.addresses) reported.listen.push_back(address);
    for (const gateway::ClientInfo& client : status.clients)
      reported.clients.push_back(
          {client.address, client.user, client.label, client.encrypted, client.unsent_bytes});
    reports.push_back(std::move(reported));
    for (const gateway::LimitUse& limit : status.limits)
      limits.push_back({limit.what, {}, limit.used, limit.most});
  }
  report_gateways(peer, std::move(reports), std::move(limits));
}

void Gateways::add_metrics(std::vector<Metric>& metrics) const {
  for (const auto& each : gateways_) {
    const gateway::GatewayStatus status = each->status();
    const auto add = [&](const char* name, std::uint64_t value) {
      metrics.push_back({name, {{"protocol", status.protocol}}, static_cast<double>(value)});
    };
    add("boato_gateway_connections", status.open);
    add("boato_gateway_buffered_bytes", status.buffered_bytes);
    add("boato_gateway_accepted_total", status.counts.connections);
    add("boato_gateway_logins_refused_total", status.counts.logins_refused);
    add("boato_gateway_client_errors_total", status.counts.closed_for_errors);
    add("boato_gateway_messages_in_total", status.counts.messages_in);
    add("boato_gateway_messages_out_total", status.counts.messages_out);
    for (const auto& [reason, count] : status.counts.drops)
      metrics.push_back({"boato_drops_total",
                         {{"reason", status.protocol + '_' + reason}, {"topic", ""}, {"peer", ""}},
                         static_cast<double>(count)});
  }
}

}  // namespace boato
