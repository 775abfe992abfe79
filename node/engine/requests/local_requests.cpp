// SPDX-License-Identifier: Apache-2.0
#include "node/engine/requests/local_requests.hpp"

#include "node/engine/topics/peer_common.hpp"

#include <utility>
#include <vector>

namespace boato {
namespace {

Result<void> start_result(const Result<void, Errc>& started) {
  if (started) return {};
  if (started.error() == Errc::too_large)
    return Error{Errc::too_large, "this peer has reached its limit of 4,096 responders, or of topics"};
  return Error{started.error(), "the topic in which responders meet cannot be opened"};
}

}  // namespace

LocalRequests::LocalRequests(std::shared_ptr<PeerCommon> peer, PeerCore& core, Rng rng)
    : peer_{std::move(peer)}, access_{core.access()}, service_{core, peer_->payload_max, rng} {}

void LocalRequests::request(Time now, OutgoingRequest request, Progress progress) {
  requests_.emplace(request.id,
                    Asking{std::make_shared<const std::string>(request.name), std::move(progress)});
  service_.requester().start(now, std::move(request));
}

void LocalRequests::add_responder(std::uint64_t id, std::string pattern, std::string group,
                                  Responder responder) {
  responder.pattern = pattern;
  responders_.emplace(id, std::move(responder));
  service_.responders().add(id, std::move(pattern), std::move(group));
}

void LocalRequests::remove_responder(Time now, std::uint64_t id) {
  service_.responders().remove(now, id);
  responders_.erase(id);
}

void LocalRequests::end_forbidden(Time now) {
  std::vector<std::uint64_t> ended;
  for (const auto& [id, responder] : responders_) {
    const auto allowed = peer_->rights.check(Right::subscribe, responder.pattern);
    if (allowed) continue;
    responder.started->give(allowed);
    responder.state->end(allowed.error());
    ended.push_back(id);
  }
  for (const std::uint64_t id : ended) remove_responder(now, id);
}

Event LocalRequests::event_of(const EventRef& batch, const std::shared_ptr<const std::string>& name) const {
  SharedBatch* shared = peer_->home->lend(batch, name, 1);
  if (shared->publisher == peer_->id) shared->hops = 0;
  return EventAccess::make(shared, 0);
}

void LocalRequests::step(Time now) {
  service_.step(now);
  for (IncomingRequest& request : service_.responders().take_requests()) {
    if (!access_.allows(now, request.ticket.requester.id, Right::publish, request.name)) {
      answer(request.ticket, wire::RequestOutcome::failed,
             bytes("the requester has no grant to publish to this name"));
      continue;
    }
    const Responder& responder = responders_.at(request.ticket.responder);  // tasks run before routing
    Event event = event_of(request.batch, std::make_shared<const std::string>(std::move(request.name)));
    responder.state->offer(RequestState::handle(std::make_shared<RequestState>(
        peer_, responder.post, request.ticket, std::move(event), request.within)));
  }
  for (const auto& [id, started] : service_.responders().take_started())
    if (const auto at = responders_.find(id); at != responders_.end())
      at->second.started->give(start_result(started));
  for (RequestProgress& progress : service_.requester().take_progress()) {
    const auto at = requests_.find(progress.request);
    const bool ends = progress.end.has_value();
    at->second.progress(
        progress.reply ? std::optional{event_of(progress.reply, at->second.name)} : std::nullopt,
        std::move(progress.end));
    if (ends) requests_.erase(at);
  }
}

void LocalRequests::close() {
  const Error closed{Errc::closed, "the peer is closed"};
  for (const auto& [id, asking] : requests_) asking.progress(std::nullopt, closed);
  for (const auto& [id, responder] : responders_) responder.started->give(closed);
}

}  // namespace boato
