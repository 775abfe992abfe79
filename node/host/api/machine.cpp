// SPDX-License-Identifier: Apache-2.0
// Gives a MachineReplica its thread and the calls that wait.
#include <boato/machine.hpp>

#include "node/engine/api/machine_replica.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/base/process.hpp"
#include "node/util/start_threads.hpp"

#include <thread>
#include <utility>

namespace boato {

struct Machine::State {
  State(Options options, const HostCommon& peer)
      : replica{std::make_shared<MachineReplica>(std::move(options), peer, publish_waits())},
        has_handler{peer.delivery_thread->has_executor()} {}

  [[nodiscard]] Result<void> follow(Subscription subscribed);
  void run();

  const std::shared_ptr<MachineReplica> replica;
  const bool has_handler;  // Otherwise the machine's own thread polls the subscription.
  Subscription subscription;
  std::thread thread;
};

Result<void> Machine::State::follow(Subscription subscribed) {
  subscription = std::move(subscribed);
  if (has_handler) return {};
  const SignalBlock blocked;
  return start_threads([this] { thread = std::thread{[this] { run(); }}; });
}

void Machine::State::run() {
  for (;;) {
    const auto items = subscription.poll(std::chrono::hours{1});
    if (items) {
      for (const Item& item : *items) replica->on_item(item);
      continue;
    }
    Status end;
    end.kind = items.error().code == Errc::closed ? Status::Kind::closed : Status::Kind::topic_refused;
    end.detail = items.error().detail;
    return replica->on_item(end);
  }
}

Machine::Machine(std::shared_ptr<State> state) : state_{std::move(state)} {}
Machine::Machine(Machine&&) noexcept = default;

Machine& Machine::operator=(Machine&& other) noexcept {
  const Machine former{std::exchange(state_, std::move(other.state_))};
  return *this;
}

Machine::~Machine() {
  if (!state_) return;
  state_->subscription.cancel();
  if (state_->thread.joinable()) state_->thread.join();
  Status end;
  end.kind = Status::Kind::closed;
  state_->replica->on_item(end);
}

Result<Machine> Machine::start(Peer& peer, std::string_view topic, Options options, Duration within) {
  HostCommon& common = *PeerAccess::impl(peer).common;
  auto state = std::make_shared<State>(std::move(options), common);
  auto opened = await_call(common, state->replica->open_topic(common, std::string{topic}, within));
  if (!opened) return opened.error();
  state->replica->begin(std::move(*opened));
  auto subscription = await_call(common, state->replica->subscribe(common, state->has_handler));
  if (!subscription) return subscription.error();
  if (const auto follows = state->follow(std::move(*subscription)); !follows) return follows.error();
  return Machine{std::move(state)};
}

void Machine::start_async(Peer& peer, std::string_view topic, Options options, Duration within,
                          Completion<Machine> done) {
  const std::shared_ptr<HostCommon> common = PeerAccess::impl(peer).common;
  const auto state = std::make_shared<State>(std::move(options), *common);
  auto on_opened = [common, state, callback = std::move(done)](Result<Topic> opened) {
    if (!opened) return complete_at_once(callback, opened.error());
    state->replica->begin(std::move(*opened));
    start_call<Subscription>(*common, state->replica->subscribe(*common, state->has_handler),
                             [state, callback](Result<Subscription> subscription) {
                               if (!subscription) return complete_at_once(callback, subscription.error());
                               if (const auto follows = state->follow(std::move(*subscription)); !follows)
                                 return complete_at_once(callback, follows.error());
                               complete_at_once(callback, Machine{state});
                             });
  };
  start_call<Topic>(*common, state->replica->open_topic(*common, std::string{topic}, within),
                    std::move(on_opened));
}

Result<Machine::Done> Machine::submit(Bytes operation, Duration within, std::optional<std::uint64_t> expect) {
  return place(operation, {}, within, expect);
}

// A duplicate gets no number. The first operation precedes a mark that is published after its refusal.
Result<Machine::Done> Machine::submit_once(Bytes operation, const ProducerSequence& producer,
                                           Duration within) {
  if (producer.name.empty()) return Error{Errc::bad_config, "submit_once needs the name of a producer"};
  const SteadyTime deadline = steady_after(within);
  auto done = place(operation, {}, within, {}, producer);
  if (!done || !done->duplicate) return done;
  const auto left = std::chrono::ceil<Duration>(deadline - std::chrono::steady_clock::now());
  done = place({}, MachineReplica::mark_type, std::max(left, Duration{0}), {});
  if (!done) return Error{Errc::timeout, "the operation is ordered, but this replica has not applied it yet"};
  Done first = state_->replica->result_of(producer).value_or(*done);
  first.duplicate = true;
  return first;
}

Result<void> Machine::post(Bytes operation, std::function<void(const Result<Done>&)> done,
                           std::optional<std::uint64_t> expect) {
  const auto sent = state_->replica->send(operation, {}, expect, std::move(done));
  if (!sent) return sent.error();
  return {};
}

// Whatever was decided before the mark was published has a lower number.
Result<std::uint64_t> Machine::read_latest(const std::function<void()>& look, Duration within) {
  const auto marked = place({}, MachineReplica::mark_type, within, {});
  if (!marked) return marked.error();
  return read(marked->version, look, Duration{0});
}

Result<Machine::Done> Machine::place(Bytes operation, std::string_view type, Duration within,
                                     std::optional<std::uint64_t> expect, const ProducerSequence& producer) {
  const SteadyTime deadline = steady_after(within);
  const auto answer = std::make_shared<Answer<Result<Done>>>();
  const auto give = [answer](const Result<Done>& done) { answer->give(done); };
  auto sent = state_->replica->send(operation, type, expect, give, producer);
  while (!sent && sent.error().code == Errc::would_block && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(std::chrono::milliseconds{1});
    sent = state_->replica->send(operation, type, expect, give, producer);
  }
  if (!sent) return sent.error();
  // The caller may be the thread that would report a rejection, so it reads the receipt itself.
  if (expect || !producer.name.empty()) {
    const auto receipt = sent->wait(std::chrono::ceil<Duration>(deadline - std::chrono::steady_clock::now()));
    if (!receipt && receipt.error().code == Errc::expect_failed) answer->give(receipt.error());
    if (receipt && receipt->duplicate && !producer.name.empty())
      answer->give(Done{.result = {}, .duplicate = true});
  }
  const auto done = await_answer(*answer, deadline);
  static_cast<void>(state_->replica->take_waiting(sent->id().seq));
  if (done) return *done;
  return state_->replica->explain_timeout(
      {Errc::timeout, "the operation is not ordered yet; it may still be committed"});
}

Result<std::uint64_t> Machine::read(std::uint64_t at_least, const std::function<void()>& look,
                                    Duration within) {
  MachineReplica& replica = *state_->replica;
  std::optional<Result<std::uint64_t>> seen;
  const auto has_read = [&] {
    seen = replica.read(at_least, look);
    return seen.has_value();
  };
  if (ChangeWait{replica.changes()}.until(has_read, steady_after(within))) return *seen;
  const std::uint64_t present = replica.applied();
  Error error{Errc::timeout, at_least == 0 ? "this replica has not read the operations yet"
                                           : "this replica is at version " + std::to_string(present) +
                                                 ", not yet at " + std::to_string(at_least)};
  error.number = present;
  return replica.explain_timeout(std::move(error));
}

std::uint64_t Machine::version() const { return state_->replica->applied(); }

Result<Machine::Snapshot> Machine::snapshot() { return state_->replica->snapshot(); }

}  // namespace boato
