// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/queues/keeper_watch.hpp"

namespace boato::sim {

void KeeperWatch::on_queue_event(const queue::Context& context, const queue::State& state,
                                 const queue::LogEvent& event, const queue::Changes& changes) {
  const std::size_t queue = oracle_.index_of(queue::name_of(context.topic));
  const std::uint64_t number = event.place.number;
  if (std::exchange(applied_[queue], number) + 1 != number && number > 1) oracle_.count("restores");
  if (cluster_.trace.logs())
    cluster_.trace.log(peer_.index(), "applies " + context.topic + " " +
                                          std::to_string(event.place.generation) + ":" +
                                          std::to_string(number) + ", operation " +
                                          std::to_string(queue::decode(event.bytes).index()) + " of peer " +
                                          std::to_string(cluster_.peers.index_of(event.stream.publisher)) +
                                          ", depth " + std::to_string(state.messages().size()));
  oracle_.on_applied(queue, peer_.clock().wall_us(), state, event, changes);
}

void KeeperWatch::on_queue_warning(const std::string& topic, std::string_view warning) {
  if (cluster_.trace.logs()) cluster_.trace.log(peer_.index(), std::string{warning} + " " + topic);
  oracle_.on_warning(oracle_.index_of(queue::name_of(topic)), warning);
}

}  // namespace boato::sim
