// SPDX-License-Identifier: Apache-2.0
// Any bytes as a queue's operation, snapshot, note, Hello and Update. A state survives every operation, and a
// snapshot that is accepted gives a state that survives them too.
#include "tests/queue/log.hpp"

#include <cstdint>
#include <cstdlib>

namespace {

using namespace boato;
using namespace boato::queue;

void exercise(State state, Bytes event) {
  const std::vector<queue::Operation> operations{Settle{{}, Settle::Want{0, 4}}, decode(event), queue::Gone{},
                                                 Settle{{{Action::nack, state.leases().next_id() - 4, 8}}},
                                                 Lost{state.origin(), 1, 3}};
  Changes changes;
  for (const queue::Operation& operation : operations)
    state.apply({{state.place().generation, state.place().number + 1}, {}, Seq{1}, event}, operation,
                changes);
  static_cast<void>(state.keep_from());
  static_cast<void>(state.snapshot());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes input = std::as_bytes(std::span{data, size});
  const queue::Settings settings{.tries_max = 1, .keyed = true, .dead_letter = "dead"};

  TestLog log{settings};
  for (const char* key : {"a", "a", "b"}) log.put(key);
  log.want(2);
  log.append(event_with(input, operation_type));
  const std::optional<State> again = State::restore(settings, log.state.snapshot());
  if (!again || again->snapshot() != log.state.snapshot()) std::abort();
  LogFollower follower{settings, 1};
  log.read(follower, 1, 2);
  if (const auto message = message_in(log.events.back().second))
    static_cast<void>(as_dead_letter(*message, 1, "ttl"));

  if (auto restored = State::restore(settings, input))
    exercise(std::move(*restored), log.events.front().second);
  static_cast<void>(settings_of({.hold = Hold::checkpoint, .note = std::string{text(input)}}));
  static_cast<void>(decode_hello(input));
  if (const std::optional<Update> update = decode_update(input))
    for (const queue::Grant& grant : update->grants) static_cast<void>(grant.message.view());
  return 0;
}
