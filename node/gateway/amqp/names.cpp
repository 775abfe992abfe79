// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/names.hpp"

#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"

#include <sodium.h>

#include <array>
#include <cctype>

namespace boato::gateway::amqp {
namespace {

constexpr std::string_view host_prefix = "amq.vhost/", escaped_prefix = "amq.named/";

bool is_native_name(std::string_view name) {
  return is_topic_name(name) && is_topic_name(std::string{queue_topics}.append(name));
}

std::string_view prefix_of(std::string_view scoped) {
  if (!scoped.starts_with(host_prefix)) return {};
  return scoped.substr(0, scoped.find('/', host_prefix.size()) + 1);
}

}  // namespace

VirtualHost VirtualHost::named(std::string_view name) {
  VirtualHost host;
  if (name != "/" && !name.empty()) host.prefix_ = std::string{host_prefix} + percent_encoded(name) + '/';
  return host;
}

VirtualHost VirtualHost::of(std::string_view scoped) {
  VirtualHost host;
  if (prefix_of(scoped).size() > host_prefix.size() + 1) host.prefix_ = prefix_of(scoped);
  return host;
}

// A client of the host "/" that spells out a scoped name gets one in a host without a name.
std::string VirtualHost::scoped(std::string_view name) const {
  if (is_default() && name.starts_with(host_prefix)) return std::string{host_prefix}.append("/").append(name);
  return std::string{prefix_}.append(name);
}

std::string_view visible(std::string_view scoped) { return scoped.substr(prefix_of(scoped).size()); }

std::string resource_of(std::string_view scoped) {
  if (!scoped.starts_with(host_prefix)) return std::string{scoped};
  return std::string{"@"}.append(scoped.substr(host_prefix.size()));
}

std::string native_name(std::string_view scoped) {
  if (is_native_name(scoped)) return std::string{scoped};
  std::string name = std::string{escaped_prefix} + percent_encoded(scoped);
  if (is_native_name(name)) return name;
  constexpr std::size_t readable_bytes = 160;
  std::array<unsigned char, 16> hash{};
  std::array<char, 2 * hash.size() + 1> digits{};
  crypto_generichash(hash.data(), hash.size(), reinterpret_cast<const unsigned char*>(scoped.data()),
                     scoped.size(), nullptr, 0);
  return name.substr(0, readable_bytes) + '~' +
         sodium_bin2hex(digits.data(), digits.size(), hash.data(), hash.size());
}

std::string percent_encoded(std::string_view text) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string out;
  for (const char letter : text) {
    const auto code = static_cast<unsigned char>(letter);
    if ((code < 0x80 && std::isalnum(code) != 0) || letter == '.' || letter == '_' || letter == '-')
      out += letter;
    else
      out += {'%', digits[code >> 4], digits[code & 15]};
  }
  return out;
}

}  // namespace boato::gateway::amqp
