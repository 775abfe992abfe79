// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/health_requests.hpp"

#include <boato/device.hpp>

#include "node/health/views.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/printable.hpp"

#include <algorithm>

namespace boato {
namespace {

Result<void> resolve_incidents(Hub& hub, const std::string& topic) {
  const auto snapshot = hub.health().survey_now();
  std::map<PeerId, report::Question> questions;
  for (const auto& [id, peer] : snapshot->overlay->peers)
    if (peer.report && std::ranges::count(peer.report->incidents, topic, &report::Incident::topic) > 0)
      questions[id].resolve = topic;
  if (questions.empty())
    return Error{Errc::no_such, "no node reports a fork or a name conflict of " + printable(topic)};
  const Reports reports = collect_reports(hub.peer(), questions, std::chrono::seconds{5});
  for (const auto& [id, question] : questions) {
    const auto answer = reports.by_peer.find(id);
    if (answer == reports.by_peer.end())
      return Error{Errc::timeout, snapshot->overlay->name_of(id) + " did not answer: run the command again"};
    if (!answer->second.refusal.empty()) return Error{Errc::not_allowed, answer->second.refusal};
  }
  return {};
}

}  // namespace

Result<Json> answer_health_request(Hub& hub, const Json& request) {
  if (text_in(request, "do") == "overlay")
    return health::view_json(*hub.health().recent(), text_in(request, "view"), text_in(request, "name"));
  // Such a node knows only itself, and would find no problem.
  if (is_offline(hub.peer()))
    return Error{Errc::unreachable, "this node is offline: 'boato status' shows the cause and its outbox"};
  if (!hub.peer().ready(Duration{0}))
    return Error{Errc::unreachable, "this node has not joined an overlay yet: run 'boato doctor net'"};
  if (request.contains("resolve"))
    if (const auto resolved = resolve_incidents(hub, text_in(request, "resolve")); !resolved)
      return resolved.error();
  return health::view_json(*hub.health().survey_now(), "health");
}

}  // namespace boato
