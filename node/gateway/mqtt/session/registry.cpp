// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/session/registry.hpp"

#include <algorithm>

namespace boato::gateway::mqtt {
namespace {

constexpr Fault session_taken{Reason::taken_over, "another connection has taken over the session"};
constexpr Fault session_unavailable{Reason::unavailable,
                                    "the session cannot be read or saved; too few nodes are reachable"};
constexpr auto handover_within = std::chrono::seconds{1};
// Without a quorum for so long, a will is published unchecked.
constexpr auto will_check_within = std::chrono::seconds{10};

// The time in microseconds, or more than the former stamp. The last byte tells gateways apart.
std::uint64_t next_stamp(std::uint64_t former, const PeerId& owner) {
  const auto now = static_cast<std::uint64_t>(wall_now().time_since_epoch().count());
  return std::max(now, (former >> 8) + 1) << 8 | owner.raw[0];
}

}  // namespace

// The entry "h/CLIENT" asks the gateway that has the stamp in its value to close and save that session.
Registry::Registry(Broker& broker)
    : broker_{broker}, checks_user_{!broker.context.settings.text("gateway.users_file").empty()} {
  broker_.records.watch(
      [this](const std::string& client, const Record* record) { on_record(client, record); });
  broker_.table.watch([this](const std::string& key, const TableEntry* entry) {
    const auto at =
        entry != nullptr && key.starts_with("h/") ? sessions_.find(key.substr(2)) : sessions_.end();
    if (at != sessions_.end() && std::to_string(at->second->record.stamp) == entry->value)
      evict(key.substr(2));
  });
}

bool Registry::is_alive(const PeerId& gateway) const {
  return gateway == broker_.context.peer.id() ||
         std::ranges::count(broker_.table.gateways(), gateway, &Member::id) > 0;
}

// Each node has its own users file, so a session's last gateway decides while it runs.
bool Registry::is_orphaned(const Record& record) const {
  return (record.owner == broker_.context.peer.id() || !is_alive(record.owner)) &&
         !broker_.context.find_user(record.user);
}

bool Registry::may_publish_will(const Record& record) const {
  const auto user = record.will ? broker_.context.find_user(record.user) : nullptr;
  return user && user->may_write(record.will->name);
}

void Registry::open(Request request) {
  broker_.kept.open({});
  if (has(request.client)) return replace_own(std::move(request));
  if (request.clean_start && !request.record.will) {
    if (!checks_user_) return claim(request);
    return broker_.retained.after_publications([this, request] { claim(request); });
  }
  broker_.table.refresh([this, request = std::move(request)](const Result<void>& refreshed) mutable {
    request.has_quorum = refreshed.has_value();
    if (refreshed) return has(request.client) ? replace_own(request) : ask_owner(request);
    request.clean_start ? claim(request) : request.wire->refuse(session_unavailable);
  });
}

void Registry::replace_own(Request request) {
  const Record& former = sessions_.at(request.client)->record;
  if (former.will && request.record.will && (!checks_user_ || former.user == request.record.user)) {
    evict(request.client);
    if (has(request.client)) return await_handover(std::move(request));
  }
  claim(request);
}

void Registry::ask_owner(Request request) {
  const std::optional<Record> former = broker_.records.find(request.client);
  if (!former || former->owner == broker_.context.peer.id() ||
      (checks_user_ && former->user != request.record.user))
    return claim(request);
  if (former->offline_since || !is_alive(former->owner))
    return former->will ? adopt_will(request, *former) : claim(request);
  if (request.clean_start && !former->will) return claim(request);
  broker_.table.write({{"h/" + request.client, std::to_string(former->stamp)}});
  broker_.table.write({{"h/" + request.client}});
  await_handover(std::move(request));
}

// A reaper may be about to publish the same will, which would then follow the new session's messages.
void Registry::adopt_will(const Request& request, const Record& former) {
  broker_.records.adopt(request.client, former, [this, request](const Result<std::uint64_t>& adopted) {
    if (has(request.client)) return replace_own(request);
    if (!adopted && adopted.error().code == Errc::expect_failed) return ask_owner(request);
    claim(request);
  });
}

void Registry::await_handover(Request request) {
  const std::string client = request.client;
  handovers_.emplace(
      client, Handover{std::move(request), broker_.context.loop.after(
                                               handover_within, [this, client] { end_handovers(client); })});
}

void Registry::end_handovers(const std::string& client) {
  std::vector<Request> requests;
  const auto [first, last] = handovers_.equal_range(client);
  for (auto at = first; at != last; ++at) requests.push_back(std::move(at->second.request));
  handovers_.erase(first, last);
  for (const Request& request : requests) claim(request);
}

void Registry::claim(const Request& request) {
  if (request.wire->client().closed()) return;
  if (const auto former = checks_user_ ? broker_.records.find(request.client) : std::nullopt;
      former && former->user != request.record.user && wall_now() < former->expires_at() &&
      !is_orphaned(*former))
    return request.wire->refuse({Reason::not_authorized, "the client ID belongs to another user"});
  if (const auto& persistent = broker_.records.persistent(); request.record.expiry > 0 &&
                                                             persistent.size() >= broker_.sessions_max &&
                                                             !persistent.contains(request.client))
    return request.wire->refuse({Reason::quota_exceeded, "there are mqtt.sessions_max persistent sessions"});
  const auto session =
      std::make_shared<OpenSession>(OpenSession{request.client, request.record, request.wire});
  std::optional<Record> former = take_former(request, *session);
  Record& record = session->record;
  record.owner = broker_.context.peer.id();
  record.stamp = next_stamp(former ? former->stamp : 0, record.owner);
  Record state = session->resumed ? std::move(*former) : Record{};
  if (!session->publisher) session->publisher = std::make_shared<Publisher>(broker_, state);
  session->subscriber = std::make_shared<Subscriber>(broker_, request.wire, request.client, state);
  sessions_[request.client] = session;
  if (record.expiry > 0)
    request.wire->set_saver([this, weak = std::weak_ptr{session}] {
      broker_.context.loop.defer([this, weak] { save_ahead(weak.lock()); });
    });
  if (!request.clean_start || record.expiry > 0) return finish_claim(session, request);
  // Other gateways must know the will before the client can move, or it could follow the next connection.
  if (record.will && request.has_quorum)
    return save(*session, [weak = std::weak_ptr{session}, done = request.done](const Result<void>& saved) {
      const auto claimed = weak.lock();
      if (!claimed) return;
      claimed->was_stored = claimed->was_stored || saved.has_value();
      if (!claimed->wire->client().closed()) done(claimed);
    });
  save(*session);
  request.done(session);
}

// Ends the former connection, and publishes its will unless the session goes on within the will's delay.
std::optional<Record> Registry::take_former(const Request& request, OpenSession& session) {
  evict(request.client);
  const auto closing = sessions_.find(request.client);
  std::optional<Record> former =
      closing != sessions_.end() ? closing->second->record : broker_.records.find(request.client);
  if (!former) return former;
  // A live gateway publishes the will itself when it sees a new record without one.
  if (!former->offline_since && request.clean_start && !request.record.will &&
      former->owner != broker_.context.peer.id() && is_alive(former->owner))
    return former;
  if (!former->offline_since) former->abandon();
  session.resumed = !request.clean_start && wall_now() < former->expires_at() &&
                    (!checks_user_ || former->user == request.record.user);
  if (session.resumed && closing != sessions_.end()) session.publisher = closing->second->publisher;
  if (!may_publish_will(*former) || (session.resumed && wall_now() < former->will_at())) return former;
  // The new session's messages follow the will.
  if (!session.publisher)
    session.publisher = std::make_shared<Publisher>(broker_, session.resumed ? *former : Record{});
  session.publisher->on_progress({});
  session.publisher->publish_will(*former->will);
  return former;
}

// The CONNACK of a persistent session waits until it is saved, and until its subscriptions miss nothing.
void Registry::finish_claim(const std::shared_ptr<OpenSession>& session, const Request& request) {
  const auto then =
      [weak = std::weak_ptr{session}](std::function<void(const std::shared_ptr<OpenSession>&)> step) {
        return [weak, step = std::move(step)](const Result<void>& outcome) {
          const auto claimed = weak.lock();
          if (!claimed || claimed->wire->client().closed()) return;
          if (outcome) return step(claimed);
          claimed->wire->refuse(session_unavailable);
        };
      };
  const auto join = then([done = request.done](const std::shared_ptr<OpenSession>& claimed) {
    claimed->subscriber->go_live();
    claimed->subscriber->join_shares([](const Result<void>&) {});  // a group that fails tries again by itself
    done(claimed);
  });
  const auto await_fence = then([this, join](const std::shared_ptr<OpenSession>& claimed) {
    claimed->subscriber->has_filters() ? broker_.fences.renew([join] { join({}); }) : join({});
  });
  const auto await_live = then(
      [this, await_fence](const std::shared_ptr<OpenSession>&) { broker_.live.when_ready(await_fence); });
  const auto recover = then([this, await_live](const std::shared_ptr<OpenSession>& claimed) {
    broker_.context.loop.spawn(
        claimed->publisher->receipts().recover(broker_.context, broker_.kept, claimed->client),
        [owner = claimed->publisher, await_live](const Result<void>& recovered) { await_live(recovered); });
  });
  save(*session, then([this, recover](const std::shared_ptr<OpenSession>&) { broker_.kept.open(recover); }));
}

void Registry::save_ahead(const std::shared_ptr<OpenSession>& session) {
  if (!session || !session->subscriber) return;
  session->wire->on_saving();
  save(*session, [weak = std::weak_ptr{session}](const Result<void>& saved) {
    const auto open = weak.lock();
    if (!open || !open->subscriber || open->wire->client().closed()) return;
    if (!saved) return open->wire->refuse(not_saved);
    open->wire->on_saved();
    open->subscriber->advance();
  });
}

void Registry::save(const OpenSession& session, RecordStore::Done done) {
  Record record = session.record;
  session.subscriber->save(record);
  if (session.publisher->receipts().is_tracked())
    session.publisher->receipts().save(record, broker_.kept.latest());
  if (record.expiry == 0) {
    record.deliveries.clear();
    record.scans.clear();
    std::erase_if(record.filters, [](const Filter& filter) { return !is_shared(filter.text); });
  }
  broker_.records.save(session.client, std::move(record), std::move(done));
}

void Registry::evict(const std::string& client) {
  const auto at = sessions_.find(client);
  if (at == sessions_.end()) return;
  const std::shared_ptr<Wire> wire = at->second->wire;
  wire->refuse(wire->accepted() ? session_taken : Fault{Reason::busy, session_taken.text});
  close(client, *wire);
}

void Registry::close(const std::string& client, const Wire& wire) {
  const auto at = sessions_.find(client);
  if (at == sessions_.end() || at->second->wire.get() != &wire || !at->second->subscriber) return;
  const std::shared_ptr<OpenSession> session = at->second;
  Record& record = session->record;
  record.offline_since = wall_now();
  if (wire.client().revoked()) record.expiry = 0;
  if (const std::size_t left_out = record.expiry == 0 ? 0 : session->subscriber->save(record); left_out > 0)
    broker_.context.counts.drops["not_saved"] += left_out;
  session->subscriber.reset();
  session->publisher->on_progress({});
  if (!wire.accepted() || wire.client().revoked() || !may_publish_will(record)) record.will.reset();
  session->publisher->on_progress([this, weak = std::weak_ptr{session}] { finish_close(weak.lock()); });
  if (record.will_at() != record.offline_since) return finish_close(session);
  session->will_due_since = std::chrono::steady_clock::now();
  check_will(session);
}

// This node may have been suspended, and its client may be connected elsewhere by now.
void Registry::check_will(const std::shared_ptr<OpenSession>& session) {
  broker_.table.refresh([this, weak = std::weak_ptr{session}](const Result<void>& refreshed) {
    const auto closed = weak.lock();
    const auto at = closed ? sessions_.find(closed->client) : sessions_.end();
    if (at == sessions_.end() || at->second != closed || !closed->will_due_since) return;
    if (!refreshed && std::chrono::steady_clock::now() - *closed->will_due_since < will_check_within) return;
    closed->will_due_since.reset();
    const MessagePtr will = std::exchange(closed->record.will, nullptr);
    if (!is_will_taken_over(*closed)) closed->publisher->publish_will(*will);
    finish_close(closed);
  });
}

// A successor with a will of its own has published this one, or a gateway that took this one for dead has.
bool Registry::is_will_taken_over(const OpenSession& session) const {
  if (!session.was_stored) return false;
  const TableEntry* entry = broker_.table.find(record_key(session.client));
  const std::optional<Record> stored = entry != nullptr ? decode_record(entry->value) : std::nullopt;
  if (!stored) return true;
  if (stored->stamp == session.record.stamp)
    return stored->offline_since || stored->owner != session.record.owner;
  return stored->stamp > session.record.stamp && stored->will;
}

// Which QoS 2 messages were received is known only when all have their receipts.
void Registry::finish_close(const std::shared_ptr<OpenSession>& session) {
  const auto at = session ? sessions_.find(session->client) : sessions_.end();
  if (at == sessions_.end() || at->second != session || session->will_due_since ||
      !session->publisher->idle())
    return;
  sessions_.erase(at);
  session->publisher->receipts().save(session->record, broker_.kept.latest());
  broker_.records.save(session->client, session->record);
  if (handovers_.contains(session->client))
    broker_.context.loop.defer([this, client = session->client] { end_handovers(client); });
}

void Registry::on_record(const std::string& client, const Record* record) {
  if (const auto at = sessions_.find(client); at != sessions_.end() && at->second->subscriber) {
    OpenSession& session = *at->second;
    session.was_stored = session.was_stored || (record != nullptr && record->stamp == session.record.stamp);
    if (record != nullptr && record->stamp > session.record.stamp) {
      session.record.expiry = 0;
      evict(client);
    } else if ((record == nullptr || record->offline_since || record->stamp < session.record.stamp) &&
               !broker_.records.is_saving(client)) {
      save(session);  // another gateway has taken this one for dead
    }
  }
  if (record == nullptr || record->offline_since) end_handovers(client);
}

void Registry::each_subscriber(const std::function<void(Subscriber&)>& visit) {
  for (const auto& [client, session] : sessions_)
    if (session->subscriber) visit(*session->subscriber);
}

void Registry::on_second() {
  for (const auto& [client, session] : sessions_) {
    if (session->will_due_since) check_will(session);
    if (!session->subscriber) continue;
    session->subscriber->advance();
    if (session->record.expiry > 0 && session->subscriber->take_changed()) save(*session);
  }
}

}  // namespace boato::gateway::mqtt
