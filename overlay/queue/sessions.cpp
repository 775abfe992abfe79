// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/sessions.hpp"

#include "overlay/access/access_table.hpp"
#include "overlay/queue/mutants.hpp"

namespace boato::queue {
namespace {

constexpr std::size_t update_bytes_max = std::size_t{96} << 10;
constexpr std::size_t session_backlog_max = std::size_t{512} << 10;

}  // namespace

void Sessions::forget_outcomes(std::uint64_t number) {
  outcomes_.clear();
  outcomes_after_ = number;
}

// Lease IDs rise within an epoch, and every session sends them in order.
void Sessions::offer(Session& session, LeaseId lease) {
  const bool known = epoch_of(lease) == epoch_of(session.last_lease) && lease <= session.last_lease;
  if (!known || BOATO_MUTANT(mutant::new_keeper_repeats_leases)) session.unsent.push_back(lease);
}

void Sessions::on_applied(const StreamKey& publisher, const State& state, const Changes& changes) {
  for (const Outcome& outcome : changes.outcomes) outcomes_.push_back({publisher, state.place(), outcome});
  for (; outcomes_.size() > outcomes_max; outcomes_.pop_front())
    outcomes_after_ = outcomes_.front().place.number;
  if (const auto own = sessions_.find(publisher); own != sessions_.end()) {
    own->second.changed = true;
    own->second.outcomes.insert(own->second.outcomes.end(), changes.outcomes.begin(), changes.outcomes.end());
  }
  for (const LeaseId id : changes.grants) {
    const LeaseEntry* lease = state.leases().find(id);
    const auto holder = lease && lease->holder ? sessions_.find(*lease->holder) : sessions_.end();
    if (holder != sessions_.end()) offer(holder->second, id);
  }
}

void Sessions::on_hello(Time now, const StreamKey& client, const Hello& hello, const State& state) {
  if (const auto known = sessions_.find(client);
      known != sessions_.end() && known->second.id == hello.session) {
    known->second.heard = now;
    known->second.told = never;
    known->second.changed = known->second.asked = true;
    return;
  }
  if (!hello.starts || sessions_.size() >= sessions_max) return decline(now, client.publisher, hello.session);
  Session& session = sessions_[client] = {};
  session.id = hello.session;
  session.heard = now;
  session.last_lease = hello.last_lease;
  for (const LeaseId lease : state.leases().held_by(client)) offer(session, lease);
  const auto unknown = std::ranges::upper_bound(outcomes_, hello.known, {}, &Remembered::place);
  for (auto at = unknown; at != outcomes_.end(); ++at)
    if (at->publisher == client) session.outcomes.push_back(at->outcome);
}

void Sessions::decline(Time now, const PeerId& client, std::uint64_t session) {
  Update refusal;
  refusal.session = session;
  encode(refusal, buffer_);
  context_.core.send_direct(now, client, context_.tag, wire::Service::queue_client, buffer_);
}

void Sessions::decline_all(Time now) {
  for (const auto& [client, session] : std::exchange(sessions_, {}))
    decline(now, client.publisher, session.id);
}

void Sessions::update_all() {
  for (auto& [client, session] : sessions_) session.changed = true;
}

bool Sessions::has_unsent() const {
  return std::ranges::any_of(sessions_, [](const auto& entry) { return !entry.second.unsent.empty(); });
}

bool Sessions::awaits_hello() const {
  return std::ranges::any_of(sessions_, [](const auto& entry) { return entry.second.told != never; });
}

bool Sessions::is_silent(Time now, const PeerId& client, const Session& session) const {
  const Duration patience = 2 * context_.config.silence_max;
  if (!context_.allows_silence(client)) return now - session.heard > patience;
  return (session.told != never && now - session.told > patience) ||
         now - session.heard > context_.config.hello_every_max + patience;
}

// The messages of a binding are events of its topics.
bool Sessions::may_serve(Time now, const PeerId& client, const Session& session, const State& state) const {
  const AccessTable& access = context_.core.access();
  const std::string& pattern = state.settings().pattern;
  return session.unsent.empty() ||
         (access.allows(now, client, Right::publish, context_.topic) &&
          (pattern.empty() || access.allows(now, client, Right::subscribe, pattern)));
}

bool Sessions::flush(Time now, const State& state, const Figures& figures) {
  bool more = false;
  update_.figures = figures;
  for (auto at = sessions_.begin(); at != sessions_.end();) {
    const StreamKey& client = at->first;
    Session& session = at->second;
    const bool declined =
        !may_serve(now, client.publisher, session, state) ||
        (session.starved_since != never && now - session.starved_since > context_.config.silence_max);
    // A restarted client numbers its sessions from 1 again, and must not take this one for its own.
    const LinkInfo* link = context_.core.links().find(client.publisher);
    const bool restarted = link && link->incarnation != client.incarnation;
    if (link && session.told != never && context_.is_transferring(*link)) session.heard = session.told = now;
    if (declined || restarted || is_silent(now, client.publisher, session)) {
      // A resting client that has missed news would learn it only with its next hello.
      if (declined || (!restarted && link && session.told != never))
        decline(now, client.publisher, session.id);
      at = sessions_.erase(at);
      continue;
    }
    update_.grants.clear();
    if (!session.unsent.empty() && !add_grants(now, client, session, state)) more = true;
    if (session.changed || !update_.grants.empty()) send(now, client, session, state);
    ++at;
  }
  return more;
}

bool Sessions::add_grants(Time now, const StreamKey& client, Session& session, const State& state) {
  const LinkInfo* link = context_.core.links().find(client.publisher);
  if (link && link->backlog > session_backlog_max) return true;
  for (std::size_t bytes = 0; !session.unsent.empty(); session.unsent.pop_front()) {
    if (bytes >= update_bytes_max) return false;
    const LeaseEntry* lease = state.leases().find(session.unsent.front());
    const auto stored = lease ? state.messages().find(lease->number) : std::nullopt;
    if (!stored) {  // the lease has ended meanwhile
      session.changed = true;
      continue;
    }
    const auto message = payloads_.find(now, stored->at, lease->number);
    if (!message) {
      session.starved_since = std::min(session.starved_since, now);
      return true;
    }
    session.starved_since = never;
    update_.grants.push_back({session.unsent.front(), lease->number, lease->tries, *message});
    bytes += message->event.size() + sizeof(Grant);
  }
  session.starved_since = never;
  return true;
}

void Sessions::send(Time now, const StreamKey& client, Session& session, const State& state) {
  const auto& consumers = state.leases().consumers();
  const auto found = consumers.find(client);
  const Consumer consumer = found == consumers.end() ? Consumer{} : found->second;
  update_.session = session.id;
  update_.counter = ++session.counter;
  update_.place = state.place();
  update_.outcomes_after = outcomes_after_;
  update_.granted = consumer.granted;
  update_.credit = consumer.credit;
  update_.unsent = session.unsent.size();
  update_.outcomes = std::exchange(session.outcomes, {});
  session.changed = false;
  if (!std::exchange(session.asked, false) || !update_.grants.empty())
    session.told = std::min(session.told, now);
  encode(update_, buffer_);
  context_.core.send_direct(now, client.publisher, context_.tag, wire::Service::queue_client, buffer_);
}

}  // namespace boato::queue
