// SPDX-License-Identifier: Apache-2.0
#include "node/server/process/late_declarations.hpp"

#include "node/server/admin/declaration.hpp"
#include "node/server/base/request_fields.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {
namespace {

constexpr unsigned late_attempts_per_warning = 10;

}  // namespace

std::vector<std::string> declaration_order(const Config& config) {
  const auto rank = [&](const std::string& name) {
    const std::string& domain = config.topics().at(name).contract.domain;
    if (name.ends_with('#')) return std::pair{2, -static_cast<int>(name.size())};
    return std::pair{domain.empty() ? 0 : domain.ends_with('#') ? 3 : 1, 0};
  };
  std::vector<std::string> names;
  for (const auto& [name, declared] : config.topics()) names.push_back(name);
  std::ranges::stable_sort(names, {}, rank);
  return names;
}

LateDeclarations::LateDeclarations(Hub& hub, std::shared_ptr<Log> log, std::vector<Declaration> declarations)
    : hub_{hub},
      log_{std::move(log)},
      waiting_{std::move(declarations)},
      thread_{[this](const std::stop_token& stop) { run(stop); }} {}

bool LateDeclarations::declare(const Declaration& declaration, bool warns) {
  const auto topic = declare_topic(hub_, declaration.name, declaration.fields);
  const bool waits = !topic && topic.error().code == Errc::no_quorum;
  if (!topic && topic.error().code != Errc::closed && (warns || !waits))
    log_->line(waits || topic.error().code == Errc::timeout ? "warn" : "error", "node.waiting",
               Json{{"topic", declaration.name}, {"reason", topic.error().detail}});
  if (!waits) hub_.release_name(declaration.name);
  return !waits;
}

void LateDeclarations::run(const std::stop_token& stop) {
  std::mutex mutex;
  std::condition_variable_any never_notified;
  for (unsigned attempt = 1; !waiting_.empty() && !stop.stop_requested(); ++attempt) {
    std::vector<Declaration> left;
    for (Declaration& declaration : waiting_) {
      // A prefix topic or a topic in a domain depends on the declarations before it.
      const bool depends = declaration.name.ends_with('#') || !text_in(declaration.fields, "domain").empty();
      if ((depends && !left.empty()) || !declare(declaration, attempt % late_attempts_per_warning == 0))
        left.push_back(std::move(declaration));
    }
    waiting_ = std::move(left);
    std::unique_lock lock{mutex};
    never_notified.wait_for(lock, stop, std::chrono::milliseconds{100}, [] { return false; });
  }
}

}  // namespace boato
