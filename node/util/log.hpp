// SPDX-License-Identifier: Apache-2.0
// The node's log on stderr, as text or as JSON lines: ts level event peer topic id reason n. Event names are
// a promise. Repeats of one line are folded to one per 10 s with a count. A thread of its own writes
// the lines. While stderr is blocked, the oldest waiting lines are dropped and counted.
#pragma once

#include "node/util/json.hpp"
#include "node/util/log_history.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

namespace spdlog {
class logger;
namespace details {
class thread_pool;
}
}  // namespace spdlog

namespace boato {

class StderrSink;

// Any method from any thread.
class Log {
 public:
  Log(const std::string& level, const std::string& format);
  ~Log();

  void configure(const std::string& level, const std::string& format);
  void library_line(std::string_view json_line);  // as Options::log hands it over
  void line(std::string_view level, std::string_view event, const Json& fields = Json::object());
  void unfold();  // tells counts that are due; now and then
  // Waits until the lines so far are written. False: stderr has not taken them within a second.
  bool flush();
  [[nodiscard]] std::shared_ptr<const LogHistory> history() const { return history_; }

 private:
  using Clock = std::chrono::steady_clock;
  static constexpr auto fold_for = std::chrono::seconds{10};
  static constexpr std::size_t folds_max = 1024;
  struct Fold {
    Clock::time_point since{};
    std::uint64_t repeats = 0;
    Json line{};
  };
  void take(Json line);  // mutex held, as for all below
  void write(const Json& line) const;
  void unfold_due(Clock::time_point now);
  void report_drops();

  std::mutex mutex_;
  const std::shared_ptr<LogHistory> history_ = std::make_shared<LogHistory>();
  std::shared_ptr<StderrSink> sink_;
  std::shared_ptr<spdlog::details::thread_pool> writer_;
  std::shared_ptr<spdlog::logger> logger_;
  std::size_t drops_reported_ = 0;
  bool json_ = false;
  std::map<std::string, Fold> folds_;
};

}  // namespace boato
