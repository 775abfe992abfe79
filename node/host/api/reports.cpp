// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/reports.hpp"

#include "node/engine/api/calls.hpp"
#include "node/host/api/peer_impl.hpp"

namespace boato {
namespace {

ApiCall<ReportExchange::Round> reports_call(Host& host, std::map<PeerId, report::Question> questions,
                                            Duration within) {
  const std::shared_ptr<ReportExchange::Round> round = host.reports().ask(questions);
  co_await host.engine().calls().until([&] { return round->awaited.empty(); }, host.now() + bounded(within));
  co_return std::move(*round);
}

}  // namespace

Reports collect_reports(const Peer& peer, std::map<PeerId, report::Question> questions, Duration within) {
  PeerCommon& common = *PeerAccess::impl(peer).common;
  const auto round =
      await_call(common, reports_call(*PeerAccess::impl(peer).host, std::move(questions), within));
  Reports reports;
  if (!round) return reports;
  reports.unable = round->unable;
  for (const auto& [id, encoded] : round->complete)
    if (report::Node node; report::decode(encoded, node)) reports.by_peer.emplace(id, std::move(node));
  return reports;
}

void note_problems(const Peer& peer, const std::vector<NotedProblem>& problems) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  impl.common->inbox.call([&] { impl.host->observers().on_survey(impl.host->now(), problems); });
}

void probe_silent_nodes(const Peer& peer, std::span<const PeerId> nodes) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  impl.common->inbox.call([&] {
    for (const PeerId& id : nodes) impl.host->core().probe_node(impl.host->now(), id);
  });
}

void report_gateways(const Peer& peer, std::vector<report::Gateway> gateways,
                     std::vector<report::Limit> limits) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  impl.common->inbox.call(
      [&] { impl.host->reporter().set_gateways(std::move(gateways), std::move(limits)); });
}

}  // namespace boato
