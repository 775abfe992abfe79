// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/poster.hpp"

namespace boato::gateway::amqp {

struct Poster::Tally {
  Done done;
  std::size_t open = 1;  // puts, and one for the routing
  Result<void> result{};

  void count(const Result<void>& receipt) {
    if (!receipt && (result || concerns_one_queue(result.error()))) result = receipt;
    if (--open == 0 && done) std::exchange(done, nullptr)(result);
  }
};

template <class F>
auto Poster::for_this_message(F step) {
  return [weak = weak_from_this(), tally = tally_, step](const auto& outcome) {
    if (const auto self = weak.lock(); self && self->tally_ == tally) step(*self, outcome);
  };
}

void Poster::post(Posting posting, Routed routed, Done done) {
  posting_ = std::move(posting);
  routed_ = std::move(routed);
  tally_ = std::make_shared<Tally>(Tally{std::move(done)});
  route(posting_.queues.has_value());
}

void Poster::prepare(Posting posting, std::function<void(Outcome<Posting>)> prepared) {
  prepared_ = std::move(prepared);
  post(std::move(posting), nullptr, [this](const Result<void>& routed) {
    if (!routed) std::exchange(prepared_, nullptr)(refusal_for(routed.error()));
  });
}

Outcome<std::vector<std::string>> Poster::match() const {
  const auto& [host, message, further_keys, is_dead_letter, queues] = posting_;
  if (queues) return *queues;
  std::vector<std::string_view> keys{message.routing_key};
  keys.insert(keys.end(), further_keys.begin(), further_keys.end());
  std::vector<std::string> names;
  if (message.exchange.empty()) {
    for (const std::string_view key : keys)
      if (std::string name = host.scoped(key); catalog_.queue(name) || queues_.is_ready(name))
        names.push_back(std::move(name));
  } else {
    const std::string name = host.scoped(message.exchange);
    const ExchangeRecord* exchange = catalog_.exchange(name);
    if (exchange == nullptr) return Refusal{AMQP_NOT_FOUND, named("no exchange", name)};
    if (exchange->internal && !is_dead_letter)
      return Refusal{AMQP_ACCESS_REFUSED, named("exchange", name) + " is internal"};
    names = catalog_.reach(name, keys, message.properties);
  }
  if (is_dead_letter)
    for (const std::string& queue : queues_of_cycle(message)) std::erase(names, host.scoped(queue));
  if (owner_.skipped_queues)
    std::erase_if(names, [this](const std::string& name) { return owner_.skipped_queues->contains(name); });
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

// A message counts as unroutable only if the catalog is known to be current.
void Poster::route(bool refreshed) {
  auto matched = match();
  if (!refreshed && (!matched || matched->empty())) {
    const bool may_be_native = posting_.message.exchange.empty() &&
                               !queues_.is_missing(posting_.host.scoped(posting_.message.routing_key));
    if (!matched || may_be_native || !catalog_.is_fresh()) return look_up(may_be_native);
  }
  if (prepared_) {
    if (matched) posting_.queues = std::move(*matched);
    std::exchange(prepared_, nullptr)(matched ? Outcome<Posting>{std::move(posting_)} : matched.error());
    return put_all();
  }
  if (!matched) tally_->done = nullptr;
  if (matched) targets_ = std::move(*matched);
  tally_->open += targets_.size();
  std::exchange(routed_, nullptr)(matched ? Outcome<std::size_t>{targets_.size()} : matched.error(),
                                  posting_.message);
  put_all();
}

void Poster::look_up(bool may_be_native) {
  owner_.on_waiting(false);
  const auto again = for_this_message([](Poster& self, const auto& looked_up) {
    if (looked_up || looked_up.error().code == AMQP_NOT_FOUND) return self.route(true);
    self.tally_->result = Error{Errc::no_quorum, looked_up.error().text};
    self.finish();
  });
  may_be_native ? queues_.find(posting_.host.scoped(posting_.message.routing_key), again)
                : catalog_.refresh(again);
}

Result<void> Poster::put(const std::string& queue) {
  const Done done = [tally = tally_](const Result<void>& receipt) { tally->count(receipt); };
  const QueueRecord* record = posting_.further_keys.empty() ? nullptr : catalog_.queue(queue);
  if (record == nullptr || !record->arguments.keeps_keys()) return queues_.put(queue, posting_.message, done);
  Message with_keys = posting_.message;
  hide_keys(with_keys, posting_.further_keys);
  return queues_.put(queue, with_keys, done);
}

void Poster::put_all() {
  for (; !targets_.empty(); targets_.pop_back()) {
    if (!queues_.is_ready(targets_.back())) {
      owner_.on_waiting(false);
      return queues_.find(
          targets_.back(), for_this_message([](Poster& self, const Outcome<QueueRecord>& found) {
            if (found) return self.put_all();
            // The put fails unless the queue was deleted meanwhile.
            const bool absent = found.error().code == AMQP_NOT_FOUND;
            const bool deleted = absent && self.catalog_.queue(self.targets_.back()) == nullptr;
            self.tally_->count(deleted ? Result<void>{}
                                       : Error{absent ? Errc::no_such : Errc::no_quorum, found.error().text});
            self.targets_.pop_back();
            self.put_all();
          }));
    }
    const Result<void> accepted = put(targets_.back());
    if (accepted) continue;
    if (accepted.error().code == Errc::would_block) {
      retry_ = loop_.after(std::chrono::milliseconds{1}, [this] { put_all(); });
      return owner_.on_waiting(true);
    }
    tally_->count(accepted);
  }
  if (tally_) finish();
}

void Poster::finish() {
  const auto self = shared_from_this();
  static_cast<void>(std::exchange(posting_, {}));  // an assignment would keep the capacity
  routed_ = nullptr;
  std::exchange(tally_, nullptr)->count({});
  owner_.on_idle();
}

std::size_t Poster::cancel() {
  tally_.reset();
  retry_.reset();
  return std::exchange(targets_, {}).size();
}

}  // namespace boato::gateway::amqp
