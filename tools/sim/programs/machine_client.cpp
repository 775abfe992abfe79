// SPDX-License-Identifier: Apache-2.0
#include "tools/sim/programs/machine_client.hpp"

#include "overlay/base/mix.hpp"

namespace boato::sim {

void MachineOracle::on_applied(std::uint64_t operation, std::uint64_t version, std::uint64_t state) {
  stage_.count("operations_applied");
  if (refused_.contains(operation))
    stage_.violation("refused", "operation " + std::to_string(operation) + " is applied after its refusal");
  if (versions_.try_emplace(operation, version).first->second != version)
    stage_.violation("machine", "operation " + std::to_string(operation) + " is applied at two versions");
  if (states_.try_emplace(version, state).first->second != state)
    stage_.violation("machine", "two replicas differ at version " + std::to_string(version));
}

void MachineOracle::on_done(std::uint64_t operation, const Machine::Done& done) {
  if (versions_[operation] != done.version || states_[done.version] != number_in(done.result))
    stage_.violation("machine", "operation " + std::to_string(operation) + " gets the result of another one");
}

void MachineOracle::on_refused(std::uint64_t operation) {
  refused_.insert(operation);
  if (versions_.contains(operation))
    stage_.violation("refused",
                     "operation " + std::to_string(operation) + " is refused after it was applied");
}

void MachineOracle::check_end() {
  const std::uint64_t last = states_.empty() ? 0 : states_.rbegin()->second;
  for (const auto& [peer, replica] : replicas_)
    if (stage_.is_up(replica.first) && replica.second != last)
      stage_.violation("machine",
                       "the replica at peer " + std::to_string(peer) + " lacks the last operation");
}

MachineClient::MachineClient(const Context& context, MachineOracle& oracle)
    : Client{context}, oracle_{oracle} {
  Machine::Options options;
  options.apply = [this](const Event& event) {
    const std::uint64_t operation = number_in(event.text());
    state_ = mix(state_ ^ operation);
    oracle_.on_applied(operation, event.number(), state_);
    oracle_.on_state(process_, state_);
    return std::to_string(state_);
  };
  options.snapshot = options.digest = [this] { return std::to_string(state_); };
  options.restore = [this](std::string_view state) {
    stage_.count("checkpoints_restored");
    state_ = number_in(state);
    oracle_.on_state(process_, state_);
  };
  options.contract = {.order = Order::total, .durability = Durability::disk, .hold = Hold::checkpoint};
  options.compare_every = 16;
  options.checkpoint_bytes = 4096;
  replica_ = std::make_shared<MachineReplica>(std::move(options), peer_);
}

Async<> MachineClient::run() {
  const auto open = [this] { return replica_->open_topic(peer_, "machine", patience); };
  const auto subscribe = [this] { return replica_->subscribe(peer_, true); };
  Topic topic = co_await insist<Topic>("open the machine", open);
  replica_->begin(std::move(topic));
  oracle_.on_started(process_);
  subscription_ = co_await insist<Subscription>("follow the machine", subscribe);
  while (stage_.is_working()) {
    submit();
    co_await rest(2);
  }
}

void MachineClient::submit() {
  const std::uint64_t operation = oracle_.next_operation();
  const auto done = [&oracle = oracle_, operation](const Result<Machine::Done>& result) {
    if (result)
      oracle.on_done(operation, *result);
    else if (result.error().code == Errc::expect_failed)
      oracle.on_refused(operation);
  };
  const auto expect = rng_.chance(0.2) ? std::optional{replica_->applied()} : std::nullopt;
  const auto sent = replica_->send(bytes(std::to_string(operation)), {}, expect, done);
  if (!sent) oracle_.on_refused(operation);
  if (!sent && (stage_.is_calm() || sent.error().code == Errc::fenced))
    stage_.violation("machine", who() + " cannot submit: " + sent.error().detail);
}

}  // namespace boato::sim
