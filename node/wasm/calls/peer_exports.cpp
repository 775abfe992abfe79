// SPDX-License-Identifier: Apache-2.0
// The life of the peer, its turns and its sockets.
#include "node/c/options.hpp"
#include "node/wasm/calls/instance.hpp"

namespace boato::wasm {
namespace {

ApiCall<void> wait_joined(Leaf& leaf, Duration within) {
  const bool has_joined = co_await leaf.engine().calls().until([&] { return leaf.has_joined(); },
                                                               deadline_after(leaf.common(), within));
  if (has_joined) co_return {};
  std::string causes;
  bool has_failure = false;
  for (const Seed& seed : leaf.network().routes().seeds()) {
    has_failure = has_failure || !seed.failure.empty();
    causes += (causes.empty() ? "" : "; ") + seed.endpoint.text + ": " +
              (seed.failure.empty() ? "no answer yet" : seed.failure);
  }
  if (has_failure) co_return Error{Errc::unreachable, "no peer listed in `join` can be reached: " + causes};
  co_return Error{Errc::timeout, "no peer listed in `join` has accepted this peer yet: " + causes};
}

}  // namespace

// Checks the options and makes the identity. The result is the peer's id and name.
BOATO_EXPORT(peerPrepare) void peer_prepare(Call call) {
  Arguments in;
  auto read = c::peer_options(in.options());
  if (!read) return fail(call, read.error());
  Options& options = read->options;
  options.join = {in.text()};
  if (options.join.front().empty()) options.join.clear();
  options.network = in.text();
  options.attributes = in.attributes();
  auto setup = make_setup(std::move(options), in.flag());
  if (!setup) return fail(call, setup.error());
  push_record(to_text((*setup)->identity.id), (*setup)->name);
  instance().setup = std::move(*setup);
  js::complete(call, true);
}

BOATO_EXPORT(peerStart) void peer_start(Call call) {
  instance().leaf = std::make_unique<Leaf>(std::move(instance().setup));
  answer(call, instance().leaf->start());
}

BOATO_EXPORT(peerWaitJoined) void peer_wait_joined(Call call) {
  run(call, wait_joined(*instance().leaf, Arguments{}.seconds()));
}

// The result is the number of events that no other peer has acknowledged.
BOATO_EXPORT(peerClose) void peer_close(Call call) {
  instance().leaf->close(Arguments{}.seconds(), [call](const CloseReport& report) {
    answer(call, Result<std::uint64_t>{report.unsent});
  });
}

BOATO_EXPORT(drop) void drop_handle(Call call) {
  instance().objects.erase(Arguments{}.handle());
  answer(call);
}

// The result is the time until the next turn, in microseconds.
BOATO_EXPORT(turn) void turn(Call call) {
  answer(call, Result<std::uint64_t>{static_cast<std::uint64_t>(instance().leaf->turn().count())});
}

BOATO_EXPORT(socketOpened) void socket_opened(Call call) {
  Leaf& leaf = *instance().leaf;
  leaf.network().on_opened(leaf.engine().read_clock(), LinkId{Arguments{}.handle()});
  answer(call);
}

BOATO_EXPORT(socketReceived) void socket_received(Call call) {
  Leaf& leaf = *instance().leaf;
  Arguments in;
  const LinkId socket{in.handle()};
  leaf.network().on_received(leaf.engine().read_clock(), socket, bytes(in.view()));
  leaf.engine().carry_out();
  answer(call);
}

BOATO_EXPORT(socketClosed) void socket_closed(Call call) {
  Leaf& leaf = *instance().leaf;
  Arguments in;
  const LinkId socket{in.handle()};
  leaf.network().on_closed(leaf.engine().read_clock(), socket, in.text());
  answer(call);
}

}  // namespace boato::wasm
