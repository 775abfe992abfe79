// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/introductions.hpp"

#include "overlay/base/address_kinds.hpp"
#include "overlay/base/url_address.hpp"
#include "overlay/core/base/peer_context.hpp"

namespace boato {

void Introductions::introduce(const LinkInfo& link) {
  if (!both_introduce(peer_.self, link.flags) || peer_.self.is_leaf()) return;
  wire::Introduction message;
  message.addresses = link.other_host ? without_loopback(peer_.self.addresses) : peer_.self.addresses;
  if (link.remote != Address{} && !is_url_address(link.remote)) message.observed.push_back(link.remote);
  message.payload_max = peer_.config.payload_max;
  message.seedless = !peer_.membership.has_seeds();
  peer_.fx.send(link.id, Flow::control, message);
}

void Introductions::on_addresses_changed() {
  for (const LinkInfo& link : peer_.links.all()) introduce(link);
}

void Introductions::on(const LinkInfo& from, const wire::Introduction& message) {
  LinkInfo* link = peer_.links.edit(from.id);
  if (!link) return;
  link->addresses = from.other_host ? without_loopback(message.addresses) : message.addresses;
  if (!message.observed.empty()) link->observed = message.observed[0];
  link->seedless = message.seedless;
  std::erase_if(heard_, [&](const Heard& h) { return h.link == from.id || !peer_.links.find(h.link); });
  heard_.push_back({from.id, message.observed.empty() ? std::nullopt : std::optional{message.observed[0]},
                    message.payload_max});
}

}  // namespace boato
