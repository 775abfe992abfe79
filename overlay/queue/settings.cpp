// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/settings.hpp"

#include "overlay/base/text.hpp"
#include "overlay/queue/codec.hpp"

namespace boato::queue {
namespace {

constexpr std::string_view settings_format = "queue-1", extended_format = "queue-2";

}  // namespace

std::string default_dead_letter_queue(std::string_view queue) {
  std::string name = std::string{queue} + "/dead";
  return is_topic_name(topic_of(name)) ? name : "dead/" + std::to_string(hash_of(bytes(queue)));
}

Contract contract_of(const Settings& settings, Durability durability, std::uint32_t replicas) {
  Buffer note;
  Writer out{note};
  out.text(settings.is_extended() ? extended_format : settings_format);
  out.duration(settings.lease);
  out.numbers(settings.tries_max, settings.depth_max, settings.keyed, settings.from, settings.from_value);
  out.text(settings.dead_letter);
  out.text(settings.pattern);
  out.text(settings.where);
  if (settings.is_extended()) {
    out.text(settings.priority);
    out.numbers(settings.priority_max, settings.single_consumer, settings.bytes_max, settings.drop_oldest);
  }
  return {.order = Order::total,
          .durability = durability,
          .replicas = replicas,
          .retain_for = Duration{0},
          .hold = Hold::checkpoint,
          .note = std::string{text(note)}};
}

std::optional<Settings> settings_of(const Contract& contract) {
  Reader in{bytes(contract.note)};
  const std::string_view format = in.text();
  in.require(contract.hold == Hold::checkpoint && (format == settings_format || format == extended_format));
  Settings settings;
  settings.lease = in.duration();
  in.numbers(settings.tries_max, settings.depth_max);
  settings.keyed = in.flag();
  settings.from = in.choice(PastKind::last);
  settings.from_value = in.number();
  settings.dead_letter = in.text();
  settings.pattern = in.text();
  settings.where = in.text();
  if (format == extended_format) {
    settings.priority = in.text();
    settings.priority_max = static_cast<std::uint8_t>(in.at_most(UINT8_MAX));
    settings.single_consumer = in.flag();
    settings.bytes_max = in.number();
    settings.drop_oldest = in.flag();
    in.require(settings.is_extended());
  }
  if (!in.done()) return std::nullopt;
  return settings;
}

}  // namespace boato::queue
