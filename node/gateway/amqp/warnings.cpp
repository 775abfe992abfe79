// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/warnings.hpp"

#include "node/util/printable.hpp"

namespace boato::gateway::amqp {

void Warnings::ignored(const std::string& what) {
  constexpr std::size_t remembered_max = 1024, text_max = 400;
  if (logged_.size() == remembered_max) logged_.clear();
  if (const auto [text, is_new] = logged_.insert(what.substr(0, text_max)); is_new)
    log_("warn", "client.ignored", "the AMQP gateway ignores " + printable(*text));
}

// A name without "x-" is the application's own, and means nothing to RabbitMQ either.
void Warnings::check_arguments(std::string_view kind, const amqp_table_t& arguments) {
  static const std::set<std::string_view> of_queues{"x-message-ttl",
                                                    "x-max-length",
                                                    "x-max-length-bytes",
                                                    "x-delivery-limit",
                                                    "x-expires",
                                                    "x-max-priority",
                                                    "x-overflow",
                                                    "x-queue-type",
                                                    "x-single-active-consumer",
                                                    "x-dead-letter-exchange",
                                                    "x-dead-letter-routing-key"};
  static const std::set<std::string_view> hints{"x-queue-mode",
                                                "x-queue-version",
                                                "x-queue-master-locator",
                                                "x-queue-leader-locator",
                                                "x-max-in-memory-length",
                                                "x-max-in-memory-bytes",
                                                "x-ha-policy",
                                                "x-cancel-on-ha-failover"};
  for (const auto& [key, value] : entries_of(arguments)) {
    const std::string_view name = view(key);
    const bool has_effect = kind == "queue" ? of_queues.contains(name)
                                            : kind == "consumer" && name == "x-priority" && integer_of(value);
    if (name.starts_with("x-") && !has_effect && !hints.contains(name))
      ignored(named("the " + std::string{kind} + " argument", name));
  }
}

}  // namespace boato::gateway::amqp
