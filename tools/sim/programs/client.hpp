// SPDX-License-Identifier: Apache-2.0
// A program of the worlds in this folder. Its oracle sees only what the API tells it.
#pragma once

#include "tools/sim/process/draw.hpp"
#include "tools/sim/process/program.hpp"
#include "tools/sim/programs/stage.hpp"

#include <charconv>

namespace boato::sim {

// The payloads of these programs are numbers. The result is 0 for any other text.
[[nodiscard]] inline std::uint64_t number_in(std::string_view text) {
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

class Client : public Program {
 public:
  struct Context {
    Stage& stage;
    PeerCommon& peer;
    ProcessId process;
    Rng rng;
  };
  static constexpr Duration patience = std::chrono::seconds{20};  // of one call

  explicit Client(const Context& context)
      : Program{context.peer}, stage_{context.stage}, process_{context.process}, rng_{context.rng} {}

 protected:
  [[nodiscard]] std::string who() const { return "peer " + std::to_string(process_.peer); }
  // Waits for a random time around the plan's pace.
  Async<> rest(Duration::rep paces = 1) {
    const Duration drawn = draw_between(rng_, Duration{0}, 2 * paces * stage_.plan().pace());
    // A client that began its work later would have no time to finish it.
    return sleep(stage_.is_working() ? std::min(drawn, stage_.plan().work_ends() - stage_.now()) : drawn);
  }
  // Repeats a call until it succeeds. It must do so soon after the faults.
  template <class T>
  Async<T> insist(const char* what, std::function<ApiCall<T>()> call) {
    for (;;) {
      const bool is_late = !stage_.is_working();
      auto result = co_await call();
      if (result) co_return std::move(*result);
      const std::string failure = std::string{"cannot "} + what + ": " + result.error().detail;
      stage_.log(process_, failure);
      if (is_late) stage_.violation("resume", who() + " " + failure);
      co_await rest();
    }
  }

  Stage& stage_;
  const ProcessId process_;
  Rng rng_;
};

}  // namespace boato::sim
