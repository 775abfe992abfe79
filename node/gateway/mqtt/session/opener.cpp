// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/session/opener.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr Fault session_unavailable{Reason::unavailable,
                                    "the session cannot be read or saved; too few nodes are reachable"};

// The time in microseconds, or more than the former stamp. The last byte tells gateways apart.
std::uint64_t next_stamp(std::uint64_t former, const PeerId& owner) {
  const auto now = static_cast<std::uint64_t>(wall_now().time_since_epoch().count());
  return std::max(now, (former >> 8) + 1) << 8 | owner.raw[0];
}

}  // namespace

void Opener::open(Request request) {
  broker_.kept.open({});
  std::deque<Request>& queue = requests_[request.client];
  queue.push_back(std::move(request));
  if (queue.size() == 1) loop_.spawn(serve(queue.front().client));
}

Async<> Opener::serve(std::string client) {
  for (std::deque<Request>& queue = requests_[client]; !queue.empty(); queue.pop_front()) {
    const Fault fault = co_await acquire(queue.front());
    if (fault) queue.front().wire->refuse(fault);
  }
  requests_.erase(client);
}

// A node that resumes finds the CONNECT packets of clients that gave up, and are connected elsewhere by now.
Fault Opener::check(const Request& request) const {
  const std::optional<Record> former = broker_.records.find(request.client);
  const Client& client = request.wire->client();
  if (client.closed() || ((former || request.record.will) && client.hung_up()))
    return {Reason::unavailable, "the client has left before the CONNACK"};
  if (checks_user_ && former && former->user != request.record.user && wall_now() < former->expires_at() &&
      !closer_.is_orphaned(*former))
    return {Reason::not_authorized, "the client ID belongs to another user"};
  if (const auto& persistent = broker_.records.persistent();
      request.record.expiry > 0 && persistent.size() + persistent_claims_ >= broker_.sessions_max &&
      !persistent.contains(request.client))
    return {Reason::quota_exceeded, "there are mqtt.sessions_max persistent sessions"};
  return {};
}

// As far as this gateway knows. If it is wrong, the first save ends the other connection.
bool Opener::is_unused(const std::string& client) const {
  const std::optional<Record> former = broker_.records.find(client);
  return !closer_.is_busy(client) && (!former || former->is_vacant());
}

Async<Fault> Opener::acquire(const Request& request) {
  // The owner of a client ID is known only with the first copy of the table.
  if (checks_user_)
    co_await loop_.call<bool>(
        [&](const auto& done) { broker_.retained.after_publications([done] { done(true); }); });
  if (registry_.find(request.client)) {
    if (const Fault fault = check(request)) co_return fault;
    co_await loop_.call<bool>(
        [&](const auto& done) { registry_.evict(request.client, [done] { done(true); }); });
  }
  const Client& client = request.wire->client();
  if (request.needs_quorum() || request.record.will || !is_unused(request.client) || client.hung_up()) {
    const auto current = co_await read_current(request.client);
    while (current) {
      const auto claimed = co_await try_claim(request);
      if (!claimed) break;
      if (*claimed) co_return **claimed;
    }
    if (request.needs_quorum() || client.hung_up()) co_return session_unavailable;
  }
  const Fault fault = check(request);
  if (!fault) start(request, new_record(request, {}), false);
  co_return fault;
}

// Waits for this gateway's own writes of the record, and then for those of all others.
Async<Result<void>> Opener::read_current(const std::string& client) {
  Result<void> step;
  if (closer_.is_busy(client))
    step = co_await loop_.call<Result<void>>([&](const auto& done) { closer_.vacate(client, false, done); });
  if (step)
    step = co_await loop_.call<Result<void>>([&](const auto& done) { broker_.records.flush(client, done); });
  if (!step && broker_.records.is_saving(client)) co_return step;
  co_return co_await broker_.table.await_refresh();
}

Async<Result<std::optional<Fault>>> Opener::try_claim(const Request& request) {
  const std::optional<Fault> again;
  if (const Fault fault = check(request)) co_return std::optional{fault};
  std::optional<Record> former = broker_.records.stored(request.client);
  const bool resumes = former && !request.clean_start && wall_now() < former->expires_at() &&
                       (!checks_user_ || former->user == request.record.user);
  if (former && !(resumes ? former->is_closed() && wall_now() < former->will_at() : former->is_vacant())) {
    const auto step = co_await loop_.call<Result<void>>(
        [&](const auto& done) { closer_.vacate(request.client, !resumes, done); });
    if (!step) co_return step.error();
    co_return again;
  }
  Record record = new_record(request, resumes ? std::move(*former) : Record{});
  record.epoch = broker_.epochs.current();
  const std::size_t added = record.expiry > 0 && !former ? 1 : 0;
  persistent_claims_ += added;
  const auto written =
      co_await broker_.records.replace(request.client, record, broker_.records.version(request.client));
  persistent_claims_ -= added;
  if (!written && written.error().code != Errc::expect_failed) co_return written.error();
  if (!written || *written != broker_.records.version(request.client)) co_return again;
  start(request, std::move(record), resumes);
  co_return std::optional{Fault{}};
}

Record Opener::new_record(const Request& request, Record state) const {
  const std::optional<Record> former = broker_.records.find(request.client);
  state.owner = broker_.context.peer.id();
  state.stamp = next_stamp(former ? former->stamp : 0, state.owner);
  state.offline_since.reset();
  state.user = request.record.user;
  state.expiry = request.record.expiry;
  state.will = request.record.will;
  state.will_delay = request.record.will_delay;
  return state;
}

void Opener::start(const Request& request, Record record, bool resumed) {
  const SessionPtr session = registry_.add(request.client, std::move(record), request.wire);
  session->resumed = resumed;
  if (request.wire->client().closed()) return registry_.close(request.client, *request.wire);
  request.needs_quorum() ? await_subscriptions(session, request) : request.done(session);
}

// The CONNACK of a persistent session waits until its subscriptions miss nothing.
void Opener::await_subscriptions(const SessionPtr& session, const Request& request) {
  const auto then = [weak = std::weak_ptr{session}](std::function<void(const SessionPtr&)> step) {
    return [weak, step = std::move(step)](const Result<void>& outcome) {
      const auto claimed = weak.lock();
      if (!claimed || claimed->wire->client().closed()) return;
      if (outcome) return step(claimed);
      claimed->wire->refuse(session_unavailable);
    };
  };
  const auto join = then([done = request.done](const SessionPtr& claimed) {
    claimed->subscriber->go_live();
    claimed->subscriber->join_shares([](const Result<void>&) {});  // a group that fails tries again by itself
    done(claimed);
  });
  const auto await_fence = then([this, join](const SessionPtr& claimed) {
    claimed->subscriber->has_filters() ? broker_.fences.renew([join] { join({}); }) : join({});
  });
  broker_.kept.open(then([this, await_fence](const SessionPtr&) { broker_.live.when_ready(await_fence); }));
}

}  // namespace boato::gateway::mqtt
