// SPDX-License-Identifier: Apache-2.0
// A replicated state machine. Every peer that starts one on the same topic applies the same operations in the
// same order, so all of them have the same state; any of them takes operations and answers reads.
//
//   std::string x = "0";
//   auto machine = boato::Machine::start(peer, "register/x", {.apply = [&](const boato::Event& operation) {
//     return std::exchange(x, operation.text());                         // the result: what X was before
//   }});
//   auto done = machine->submit(boato::bytes("3"), std::chrono::seconds{5});   // done->result, done->version
//   machine->read(done->version, [&] { std::puts(x.c_str()); }, std::chrono::seconds{5});
//
// apply() must be a function of the state and the operation alone: no clock, no randomness, no iteration over
// hash maps, nothing from outside. All callbacks run one at a time; state needs no lock of its own.
// They run on a thread of the machine, or where Options::deliver_on of the peer says.
//
// With snapshot(), restore() and Hold::checkpoint in its contract, the machine writes its state into its
// topic now and then, and the replicas delete the operations before it. A replica that is late or falls
// behind restores that state by itself. Each part of a checkpoint is a version of its own. With the default
// contract, such a replica gets the state from one that is running; until then its calls time out.
#pragma once

#include <boato/completion.hpp>
#include <boato/event.hpp>
#include <boato/result.hpp>
#include <boato/topic.hpp>
#include <boato/types.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace boato {

class Peer;

class Machine {
 public:
  // The state after so many operations, in the application's own encoding.
  struct Snapshot {
    std::uint64_t version = 0;
    std::string state;
  };
  struct Options {
    // Applies one operation and answers with its result, which only the one who submitted it here sees.
    std::function<std::string(const Event& operation)> apply{};
    std::function<std::string()> snapshot{};                // the whole state; needed by snapshot()
    std::function<void(std::string_view state)> restore{};  // and back; needed with `from`
    std::optional<Snapshot> from{};                         // begin with this, instead of with nothing
    Contract contract{.order = Order::total};               // its order is total or total_causal
    // The replicas compare themselves each time so many versions have passed, in case apply() is not the
    // function that it should be: the results since then, and digest(). Each tells the others by an event,
    // which is a version of its own. The same for all replicas; 0: never.
    std::uint64_t compare_every = 1024;
    // What of the state is compared beside results: equal bytes for equal states, such as a hash that apply()
    // keeps up to date. A snapshot will do if it is small and always written in the same order.
    std::function<std::string()> digest{};
    // That replica, perhaps this one, has another state at that version than most; of two, the one that told
    // it later. It is `fenced`. Like the other callbacks this must not call the machine.
    std::function<void(const PeerId& replica, std::uint64_t version)> on_diverged{};
    // A checkpoint is written when the log has grown by so much, and by four times the size of the last one.
    std::size_t checkpoint_bytes = std::size_t{1} << 20;
  };
  // What became of an operation: its result, and the version of the state after it.
  struct Done {
    std::string result;
    std::uint64_t version = 0;
    bool duplicate = false;  // An earlier submit() with this sequence has applied it.
  };

  // Declares the topic, or joins it, and applies what its replicas keep of it, from the first operation on or
  // from the one behind `from`. Subscribe to the topic in no other way on this peer, and publish in it only
  // by submit(). Errors: those of Peer::topic and Peer::subscribe; not_allowed (an order without numbers, no
  // apply).
  static Result<Machine> start(Peer& peer, std::string_view topic, Options options,
                               Duration within = std::chrono::seconds{10});
  // restore() for `from` runs where `done` runs. apply() may run before `done`.
  static void start_async(Peer& peer, std::string_view topic, Options options, Duration within,
                          Completion<Machine> done);
  Machine(Machine&&) noexcept;
  Machine& operator=(Machine&&) noexcept;
  ~Machine();  // never from one of its own callbacks

  // Submits an operation and waits until this replica has applied it. With `expect` it is applied only as the
  // one behind that version, so that it may rest on what was read there. Errors: expect_failed (another one
  // came first, Error::number is the version then: read again), timeout (the outcome is open: it may still be
  // applied), no_quorum (it was not accepted: try again later), fenced (see below), and those of
  // Topic::publish.
  Result<Done> submit(Bytes operation, Duration within, std::optional<std::uint64_t> expect = {});
  // The same for an operation that may be submitted again after an open outcome, at any replica. It is
  // applied once. A repeat gets the first result if it is the producer's latest operation, and this replica
  // has applied it instead of restoring a later state. Otherwise its result is empty, and its version
  // includes it.
  Result<Done> submit_once(Bytes operation, const ProducerSequence& producer, Duration within);
  // Submits an operation without waiting. Errors: would_block, and those of submit() that mean that it was
  // not accepted. Otherwise `done` runs exactly once, and may call post() and read() but must not wait. It
  // gets the result, or an error: expect_failed; or fenced, closed or timeout, which leave the outcome open.
  Result<void> post(Bytes operation, std::function<void(const Result<Done>&)> done = {},
                    std::optional<std::uint64_t> expect = {});
  // Waits until this replica has at least that version, then calls look() while nothing is applied; answers
  // with the version it saw. A client that passes the version it saw last, to any replica, never sees an
  // older state. The state before the first operation is shown only once the replica knows that there is no
  // later one. Errors: timeout (Error::number is the version there is), fenced.
  Result<std::uint64_t> read(std::uint64_t at_least, const std::function<void()>& look, Duration within);
  // The same for whoever has no version to name: look() sees every operation whose submit() had returned
  // anywhere before this call (a linearizable read). Costs an event without an operation, which is a version
  // of its own. Errors: those of submit().
  Result<std::uint64_t> read_latest(const std::function<void()>& look, Duration within);
  [[nodiscard]] std::uint64_t version() const;
  // For a replica that comes when operations from the beginning are not kept any more. Errors: not_allowed,
  // fenced.
  Result<Snapshot> snapshot();

  // `fenced`: this replica has stopped, since it can no longer have the state of the others. Operations that
  // it has not applied are gone (it was away for too long, or came late without a snapshot), those who number
  // them have lost their log, or its state turned out to be another one. Start a new one from the snapshot of
  // another replica.

 private:
  struct State;
  Result<Done> place(Bytes operation, std::string_view type, Duration within,
                     std::optional<std::uint64_t> expect, const ProducerSequence& producer = {});
  explicit Machine(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace boato
