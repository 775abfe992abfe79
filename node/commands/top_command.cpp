// SPDX-License-Identifier: Apache-2.0
// `boato top`: the views of the console in the terminal, once a second.
#include "node/cli/client.hpp"
#include "node/cli/keyboard.hpp"
#include "node/cli/overlay_text.hpp"
#include "node/commands/commands.hpp"
#include "node/format/item_json.hpp"
#include "node/util/text.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <map>

namespace boato {
namespace {

// The keys 1 to 6 choose among them. The overview shows the top of each other one.
constexpr std::array<std::string_view, 6> top_views{"overview", "nodes",  "topics",
                                                    "queues",   "groups", "gateways"};
constexpr std::size_t piped_lines_max = 500;

class TopScreen {
 public:
  void set(Json view) {
    const std::string name = view.value("t", "");
    views_[name] = std::move(view);
  }
  // False: the key has no meaning.
  bool choose(char key) {
    if (key == '\t') chosen_ = (chosen_ + 1) % top_views.size();
    const auto index = static_cast<std::size_t>(key - '1');
    if (index < top_views.size()) chosen_ = index;
    return key == '\t' || index < top_views.size();
  }

  [[nodiscard]] std::string draw(std::size_t lines, std::size_t columns, bool has_keys) const {
    std::string screen = has_keys ? table({{tabs()}}, columns) : "";
    screen += table({{health_line(view("health"))}, {totals_line(view("overview"))}}, columns);
    if (chosen_ == 0) screen += fitted(problem_rows(view("health"), false), lines / 3, columns);
    std::vector<TableRows> tables;
    for (std::size_t i = 1; i < top_views.size(); ++i)
      if (TableRows rows = view_rows(view(top_views.at(i))); chosen_ == 0 ? rows.size() > 1 : chosen_ == i)
        tables.push_back(std::move(rows));
    for (std::size_t i = 0; i < tables.size(); ++i) {
      const std::size_t left = lines - std::min(lines, line_count(screen));
      screen += fitted(std::move(tables[i]),
                       std::min(left, std::max<std::size_t>(left / (tables.size() - i), 4)), columns);
    }
    return screen;
  }

 private:
  static std::size_t line_count(const std::string& text) {
    return static_cast<std::size_t>(std::ranges::count(text, '\n'));
  }

  // An empty line and as many rows as fit.
  static std::string fitted(TableRows rows, std::size_t lines, std::size_t columns) {
    const std::size_t all = rows.size();
    for (rows.resize(std::min(all, lines)); !rows.empty(); rows.pop_back()) {
      std::string text = '\n' + table(rows, columns);
      if (rows.size() < all) text += "and " + std::to_string(all - rows.size()) + " more\n";
      if (line_count(text) <= lines) return text;
    }
    return {};
  }

  [[nodiscard]] Json view(std::string_view name) const {
    const auto found = views_.find(name);
    return found == views_.end() ? Json::object() : found->second;
  }

  [[nodiscard]] std::string tabs() const {
    std::string text;
    for (std::size_t i = 0; i < top_views.size(); ++i)
      text.append(i == chosen_ ? "[" : " ")
          .append(std::to_string(i + 1))
          .append(" ")
          .append(top_views.at(i))
          .append(i == chosen_ ? "]" : " ");
    return text + " q quit";
  }

  std::map<std::string, Json, std::less<>> views_;
  std::size_t chosen_ = 0;
};

void draw_top(const TopScreen& screen, bool has_keys, Report& report) {
  winsize window{};
  const bool is_terminal = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0;
  const std::size_t lines = is_terminal && window.ws_row > 1 ? window.ws_row - 1U : piped_lines_max;
  const std::string text = screen.draw(lines, output_columns(), is_terminal && has_keys);
  report.out.write(is_terminal ? "\x1b[H\x1b[2J" + text : text + '\n');
  report.out.flush();
}

// Returns the id of the last request. The node answers in order.
std::int64_t request_top_views(Client& client) {
  std::int64_t last = client.request(Json{{"do", "overlay"}, {"view", "health"}});
  for (const std::string_view view : top_views)
    last = client.request(Json{{"do", "overlay"}, {"view", view}});
  return last;
}

}  // namespace

Exit run_top(const Arguments& arguments, const Config& config, Report& report) {
  if (report.json())
    return report.error(Error{Errc::bad_config, "top has no JSON output: use 'boato health --json'"});
  Signals signals{SIGINT, SIGTERM};
  const auto opened = Client::open(config, false, signals);
  if (!opened) return report.error(opened.error());
  Client& client = **opened;
  const Keyboard keyboard;
  TopScreen screen;
  std::uint64_t drawn = 0;
  std::int64_t awaited = request_top_views(client);
  for (ClientTime ask_at = ClientTime::max(); !report.out.reader_gone();) {
    const Client::Wake wake = client.wait(ask_at, keyboard.fd(), true);
    if (wake == Client::Wake::signal || wake == Client::Wake::reader_gone) break;
    if (wake == Client::Wake::closed) return report.error(Error{Errc::closed, "the node has stopped"});
    if (wake == Client::Wake::time_over) {
      awaited = request_top_views(client);
      ask_at = ClientTime::max();
    }
    if (wake == Client::Wake::input) {
      const char key = keyboard.take().value_or('q');
      if (key == 'q' || key == 'Q') break;
      if (screen.choose(key) && drawn > 0) draw_top(screen, true, report);
    }
    while (auto answer = client.take()) {
      if (!answer->item.is_object()) continue;
      if (answer->item.value("t", "") == "error") return report.error(error_of(answer->item));
      screen.set(std::move(answer->item));
      if (answer->id != awaited) continue;
      draw_top(screen, keyboard.fd() >= 0, report);
      if (++drawn == arguments.top.count) return client.leave(report);
      ask_at = std::chrono::steady_clock::now() + std::chrono::seconds{1};
    }
  }
  return client.leave(report);
}

}  // namespace boato
