// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ask.hpp"

#include "node/server/admin/listing_requests.hpp"
#include "node/util/awaited_words.hpp"

#include <signal.h>

#include <algorithm>

namespace boato {
namespace {

// On a thin link, the answer about one name waits behind the download of all names. A request that may have
// taken effect is not repeated.
bool may_lack_names(const Json& request, const Error& error) {
  if (text_in(request, "do") != "topic") return false;
  const bool is_repeatable = !changes_topic(request) && !request.contains("file");
  return error.code == Errc::no_such || (error.code == Errc::timeout && is_repeatable);
}

bool is_write(const Json& request) {
  const std::string subject = text_in(request, "do"), action = text_in(request, "action");
  if (subject == "topic") return changes_topic(request);
  if (subject == "queue") return action == "create" || action == "remove";
  return subject == "kv" && (action == "put" || action == "rm");
}

}  // namespace

Asked ask_once(const Arguments& arguments, const Config& config, Report& report, const Json& request,
               Duration within, const std::function<bool(const Result<std::vector<Json>>&)>& enough,
               Duration patience) {
  Signals signals{SIGINT, SIGTERM};
  auto client = Client::open(config, arguments.join_given, signals, arguments.within);
  if (!client) return {{}, report.error(client.error())};
  // A guest downloads all names first, and ends the wait itself when the download stalls.
  if ((*client)->is_guest() && lists_names(request) && !arguments.queue.within) within = no_answer_limit;
  const auto until = std::chrono::steady_clock::now() + patience;
  auto items = (*client)->ask(request, within);
  if ((*client)->is_guest() && !items && may_lack_names(request, items.error())) {
    items = (*client)->ask(Json{{"do", "topics"}}, no_answer_limit);
    if (items) items = (*client)->ask(request, within);
  }
  while ((*client)->is_guest() && enough && !enough(items) && std::chrono::steady_clock::now() < until) {
    static_cast<void>((*client)->wait(std::chrono::steady_clock::now() + std::chrono::milliseconds{50}));
    items = (*client)->ask(request, within);
  }
  const Exit left = (*client)->leave(report);
  // The node has ended with the request in its hands, so the outcome is unknown.
  if (!items && items.error().code == Errc::closed && is_write(request))
    items = Error{Errc::timeout, "the write may have taken effect: " + items.error().detail};
  if (!items) return {{}, report.error(items.error())};
  if (left != Exit::done) return {{}, left};
  return {std::move(*items), {}};
}

std::optional<Json> ask_local_health(const Config& config) {
  Signals signals{SIGINT, SIGTERM};
  const auto client = Client::open_local(config, signals);
  if (!client) return std::nullopt;
  const auto items = (*client)->ask(Json{{"do", "health"}}, health_answer_within);
  return items && !items->empty() ? std::optional{items->front()} : std::nullopt;
}

namespace {

Partitions request_partitions(Client& client, const std::string& name, bool looks_up) {
  if (name.find_first_of("+#") != std::string::npos) return {};
  // A guest has only just joined, and must first learn which topics there are.
  const Duration within = std::chrono::seconds{client.is_guest() ? 10 : 2};
  const auto items =
      client.ask(Json{{"do", "topic"},
                      {"topic", name},
                      {"find_partitions", true},
                      {"within_us", static_cast<std::uint64_t>(looks_up ? within.count() : 0)}},
                 within);
  if (!items || items->empty()) return {};
  return {items->front().value("partitions", std::uint32_t{0}), items->front().value("resolved", false)};
}

}  // namespace

Partitions ask_partitions(Client& client, const std::string& name) {
  return request_partitions(client, name, true);
}

bool resolves_partitions(Client& client, const std::string& name) {
  return request_partitions(client, name, false).resolved;
}

std::string awaited_words(const Json& waiting) {
  return awaited_words(waiting.value("why", ""), waiting.value("awaits", ""),
                       waiting.value("number", std::uint64_t{0}));
}

}  // namespace boato
