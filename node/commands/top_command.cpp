// SPDX-License-Identifier: Apache-2.0
// `boato top`: the local node in the terminal, once a second.
#include "node/cli/ask.hpp"
#include "node/cli/status_summary.hpp"
#include "node/commands/commands.hpp"
#include "node/format/queue_json.hpp"
#include "node/util/text.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <map>

namespace boato {
namespace {

class TopScreen {
 public:
  // `rows_max` applies to each table.
  Result<std::string> draw(Client& client, std::size_t rows_max) {
    std::map<std::string, std::vector<Json>> answers;
    for (const char* verb : {"status", "peers", "topics"}) {
      auto items = client.ask(Json{{"do", verb}}, std::chrono::seconds{10});
      if (!items) return items.error();
      answers[verb] = std::move(*items);
    }
    const Json status = answers["status"].empty() ? Json::object() : answers["status"].front();
    std::string screen = printable(status.value("name", "")) + "  " + status.value("id", "").substr(0, 12) +
                         "  network " + printable(status.value("network", "")) + "  up " +
                         count(status, "uptime_s") + " s  store " + status.value("store", "") + '\n';
    for (const Json& problem : status.value("problems", Json::array()))
      screen += "PROBLEM  " + printable(problem.value("detail", "")) + '\n';
    for (Rows rows : {link_rows(answers["peers"]), topic_rows(answers["topics"]),
                      queue_rows(status.value("queues", Json::array())),
                      gateway_rows(status.value("gateways", Json::array()))}) {
      if (rows.size() <= 1) continue;
      const std::size_t hidden = rows.size() - std::min(rows.size(), rows_max);
      rows.resize(rows.size() - hidden);
      screen += '\n' + table(rows) + (hidden > 0 ? "and " + std::to_string(hidden) + " more\n" : "");
    }
    return screen;
  }

 private:
  using Rows = std::vector<std::vector<std::string>>;

  static std::uint64_t number(const Json& item, const char* key) { return item.value(key, std::uint64_t{0}); }
  static std::string count(const Json& item, const char* key) { return std::to_string(number(item, key)); }

  static Rows link_rows(const std::vector<Json>& links) {
    Rows rows{{"PEER", "NAME", "LINK", "ROUND TRIP"}};
    for (const Json& link : links)
      rows.push_back({link.value("id", "").substr(0, 12), printable(link.value("name", "")),
                      link.value("relayed", false) ? "relayed" : "direct", count(link, "rtt_us") + " us"});
    return rows;
  }

  // The busiest topics come first.
  Rows topic_rows(const std::vector<Json>& topics) {
    const auto now = std::chrono::steady_clock::now();
    const double seconds = std::chrono::duration<double>(now - std::exchange(drawn_at_, now)).count();
    const auto before = std::exchange(events_, {});
    std::multimap<std::uint64_t, std::vector<std::string>, std::greater<>> by_rate;
    for (const Json& topic : topics) {
      if (!topic.value("open", false)) continue;
      const std::string name = topic.value("topic", "");
      const std::uint64_t events = events_[name] =
          std::max({number(topic, "received"), number(topic, "delivered"), number(topic, "kept")});
      const std::uint64_t earlier = before.contains(name) ? std::min(before.at(name), events) : events;
      const auto rate = static_cast<std::uint64_t>(static_cast<double>(events - earlier) / seconds);
      std::uint64_t lag = 0;
      for (const Json& cursor : topic.value("cursors", Json::array()))
        lag = std::max(lag, number(cursor, "behind"));
      const std::size_t replicas = topic.value("replicas", Json::array()).size();
      by_rate.emplace(
          rate,
          std::vector{printable(name), count(topic, "members"),
                      replicas == 0 ? "-" : count(topic, "reachable") + '/' + std::to_string(replicas),
                      std::to_string(rate), count(topic, "held"), std::to_string(lag), count(topic, "lost")});
    }
    Rows rows{{"TOPIC", "MEMBERS", "REPLICAS", "EVENTS/S", "HELD", "CURSOR LAG", "LOST"}};
    for (auto& [rate, row] : by_rate) rows.push_back(std::move(row));
    return rows;
  }

  std::map<std::string, std::uint64_t> events_;
  ClientTime drawn_at_{};
};

}  // namespace

Exit run_top(const Arguments& arguments, const Config& config, Report& report) {
  if (report.json())
    return report.error(Error{Errc::bad_config, "top has no JSON output: use 'boato status --json'"});
  Signals signals{SIGINT, SIGTERM};
  const auto client = Client::open(config, false, signals);
  if (!client) return report.error(client.error());
  TopScreen top;
  for (std::uint64_t drawn = 1;; ++drawn) {
    winsize window{};
    const bool terminal = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0;
    const auto screen =
        top.draw(**client, terminal && window.ws_row > 0 ? std::max(3, window.ws_row / 3 - 2) : 100);
    if (!screen) return report.error(screen.error());
    report.out.write(terminal ? "\x1b[H\x1b[2J" + *screen : *screen + '\n');
    report.out.flush();
    if (drawn == arguments.top.count) break;
    const Client::Wake wake = (*client)->wait(std::chrono::steady_clock::now() + std::chrono::seconds{1});
    if (wake == Client::Wake::signal || wake == Client::Wake::reader_gone) break;
  }
  return (*client)->leave(report);
}

}  // namespace boato
