// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/address.hpp"

#include "node/gateway/amqp/codec.hpp"

#include <charconv>

namespace boato::gateway::amqp::v1 {
namespace {

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned code = static_cast<unsigned char>(text[at]);
    if (code == '/') return std::nullopt;
    if (code == '%') {
      const std::string_view digits = text.substr(at + 1, 2);
      if (std::from_chars(digits.begin(), digits.end(), code, 16).ptr - digits.begin() != 2)
        return std::nullopt;
      at += 2;
    }
    out.push_back(static_cast<char>(code));
  }
  return out;
}

std::optional<Address> address_in(std::string_view text) {
  const auto behind = [&](std::string_view prefix) {
    const bool found = text.starts_with(prefix);
    if (found) text.remove_prefix(prefix.size());
    return found;
  };
  if (behind("/queues/")) {
    const auto name = percent_decoded(text);
    return name ? std::optional{Address{{}, name}} : std::nullopt;
  }
  if (behind("/exchanges/")) {
    const std::size_t slash = std::min(text.find('/'), text.size());
    const auto exchange = percent_decoded(text.substr(0, slash));
    const auto key = percent_decoded(text.substr(std::min(slash + 1, text.size())));
    return exchange && key && !exchange->empty() ? std::optional{Address{*exchange, key}} : std::nullopt;
  }
  if (behind("/exchange/")) {
    const std::size_t slash = text.find('/');
    Address address{std::string{text.substr(0, slash)}};
    if (slash != std::string_view::npos) address.key = text.substr(slash + 1);
    return address;
  }
  if (behind("/topic/")) return Address{"amq.topic", std::string{text}};
  if (behind("/amq/queue/")) return Address{{}, std::string{text}};
  if (behind("/queue/") || !text.starts_with('/')) return Address{{}, std::string{text}, true};
  return std::nullopt;
}

}  // namespace

std::optional<Address> read_address(std::string_view text, bool is_topic) {
  std::optional<Address> address = address_in(text);
  if (is_topic && !text.empty() && (!address || address->exchange.empty()))
    address = Address{std::string{jms_exchange}, std::string{text}};
  if (!address) return address;
  address->is_topic = is_topic || address->exchange == jms_exchange;
  const std::size_t key_size = address->key.value_or("").size();
  const bool is_valid = std::max(address->exchange.size(), key_size) <= short_string_max &&
                        (!address->exchange.empty() || key_size > 0);
  return is_valid ? address : std::nullopt;
}

std::string address_of_exchange(std::string_view name, std::string_view key) {
  return "/exchanges/" + percent_encoded(name) + '/' + percent_encoded(key);
}

std::string address_of_queue(std::string_view name) { return "/queues/" + percent_encoded(name); }

}  // namespace boato::gateway::amqp::v1
