// SPDX-License-Identifier: Apache-2.0
#include "node/util/log.hpp"

#include "node/util/file_handle.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <spdlog/async_logger.h>
#include <spdlog/details/null_mutex.h>
#include <spdlog/details/thread_pool.h>
#include <spdlog/sinks/base_sink.h>

#include <condition_variable>
#include <thread>

namespace boato {

// Writes to the descriptor. A thread that is blocked in stdio would hold a lock that exit() needs.
class StderrSink final : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  bool wait_for_flush(spdlog::logger& logger) {
    std::unique_lock lock{flush_mutex_};
    flushed_ = false;
    logger.flush();
    return flush_done_.wait_for(lock, std::chrono::seconds{1}, [this] { return flushed_; });
  }

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    write_all(STDERR_FILENO, std::string{message.payload.data(), message.payload.size()} + '\n');
  }
  void flush_() override {
    const std::lock_guard lock{flush_mutex_};
    flushed_ = true;
    flush_done_.notify_all();
  }

  std::mutex flush_mutex_;
  std::condition_variable flush_done_;
  bool flushed_ = false;
};

namespace {

constexpr std::size_t waiting_lines_max = 2048;

spdlog::level::level_enum level_from(std::string_view name) {
  if (name == "trace") return spdlog::level::trace;
  if (name == "debug") return spdlog::level::debug;
  if (name == "warn") return spdlog::level::warn;
  if (name == "error") return spdlog::level::err;
  return spdlog::level::info;
}

WallTime wall_now() { return std::chrono::time_point_cast<Duration>(std::chrono::system_clock::now()); }

// key=value; a value with blanks in quotes.
void put_field(std::string& text, const std::string& key, const Json& value) {
  const std::string shown = value.is_string() ? printable(value.get<std::string>()) : to_line(value);
  text += ' ' + key + '=';
  const bool quotes =
      value.is_string() && (shown.empty() || shown.find_first_of(" \"=") != std::string::npos);
  text += quotes ? to_line(Json(shown)) : shown;
}

}  // namespace

Log::Log(const std::string& level, const std::string& format)
    : sink_{std::make_shared<StderrSink>()},
      writer_{std::make_shared<spdlog::details::thread_pool>(waiting_lines_max, 1)},
      logger_{std::make_shared<spdlog::async_logger>("boato", sink_, writer_,
                                                     spdlog::async_overflow_policy::overrun_oldest)} {
  configure(level, format);
}

Log::~Log() {
  unfold_due(Clock::time_point::max());
  report_drops();
  const bool is_flushed = flush();
  // Destroying the writer joins its thread, which may be blocked for ever. The logger outlives that thread:
  // ThreadSanitizer cannot see how the system's spdlog releases it.
  auto stop = [writer = std::move(writer_), logger = std::move(logger_)]() mutable { writer.reset(); };
  is_flushed ? stop() : std::thread{std::move(stop)}.detach();
}

bool Log::flush() { return sink_->wait_for_flush(*logger_); }

void Log::report_drops() {
  const std::size_t dropped = writer_->overrun_counter();
  if (dropped == drops_reported_ || writer_->queue_size() > waiting_lines_max / 2) return;
  const std::size_t count = dropped - std::exchange(drops_reported_, dropped);
  write(Json{{"ts", to_text(wall_now())},
             {"level", "error"},
             {"event", "log.dropped"},
             {"reason", "log lines were dropped while stderr was blocked"},
             {"n", count}});
}

void Log::configure(const std::string& level, const std::string& format) {
  const std::lock_guard lock{mutex_};
  logger_->set_level(level_from(level));
  json_ = format == "json";
}

void Log::library_line(std::string_view json_line) {
  Json line = Json::parse(json_line, nullptr, false);
  // The node says it itself, with its name and addresses, once it has joined.
  if (line.is_object() && line.value("event", "") == "node.ready") return;
  if (!line.is_object())
    line = Json{{"level", "error"}, {"event", "log.malformed"}, {"reason", printable(json_line)}};
  const std::lock_guard lock{mutex_};
  take(std::move(line));
}

void Log::line(std::string_view level, std::string_view event, const Json& fields) {
  Json line{{"ts", to_text(wall_now())}, {"level", level}, {"event", event}};
  for (const auto& [key, value] : fields.items()) line[key] = value;
  const std::lock_guard lock{mutex_};
  take(std::move(line));
}

void Log::unfold() {
  const std::lock_guard lock{mutex_};
  unfold_due(Clock::now());
  report_drops();
}

void Log::take(Json line) {
  if (!logger_->should_log(level_from(line.value("level", "info")))) return;
  Json rest = line;
  rest.erase("ts");
  const auto now = Clock::now();
  unfold_due(now);
  report_drops();
  const auto [fold, first] = folds_.try_emplace(to_line(rest));
  if (first) {
    fold->second = {now, 0, line};
    write(line);
    if (folds_.size() > folds_max) folds_.erase(folds_.begin() == fold ? std::next(fold) : folds_.begin());
  } else {
    ++fold->second.repeats;
    fold->second.line = std::move(line);
  }
}

void Log::unfold_due(Clock::time_point now) {
  for (auto fold = folds_.begin(); fold != folds_.end();) {
    if (now != Clock::time_point::max() && now - fold->second.since < fold_for) {
      ++fold;
      continue;
    }
    if (fold->second.repeats > 0) {
      fold->second.line["n"] = fold->second.repeats;
      write(fold->second.line);
    }
    fold = folds_.erase(fold);
  }
}

void Log::write(const Json& line) const {
  const std::string level = line.value("level", "info");
  history_->add(to_line(line));
  if (json_) {
    logger_->log(level_from(level), to_line(line));
    return;
  }
  std::string text = line.value("ts", "") + ' ' + level + ' ' + printable(line.value("event", ""));
  for (const auto& [key, value] : line.items()) {
    if (key != "ts" && key != "level" && key != "event") put_field(text, key, value);
  }
  logger_->log(level_from(level), text);
}

}  // namespace boato
