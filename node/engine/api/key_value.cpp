// SPDX-License-Identifier: Apache-2.0
#include "node/engine/api/key_value.hpp"

#include <boato/compaction.hpp>

#include "node/engine/api/history_items.hpp"
#include "node/engine/api/name_calls.hpp"
#include "node/engine/api/subscribing.hpp"
#include "node/engine/base/mutants.hpp"
#include "node/engine/keys/key_service.hpp"
#include "node/util/printable.hpp"
#include "node/util/units.hpp"
#include "overlay/membership/directory.hpp"

namespace boato {
namespace {

struct KeyState {
  std::optional<Event> newest{};  // It is empty if the key is absent.
  std::uint64_t revision = 0;     // It may be that of a tombstone.
  std::uint64_t position = 0;     // The state holds at this sequence number.
};

struct KeyPoll {
  KeyState state{};
  bool is_agreed = false;  // Otherwise the numbers only say where to read the history.
};

ApiCall<KeyPoll> poll_replicas(std::shared_ptr<TopicHandle> topic, std::string key, Duration within) {
  PeerCommon& peer = *topic->peer;
  if (const auto allowed = peer.rights.check(Right::subscribe, topic->name); !allowed)
    co_return allowed.error();
  const TopicRecord* record = peer.engine->core().directory().find(topic->tag);
  if (!record) co_return KeyPoll{};
  PendingCalls& calls = peer.engine->calls();
  const Time deadline = deadline_after(peer, within);
  const auto round = peer.engine->keys().ask(*record, std::move(key));
  const KeyVotes& votes = round->votes;
  const std::size_t quorum = BOATO_MUTANT(mutant::one_replica_answers_for_key) ? 1 : round->replicas.quorum();
  const auto can_complete = [&] { return votes.known() + round->awaited >= quorum; };
  // A peer that has just opened the topic is still dialling the replicas.
  co_await calls.until([&] { return can_complete() || round->unlinked == 0; },
                       deadline_after(peer, std::min<Duration>(within / 4, std::chrono::seconds{1})));
  co_await calls.until([&] { return votes.known() >= quorum || !can_complete(); }, deadline);
  if (votes.known() < quorum) co_return KeyPoll{};
  co_await calls.until([&] { return votes.newest(quorum) != nullptr || round->awaited == 0; },
                       deadline_after(peer, std::chrono::milliseconds{50}));

  const KeyVotes::Vote* agreed = votes.newest(quorum);
  const wire::KeyAnswer& answer = (agreed ? agreed : votes.newest(1))->answer;
  KeyPoll poll{{std::nullopt, answer.number, answer.position}, agreed != nullptr};
  if (!agreed || answer.number == 0) co_return poll;
  const Event event = peer.home->lend_event(
      agreed->event, agreed->event.bytes(), std::make_shared<const std::string>(topic->name),
      {answer.publisher, answer.incarnation, answer.seq}, answer.number);
  EventAccess::shared(event)->generation = answer.generation;
  poll.is_agreed = EventAccess::shared(event)->look_through(0);
  if (poll.is_agreed && !is_tombstone(event)) poll.state.newest = event;
  co_return poll;
}

// Follows one key through the history of its topic.
class KeyScan {
 public:
  KeyScan(const TopicHandle& topic, std::string_view key, Start from)
      : engine_{*topic.peer->engine},
        key_{key},
        history_{start_subscription(*topic.peer, topic.name,
                                    {.from = from, .show_filtered = true, .all_partitions = false})} {}

  // Reads at least the events that existed at the start, and those up to `number`.
  ApiCall<void> read_upto(std::uint64_t number, Time deadline) {
    if (!history_) co_return history_.error();
    Result<std::vector<Item>> items{Errc::timeout};
    const auto arrived = [&] {
      items = SubscriptionAccess::source(*history_)->take_items(4096);
      return !items || !items->empty();
    };
    while (!live_ || state_.position < number) {
      if (engine_.now() >= deadline) co_return Error{Errc::timeout, "the topic could not be read in time"};
      co_await engine_.calls().until(arrived, deadline);
      if (!items) co_return items.error();
      for (const Item& item : *items)
        if (const auto taken = take(item); !taken) co_return taken;
    }
    co_return {};
  }

  [[nodiscard]] const KeyState& state() const { return state_; }

 private:
  Result<void> take(const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) {
      state_.position = event->number();
      if (event->key() == key_)
        state_ = {is_tombstone(*event) ? std::nullopt : std::optional{*event}, event->number(),
                  event->number()};
    } else if (const auto* gap = std::get_if<Gap>(&item)) {
      if (is_loss(*gap)) return Error{Errc::no_quorum, "some events of " + gap->topic + " cannot be read"};
      state_.position = gap->last;
    } else if (const auto* status = std::get_if<Status>(&item)) {
      live_ = live_ || status->kind == Status::Kind::live;
      return error_of_scan(*status);
    }
    return {};
  }

  Engine& engine_;
  const std::string_view key_;
  Result<Subscription> history_;
  KeyState state_;
  bool live_ = false;
};

// Reads one key from the indexes of the replicas, or from the history if no quorum of them agrees.
class KeyReader {
 public:
  KeyReader(const Topic& topic, std::string_view key) : topic_{topic}, key_{key} {}

  // The result includes the events up to `committed`.
  ApiCall<KeyState> read(std::uint64_t committed, Time deadline) {
    if (!scan_) {
      const std::shared_ptr<TopicHandle> handle = current(TopicAccess::handle(topic_));
      const auto left = [&] { return bounded(deadline - handle->peer->engine->now()); };
      auto poll = co_await poll_replicas(handle, std::string(key_), left());
      // Another question takes one round trip, and the history takes several.
      if (poll && !poll->is_agreed && poll->state.revision > 0)
        poll = co_await poll_replicas(handle, std::string(key_), left());
      if (!poll) co_return poll.error();
      if (poll->is_agreed) co_return poll->state;
      committed = std::max(committed, poll->state.position);
      // Answers differ while the key is being written. Its newest event is then near the end of the log.
      if (poll->state.revision > 0) {
        KeyScan recent{*handle, key_, Start::number(poll->state.revision)};
        const auto done = co_await recent.read_upto(committed, deadline);
        if (!done) co_return done.error();
        if (recent.state().revision > 0) co_return recent.state();
      }
      scan_.emplace(*handle, key_, Start::beginning());
    }
    const auto done = co_await scan_->read_upto(committed, deadline);
    if (done) co_return scan_->state();
    Error error = done.error();
    if (const auto minority = current(TopicAccess::handle(topic_))->receipts->minority())
      error.detail += ": " + minority->detail;
    co_return error;
  }

 private:
  const Topic& topic_;
  const std::string_view key_;
  std::optional<KeyScan> scan_;
};

Error key_changed(std::string_view key, const KeyState& state) {
  Error changed{Errc::expect_failed, "the key " + printable(key)};
  changed.number = state.newest ? state.newest->number() : 0;
  changed.detail += state.newest ? " has revision " + std::to_string(changed.number) : " is absent";
  changed.detail += ": nothing was written";
  return changed;
}

ApiCall<Receipt> publish_key(PeerCommon& peer, const Topic& topic, Bytes value, const PublishOptions& options,
                             Time deadline) {
  constexpr Duration retry_after = std::chrono::milliseconds{1};
  PendingCalls& calls = peer.engine->calls();
  const Time room_by = deadline_after(peer, options.room_within);
  auto sent = TopicAccess::publish_for_key(topic, value, options);
  while (!sent && sent.error().code == Errc::would_block && peer.engine->now() < room_by) {
    co_await calls.sleep_until(deadline_after(peer, retry_after));
    sent = TopicAccess::publish_for_key(topic, value, options);
  }
  if (!sent) co_return sent.error();
  co_await calls.until([&] { return TopicAccess::awaited_by(*sent) == nullptr; }, deadline);
  auto receipt = TopicAccess::receipt(*sent);
  if (receipt || receipt.error().code == Errc::expect_failed) co_return receipt;
  // Every other error of a write means that nothing was sent.
  co_return Error{Errc::timeout, "the write may still take effect: " + receipt.error().detail};
}

}  // namespace

ApiCall<Topic> open_keys_call(PeerCommon& peer, std::string name, bool create, Duration within) {
  auto found = co_await find_name_call(peer, name, within);
  const bool is_missing = found ? found->contract() == Contract{} : found.error().code == Errc::no_such;
  // A peer that is in touch gets this error for an unfinished creation. Only another creation finishes it.
  const bool is_undecided = !found && found.error().code == Errc::no_quorum &&
                            !peer.engine->core().is_out_of_touch(peer.engine->now());
  if ((is_missing || is_undecided) && create) {
    const std::optional<Contract> contract = compacted({.durability = Durability::disk});
    found = co_await open_name_call(peer, name, contract, within);
    if (!found && found.error().code == Errc::conflict)
      if (auto other = co_await find_name_call(peer, name, within); other && is_compacted(other->contract()))
        found = std::move(other);
  }
  if (!found) co_return found;
  const auto layout = co_await look_up_partitions(peer, name, Duration{0});
  if (layout->count > 0)
    co_return Error{Errc::not_allowed, name + " has partitions: keys and values need one log"};
  if (!is_compacted(found->contract()) || !found->contract().domain.empty())
    co_return Error{Errc::not_allowed,
                    name + " is not compacted: keys and values need 'topic create --compact'"};
  co_return found;
}

ApiCall<Event> get_key_call(Topic topic, std::string key, Duration within) {
  KeyReader reader{topic, key};
  const auto state = co_await reader.read(0, deadline_after(*TopicAccess::handle(topic)->peer, within));
  if (!state) co_return state.error();
  if (state->newest) co_return *state->newest;
  co_return Error{Errc::no_such, topic.name() + " has no key " + printable(key)};
}

// The leader also refuses a write if it cannot prove that the key is unchanged. Another read tells which it
// was.
ApiCall<std::uint64_t> write_key_call(Topic topic, Bytes value, PublishOptions options,
                                      std::optional<std::uint64_t> expect, Duration within) {
  PeerCommon& peer = *TopicAccess::handle(topic)->peer;
  const Time deadline = deadline_after(peer, within);
  KeyReader reader{topic, options.key};
  for (std::uint64_t committed = 0;;) {
    if (expect) {
      const auto state = co_await reader.read(committed, deadline);
      if (!state) co_return state.error();
      if ((state->newest ? state->newest->number() : 0) != expect) co_return key_changed(options.key, *state);
      options.expect = state->position;
    }
    const auto receipt = co_await publish_key(peer, topic, value, options, deadline);
    if (receipt) co_return receipt->number;
    if (receipt.error().code != Errc::expect_failed) co_return receipt.error();
    committed = receipt.error().number;
  }
}

}  // namespace boato
