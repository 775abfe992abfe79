// SPDX-License-Identifier: Apache-2.0
// boato-check-order: did subscribers get events in the order that their topic promises?
//
//   boato-check-order [--order none|fifo|causal|total|total-causal] [--pairs] [--json] LOG...
//
// A LOG has the lines of `boato sub --json` of one subscriber ('-': stdin). Without --order it is the
// strongest that the events themselves speak of. Exit codes: 0 all held, 2 wrong usage or a log without
// events, 7 something is violated, 8 the verdict could not be written.
#include "node/util/json_reader.hpp"
#include "node/util/printable.hpp"
#include "tools/order/judges.hpp"
#include "tools/order/pairs.hpp"

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

namespace {

using boato::History;
using boato::Violation;

constexpr int held = 0, usage = 2, violated = 7, unwritten = 8;
constexpr std::array<std::string_view, 5> orders{"none", "fifo", "causal", "total", "total-causal"};

int complain(const std::string& text) {
  std::fprintf(stderr, "boato check-order: %s\n", boato::printable(text).c_str());
  return usage;
}

int end(int exit) {
  if (std::cout.flush() || errno == EPIPE) return exit;  // a reader that goes is an ordinary end
  complain(std::string{"stdout: "} + std::strerror(errno));
  return exit == held ? unwritten : exit;
}

std::string strongest(const History& history) {
  if (history.has_numbers()) return history.has_causes() ? "total-causal" : "total";
  return history.has_causes() ? "causal" : "fifo";
}

struct Rule {
  std::string_view name;
  Violation (*judge)(const History&);
  bool asked;
};

bool print(const Rule& rule, const History& history, bool json) {
  const Violation violation = rule.judge(history);
  const bool counts = violation && rule.asked;
  if (json) {
    boato::Json line{{"t", "verdict"}, {"rule", rule.name}, {"asked", rule.asked}, {"held", !violation}};
    if (violation) line["detail"] = *violation;
    std::cout << boato::to_line(line) << "\n";
  } else if (rule.asked || !violation) {
    std::cout << rule.name << (violation ? " VIOLATED at " + boato::printable(*violation) : " ok") << "\n";
  } else {
    std::cout << rule.name << " not required, and not satisfied\n";
  }
  return !counts;
}

int print_pairs(const History& history, bool json) {
  const auto pairs = boato::classify_pairs(history);
  if (!pairs) return complain(pairs.error().detail);
  for (const boato::EventPair& pair : *pairs) {
    boato::Json line{{"t", "pair"}, {"first", pair.first}, {"second", pair.second}, {"total", pair.total}};
    if (pair.fifo) line["fifo"] = *pair.fifo;
    if (pair.causal) line["causal"] = *pair.causal;
    std::cout << (json ? boato::to_line(line)
                       : boato::printable(pair.first + ',' + pair.second) + ": " + in_words(pair))
              << "\n";
  }
  return end(held);
}

}  // namespace

int main(int argc, char** argv) {
  std::vector<std::string> logs;
  std::string order;
  bool json = false, pairs = false;
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    if (word == "--help" || word == "-h") {
      std::cout
          << "boato check-order [--order none|fifo|causal|total|total-causal] [--pairs] [--json] LOG...\n\n"
             "Checks the 'boato sub --json' output of several subscribers of the same topics for FIFO "
             "order,\n"
             "causal order, total order and agreement (all subscribers received the same events).\n"
             "Without --order, it checks the strongest order that the events carry metadata for.\n"
             "--pairs checks nothing. It prints the orders that each pair of events was received in.\n\n"
             "  boato sub forum --json > a.jsonl          at one node, and > b.jsonl at another\n"
             "  boato check-order a.jsonl b.jsonl\n\n"
             "Exit codes: 0 all checks passed, 7 a check failed (its first violation is printed).\n";
      return end(held);
    }
    if (word == "--json") {
      json = true;
    } else if (word == "--pairs") {
      pairs = true;
    } else if (word == "--order" && i + 1 < argc) {
      order = argv[++i];
    } else if (word.size() > 1 && word[0] == '-') {
      return complain("there is no option " + word + "; see boato check-order --help");
    } else {
      logs.push_back(word);
    }
  }
  if (logs.empty()) return complain("no log given; example: boato check-order a.jsonl b.jsonl");
  if (!order.empty() && std::ranges::find(orders, order) == orders.end())
    return complain("--order must be none, fifo, causal, total or total-causal, not '" + order + "'");

  if (pairs && !order.empty())
    return complain("--pairs reports all orders and cannot be combined with --order");

  History history;
  for (const std::string& name : logs) {
    auto file = boato::JsonReader::open(name);
    if (!file) return complain(file.error().detail);
    if (const auto read = history.read(*file); !read) return complain(read.error().detail);
  }
  history.resolve();
  if (pairs) return print_pairs(history, json);
  if (order.empty()) order = strongest(history);

  const std::array<Rule, 4> rules{{
      {"fifo", boato::judge_fifo, order != "none"},
      {"causal", boato::judge_causal, order == "causal" || order == "total-causal"},
      {"total", boato::judge_total, order == "total" || order == "total-causal"},
      {"agreement", boato::judge_agreement, true},
  }};
  bool good = true;
  for (const Rule& rule : rules) good = print(rule, history, json) && good;
  return end(good ? held : violated);
}
