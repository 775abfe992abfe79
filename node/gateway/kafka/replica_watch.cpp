// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/replica_watch.hpp"

#include <boato/nodes.hpp>

#include "node/gateway/kafka/brokers.hpp"

namespace boato::gateway::kafka {
namespace {

constexpr auto report_every = std::chrono::seconds{1}, report_holds = std::chrono::seconds{2};
constexpr std::size_t report_bytes_max = 1024;

}  // namespace

ReplicaWatch::ReplicaWatch(Context& context, Presence& presence) : context_{context}, presence_{presence} {
  presence_.on_note([this](const Event& note) {
    if (const auto* logs = std::get_if<std::string_view>(note.find("behind")))
      behind_[note.id().publisher] = {std::string{*logs}, Clock::now() + report_holds};
  });
  context_.loop.spawn(report_for_ever());
}

Async<> ReplicaWatch::report_for_ever() {
  for (;;) {
    const auto recovering = co_await context_.loop.work([this] { return context_.peer.recovering(); });
    std::erase_if(behind_, [](const auto& report) { return report.second.until < Clock::now(); });
    if (!recovering.empty()) {
      std::string logs;
      for (const Recovering& log : recovering) logs += '\n' + log.topic + '\n';
      if (logs.size() > report_bytes_max || recovering.front().topic.empty()) logs.clear();
      presence_.send_note({{"behind", std::string_view{logs}}});
      behind_[context_.peer.id()] = {logs, Clock::now() + report_holds};
    }
    co_await context_.loop.sleep(report_every);
  }
}

Async<> ReplicaWatch::refresh() {
  if (Clock::now() < refreshed_at_ + report_every) co_return;
  refreshed_at_ = Clock::now();
  const auto nodes = co_await context_.loop.work([this] { return list_nodes(context_.peer, Duration{0}); });
  if (!nodes) co_return;
  down_.clear();
  has_short_ids_ = true;
  std::set<std::int32_t> ids;
  for (const NodeInfo& node : *nodes) {
    if (node.state != NodeInfo::State::up) down_.insert(node.id);
    if (node.state == NodeInfo::State::left ||
        (!node.stores && std::ranges::count(presence_.gateways(), node.id, &Member::id) == 0))
      continue;
    const bool is_older =
        node.version.empty() || node.version.starts_with("0.1.") || node.version.starts_with("0.3.");
    if (is_older || !ids.insert(broker_id(node.id) & short_id_bits_).second) has_short_ids_ = false;
  }
}

Async<std::int64_t> ReplicaWatch::count_complete(std::string log) {
  const Semaphore::Permit permit = co_await surveys_.acquire();
  const auto replicas = co_await context_.loop.work([&] { return context_.peer.replicas(log); });
  if (!replicas) co_return 0;
  co_return std::ranges::count_if(*replicas, [](const ReplicaInfo& replica) {
    return replica.answered && replica.keeps.configuration > 0 && replica.keeps.behind == 0;
  });
}

bool ReplicaWatch::is_in_sync(const PeerId& replica, const std::string& log) const {
  const auto report = behind_.find(replica);
  return is_online(replica) &&
         (report == behind_.end() ||
          (!report->second.logs.empty() && report->second.logs.find('\n' + log + '\n') == std::string::npos));
}

}  // namespace boato::gateway::kafka
