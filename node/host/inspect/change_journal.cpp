// SPDX-License-Identifier: Apache-2.0
#include "node/host/inspect/change_journal.hpp"

#include "node/host/storage/line_file.hpp"
#include "node/loop/loop.hpp"

#include <algorithm>
#include <cstring>
#include <mutex>
#include <utility>

namespace boato {
namespace {

constexpr std::string_view timeline_format = "boato-timeline-1";
constexpr std::size_t change_text_max = 400;
constexpr std::size_t timeline_lines_max = 2 * report::areas * ChangeJournal::area_entries_max;
constexpr Duration timeline_retry_after = std::chrono::seconds{30};

// A cut within a UTF-8 sequence would leave an invalid text.
void shorten(std::string& text) {
  if (text.size() <= change_text_max) return;
  std::size_t end = change_text_max;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U) --end;
  text.replace(end, std::string::npos, "...");
}

}  // namespace

// It outlives the journal while the thread pool has its work.
struct ChangeJournal::Writer {
  std::string path;
  bool running = false;  // loop thread
  std::mutex mutex{};    // guards the rest
  std::string lines{};
  bool replaces = false;
  int error = 0;

  void write() {
    const std::lock_guard lock{mutex};
    if (lines.empty()) return;
    error = write_line_file(path, timeline_format, std::exchange(lines, {}),
                            std::exchange(replaces, false) ? LineWrite::replace : LineWrite::append);
  }
};

ChangeJournal::ChangeJournal(HostLog& log, std::string path) : log_{log} {
  if (path.empty()) return;
  LineFile file = read_line_file(path, timeline_format);
  if (!file.problem.empty()) log_.write("timeline.unreadable", {.level = "warn", .reason = file.problem});
  if (file.is_newer) return;
  for (const std::string& item : file.items)
    if (report::Change change; report::decode(item, change)) keep(std::move(change));
  file_lines_ = file.problem.empty() ? file.items.size() : 0;
  writer_ = std::make_shared<Writer>(std::move(path));
}

ChangeJournal::~ChangeJournal() {
  if (!writer_) return;
  if (unwritten_ > 0) prepare_write();
  writer_->write();
}

void ChangeJournal::keep(report::Change change) {
  const auto area = static_cast<std::size_t>(change.area);
  if (area >= entries_.size()) return;
  entries_[area].push_back(std::move(change));
  // One further entry shows from when on the area is complete.
  if (entries_[area].size() > area_entries_max + 1) entries_[area].pop_front();
}

void ChangeJournal::add(report::Change change) {
  shorten(change.subject);
  shorten(change.detail);
  if (writer_ && ++unwritten_ < timeline_lines_max) lines_ += checked_line(report::encode(change));
  keep(std::move(change));
}

void ChangeJournal::prepare_write() {
  const std::lock_guard lock{writer_->mutex};
  if (file_lines_ == 0 || file_lines_ + unwritten_ >= timeline_lines_max) {
    writer_->replaces = true;
    writer_->lines.clear();
    lines_.clear();
    file_lines_ = unwritten_ = 0;
    for (const auto& area : entries_) {
      for (const report::Change& change : area) lines_ += checked_line(report::encode(change));
      unwritten_ += area.size();
    }
  }
  writer_->lines += std::exchange(lines_, {});
  file_lines_ += std::exchange(unwritten_, 0);
}

void ChangeJournal::tick(Time now, Loop& loop) {
  if (!writer_ || writer_->running || now < write_at_) return;
  if (const int error = std::exchange(writer_->error, 0); error != 0) {
    log_.line(now, LinkId{}, "timeline.write_failed", {.level = "warn", .reason = std::strerror(error)});
    file_lines_ = 0;
    unwritten_ = std::max<std::size_t>(unwritten_, 1);
    write_at_ = now + timeline_retry_after;
    return;
  }
  if (unwritten_ == 0) return;
  prepare_write();
  write_at_ = now + std::chrono::seconds{1};
  writer_->running = true;
  loop.run_job([writer = writer_] { writer->write(); }, [writer = writer_] { writer->running = false; });
}

report::Changes ChangeJournal::answer(std::uint64_t now_us, const PeerId& self,
                                      const report::ChangeQuestion& question) const {
  const std::uint64_t since_us = now_us - std::min(now_us, question.last_us);
  report::Changes changes;
  for (const auto& area : entries_)
    for (const report::Change& change : area) {
      const bool is_of_register =
          change.area == report::ChangeArea::nodes && std::ranges::count(change.peers, self) == 0;
      if (change.at_us < since_us || (is_of_register && !question.of_register)) continue;
      changes.is_truncated |= &change == &area.front() && area.size() > area_entries_max;
      changes.all.push_back(change);
    }
  return changes;
}

}  // namespace boato
