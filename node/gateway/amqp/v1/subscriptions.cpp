// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/subscriptions.hpp"

#include "node/gateway/amqp/v1/source_options.hpp"

namespace boato::gateway::amqp::v1 {
namespace {

constexpr const char* selector_argument = "x-selector";

}  // namespace

// The links of a shared subscription differ behind a '|'. A global one belongs to no client.
std::optional<NamedSubscription> subscription_of(pn_link_t* link, const VirtualHost& host) {
  pn_terminus_t* source = pn_link_remote_source(link);
  const bool looks_up = pn_terminus_get_address(source) == nullptr;
  const bool is_durable = looks_up || pn_terminus_get_durability(source) != PN_NONDURABLE;
  const bool is_shared = has_capability(source, "shared");
  if (!is_durable && !is_shared) return std::nullopt;
  std::string_view name = pn_link_name(link);
  const bool is_global = looks_up ? name.ends_with("|global") : has_capability(source, "global");
  if (is_shared || is_global) name = name.substr(0, name.find('|'));
  const char* client = pn_connection_remote_container(pn_session_connection(pn_link_session(link)));
  const std::string queue = (is_durable ? "amq.durable:" : "amq.shared:") +
                            percent_encoded(is_global || client == nullptr ? "" : client) + ':' +
                            percent_encoded(name);
  return NamedSubscription{host.scoped(queue), is_durable, is_shared};
}

const Binding* binding_of(const Layout& layout, const NamedSubscription& subscription) {
  for (const Binding* binding : layout.routes().all())
    if (binding->queue == subscription.queue && layout.is_current(*binding)) return binding;
  return nullptr;
}

void set_selector(Binding& binding, const std::string& text) {
  binding.arguments[selector_argument] = comparable(string_field(text));
}

std::string selector_of(const Binding& binding) {
  const auto at = binding.arguments.find(selector_argument);
  return at != binding.arguments.end() && at->second.starts_with('s') ? at->second.substr(1) : "";
}

}  // namespace boato::gateway::amqp::v1
