// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/memory.hpp"

#include <algorithm>

namespace boato::gateway::amqp {
namespace {

// A connection is not closed because of others while it holds less. amqp.connections_max bounds that part.
constexpr std::size_t exempt_bytes = std::size_t{64} << 10;
constexpr std::size_t least_share_bytes = std::size_t{4} << 20;

}  // namespace

MemoryAccount::MemoryAccount(MemoryBudget& budget, Client& client)
    : state{budget.state},
      buffers{budget.buffers},
      unacked{budget.unacked},
      waiting{budget.waiting},
      budget_{budget},
      client_{client} {
  budget_.accounts.insert(this);
}

bool MemoryAccount::has_room_for(std::size_t size) const {
  return state.bytes() + size <= std::max(budget_.bytes_max / 4, least_share_bytes);
}

bool MemoryAccount::is_full(const Meter& meter) const {
  return meter.bytes() > budget_.bytes_max / 4 ||
         (meter.bytes() >= least_share_bytes && meter.total() >= budget_.bytes_max);
}

// Buffers have the same limit as those of the sockets, and always room for the largest message.
void MemoryAccount::enforce_budget() const {
  const std::size_t most = std::max(budget_.bytes_max, 4 * least_share_bytes);
  if (budget_.state > most) close_largest(&MemoryAccount::state, budget_.state - most);
  if (budget_.buffers / 2 > most) close_largest(&MemoryAccount::buffers, budget_.buffers - 2 * most);
}

// A closed connection frees its memory at the end of the loop's iteration.
void MemoryAccount::close_largest(Meter MemoryAccount::*kind, std::size_t excess) const {
  if ((this->*kind).bytes() <= exempt_bytes) return;
  const auto size_of = [kind](const MemoryAccount* account) { return (account->*kind).bytes(); };
  std::vector<const MemoryAccount*> all{budget_.accounts.begin(), budget_.accounts.end()};
  std::ranges::sort(all, std::greater{}, size_of);
  for (const MemoryAccount* account : all) {
    if (excess == 0 || size_of(account) <= exempt_bytes) return;
    excess -= std::min(excess, size_of(account));
    account->client_.close("it holds the most memory, and the clients together exceed gateway.memory_max");
  }
}

}  // namespace boato::gateway::amqp
