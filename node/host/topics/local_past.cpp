// SPDX-License-Identifier: Apache-2.0
// Subscriptions that begin in the past: each has a reader in the core, which waits while its queue is half
// full, so that nothing is left behind. What was taken of durable ones goes to their cursors.
#include "node/host/topics/local_topics.hpp"
#include "overlay/wire/contract.hpp"

#include <algorithm>

namespace boato {
namespace {

PastStart start_of(const Start& from) {
  switch (from.kind()) {
    case Start::Kind::now: break;
    case Start::Kind::beginning: return {PastKind::beginning, 0, {}};
    case Start::Kind::number: return {PastKind::number, from.value(), {}};
    case Start::Kind::events: return {PastKind::events, from.value(), {}};
    case Start::Kind::time: return {PastKind::time, from.value(), {}};
    case Start::Kind::last: return {PastKind::last, 0, {}};
  }
  return {};
}

}  // namespace

Result<void> LocalTopics::begin_reader(Time now, TopicTag topic, Feed& feed) {
  const SubscribeOptions& options = feed.subscription().options();
  PastStart start = start_of(options.from);
  // Only whoever reads all that was decided knows which event of each key is the newest.
  const TopicRecord* record = core_.directory().find(topic);
  if (start.kind == PastKind::last && options.durable.empty() && record && wire::is_decided(record->contract))
    start.kind = PastKind::beginning;
  const Topic* carries = find(topic);
  const auto part = carries ? part_of(*carries, feed) : nullptr;
  // Cursors are kept by the topic that carries all of a domain, and those of two topics may have one name.
  const std::string durable = part && !options.durable.empty()
                                  ? feed.subscription().pattern() + ": " + options.durable
                                  : options.durable;
  const auto reader = core_.open_reader(now, topic, start, durable, part ? part->text() : options.where);
  if (reader) {
    feed.reader = *reader;
    feed.subscription().keep_all();
    return {};
  }
  const std::string& name = feed.subscription().pattern();
  if (reader.error() == Errc::too_large)
    return Error{reader.error(), name + " has too many readers of its past on this peer"};
  if (record && wire::is_total(record->contract.order) && record->contract.durability == Durability::memory)
    return Error{
        reader.error(),
        name +
            " is kept in memory: it is read from the beginning or by its last events, not from a number, "
            "a time or a cursor"};
  return Error{
      reader.error(),
      name +
          " has no such past to read: topics of durability disk are kept for those who come later, "
          "and for durable subscriptions; where replicas decide (uniform, or order total) these cannot "
          "begin with the last value of each key, and events of a uniform topic have no numbers"};
}

void LocalTopics::end_reader(Time now, Feed& feed) {
  tell_taken(now, feed);
  core_.close_reader(now, feed.topic, std::exchange(feed.reader, {}));
}

void LocalTopics::tell_taken(Time now, Feed& feed) {
  if (feed.reader == ReaderId{} || !feed.subscription().durable()) return;
  if (const auto taken = feed.subscription().taken(); !taken.empty())
    core_.take(now, feed.topic, feed.reader, taken);
}

void LocalTopics::on_reader_notice(Topic& topic, const TopicNotice& notice) {
  if (notice.kind == TopicNotice::Kind::saved) {
    std::erase_if(saves_, [&](const Save& save) {
      if (save.reader != notice.reader || save.number > notice.number) return false;
      if (notice.text.empty())
        save.answer->give({});
      else
        save.answer->give(
            Error{Errc::no_such, "no replica of " + *topic.name +
                                     " has a durable subscription of that name: 'boato topic info' "
                                     "at a replica lists them"});
      return true;
    });
    return;
  }
  const auto taker = std::ranges::find_if(topic.feeds, [&](const Taker& t) {
    return t.feed->reader == notice.reader && (notice.reader != ReaderId{} || t.feed->by_number);
  });
  if (taker == topic.feeds.end()) return;
  if (notice.kind == TopicNotice::Kind::live) taker->feed->end_past(topic.tag, taker->order);
  Status status;
  status.topic = *topic.name;
  status.kind = Status::Kind::live;
  if (notice.kind == TopicNotice::Kind::fenced) {
    status.kind = Status::Kind::fenced;
    status.peer = notice.peer;
    status.detail = notice.text + " goes on at another subscriber";
    std::erase_if(saves_, [&](const Save& save) {
      if (save.reader != notice.reader) return false;
      save.answer->give(Error{Errc::fenced, status.detail});
      return true;
    });
  }
  put(*taker->feed, std::move(status));
}

void LocalTopics::save(Time now, const SubscriptionState* subscription, Duration within, bool forget,
                       std::shared_ptr<Answer<Result<void>>> answer) {
  Feed* feed = subscription ? feed_of(subscription) : nullptr;
  if (!feed) return answer->give(Error{Errc::closed, "the subscription is cancelled"});
  tell_taken(now, *feed);
  const std::uint64_t number = core_.save(now, feed->topic, feed->reader, forget);
  saves_.push_back({feed->reader, number, now + within, forget, std::move(answer)});
}

// True if the core was called.
bool LocalTopics::settle_readers(Time now) {
  bool called = false;
  for (const auto& feed : feeds_) {
    if (feed->reader == ReaderId{}) continue;
    tell_taken(now, *feed);
    if (feed->subscription().half_full() != feed->held_up) {
      feed->held_up = !feed->held_up;
      feed->subscription().set_lagging(feed->held_up);  // then it says when it has drained
      if (!feed->held_up) static_cast<void>(feed->subscription().begin_refill());  // it will say so again
      core_.set_room(now, feed->topic, feed->reader, !feed->held_up);
    }
    called = true;
  }
  std::erase_if(saves_, [&](const Save& save) {
    if (save.until > now) return false;
    save.answer->give(Error{Errc::timeout, save.forget
                                               ? "not every replica has said that it forgot the cursor: one "
                                                 "that is away would bring it back; ask again when all are "
                                                 "there"
                                               : "too few replicas have said that they keep the cursor"});
    return true;
  });
  return called;
}

}  // namespace boato
