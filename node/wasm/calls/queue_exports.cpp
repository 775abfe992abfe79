// SPDX-License-Identifier: Apache-2.0
// Queues and leases.
#include "node/c/options.hpp"
#include "node/engine/api/queue.hpp"
#include "node/engine/api/queue_opening.hpp"
#include "node/wasm/calls/instance.hpp"

namespace boato::wasm {

BOATO_EXPORT(queueOpen) void queue_open(Call call) {
  Arguments in;
  std::string name = in.text();
  auto options = c::queue_options(in.options());
  if (!options) return fail(call, options.error());
  run(call, queue_by_name_call(peer(), std::move(name), std::move(*options), in.seconds()));
}

// It does not wait for room.
BOATO_EXPORT(queuePut) void queue_put(Call call) {
  Arguments in;
  const Call outcome = in.handle();
  const Queue& queue = object<Queue>(in.handle());
  auto options = c::put_options({}, in.options());
  if (!options) return fail(call, options.error());
  const Bytes payload = in.message(options->publish);
  follow_publication(call, outcome, put_message(QueueAccess::handle(queue), payload, *options));
}

BOATO_EXPORT(queueGet) void queue_get(Call call) {
  Arguments in;
  const Queue& queue = object<Queue>(in.handle());
  run(call, get_call(QueueAccess::handle(queue), in.seconds()));
}

// The result is the event and its tries. The flag says whether the peer goes on extending the lease.
BOATO_EXPORT(leaseAccept) void lease_accept(Call call) {
  Arguments in;
  auto& lease = object<Lease>(in.handle());
  if (!in.flag()) lease.let_expire();
  push_record(lease.event(), std::uint64_t{lease.tries()});
  js::complete(call, true);
}

BOATO_EXPORT(leaseSettle) void lease_settle(Call call) {
  Arguments in;
  auto& lease = object<Lease>(in.handle());
  const std::string action = in.text();
  const Duration duration = in.seconds();
  const Lease::Done done = [call](const Result<void>& result) { answer(call, result); };
  if (action == "ack") return lease.ack(done);
  if (action == "nack") return lease.nack(duration, done);
  if (action == "extend") return lease.extend(duration, done);
  lease.release(done);
}

}  // namespace boato::wasm
