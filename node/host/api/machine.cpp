// SPDX-License-Identifier: Apache-2.0
#include <boato/machine.hpp>
#include <boato/peer.hpp>

#include "node/host/api/state_comparison.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <string_view>
#include <utility>
#include <variant>

namespace boato {
namespace {

// The content types of events that are no operations: one that only has a place in the order, and what a
// replica tells of its state.
constexpr std::string_view mark = "application/vnd.boato.mark", state_told = "application/vnd.boato.state";

}  // namespace

struct Machine::State {
  State(Options how, const PeerId& peer)
      : options{std::move(how)},
        self{peer},
        version{options.from ? options.from->version : 0},
        comparison{options.compare_every, version} {}

  Options options;
  PeerId self;
  std::mutex mutex;  // held while callbacks of the application run
  std::condition_variable changed;
  std::uint64_t version;  // guarded by mutex, as all below
  StateComparison comparison;
  bool live = false;                  // what is applied now is new to the others, too
  std::uint32_t submitting = 0;       // calls that wait for a result
  std::map<std::uint64_t, Done> own;  // by seq: results that one of them may want
  std::optional<Error> fenced;
  // Last, so that no handler runs on what is gone.
  Topic topic;
  Subscription subscription;

  void on_item(const Item& item);
  void apply(const Event& event);
  void advance(std::uint64_t to);
  void compare(const Event& told);
  void fence(const std::string& why) {
    fenced.emplace(Errc::fenced, why);
    changed.notify_all();
  }
};

void Machine::State::on_item(const Item& item) {
  std::lock_guard lock{mutex};
  if (fenced) return;
  const auto* gap = std::get_if<Gap>(&item);
  if (gap && gap->reason == Gap::Reason::not_for_you && gap->first <= version + 1) {  // others of its domain
    return advance(std::max(version, gap->last));
  }
  if (gap && gap->last > version) {
    // What came before a snapshot is not needed.
    fence("operations " + std::to_string(std::max(gap->first, version + 1)) + " to " +
          std::to_string(gap->last) + " are no longer available: start from a snapshot of another replica");
    return;
  }
  if (const auto* status = std::get_if<Status>(&item)) {
    live = live || status->kind == Status::Kind::live;
    if (status->kind == Status::Kind::topic_refused) fence(status->detail);
    return;
  }
  const auto* event = std::get_if<Event>(&item);
  if (!event || event->number() <= version) return;
  if (event->number() != version + 1)
    return fence("operation " + std::to_string(version + 1) +
                 " is missing: start from a snapshot of another replica");
  apply(*event);
  advance(event->number());
}

void Machine::State::apply(const Event& event) {
  if (event.content_type() == state_told) return compare(event);
  Done done{{}, event.number()};
  if (event.content_type() != mark) {
    done.result = options.apply(event);
    comparison.applied(done.result);
  }
  if (submitting > 0 && event.id().publisher == self) own[event.id().seq] = std::move(done);
}

void Machine::State::advance(std::uint64_t to) {
  version = to;
  if (comparison.due(version)) {
    const std::string digest = comparison.close(version, options.digest ? options.digest() : "");
    // Where there is no room the next one is told.
    if (live && !digest.empty()) (void)topic.try_publish(bytes(digest), {.content_type = state_told});
  }
  changed.notify_all();
}

void Machine::State::compare(const Event& told) {
  if (told.topic() != topic.name()) return;  // another machine of the domain
  const auto name = [&](const PeerId& replica, std::uint64_t at) {
    if (live && options.on_diverged) options.on_diverged(replica, at);
  };
  for (const auto& [at, diverged] : comparison.hear(told.id().publisher, told.text()))
    for (const PeerId& replica : diverged)
      if (replica != self) name(replica, at);
  const auto at = comparison.astray();
  if (!at) return;
  name(self, *at);
  fence("the state of this replica at version " + std::to_string(*at) +
        " differs from the other replicas: apply() must depend only on the state and the operation; start "
        "from a snapshot of another replica");
}

Machine::Machine(std::shared_ptr<State> state) : state_{std::move(state)} {}
Machine::Machine(Machine&&) noexcept = default;
Machine& Machine::operator=(Machine&&) noexcept = default;
Machine::~Machine() {
  if (state_) state_->subscription.cancel();
}

Result<Machine> Machine::start(Peer& peer, std::string_view name, Options options, Duration within) {
  if (!options.apply) return Error{Errc::not_allowed, "a machine needs apply()"};
  if (options.contract.order != Order::total && options.contract.order != Order::total_causal)
    return Error{Errc::not_allowed, "a replicated state machine needs order total or total_causal"};
  if (options.from && !options.restore)
    return Error{Errc::not_allowed, "starting from a snapshot needs restore()"};
  auto topic = peer.topic(name, options.contract, within);
  if (!topic) return topic.error();
  auto state = std::make_shared<State>(std::move(options), peer.id());
  state->topic = std::move(*topic);
  if (const auto& from = state->options.from) state->options.restore(from->state);
  SubscribeOptions subscribe;
  subscribe.from = Start::beginning();
  subscribe.show_filtered = !state->topic.contract().domain.empty();  // it has some of the numbers
  auto subscription =
      peer.subscribe(name, subscribe, [raw = state.get()](const Item& item) { raw->on_item(item); });
  if (!subscription) return subscription.error();
  state->subscription = std::move(*subscription);
  return Machine{std::move(state)};
}

Result<Machine::Done> Machine::submit(Bytes operation, Duration within, std::optional<std::uint64_t> expect) {
  return place(operation, {}, within, expect);
}

// Whatever was decided before the mark was published has a lower number.
Result<std::uint64_t> Machine::read_latest(const std::function<void()>& look, Duration within) {
  const auto marked = place({}, mark, within, {});
  if (!marked) return marked.error();
  return read(marked->version, look, Duration{0});
}

Result<Machine::Done> Machine::place(Bytes operation, std::string_view type, Duration within,
                                     std::optional<std::uint64_t> expect) {
  State& s = *state_;
  const auto deadline = std::chrono::steady_clock::now() + bounded(within);
  {
    std::lock_guard lock{s.mutex};
    if (s.fenced) return *s.fenced;
    ++s.submitting;
  }
  PublishOptions options;
  options.room_within = within;
  options.content_type = type;
  options.expect = expect;
  const auto refused = std::make_shared<std::optional<Error>>();  // guarded by the mutex, too
  if (expect)  // what is not refused is known when it is applied
    options.on_receipt = [state = std::weak_ptr{state_}, refused](const Result<Receipt>& receipt) {
      const auto still = state.lock();
      if (!still || receipt || receipt.error().code != Errc::expect_failed) return;
      std::lock_guard lock{still->mutex};
      *refused = receipt.error();
      still->changed.notify_all();
    };
  const auto sent = s.topic.publish(operation, options);
  std::unique_lock lock{s.mutex};
  std::optional<Done> done;
  if (sent) {
    s.changed.wait_until(lock, deadline, [&] {
      const auto found = s.own.find(sent->id().seq);
      if (found != s.own.end()) done = found->second;
      return done || s.fenced || *refused;
    });
    s.own.erase(sent->id().seq);
  }
  if (--s.submitting == 0) s.own.clear();
  if (done) return *done;
  if (!sent) return sent.error();
  if (*refused) return **refused;
  if (s.fenced) return *s.fenced;
  return Error{Errc::timeout, "the operation is not ordered yet; it may still be committed"};
}

Result<std::uint64_t> Machine::read(std::uint64_t at_least, const std::function<void()>& look,
                                    Duration within) {
  State& s = *state_;
  std::unique_lock lock{s.mutex};
  s.changed.wait_for(lock, bounded(within), [&] { return s.version >= at_least || s.fenced; });
  if (s.fenced && s.comparison.astray()) return *s.fenced;  // its state is wrong, not only old
  if (s.version >= at_least) {
    look();
    return s.version;
  }
  if (s.fenced) return *s.fenced;
  Error error{Errc::timeout, "this replica is at version " + std::to_string(s.version) + ", not yet at " +
                                 std::to_string(at_least)};
  error.number = s.version;
  return error;
}

std::uint64_t Machine::version() const {
  std::lock_guard lock{state_->mutex};
  return state_->version;
}

Result<Machine::Snapshot> Machine::snapshot() {
  State& s = *state_;
  std::lock_guard lock{s.mutex};
  if (!s.options.snapshot) return Error{Errc::not_allowed, "this machine has no snapshot()"};
  if (s.fenced) return *s.fenced;
  return Snapshot{s.version, s.options.snapshot()};
}

}  // namespace boato
