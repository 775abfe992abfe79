// SPDX-License-Identifier: Apache-2.0
// Coroutines that run on one event loop. They let a sequence of waits be written as a sequence.
//
// Two rules apply to their code:
// - A reference parameter must outlive the coroutine. A coroutine that is given to a loop takes values.
// - `co_await` is a statement, an initializer, an assigned value or the operand of `co_return`. Its operand
//   must not be a `?:`, or build an aggregate or a lambda with captures by value. GCC 12 miscompiles these.
#pragma once

#include <coroutine>
#include <exception>
#include <list>
#include <optional>
#include <utility>

namespace boato {

template <class T>
class AsyncValue {
 public:
  void return_value(T value) { value_.emplace(std::move(value)); }
  T take() { return std::move(*value_); }

 private:
  std::optional<T> value_;
};

template <>
class AsyncValue<void> {
 public:
  void return_void() {}
  void take() {}
};

// A coroutine that starts when it is awaited. Destroying it destroys its locals, and so cancels it.
template <class T = void>
class [[nodiscard]] Async {
 public:
  // NOLINTNEXTLINE(readability-identifier-naming): the language prescribes the name
  struct promise_type : AsyncValue<T> {
    struct ResumeCaller : std::suspend_always {
      std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> ended) noexcept {
        return ended.promise().caller;
      }
    };
    Async get_return_object() { return Async{std::coroutine_handle<promise_type>::from_promise(*this)}; }
    std::suspend_always initial_suspend() { return {}; }
    ResumeCaller final_suspend() noexcept { return {}; }
    void unhandled_exception() { std::terminate(); }

    std::coroutine_handle<> caller = std::noop_coroutine();
  };

  Async(Async&& other) noexcept : frame_{std::exchange(other.frame_, nullptr)} {}
  Async& operator=(Async&&) = delete;
  ~Async() {
    if (frame_) frame_.destroy();
  }

  // A coroutine that ends without a wait returns here. A loop over such coroutines thus needs no stack, even
  // where the compiler makes no tail calls.
  bool await_ready() {
    frame_.resume();
    return frame_.done();
  }
  void await_suspend(std::coroutine_handle<> caller) { frame_.promise().caller = caller; }
  T await_resume() { return frame_.promise().take(); }

 private:
  explicit Async(std::coroutine_handle<promise_type> frame) : frame_{frame} {}

  std::coroutine_handle<promise_type> frame_;
};

// Owns the coroutines that no other coroutine awaits. Each is destroyed when it ends, or by cancel_all().
class AsyncSet {
 public:
  AsyncSet() = default;
  ~AsyncSet() { cancel_all(); }
  AsyncSet(const AsyncSet&) = delete;
  AsyncSet& operator=(const AsyncSet&) = delete;

  // Resuming the result starts the coroutine.
  [[nodiscard]] std::coroutine_handle<> add(Async<> body) {
    const auto root = run(std::move(body)).frame;
    root.promise().roots = &roots_;
    root.promise().place = roots_.insert(roots_.end(), root);
    return root;
  }
  // None of the coroutines may be running.
  void cancel_all() {
    while (!roots_.empty()) std::coroutine_handle<>{roots_.front()}.destroy();
  }

 private:
  using Roots = std::list<std::coroutine_handle<>>;
  struct Root {
    // NOLINTNEXTLINE(readability-identifier-naming): the language prescribes the name
    struct promise_type : AsyncValue<void> {
      promise_type() = default;
      ~promise_type() { roots->erase(place); }
      Root get_return_object() { return {std::coroutine_handle<promise_type>::from_promise(*this)}; }
      std::suspend_always initial_suspend() { return {}; }
      std::suspend_never final_suspend() noexcept { return {}; }
      void unhandled_exception() { std::terminate(); }

      Roots* roots = nullptr;
      Roots::iterator place;
    };
    std::coroutine_handle<promise_type> frame;
  };

  static Root run(Async<> body) { co_await body; }

  Roots roots_;
};

// Awaits `body`, and passes its result to `done`. `body` is destroyed first, also when it is cancelled, so
// `done` may own what `body` refers to.
template <class T, class Done>
Async<> pass_result(Async<T> body, Done done) {
  std::optional<Async<T>> running{std::move(body)};
  Async<T>& awaited = *running;
  T result = co_await awaited;
  running.reset();
  done(std::move(result));
}

}  // namespace boato
