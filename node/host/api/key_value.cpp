// SPDX-License-Identifier: Apache-2.0
#include <boato/key_value.hpp>

#include "node/host/api/history_scan.hpp"
#include "node/host/api/lookup.hpp"
#include "node/util/printable.hpp"
#include "node/util/units.hpp"

namespace boato {
namespace {

using KeyClock = std::chrono::steady_clock;

Duration time_until(KeyClock::time_point deadline) {
  return std::max(std::chrono::ceil<Duration>(deadline - KeyClock::now()), Duration{0});
}

// Follows one key through the history of its topic.
class KeyReader {
 public:
  KeyReader(Peer& peer, const std::string& topic, std::string_view key)
      : key_{key},
        history_{peer.subscribe(
            topic, {.from = Start::beginning(), .show_filtered = true, .all_partitions = false})} {}

  // Reads at least the events that existed at the start, and those up to `number`.
  Result<void> read_upto(std::uint64_t number, KeyClock::time_point deadline) {
    if (!history_) return history_.error();
    while (!live_ || position_ < number) {
      if (KeyClock::now() >= deadline) return Error{Errc::timeout, "the topic could not be read in time"};
      const auto items = history_->poll(time_until(deadline));
      if (!items) return items.error();
      for (const Item& item : *items)
        if (const auto taken = take(item); !taken) return taken;
    }
    return {};
  }

  [[nodiscard]] const std::optional<Event>& newest() const { return newest_; }
  [[nodiscard]] std::uint64_t position() const { return position_; }

 private:
  Result<void> take(const Item& item) {
    if (const auto* event = std::get_if<Event>(&item)) {
      position_ = event->number();
      if (event->key() == key_) newest_ = is_tombstone(*event) ? std::nullopt : std::optional{*event};
    } else if (const auto* gap = std::get_if<Gap>(&item)) {
      if (is_loss(*gap)) return Error{Errc::no_quorum, "some events of " + gap->topic + " cannot be read"};
      position_ = gap->last;
    } else if (const auto* status = std::get_if<Status>(&item)) {
      live_ = live_ || status->kind == Status::Kind::live;
      return error_of_scan(*status);
    }
    return {};
  }

  const std::string_view key_;
  Result<Subscription> history_;
  std::optional<Event> newest_;
  std::uint64_t position_ = 0;
  bool live_ = false;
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
  KeyReader reader{*peer_, topic_.name(), key};
  if (const auto read = reader.read_upto(0, KeyClock::now() + bounded(within)); !read) return read.error();
  if (const std::optional<Event>& newest = reader.newest()) return *newest;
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

// The topic's own compare-and-set covers all keys, so the write is repeated when another key has changed.
Result<std::uint64_t> KeyValue::write(Bytes value, PublishOptions options,
                                      std::optional<std::uint64_t> expect, Duration within) {
  const auto deadline = KeyClock::now() + bounded(within);
  std::optional<KeyReader> reader;
  if (expect) reader.emplace(*peer_, topic_.name(), options.key);
  for (std::uint64_t committed = 0;;) {
    if (reader) {
      if (const auto read = reader->read_upto(committed, deadline); !read) return read.error();
      const std::optional<Event>& newest = reader->newest();
      Error changed{Errc::expect_failed, "the key " + printable(options.key)};
      changed.number = newest ? newest->number() : 0;
      changed.detail += newest ? " has revision " + std::to_string(changed.number) : " is absent";
      changed.detail += ": nothing was written";
      if (changed.number != expect) return changed;
      options.expect = reader->position();
    }
    const auto sent = topic_.publish(value, options);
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
