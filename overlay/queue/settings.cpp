// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/settings.hpp"

#include "overlay/base/text.hpp"
#include "overlay/queue/codec.hpp"

namespace boato::queue {
namespace {

constexpr std::string_view settings_format = "queue-1";

}  // namespace

std::string default_dead_letter_queue(std::string_view queue) {
  std::string name = std::string{queue} + "/dead";
  return is_topic_name(topic_of(name)) ? name : "dead/" + std::to_string(hash_of(bytes(queue)));
}

Contract contract_of(const Settings& settings, Durability durability, std::uint32_t replicas) {
  Buffer note;
  Writer out{note};
  out.text(settings_format);
  out.duration(settings.lease);
  out.numbers(settings.tries_max, settings.depth_max, settings.keyed, settings.from, settings.from_value);
  out.text(settings.dead_letter);
  out.text(settings.pattern);
  out.text(settings.where);
  return {.order = Order::total,
          .durability = durability,
          .replicas = replicas,
          .retain_for = Duration{0},
          .hold = Hold::checkpoint,
          .note = std::string{text(note)}};
}

std::optional<Settings> settings_of(const Contract& contract) {
  Reader in{bytes(contract.note)};
  in.require(contract.hold == Hold::checkpoint && in.text() == settings_format);
  Settings settings;
  settings.lease = in.duration();
  in.numbers(settings.tries_max, settings.depth_max);
  settings.keyed = in.flag();
  settings.from = in.choice(PastKind::last);
  settings.from_value = in.number();
  settings.dead_letter = in.text();
  settings.pattern = in.text();
  settings.where = in.text();
  if (!in.done()) return std::nullopt;
  return settings;
}

}  // namespace boato::queue
