// SPDX-License-Identifier: Apache-2.0
// What a queue has decided about this peer's puts after they were ordered. Only a depth limit or a `once` key
// makes a publisher wait for that.
#pragma once

#include <boato/topic.hpp>

#include "node/engine/base/change_signal.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>

namespace boato {

class VerdictBook {
 public:
  using Callback = std::function<void(const Result<Receipt>&)>;
  using Run = std::function<void(std::function<void()>)>;  // on the delivery thread
  // Replaces the receipt of a put.
  using Exception = Result<Receipt>;

  explicit VerdictBook(Run run) : run_{std::move(run)} {}

  // Loop thread. Exceptions come before the decision that covers them.
  void add_exception(std::uint64_t first, std::uint64_t last, Exception exception);
  void decide_upto(std::uint64_t seq);
  void close(const Error& why);

  // Any thread. `ordered` is the receipt of the put's event.
  [[nodiscard]] Result<Receipt> verdict(const Receipt& ordered);
  [[nodiscard]] ChangeSignal& changes() { return changed_; }
  // Any thread. False: verdict() says `timeout`, and may say something else later.
  [[nodiscard]] bool answered(std::uint64_t seq);
  // Delivery thread. The callbacks run in the order of the puts.
  void when(const Receipt& ordered, Callback callback);

 private:
  static constexpr std::size_t exceptions_max = 65536;
  struct Range {
    std::uint64_t first = 0;
    Exception exception;
  };
  [[nodiscard]] std::optional<Result<Receipt>> answer(const Receipt& ordered) const;
  void answer_callbacks();

  const Run run_;
  // The callbacks that were given to run_ and have not begun. They may outlive this object.
  const std::shared_ptr<std::atomic<std::size_t>> posted_ = std::make_shared<std::atomic<std::size_t>>(0);
  std::mutex mutex_;
  ChangeSignal changed_;
  std::uint64_t decided_ = 0, forgotten_ = 0;  // guarded by mutex_, as all below
  std::map<std::uint64_t, Range> exceptions_;  // by the last event
  std::map<std::uint64_t, std::pair<Receipt, Callback>> callbacks_;
  std::optional<Error> closed_;
};

}  // namespace boato
