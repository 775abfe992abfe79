// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/machine_replica.hpp"

#include "node/engine/api/subscribing.hpp"
#include "node/engine/api/topic.hpp"
#include "node/engine/api/topic_calls.hpp"
#include "node/engine/topics/known_partitions.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>
#include <variant>

namespace boato {
namespace {

// The content type of the event in which a replica tells of its state.
constexpr std::string_view state_told = "application/vnd.boato.state";
// The payloads of marks, which release 0.4.0 ignores. An offer ends with the number of the request.
constexpr std::string_view state_wanted = "state?", state_offered = "state for ";
constexpr Duration state_asked_again_after = std::chrono::seconds{2};
constexpr std::size_t checkpoint_part_bytes = std::size_t{256} << 10;
constexpr std::uint64_t checkpoint_search_bytes_max = std::uint64_t{1} << 30;

// A restored replica cannot tell exactly where the others end their current round, so it omits one more.
std::uint64_t first_compared(std::uint64_t version, std::uint64_t every) {
  if (version == 0 || every <= 1) return version;
  return version + every + ((version + every) % every == 0 ? 1 : 0);
}

}  // namespace

MachineReplica::MachineReplica(Machine::Options how, const PeerCommon& peer, PublishWaits may_wait)
    : options_{std::move(how)},
      waits_{may_wait},
      self_{peer.id},
      incarnation_{peer.incarnation.raw()},
      part_bytes_{std::clamp<std::size_t>(std::min(peer.payload_max, peer.cache_bytes_max / 2), 1,
                                          checkpoint_part_bytes)},
      checkpoints_{{.least = options_.checkpoint_bytes, .percent_of_state = 400}} {}

ApiCall<Topic> MachineReplica::open_topic(PeerCommon& peer, std::string name, Duration within) const {
  if (!options_.apply) co_return Error{Errc::not_allowed, "a machine needs apply()"};
  if (options_.contract.order != Order::total && options_.contract.order != Order::total_causal)
    co_return Error{Errc::not_allowed, "a replicated state machine needs order total or total_causal"};
  if (options_.from && !options_.restore)
    co_return Error{Errc::not_allowed, "starting from a snapshot needs restore()"};
  if (options_.contract.hold == Hold::checkpoint &&
      (!options_.snapshot || !options_.restore || !options_.contract.domain.empty()))
    co_return Error{Errc::not_allowed,
                    "a machine with checkpoints needs snapshot(), restore() and a topic outside any domain"};
  if (known_partitions(peer.engine->core(), name).split)
    co_return Error{Errc::not_allowed, name + " has partitions: a machine needs one log"};
  std::optional<Contract> contract = options_.contract;
  co_return co_await open_topic_call(peer, std::move(name), std::move(contract), within);
}

void MachineReplica::begin(Topic opened) {
  topic_ = std::move(opened);
  has_checkpoints_ = topic_.contract().hold == Hold::checkpoint && topic_.contract().domain.empty();
  shares_state_ = options_.snapshot && options_.restore &&
                  options_.contract == Contract{.order = options_.contract.order};
  comparison_.emplace(options_.compare_every, 0);
  if (options_.from) begin_at(*options_.from);
}

ApiCall<Subscription> MachineReplica::subscribe(PeerCommon& peer, bool with_handler) {
  SubscribeOptions how;
  how.from = Start::beginning();
  how.show_filtered = !topic_.contract().domain.empty();  // it has some of the numbers
  std::function<void(const Item&)> handler;
  if (with_handler) handler = [this](const Item& item) { on_item(item); };
  return subscribe_call(peer, topic_.name(), std::move(how), std::move(handler));
}

void MachineReplica::on_item(const Item& item) {
  std::unique_lock lock{mutex_};
  if (!fenced_) take(item);
  const auto results = std::exchange(finished_, {});
  const auto checkpoint = std::exchange(unwritten_, std::nullopt);
  lock.unlock();
  for (const auto& [done, result] : results) done(result);
  if (!checkpoint) return;
  // After a failure, the driver asks for another one.
  if (const auto sent = publish_checkpoint(checkpoints_, topic_, *checkpoint, part_bytes_, waits_))
    own_checkpoint_seq_ = sent->id().seq;
}

void MachineReplica::take(const Item& item) {
  if (const auto* gap = std::get_if<Gap>(&item)) return on_gap(*gap);
  if (const auto* event = std::get_if<Event>(&item)) return on_event(*event);
  const auto* status = std::get_if<Status>(&item);
  if (!status) return;
  if (status->kind == Status::Kind::live && !std::exchange(live_, true)) changed_.notify();
  if (status->kind == Status::Kind::topic_refused) fence(status->detail);
  if (status->kind == Status::Kind::closed)
    fail_waiting({Errc::closed, "the machine or its peer is closed"}, true);
}

void MachineReplica::on_gap(const Gap& gap) {
  if (gap.reason == Gap::Reason::not_for_you && gap.first <= version_ + 1)  // others of its domain
    return advance(std::max(version_, gap.last));
  if (gap.last <= version_) return;  // what came before a snapshot is not needed
  lack_ = "operations " + std::to_string(std::max(gap.first, version_ + 1)) + " to " +
          std::to_string(gap.last) + " are no longer available";
  if (has_checkpoints_ || shares_state_) return begin_search();
  fence(lack_ + ": start from a snapshot of another replica");
}

void MachineReplica::begin_search() {
  search_.emplace();
  if (shares_state_) ask_for_state();
}

void MachineReplica::ask_for_state() {
  asked_at_ = TopicAccess::handle(topic_)->peer->clock->now();
  publish_mark(state_wanted);
}

// After a refusal, the next call that times out asks again.
void MachineReplica::publish_mark(std::string_view text) {
  std::ignore = TopicAccess::publish(topic_, bytes(text), {.content_type = mark_type});
}

// Every current replica offers its state. The order of the topic chooses the one that sends it.
void MachineReplica::on_mark(const Event& mark, bool is_own) {
  const std::string_view text = mark.text();
  if (text == state_wanted) {
    if (wanted_at_ == 0) wanted_at_ = mark.number();
    if (live_) publish_mark(std::string{state_offered} + std::to_string(mark.number()));
    return;
  }
  std::uint64_t request = 0;
  if (text.starts_with(state_offered))
    std::from_chars(text.data() + state_offered.size(), text.data() + text.size(), request);
  if (wanted_at_ == 0 || request < wanted_at_) return;
  wanted_at_ = 0;
  if (is_own) unwritten_ = Snapshot{mark.number(), options_.snapshot()};
}

// The replica that was chosen may have ended, or none may have been running.
Error MachineReplica::explain_timeout(Error timeout) {
  const std::lock_guard lock{mutex_};
  if (!search_ || !shares_state_) return timeout;
  const Time now = TopicAccess::handle(topic_)->peer->clock->now();
  if (now - asked_at_ >= state_asked_again_after) {
    if (search_->take_progress())
      asked_at_ = now;
    else
      ask_for_state();
  }
  timeout.detail = lack_ + ", and no other replica has sent its state yet";
  return timeout;
}

void MachineReplica::on_event(const Event& event) {
  if (event.number() <= version_) return;
  if (!search_ && event.number() == version_ + 1) {
    apply(event);
    return advance(event.number());
  }
  if (!search_) lack_ = "operation " + std::to_string(version_ + 1) + " is missing";
  if (!(has_checkpoints_ || shares_state_) || (search_ && search_->bytes() > checkpoint_search_bytes_max))
    return fence(lack_ + ": start from a snapshot of another replica");
  if (!search_) begin_search();
  const auto checkpoint = search_->add(event);
  if (!checkpoint) return;
  const CheckpointSearch found = *std::exchange(search_, std::nullopt);
  begin_at(*checkpoint);
  for (const Event& later : found.events())
    if (!fenced_) on_event(later);
  // The checkpoint may include own operations, whose results this replica has not seen.
  fail_waiting({Errc::timeout, "this replica fell behind and restored a checkpoint: the outcome is unknown"},
               false);
}

void MachineReplica::begin_at(const Snapshot& snapshot) {
  options_.restore(snapshot.state);
  version_ = snapshot.version;
  comparison_.emplace(options_.compare_every, first_compared(version_, options_.compare_every));
}

void MachineReplica::apply(const Event& event) {
  const std::string_view type = event.content_type();
  if (type == state_told) return compare(event);
  if (const auto part = CheckpointPart::of(event)) {
    if (!part->last) return;
    checkpoints_.set_state_size(part->size);
    return checkpoints_.count_from(log_bytes_);
  }
  Done done{{}, event.number()};
  if (type != mark_type) {
    done.result = options_.apply(event);
    comparison_->applied(done.result);
    remember_result(event, done);
  }
  const EventId id = event.id();
  const bool own = id.publisher == self_ && id.incarnation == incarnation_;
  if (type == mark_type && shares_state_) on_mark(event, own);
  // All replicas count the same log. The one that submitted the due operation writes the checkpoint.
  log_bytes_ += stored_bytes_of(event);
  if (has_checkpoints_ && checkpoints_.take_due(log_bytes_) && own && id.seq > own_checkpoint_seq_)
    unwritten_ = Snapshot{event.number(), options_.snapshot()};
  if (Callback callback = own ? take_waiting(id.seq) : nullptr)
    finished_.emplace_back(std::move(callback), std::move(done));
}

void MachineReplica::remember_result(const Event& event, const Done& done) {
  constexpr std::size_t producers_max = 4096;  // as many as a topic remembers
  wire::EventExt ext;
  if (!wire::decode_ext(EventAccess::batch(event)->ext(EventAccess::index(event)), ext) ||
      ext.group.producer.id == 0)
    return;
  results_[ext.group.producer.id] = {ext.group.producer, done};
  if (results_.size() > producers_max)
    results_.erase(std::ranges::min_element(results_, {},
                                            [](const auto& entry) { return entry.second.second.version; }));
}

std::optional<Machine::Done> MachineReplica::result_of(const ProducerSequence& producer) const {
  const wire::ProducerMark mark = producer_mark(producer);
  const std::lock_guard lock{mutex_};
  const auto found = results_.find(mark.id);
  return found != results_.end() && found->second.first == mark ? std::optional{found->second.second}
                                                                : std::nullopt;
}

void MachineReplica::advance(std::uint64_t to) {
  version_ = to;
  if (comparison_->due(version_)) {
    const std::string digest = comparison_->close(version_, options_.digest ? options_.digest() : "");
    // Where there is no room the next one is told.
    if (live_ && !digest.empty())
      (void)TopicAccess::publish(topic_, bytes(digest), {.content_type = state_told});
  }
  changed_.notify();
}

void MachineReplica::compare(const Event& told) {
  if (told.topic() != topic_.name()) return;  // another machine of the domain
  const auto name = [&](const PeerId& replica, std::uint64_t at) {
    if (live_ && options_.on_diverged) options_.on_diverged(replica, at);
  };
  for (const auto& [at, diverged] : comparison_->hear(told.id().publisher, told.text()))
    for (const PeerId& replica : diverged)
      if (replica != self_) name(replica, at);
  const auto at = comparison_->astray();
  if (!at) return;
  name(self_, *at);
  fence("the state of this replica at version " + std::to_string(*at) +
        " differs from the other replicas: apply() must depend only on the state and the operation; start "
        "from a snapshot of another replica");
}

void MachineReplica::fence(const std::string& why) {
  fenced_.emplace(Errc::fenced, why);
  fail_waiting(*fenced_, true);
  changed_.notify();
}

void MachineReplica::fail_waiting(const Error& error, bool for_good) {
  std::lock_guard lock{waiting_mutex_};
  if (for_good) refusal_ = error;
  for (auto& [seq, done] : std::exchange(waiting_, {})) finished_.emplace_back(std::move(done), error);
}

MachineReplica::Callback MachineReplica::take_waiting(const std::uint64_t& seq) {
  std::lock_guard lock{waiting_mutex_};
  auto entry = waiting_.extract(seq);
  return entry ? std::move(entry.mapped()) : nullptr;
}

// The lock keeps the operation from being applied or rejected before its callback is registered.
Result<Publication> MachineReplica::send(Bytes operation, std::string_view type,
                                         std::optional<std::uint64_t> expect, Callback done,
                                         const ProducerSequence& producer) {
  PublishOptions how;
  how.producer = producer;
  how.content_type = type;
  how.expect = expect;
  // A rejected operation is never applied, so only its receipt tells. That receipt does not name its event.
  const auto seq = expect && done ? std::make_shared<std::uint64_t>() : nullptr;
  if (seq)
    how.on_receipt = [weak = weak_from_this(), seq](const Result<Receipt>& receipt) {
      const auto replica = weak.lock();
      if (!replica || receipt || receipt.error().code != Errc::expect_failed) return;
      if (const Callback rejected = replica->take_waiting(*seq)) rejected(receipt.error());
    };
  std::lock_guard lock{waiting_mutex_};
  if (refusal_) return *refusal_;
  auto sent = TopicAccess::publish(topic_, operation, how);
  if (sent && seq) *seq = sent->id().seq;
  if (sent && done) waiting_.emplace(sent->id().seq, std::move(done));
  return sent;
}

std::optional<Result<std::uint64_t>> MachineReplica::read(std::uint64_t at_least,
                                                          const std::function<void()>& look) {
  std::lock_guard lock{mutex_};
  if (fenced_ && comparison_->astray()) return *fenced_;  // its state is wrong, not only old
  const bool may_lack_all = version_ == 0 && (!live_ || search_ || fenced_);
  if (version_ >= at_least && !may_lack_all) {
    look();
    return version_;
  }
  if (fenced_) return *fenced_;
  return std::nullopt;
}

std::uint64_t MachineReplica::applied() const {
  std::lock_guard lock{mutex_};
  return version_;
}

Result<Machine::Snapshot> MachineReplica::snapshot() {
  std::lock_guard lock{mutex_};
  if (!options_.snapshot) return Error{Errc::not_allowed, "this machine has no snapshot()"};
  if (fenced_) return *fenced_;
  return Snapshot{version_, options_.snapshot()};
}

}  // namespace boato
