// SPDX-License-Identifier: Apache-2.0
// The functions of boato.h, except those for ports, batches, groups and the control protocol.
#include <boato/admin.hpp>
#include <boato/version.hpp>

#include "node/c/handles.hpp"
#include "node/c/options.hpp"
#include "node/util/start_text.hpp"

using boato::Errc;
using boato::Error;
using boato::Result;
using boato::c::code_of;
using boato::c::fail;
using boato::c::from_milliseconds;
using boato::c::guarded;
using boato::c::hand_out;
using boato::c::last_detail;
using boato::c::on_lease;
using boato::c::or_empty;
using boato::c::OwnedItem;

namespace {

static_assert(static_cast<int>(Errc::queue_full) == BOATO_QUEUE_FULL &&
              static_cast<int>(Errc::fenced) == BOATO_FENCED);

template <class Act>
int on_request(boato_item* item, const Act& act) {
  return guarded([&] {
    std::optional<boato::Request>& request = static_cast<OwnedItem*>(item)->request;
    return request ? code_of(act(*request)) : fail({Errc::not_allowed, "the item is not a request"});
  });
}

Result<boato::Item> next_item(boato::Subscription& subscription, std::int64_t timeout_ms) {
  auto items = subscription.poll(from_milliseconds(timeout_ms), 1);
  if (!items) return items.error();
  if (items->empty()) return Error{Errc::timeout, "no item came in time"};
  return std::move(items->front());
}

// With `events_max` above 1, the events at the front become one item.
int take_next(boato_subscription& from, std::int64_t timeout_ms, std::size_t events_max, boato_item** item) {
  if (from.inbox) {
    if (from.peer_closed && *from.peer_closed) return fail({Errc::closed, "the peer is closed"});
    auto taken = from.inbox->take(from_milliseconds(timeout_ms));
    if (!taken) return fail(taken.error());
    *item = taken->release();
    return 0;
  }
  std::unique_lock lock{from.mutex};
  if (from.ahead.empty()) {
    lock.unlock();
    auto items = from.subscription.poll(from_milliseconds(timeout_ms), events_max);
    if (!items) return fail(items.error());
    if (items->empty()) return fail({Errc::timeout, "no item came in time"});
    lock.lock();
    std::ranges::move(*items, std::back_inserter(from.ahead));
  }
  const auto is_event = [](const boato::Item& held) { return std::holds_alternative<boato::Event>(held); };
  const bool packs = events_max > 1 && is_event(from.ahead.front());
  const auto end = packs ? std::ranges::find_if_not(from.ahead, is_event) : from.ahead.begin() + 1;
  if (item != nullptr)
    *item = packs ? new OwnedItem{std::span<const boato::Item>{from.ahead.begin(), end}}
                  : new OwnedItem{from.ahead.front()};
  from.ahead.erase(from.ahead.begin(), end);
  return 0;
}

// `start` gets the inbox, and returns the subscription that fills it.
template <class Start>
int with_inbox(boato_subscription** made, const std::shared_ptr<std::atomic<bool>>& peer_closed,
               const Start& start) {
  return guarded([&] {
    const auto inbox = std::make_shared<boato::c::ItemInbox>();
    if (inbox->fd() < 0)
      return fail({Errc::too_large, "the process has run out of file descriptors (ulimit -n)"});
    auto started = start(inbox);
    if (!started) return fail(started.error());
    *made = new boato_subscription{std::move(*started), inbox, peer_closed};
    return 0;
  });
}

}  // namespace

const char* boato_version() {
  static const std::string text{boato::version};
  return text.c_str();
}

const char* boato_error_name(int error) {
  thread_local std::string name;
  name = error > 0 && error <= BOATO_QUEUE_FULL ? to_string(static_cast<Errc>(error)) : "";
  return name.c_str();
}

const char* boato_error_detail() { return last_detail.c_str(); }

int boato_peer_launch(boato_options options, boato_peer** peer) {
  return guarded([&] {
    auto read = boato::c::peer_options(options);
    if (!read) return fail(read.error());
    boato::HubOwner owner = boato::c::Control::owner_for(read->options);
    auto started = boato::Peer::start(std::move(read->options));
    if (!started) return fail(started.error());
    if (read->debug_log) boato::set_debug_log(*started, true);
    if (peer != nullptr) *peer = new boato_peer{std::move(*started), std::move(owner)};
    return 0;
  });
}

int boato_peer_wait_joined(boato_peer* peer, int64_t timeout_ms) {
  return guarded([&] { return code_of(peer->peer.ready(from_milliseconds(timeout_ms))); });
}

int boato_peer_start(boato_options options, int64_t timeout_ms, boato_peer** peer) {
  boato_peer* launched = nullptr;
  int code = boato_peer_launch(options, &launched);
  if (code == 0) code = boato_peer_wait_joined(launched, timeout_ms);
  if (code == 0 && peer != nullptr)
    *peer = launched;
  else
    boato_peer_free(launched);
  return code;
}

const char* boato_peer_id(const boato_peer* peer) { return peer->id.c_str(); }
const char* boato_peer_address(const boato_peer* peer) { return peer->address.c_str(); }

int boato_peer_close(boato_peer* peer, int64_t timeout_ms) {
  return guarded([&] {
    const auto report = peer->close(from_milliseconds(timeout_ms));
    peer->control.stop();
    if (!report) return fail(report.error());
    if (report->unsent == 0) return 0;
    return fail({Errc::timeout, std::to_string(report->unsent) +
                                    " accepted events were not acknowledged by any other peer"});
  });
}

void boato_peer_free(boato_peer* peer) {
  if (peer == nullptr) return;
  // Closing ends the requests that the control threads are in.
  static_cast<void>(peer->close(std::chrono::seconds{2}));
  delete peer;
}

int boato_topic_open(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                     boato_topic** topic) {
  return guarded([&] {
    const auto declared = boato::c::contract_options(options);
    if (!declared) return fail(declared.error());
    const boato::Duration within = from_milliseconds(timeout_ms);
    auto opened = declared->partitions ? peer->peer.partitioned_topic(or_empty(name), *declared->partitions,
                                                                      *declared->contract, within)
                                       : peer->peer.topic(or_empty(name), declared->contract, within);
    return hand_out<boato_topic>(std::move(opened), topic);
  });
}

int boato_topic_wait_subscribers(boato_topic* topic, size_t count, int64_t timeout_ms) {
  return guarded([&] { return code_of(topic->topic.wait_members(count, from_milliseconds(timeout_ms))); });
}

void boato_topic_free(boato_topic* topic) { delete topic; }

int boato_publish(boato_topic* topic, const boato_message* message, int64_t timeout_ms,
                  boato_publication** publication) {
  return boato_publish_with(topic, message, nullptr, timeout_ms, publication);
}

int boato_publish_with(boato_topic* topic, const boato_message* message, boato_options options,
                       int64_t timeout_ms, boato_publication** publication) {
  return guarded([&] {
    auto read = boato::c::publish_options(message);
    if (read) read = boato::c::delivery_options(std::move(*read), options);
    if (!read) return fail(read.error());
    read->room_within = from_milliseconds(timeout_ms);
    return hand_out<boato_publication>(topic->topic.publish(boato::c::view_of(message->payload), *read),
                                       publication);
  });
}

int boato_try_publish(boato_topic* topic, const void* payload, size_t size, boato_publication** publication) {
  return guarded([&] {
    return hand_out<boato_publication>(topic->topic.try_publish(boato::c::view_of({payload, size})),
                                       publication);
  });
}

int boato_publication_wait(boato_publication* publication, int64_t timeout_ms, uint64_t* number) {
  return guarded([&] {
    const auto receipt = publication->publication.wait(from_milliseconds(timeout_ms));
    if (!receipt) return fail(receipt.error());
    if (number != nullptr) *number = receipt->number;
    return 0;
  });
}

void boato_publication_free(boato_publication* publication) { delete publication; }

int boato_subscribe(boato_peer* peer, const char* pattern, boato_options options, int64_t timeout_ms,
                    boato_subscription** subscription) {
  return guarded([&] {
    auto read = boato::c::subscribe_options(options);
    if (!read) return fail(read.error());
    const bool reads_the_past = !read->durable.empty() || read->from.kind() != boato::Start::Kind::now;
    auto subscribed = peer->peer.subscribe(or_empty(pattern), std::move(*read));
    if (!subscribed) return fail(subscribed.error());
    std::vector<boato::Item> first;
    if (or_empty(pattern).find_first_of("+#") == std::string_view::npos) {
      const auto item = next_item(*subscribed, timeout_ms);
      if (!item)
        return fail(item.error().code == Errc::timeout
                        ? Error{Errc::timeout, "the subscription was not ready in time"}
                        : item.error());
      if (const auto* status = std::get_if<boato::Status>(&*item);
          reads_the_past && status && status->kind == boato::Status::Kind::topic_refused)
        return fail({Errc::not_allowed, status->detail});
      first.push_back(*item);
    }
    *subscription = new boato_subscription{.subscription = std::move(*subscribed), .ahead = std::move(first)};
    return 0;
  });
}

int boato_next(boato_subscription* subscription, int64_t timeout_ms, boato_item** item) {
  return guarded([&] { return take_next(*subscription, timeout_ms, 1, item); });
}

int boato_next_events(boato_subscription* subscription, int64_t timeout_ms, boato_item** item) {
  return guarded([&] { return take_next(*subscription, timeout_ms, 256, item); });
}

int boato_subscription_fd(const boato_subscription* subscription) {
  return subscription->inbox ? subscription->inbox->fd() : subscription->subscription.poll_fd();
}

int boato_commit(boato_subscription* subscription, int64_t timeout_ms) {
  return guarded([&] {
    if (const std::lock_guard lock{subscription->mutex}; !subscription->ahead.empty())
      return 0;  // the application has not seen them
    return code_of(subscription->subscription.commit(from_milliseconds(timeout_ms)));
  });
}

int boato_commit_event(boato_subscription* subscription, const char* topic, const char* id,
                       int64_t timeout_ms) {
  return guarded([&] {
    const auto event = boato::parse_event_id(or_empty(id));
    if (!event) return fail({Errc::bad_config, "an event's id is PUBLISHER:INCARNATION:SEQ"});
    return code_of(subscription->subscription.commit(or_empty(topic), *event, from_milliseconds(timeout_ms)));
  });
}

int boato_seek(boato_subscription* subscription, const char* to, int64_t timeout_ms) {
  return guarded([&] {
    const auto start = boato::parse_start(or_empty(to));
    const auto moved =
        start ? subscription->subscription.seek(*start, from_milliseconds(timeout_ms)) : start.error();
    if (const std::lock_guard lock{subscription->mutex}; moved) subscription->ahead.clear();
    return code_of(moved);
  });
}

void boato_subscription_free(boato_subscription* subscription) { delete subscription; }

void boato_item_free(boato_item* item) { delete static_cast<OwnedItem*>(item); }

int boato_queue_open(boato_peer* peer, const char* name, boato_options options, int64_t timeout_ms,
                     boato_queue** queue) {
  return guarded([&] {
    const auto read = boato::c::queue_options(options);
    if (!read) return fail(read.error());
    auto opened = peer->peer.queue(or_empty(name), *read, from_milliseconds(timeout_ms));
    return hand_out<boato_queue>(boato::c::queue_handle(std::move(opened), peer->consumers), queue);
  });
}

int boato_queue_put(boato_queue* queue, const boato_message* message, int64_t timeout_ms,
                    boato_publication** publication) {
  return boato_queue_put_with(queue, message, nullptr, timeout_ms, publication);
}

int boato_queue_put_with(boato_queue* queue, const boato_message* message, boato_options options,
                         int64_t timeout_ms, boato_publication** publication) {
  return guarded([&] {
    auto publish = boato::c::publish_options(message);
    if (!publish) return fail(publish.error());
    publish->room_within = from_milliseconds(timeout_ms);
    const auto read = boato::c::put_options(std::move(*publish), options);
    if (!read) return fail(read.error());
    return hand_out<boato_publication>(queue->queue.put(boato::c::view_of(message->payload), *read),
                                       publication);
  });
}

int boato_queue_get(boato_queue* queue, int64_t timeout_ms, boato_item** item) {
  return guarded([&] { return hand_out<OwnedItem>(queue->queue.get(from_milliseconds(timeout_ms)), item); });
}

int boato_queue_consume(boato_queue* queue, uint32_t prefetch, boato_subscription** messages) {
  return with_inbox(messages, nullptr, [&](const auto& inbox) {
    const auto on_status = [inbox](const boato::Status& status) {
      if (status.kind == boato::Status::Kind::closed)
        inbox->end({static_cast<Errc>(status.number), status.detail});
    };
    queue->consumers->add(inbox);
    return queue->queue.notify(
        [inbox](boato::Lease lease) { inbox->put(std::make_unique<OwnedItem>(std::move(lease))); },
        {.at_once = prefetch, .on_status = on_status});
  });
}

void boato_queue_free(boato_queue* queue) { delete queue; }

int boato_ack(boato_item* item, int64_t timeout_ms) {
  return on_lease(item, [&](boato::Lease& lease) { return lease.ack(from_milliseconds(timeout_ms)); });
}

int boato_nack(boato_item* item, int64_t delay_ms, int64_t timeout_ms) {
  return on_lease(item, [&](boato::Lease& lease) {
    return lease.nack(from_milliseconds(delay_ms), from_milliseconds(timeout_ms));
  });
}

int boato_release(boato_item* item) {
  return on_lease(item, [](boato::Lease& lease) {
    lease.release();
    return Result<void>{};
  });
}

int boato_let_expire(boato_item* item) {
  return on_lease(item, [](boato::Lease& lease) {
    lease.let_expire();
    return Result<void>{};
  });
}

int boato_extend(boato_item* item, int64_t by_ms, int64_t timeout_ms) {
  return on_lease(item, [&](boato::Lease& lease) {
    return lease.extend(from_milliseconds(by_ms), from_milliseconds(timeout_ms));
  });
}

int boato_request(boato_peer* peer, const char* name, const boato_message* message, int64_t timeout_ms,
                  boato_item** reply) {
  return guarded([&] {
    auto options = boato::c::publish_options(message);
    if (!options) return fail(options.error());
    const auto replies =
        peer->peer.request(or_empty(name), boato::c::view_of(message->payload),
                           {.publish = std::move(*options), .within = from_milliseconds(timeout_ms)});
    if (!replies) return fail(replies.error());
    return hand_out<OwnedItem>(Result<boato::Item>{replies->front()}, reply);
  });
}

int boato_respond(boato_peer* peer, const char* pattern, const char* group, boato_subscription** requests) {
  return with_inbox(requests, peer->closed, [&](const auto& inbox) {
    return peer->peer.respond(
        or_empty(pattern),
        [inbox](boato::Request request) { inbox->put(std::make_unique<OwnedItem>(std::move(request))); },
        std::string{or_empty(group)}, [inbox](const Error& why) { inbox->end(why); });
  });
}

int boato_reply(boato_item* request, boato_bytes payload) {
  return on_request(request, [&](boato::Request& asked) { return asked.reply(boato::c::view_of(payload)); });
}

int boato_fail(boato_item* request, const char* reason) {
  return on_request(request, [&](boato::Request& asked) { return asked.fail(or_empty(reason)); });
}
