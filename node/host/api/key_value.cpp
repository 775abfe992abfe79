// SPDX-License-Identifier: Apache-2.0
#include <boato/key_value.hpp>

#include "node/host/api/calls.hpp"
#include "node/host/api/history_scan.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/keys/key_service.hpp"
#include "node/util/printable.hpp"
#include "node/util/units.hpp"
#include "overlay/membership/directory.hpp"

namespace boato {
namespace {

using KeyClock = std::chrono::steady_clock;

Duration time_until(KeyClock::time_point deadline) {
  return std::max(std::chrono::ceil<Duration>(deadline - KeyClock::now()), Duration{0});
}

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
  const TopicRecord* record = peer.host->core().directory().find(topic->tag);
  if (!record) co_return KeyPoll{};
  PendingCalls& calls = peer.host->calls();
  const Time deadline = deadline_after(peer, within);
  const auto round = peer.host->keys().ask(*record, std::move(key));
  const KeyVotes& votes = round->votes;
  const std::size_t quorum = round->replicas.quorum();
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
  KeyScan(Peer& peer, const std::string& topic, std::string_view key, Start from)
      : key_{key},
        history_{peer.subscribe(topic, {.from = from, .show_filtered = true, .all_partitions = false})} {}

  // Reads at least the events that existed at the start, and those up to `number`.
  Result<void> read_upto(std::uint64_t number, KeyClock::time_point deadline) {
    if (!history_) return history_.error();
    while (!live_ || state_.position < number) {
      if (KeyClock::now() >= deadline) return Error{Errc::timeout, "the topic could not be read in time"};
      const auto items = history_->poll(time_until(deadline));
      if (!items) return items.error();
      for (const Item& item : *items)
        if (const auto taken = take(item); !taken) return taken;
    }
    return {};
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

  const std::string_view key_;
  Result<Subscription> history_;
  KeyState state_;
  bool live_ = false;
};

// Reads one key from the indexes of the replicas, or from the history if no quorum of them agrees.
class KeyReader {
 public:
  KeyReader(Peer& peer, const Topic& topic, std::string_view key) : peer_{peer}, topic_{topic}, key_{key} {}

  // The result includes the events up to `committed`.
  Result<KeyState> read(std::uint64_t committed, KeyClock::time_point deadline) {
    if (!scan_) {
      const std::shared_ptr<TopicHandle>& handle = current(TopicAccess::handle(topic_));
      const auto poll =
          await_call(*handle->peer, poll_replicas(handle, std::string{key_}, time_until(deadline)));
      if (!poll) return poll.error();
      if (poll->is_agreed) return poll->state;
      committed = std::max(committed, poll->state.position);
      // Answers differ while the key is being written. Its newest event is then near the end of the log.
      if (poll->state.revision > 0) {
        KeyScan recent{peer_, topic_.name(), key_, Start::number(poll->state.revision)};
        if (const auto done = recent.read_upto(committed, deadline); !done) return done.error();
        if (recent.state().revision > 0) return recent.state();
      }
      scan_.emplace(peer_, topic_.name(), key_, Start::beginning());
    }
    if (const auto done = scan_->read_upto(committed, deadline); !done) return done.error();
    return scan_->state();
  }

 private:
  Peer& peer_;
  const Topic& topic_;
  const std::string_view key_;
  std::optional<KeyScan> scan_;
};

}  // namespace

Result<KeyValue> KeyValue::open(Peer& peer, std::string_view topic, bool create, Duration within) {
  auto found = peer.find_topic(topic, within);
  const bool is_missing = found ? found->contract() == Contract{} : found.error().code == Errc::no_such;
  if (is_missing && create) found = peer.topic(topic, compacted({.durability = Durability::disk}), within);
  if (!found) return found.error();
  if (find_partitions(peer, std::string{topic}).count > 0)
    return Error{Errc::not_allowed, std::string{topic} + " has partitions: keys and values need one log"};
  if (!is_compacted(found->contract()) || !found->contract().domain.empty())
    return Error{Errc::not_allowed,
                 std::string{topic} + " is not compacted: keys and values need 'topic create --compact'"};
  return KeyValue{peer, std::move(*found)};
}

Result<Event> KeyValue::get(std::string_view key, Duration within) const {
  const auto state = KeyReader{*peer_, topic_, key}.read(0, KeyClock::now() + bounded(within));
  if (!state) return state.error();
  if (state->newest) return *state->newest;
  return Error{Errc::no_such, topic_.name() + " has no key " + printable(key)};
}

Result<std::uint64_t> KeyValue::put(std::string_view key, Bytes value, std::optional<std::uint64_t> expect,
                                    Duration within) {
  return write(value, {.key = key}, expect, within);
}

Result<std::uint64_t> KeyValue::remove(std::string_view key, std::optional<std::uint64_t> expect,
                                       Duration within) {
  return write({}, {.attributes = {{tombstone_attribute, true}}, .key = key}, expect, within);
}

// The leader also refuses a write if it cannot prove that the key is unchanged. Another read tells which it
// was.
Result<std::uint64_t> KeyValue::write(Bytes value, PublishOptions options,
                                      std::optional<std::uint64_t> expect, Duration within) {
  const auto deadline = KeyClock::now() + bounded(within);
  KeyReader reader{*peer_, topic_, options.key};
  for (std::uint64_t committed = 0;;) {
    if (expect) {
      const auto state = reader.read(committed, deadline);
      if (!state) return state.error();
      const std::optional<Event>& newest = state->newest;
      Error changed{Errc::expect_failed, "the key " + printable(options.key)};
      changed.number = newest ? newest->number() : 0;
      changed.detail += newest ? " has revision " + std::to_string(changed.number) : " is absent";
      changed.detail += ": nothing was written";
      if (changed.number != expect) return changed;
      options.expect = state->position;
    }
    const auto sent = TopicAccess::publish_for_key(topic_, value, options);
    const auto receipt = sent ? sent->wait(time_until(deadline)) : sent.error();
    if (receipt) return receipt->number;
    if (receipt.error().code != Errc::expect_failed) return receipt.error();
    committed = receipt.error().number;
  }
}

Result<Subscription> KeyValue::watch() const {
  return peer_->subscribe(topic_.name(), {.from = Start::last()});
}

}  // namespace boato
