// SPDX-License-Identifier: Apache-2.0
// The four ports through which an Engine reaches the world: clock, waker, network and store. The host
// implements them with threads, sockets and files, and the simulator with virtual time.
#pragma once

#include <boato/result.hpp>

#include "overlay/effects/effects.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

namespace boato {

class ChangeSignal;
class SubscriptionState;

// The base of the interfaces below.
class Port {
 public:
  Port() = default;
  virtual ~Port() = default;
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;
};

// Any thread.
class ClockPort : public Port {
 public:
  // The monotonic time.
  [[nodiscard]] virtual Time now() const = 0;
  // Microseconds since 1970.
  [[nodiscard]] virtual std::uint64_t wall_us() const = 0;
};

// Tells an application that polls whether items wait. Several sources may share a flag, so it counts: it is
// up while raise() has been called more often than lower(). Any thread.
class ReadyFlag : public Port {
 public:
  virtual void raise() = 0;
  virtual void lower() = 0;
  // A descriptor that is readable while the flag is up, or -1.
  [[nodiscard]] virtual int descriptor() const = 0;
};

// The half of the waker port that runs the application's code. It never does so inside a turn, unless the
// application has asked for that with an executor. Any thread.
class Deliverer : public Port {
 public:
  using Task = std::function<void()>;

  // Callbacks run in the order of these calls.
  virtual void post(Task callback) = 0;
  // Like post(), but the callback is never dropped, even after the peer has closed.
  virtual void post_completion(Task callback) = 0;
  virtual void post_log(Task line) = 0;
  // Calls SubscriptionState::run() of each until it returns false.
  virtual void schedule(std::span<const std::shared_ptr<SubscriptionState>> subscriptions) = 0;
  // Gives the handlers time to make the condition true, if the calling thread can wait for them.
  virtual void let_handlers_run(ChangeSignal& /*changes*/, const std::function<bool()>& /*done*/,
                                Duration /*within*/) {}
};

// Causes turns of the engine. Any thread.
class WakerPort : public Port {
 public:
  using Task = std::function<void()>;

  // Runs the task on the loop thread, and then a turn. False: the engine has ended, and the task is dropped.
  virtual bool post(Task task) = 0;
  // Causes a turn soon.
  virtual void wake() = 0;
  // Like wake(), but the turn may run in the calling thread, before this returns.
  virtual void wake_here() { wake(); }
  // Null if the process has run out of descriptors.
  [[nodiscard]] virtual std::shared_ptr<ReadyFlag> make_flag() = 0;
};

// Loop thread only. The network passes what arrives directly to Engine::core().
class NetworkPort : public Port {
 public:
  virtual void send(Time now, LinkId link, Flow flow, Bytes envelope, EventRef body) = 0;
  virtual void dial(Time now, const DialWish& wish) = 0;
  virtual void close(Time now, LinkId link, CloseReason why) = 0;
  // Writes what send() has queued.
  virtual void flush(Time now) = 0;
  // Tells the core of the links that have ended or drained. True: there were some.
  virtual bool report(Time now) = 0;

  // These four are for an orderly stop.
  virtual void stop_accepting() = 0;
  [[nodiscard]] virtual bool flushed() const = 0;
  virtual void close_all(Time now, CloseReason why) = 0;
  [[nodiscard]] virtual bool has_links() const = 0;
};

// Loop thread only. The store passes its answers directly to Engine::core(). The core persists and reads only
// if the peer has the flag for storage or for an outbox.
class StorePort : public Port {
 public:
  virtual void persist(Persist&& batch) = 0;
  virtual void read(const ReadWish& wish) = 0;
  [[nodiscard]] virtual bool lacks_room() const = 0;

  // Saves the core's catalog and register. True: the core was told that more of them is on disk.
  virtual bool store_state(Time now) = 0;
  // Whether the state of this revision is on disk, or cannot be written.
  [[nodiscard]] virtual bool has_tried_to_store(std::uint64_t revision) const = 0;
  [[nodiscard]] virtual std::optional<Error> catalog_failure() const = 0;
  // Replaces the saved access rules, and removes their journal.
  virtual Result<void> store_rules(std::string_view content) = 0;
  // Appends to the journal of the access rules.
  virtual Result<void> append_rules(std::string_view content) = 0;
};

}  // namespace boato
