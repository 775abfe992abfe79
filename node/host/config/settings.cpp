// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/settings.hpp"

#include "node/engine/base/placement.hpp"
#include "node/util/file_handle.hpp"
#include "node/util/nearest.hpp"
#include "node/util/units.hpp"
#include "overlay/base/text.hpp"
#include "overlay/fleet/node.hpp"
#include "overlay/wire/attributes.hpp"
#include "overlay/wire/site.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <limits>

namespace boato {
namespace {

template <std::unsigned_integral Number>
bool read_value(std::string_view text, Number& value) {
  const auto number = parse_count(text) ? parse_count(text) : parse_size(text);
  // A limit this high is never reached, and arithmetic on it does not overflow.
  value = static_cast<Number>(std::min(number.value_or(0), std::uint64_t{1} << 48));
  return number && *number <= std::numeric_limits<Number>::max();
}

bool read_value(std::string_view text, double& value) {
  value = parse_number(text).value_or(-1);
  return value >= 0;
}

bool read_value(std::string_view text, bool& value) {
  value = text == "true";
  return value || text == "false";
}

bool read_value(std::string_view text, Duration& value) {
  const auto duration = parse_duration(text);
  value = bounded(duration.value_or(Duration{0}));
  return duration.has_value();
}

bool read_value(std::string_view text, std::optional<bool>& value) {
  return read_value(text, value.emplace());
}

bool read_value(std::string_view text, std::optional<PeerId>& value) {
  return from_text(text, value.emplace());
}

bool read_value(std::string_view text, Rotation& value) {
  for (const Rotation rotation : {Rotation::by_load, Rotation::by_time, Rotation::sticky}) {
    if (text != to_string(rotation)) continue;
    value = rotation;
    return true;
  }
  return false;
}

// A path: the operating system would end it at its first NUL.
bool read_value(std::string_view text, std::string& value) {
  value = text;
  return text.find('\0') == std::string_view::npos;
}

struct Key {
  std::string_view name;
  bool (*set)(Settings& settings, std::string_view text);
};

// `at` names the member; it is a lambda without captures, so that the table is a plain one.
template <class At>
constexpr Key key(std::string_view name, At) {
  return {name, [](Settings& settings, std::string_view text) { return read_value(text, At{}(settings)); }};
}

constexpr Key keys[]{
    key(
        "limits.links_max", [](Settings& s) -> auto& { return s.links_max; }),
    key(
        "limits.outbox_bytes_max", [](Settings& s) -> auto& { return s.outbox_bytes_max; }),
    key(
        "limits.partial_bytes_max", [](Settings& s) -> auto& { return s.partial_bytes_max; }),
    key(
        "limits.subscriptions_max", [](Settings& s) -> auto& { return s.subscriptions_max; }),
    key(
        "limits.connect_within", [](Settings& s) -> auto& { return s.connect_within; }),
    key(
        "limits.read_bytes_max", [](Settings& s) -> auto& { return s.read_bytes_max; }),
    key(
        "limits.strangers_max", [](Settings& s) -> auto& { return s.admission.strangers_max; }),
    key(
        "limits.strangers_per_address_max",
        [](Settings& s) -> auto& { return s.admission.strangers_per_address_max; }),
    key(
        "limits.strangers_per_net_max",
        [](Settings& s) -> auto& { return s.admission.strangers_per_net_max; }),
    key(
        "limits.handshakes_per_s", [](Settings& s) -> auto& { return s.admission.handshakes_per_s; }),
    key(
        "limits.address_handshakes_per_s",
        [](Settings& s) -> auto& { return s.admission.address_handshakes_per_s; }),
    key(
        "limits.control_queue_bytes_max", [](Settings& s) -> auto& { return s.link.queued_bytes_max[0]; }),
    key(
        "limits.reliable_queue_bytes_max", [](Settings& s) -> auto& { return s.link.queued_bytes_max[1]; }),
    key(
        "limits.unreliable_queue_bytes_max", [](Settings& s) -> auto& { return s.link.queued_bytes_max[2]; }),
    key(
        "limits.repair_queue_bytes_max", [](Settings& s) -> auto& { return s.link.queued_bytes_max[3]; }),
    key(
        "limits.queued_age_max", [](Settings& s) -> auto& { return s.link.queued_age_max; }),
    key(
        "limits.first_byte_within", [](Settings& s) -> auto& { return s.link.first_byte_within; }),
    key(
        "limits.handshake_within", [](Settings& s) -> auto& { return s.link.handshake_within; }),
    key(
        "limits.partial_record_within", [](Settings& s) -> auto& { return s.link.partial_record_within; }),
    key(
        "limits.partial_frame_within", [](Settings& s) -> auto& { return s.link.partial_frame_within; }),
    key(
        "limits.payload_max", [](Settings& s) -> auto& { return s.core.payload_max; }),
    key(
        "limits.topics_max", [](Settings& s) -> auto& { return s.core.topics_max; }),
    key(
        "limits.patterns_max", [](Settings& s) -> auto& { return s.core.patterns_max; }),
    key(
        "limits.hold_bytes_max", [](Settings& s) -> auto& { return s.core.hold_bytes_max; }),
    key(
        "limits.cache_bytes_max", [](Settings& s) -> auto& { return s.core.cache.bytes_max; }),
    key(
        "limits.cache_age_max", [](Settings& s) -> auto& { return s.core.cache.age_max; }),
    key(
        "limits.active_target", [](Settings& s) -> auto& { return s.core.membership.active_target; }),
    key(
        "limits.active_min", [](Settings& s) -> auto& { return s.core.membership.active_min; }),
    key(
        "limits.active_max", [](Settings& s) -> auto& { return s.core.membership.active_max; }),
    key(
        "limits.passive_max", [](Settings& s) -> auto& { return s.core.membership.passive_max; }),
    key(
        "limits.link_idle", [](Settings& s) -> auto& { return s.core.links.quiet; }),
    key(
        "limits.dials_per_s", [](Settings& s) -> auto& { return s.core.dialer.fresh_per_second; }),
    key(
        "limits.streams_max", [](Settings& s) -> auto& { return s.core.streams.streams_max; }),
    key(
        "node.removals_for", [](Settings& s) -> auto& { return s.core.directory.tombstone_life; }),
    key(
        "node.removals_kept", [](Settings& s) -> auto& { return s.core.directory.old_removals_max; }),
    key(
        "node.repair_wait_max", [](Settings& s) -> auto& { return s.core.multicast.repair_wait_max; }),
    key(
        "replicas.replace_after",
        [](Settings& s) -> auto& { return s.core.replication.succession.replace_after; }),
    key(
        "replicas.grow_after", [](Settings& s) -> auto& { return s.core.replication.succession.grow_after; }),
    key(
        "replicas.expect", [](Settings& s) -> auto& { return s.core.fleet.expect; }),
    key(
        "replicas.rebalance", [](Settings& s) -> auto& { return s.core.fleet.rebalance; }),
    key(
        "replicas.move_every", [](Settings& s) -> auto& { return s.core.fleet.move_every; }),
    key(
        "node.storage", [](Settings& s) -> auto& { return s.storage; }),
    key(
        "node.leaf", [](Settings& s) -> auto& { return s.leaf; }),
    key(
        "node.keep_alive", [](Settings& s) -> auto& { return s.core.membership.leaf_keep_alive; }),
    key(
        "outbox.enabled", [](Settings& s) -> auto& { return s.outbox; }),
    key(
        "outbox.bytes_max", [](Settings& s) -> auto& { return s.core.outbox_bytes_max; }),
    key(
        "outbox.drop_oldest", [](Settings& s) -> auto& { return s.core.outbox_drops_oldest; }),
    key(
        "limits.leaves_max", [](Settings& s) -> auto& { return s.leaf_links_max; }),
    key(
        "replicas.rotation", [](Settings& s) -> auto& { return s.core.sequencer.rotation; }),
    key(
        "interest.routed", [](Settings& s) -> auto& { return s.core.interest_routed; }),
    key(
        "limits.relay_circuits_max", [](Settings& s) -> auto& { return s.core.relay.circuits_max; }),
    key(
        "limits.relay_buffer_bytes_max", [](Settings& s) -> auto& { return s.core.relay.buffer_bytes_max; }),
    key(
        "limits.relay_bytes_per_s", [](Settings& s) -> auto& { return s.core.relay.bytes_per_s; }),
    key(
        "limits.publisher_events_per_s",
        [](Settings& s) -> auto& { return s.core.access.publisher_events_per_s; }),
    key(
        "limits.publisher_bytes_per_s",
        [](Settings& s) -> auto& { return s.core.access.publisher_bytes_per_s; }),
    key(
        "limits.verifications_per_s", [](Settings& s) -> auto& { return s.verifications_per_s; }),
    key(
        "limits.link_age_max", [](Settings& s) -> auto& { return s.link_age_max; }),
    key(
        "limits.link_bytes_max", [](Settings& s) -> auto& { return s.link_bytes_max; }),
    key(
        "access.authority", [](Settings& s) -> auto& { return s.core.access.authority; }),
    key(
        "access.rules_max", [](Settings& s) -> auto& { return s.core.access.rules_max; }),
    key(
        "access.keep_expired", [](Settings& s) -> auto& { return s.core.access.keep_expired; }),
    key(
        "access.local_check", [](Settings& s) -> auto& { return s.check_own_rights; }),
    key(
        "network.relay", [](Settings& s) -> auto& { return s.core.relay.enabled; }),
    key(
        "network.punch", [](Settings& s) -> auto& { return s.core.relay.punches; }),
    key(
        "network.discover", [](Settings& s) -> auto& { return s.discover; }),
    key(
        "network.open", [](Settings& s) -> auto& { return s.open; }),
    key(
        "network.tls_cert_file", [](Settings& s) -> auto& { return s.web.certificate_file; }),
    key(
        "network.tls_key_file", [](Settings& s) -> auto& { return s.web.key_file; }),
    key(
        "network.tls_ca_file", [](Settings& s) -> auto& { return s.web.authorities_file; }),
    key(
        "tickets.accept", [](Settings& s) -> auto& { return s.tickets.accepts; }),
    key(
        "tickets.bytes_per_s", [](Settings& s) -> auto& { return s.tickets.bytes_per_s; }),
    key(
        "tickets.memory_max", [](Settings& s) -> auto& { return s.tickets.memory_max; }),
    key(
        "tickets.topics_max", [](Settings& s) -> auto& { return s.core.access.ticket_topics_max; }),
};

// Keys that have an option of their own, or take a list.
constexpr std::string_view other_keys[]{"network.name",   "network.key_file",  "network.listen",
                                        "network.join",   "network.advertise", "node.site",
                                        "replicas.place", "access.frame_log",  "network.trusted_proxies",
                                        "tickets.origins"};

// An item may be a list itself, as the ready line prints it.
std::vector<std::string> split_all(const std::vector<std::string>& lists) {
  std::vector<std::string> items;
  for (const std::string& list : lists) {
    const std::vector<std::string> parts =
        list.find(',') == std::string::npos ? std::vector{list} : parse_list(list);
    items.insert(items.end(), parts.begin(), parts.end());
  }
  return items;
}

Result<void> apply(Settings& settings, Options& options, const std::string& name, const std::string& value) {
  if (name == "access.authority" && value == "none") {
    settings.drops_authority = true;
    return {};
  }
  if (const auto* at = std::ranges::find(keys, std::string_view{name}, &Key::name); at != std::end(keys)) {
    if (at->set(settings, value)) return {};
    if (name == "access.authority")
      return Error{Errc::bad_config,
                   "access.authority must be the id that 'boato access authority FILE' prints"};
    return Error{Errc::bad_config, name + " = '" + value +
                                       "' is not a valid value, or is out of range: durations need a unit "
                                       "(10ms, 5s, 2h), sizes may have one (64MiB)"};
  }
  if (name == "network.name") {
    options.network = value;
  } else if (name == "network.key_file") {
    options.network_key_file = value;
  } else if (name == "access.frame_log") {
    settings.frame_log = value;
    if (!FileHandle{::open(value.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)})
      return Error{Errc::bad_config, "access.frame_log: " + value + ": " + std::strerror(errno)};
  } else if (name == "network.listen") {
    options.listen = parse_list(value);
  } else if (name == "network.join") {
    options.join = parse_list(value);
  } else if (name == "node.site") {
    if (value.size() > 64 || !is_utf8(value))
      return Error{Errc::bad_config, "node.site must be UTF-8 of at most 64 bytes"};
    std::erase_if(options.attributes,
                  [](const Attribute& attribute) { return attribute.name == wire::site_attribute; });
    if (!value.empty()) options.attributes.push_back({wire::site_attribute, std::string_view{value}});
  } else if (name == "replicas.place") {
    auto place = canonical_placement(value);
    if (!place) return Error{Errc::bad_config, "replicas.place: " + place.error().detail};
    settings.core.fleet.place = std::move(*place);
  } else if (name == "network.advertise") {
    for (const std::string& text : parse_list(value)) {
      const auto endpoint = parse_endpoint(text);
      if (!endpoint) return endpoint.error();
      // Records carry only addresses. A URL reaches other peers in invitations.
      if (!endpoint->is_url()) settings.advertise.push_back(*endpoint);
    }
  } else if (name == "tickets.origins") {
    settings.tickets.origins = parse_list(value);
  } else if (name == "network.trusted_proxies") {
    for (const std::string& text : parse_list(value)) {
      const auto range = parse_address_range(text);
      if (!range)
        return Error{Errc::bad_config,
                     name + ": '" + text + "' is not an IP address, or a range such as 10.0.0.0/8"};
      settings.web.trusted_proxies.push_back(*range);
    }
  } else {
    return Error{Errc::bad_config, "there is no key '" + name + "'" + did_you_mean(name, setting_names())};
  }
  return {};
}

Result<void> check_tickets(const Settings& settings) {
  const TicketSettings& tickets = settings.tickets;
  for (const std::string& origin : tickets.origins)
    if (const std::size_t scheme = origin.find("://");
        origin != "*" && (scheme == std::string::npos || origin.find('/', scheme + 3) != std::string::npos))
      return Error{Errc::bad_config,
                   "tickets.origins: '" + origin + "' is not an origin such as https://example.org"};
  if (!tickets.accepts) return {};
  if (tickets.bytes_per_s == 0 || tickets.memory_max == 0 || settings.core.access.ticket_topics_max == 0)
    return Error{Errc::bad_config,
                 "tickets.bytes_per_s, tickets.memory_max and tickets.topics_max must be above 0"};
  if (!settings.core.access.authority || settings.leaf)
    return Error{
        Errc::bad_config,
        "tickets.accept needs an overlay with an authority (access.authority), and a peer that is no leaf"};
  if (std::ranges::none_of(settings.listen, &Endpoint::is_url))
    return Error{Errc::bad_config, "tickets.accept needs a ws:// or wss:// URL in network.listen"};
  return {};
}

// A peer cannot work if one of these limits is 0.
Result<void> check_positive(const Settings& settings) {
  const MembershipConfig& membership = settings.core.membership;
  const std::initializer_list<std::pair<const char*, std::size_t>> limits{
      {"limits.active_target", membership.active_target},
      {"limits.active_min", membership.active_min},
      {"limits.active_max", membership.active_max},
      {"limits.dials_per_s", settings.core.dialer.fresh_per_second},
      {"limits.strangers_max", settings.admission.strangers_max},
      {"limits.publisher_events_per_s", settings.core.access.publisher_events_per_s},
      {"limits.publisher_bytes_per_s", settings.core.access.publisher_bytes_per_s},
      {"access.rules_max", settings.core.access.rules_max},
      {"access.keep_expired", static_cast<std::size_t>(settings.core.access.keep_expired.count())},
      {"limits.verifications_per_s", settings.verifications_per_s},
      {"limits.link_age_max", static_cast<std::size_t>(settings.link_age_max.count())},
      {"limits.link_bytes_max", settings.link_bytes_max},
      {"outbox.bytes_max", settings.core.outbox_bytes_max},
      {"limits.read_bytes_max", settings.read_bytes_max}};
  for (const auto& [name, value] : limits)
    if (value == 0) return Error{Errc::bad_config, std::string{name} + " must not be 0"};
  return {};
}

// Sets the figures that have no key of their own, in the proportion of their defaults.
void derive_limits(Settings& settings) {
  const auto burst = [](double rate) { return rate > 0 ? std::max(1.0, 2 * rate) : 0; };
  settings.admission.handshakes_burst = burst(settings.admission.handshakes_per_s);
  settings.admission.address_handshakes_burst = burst(settings.admission.address_handshakes_per_s);
  MembershipConfig& membership = settings.core.membership;
  membership.active_seed_max = membership.active_max + membership.active_max / 3;
  membership.active_target = std::min(membership.active_target, membership.active_max);
  settings.core.relay.relayed_links_max = settings.links_max;
  settings.core.past.fit_pages_to(settings.link.queued_bytes_max[static_cast<std::size_t>(Flow::repair)]);
}

Result<void> apply_leaf(Settings& settings, Options& options) {
  if (const Duration every = settings.core.membership.leaf_keep_alive;
      every < std::chrono::seconds{1} || every > std::chrono::hours{24})
    return Error{Errc::bad_config, "node.keep_alive must be from 1s to 24h"};
  if (!settings.leaf) return {};
  if (settings.storage.value_or(false))
    return Error{Errc::bad_config, "a leaf stores no replicas: omit node.storage, or node.leaf"};
  settings.core.relay.enabled = false;
  options.listen.clear();
  settings.advertise.clear();
  return {};
}

// Discovery works between hosts, so it needs a key, and replaces the default of listening on loopback. A peer
// that has seeds or an address of its own can do its work without discovery, so it starts and warns.
Result<void> apply_discovery(Settings& settings, Options& options) {
  if (!settings.discover) return {};
  settings.discovery_lacks_key =
      options.network_key_file.empty() && options.invitation.empty() && !settings.open;
  const auto sets_listen = [](const auto& setting) { return setting.first == "network.listen"; };
  if (options.listen != Options{}.listen || std::ranges::any_of(options.set, sets_listen)) return {};
  if (!settings.discovery_lacks_key)
    options.listen = {"0.0.0.0:0"};
  else if (options.join.empty())
    return Error{Errc::bad_config, std::string{discovery_needs_key}};
  return {};
}

// The operating system would end a path at its first NUL.
Result<void> check_paths(const Options& options) {
  if ((options.data_dir + options.network_key_file).find('\0') == std::string::npos) return {};
  return Error{Errc::bad_config, "data_dir and network_key_file must not contain NUL"};
}

}  // namespace

std::vector<std::string> setting_names() {
  std::vector<std::string> names{std::begin(other_keys), std::end(other_keys)};
  for (const Key& key : keys) names.emplace_back(key.name);
  std::ranges::sort(names);
  return names;
}

Result<Settings> read_settings(Options& options) {
  Settings settings;
  settings.leaf = options.leaf;
  const std::size_t part = options.memory_max / 4;
  settings.core.cache.bytes_max = part;
  settings.core.hold_bytes_max = part;
  settings.core.replication.ram.bytes_max = part;
  settings.partial_bytes_max = part;
  settings.core.relay.all_buffer_bytes_max = part;
  settings.outbox_bytes_max = options.memory_max / 32;
  settings.core.dialer.after_denied = std::chrono::seconds{10};  // a peer that is allowed again returns soon
  for (const auto& [name, value] : options.set)
    if (auto applied = apply(settings, options, name, value); !applied) return applied.error();

  if (options.memory_max < std::size_t{16} << 20)
    return Error{Errc::bad_config, "memory_max must be at least 16 MiB"};
  if (settings.core.payload_max > wire::payload_setting_max)
    return Error{Errc::bad_config, "limits.payload_max must be at most 16MiB"};
  if (auto checked = check_positive(settings); !checked) return checked.error();
  if (auto applied = apply_leaf(settings, options); !applied) return applied.error();
  if (auto applied = apply_discovery(settings, options); !applied) return applied.error();
  if (auto checked = check_paths(options); !checked) return checked.error();
  SuccessionConfig& succession = settings.core.replication.succession;
  succession.look_every = std::min(
      succession.look_every, std::max<Duration>(std::min(succession.replace_after, succession.grow_after) / 4,
                                                std::chrono::milliseconds{100}));
  derive_limits(settings);
  // Links and multicast carry every legal event, or one event would block its stream. The peer's own limit
  // applies when it publishes and delivers.
  settings.core.multicast.payload_max = wire::payload_bytes_limit;
  settings.link.data_frame_bytes_max = wire::payload_bytes_limit + (std::size_t{64} << 10);
  if (options.name.size() > 64 || !is_utf8(options.name))
    return Error{Errc::bad_config, "the peer name must be UTF-8 of at most 64 bytes"};
  if (options.network.empty())
    return Error{Errc::bad_config, "the network name is empty: omit it to use 'default'"};

  for (const std::string& text : split_all(options.listen)) {
    auto endpoint = parse_endpoint(text);
    if (!endpoint) return endpoint.error();
    if (!endpoint->address)
      return Error{Errc::bad_config,
                   "listen: '" + text +
                       (endpoint->is_url()
                            ? "' must have an IP address as its host, e.g. wss://0.0.0.0:443/boato"
                            : "' must be an IP address and a port, e.g. 127.0.0.1:7470 or 0.0.0.0:7470")};
    if (options.network_key_file.empty() && options.invitation.empty() && !settings.open &&
        !is_loopback(*endpoint->address))
      return Error{Errc::not_allowed, "listening on " + text +
                                          " without a network key would let anyone join: give a key file "
                                          "(boato key new), or set network.open = true"};
    settings.listen.push_back(std::move(*endpoint));
  }
  for (const std::string& text : split_all(options.join)) {
    auto endpoint = parse_endpoint(text);
    if (!endpoint) return endpoint.error();
    if (endpoint->port == 0)
      return Error{Errc::bad_config,
                   "join: '" + text + "' has port 0: write the port the other peer listens on"};
    const auto proxy = proxy_for(*endpoint, [](const char* variable) { return std::getenv(variable); });
    if (!proxy) return proxy.error();
    if (*proxy) settings.web.proxies.emplace(text, **proxy);
    settings.join.push_back(std::move(*endpoint));
  }
  if (auto checked = check_tickets(settings); !checked) return checked.error();
  settings.web.has_network_key = !options.network_key_file.empty() || !options.invitation.empty();
  return settings;
}

}  // namespace boato
