// SPDX-License-Identifier: Apache-2.0
#include "node/http/message_browser.hpp"

#include <boato/admin.hpp>

#include "node/host/api/lookup.hpp"
#include "node/host/config/predicates.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t browsed_items_max = 100, browsed_payload_max = 4096, tails_max = 16;
constexpr std::size_t tail_bytes_max = std::size_t{2} << 20;
constexpr Duration browse_within = std::chrono::seconds{5}, tail_idle_max = std::chrono::seconds{10};
// A read may scan a whole log, so only a new `request` argument repeats it soon.
constexpr Duration browsed_answer_life = std::chrono::seconds{10};

Json browsed_event(const Event& event) {
  Json item = to_json(event);
  std::string_view payload = event.text();
  item["size"] = payload.size();
  if (payload.size() <= browsed_payload_max) return item;
  std::size_t end = browsed_payload_max;
  while (item.contains("payload") && (byte_at(payload, end) & 0xc0) == 0x80) --end;  // between two characters
  item[item.contains("payload") ? "payload" : "payload_b64"] =
      item.contains("payload") ? std::string{payload.substr(0, end)} : to_base64(payload.substr(0, end));
  item["cut"] = true;
  return item;
}

// A domain, a binding or a dead-letter queue brings the events of other topics.
Json as_seen_by(const gateway::User& reader, const Json& item) {
  if (item.value("t", "") != "event" || reader.may_read(item.value("topic", ""))) return item;
  return Json{{"t", "withheld"}, {"topic", item.value("topic", "")}};
}

// A filter could reveal the content of events that the reader may not see.
std::optional<HttpAnswer> refusal_to_browse(const Peer& peer, const std::string& name,
                                            const std::string& where, const MessageBrowser::Reader& reader) {
  if (!reader)
    return error_answer({Errc::not_allowed,
                         "without a login, only the node's own user may read messages: set http.users_file"});
  if (name.empty()) return error_answer({Errc::bad_name, "give a topic or a queue"});
  if (!reader->may_read(name))
    return error_answer({Errc::not_allowed, "the user " + reader->name + " may not read " + printable(name)});
  if (where.empty()) return std::nullopt;
  if (const auto predicate = Predicate::parse(where); !predicate) {
    Json error = to_json(Error{Errc::bad_predicate, predicate.error().what}, "error");
    error.update(Json{{"line", predicate.error().line}, {"column", predicate.error().column}});
    return json_answer(error, MHD_HTTP_BAD_REQUEST);
  }
  if (reader->may_read("#")) return std::nullopt;
  for (const TopicInfo& topic : peer.topics())
    if (topic.contract.domain == name && !reader->may_read(topic.name))
      return error_answer({Errc::not_allowed, "a filter needs the right to read every topic of this domain"});
  return std::nullopt;
}

// A subscription would create an unknown topic, and a pattern would join all that match.
Result<Subscription> subscribe_to_existing(Peer& peer, const std::string& topic, SubscribeOptions options) {
  options.all_partitions = false;  // the reader's rights were checked for this name
  const bool is_pattern = topic.find_first_of("+#") != std::string::npos;
  if (is_pattern ? !find_topic(peer, topic) : !is_known_name(peer, topic))
    return Error{Errc::no_such, "there is no topic " + printable(topic)};
  return peer.subscribe(topic, options);
}

HttpAnswer read_history(Peer& peer, const std::string& topic, const SubscribeOptions& options,
                        const gateway::User& reader) {
  auto subscription = subscribe_to_existing(peer, topic, options);
  if (!subscription) return error_answer(subscription.error());
  Json items = Json::array();
  bool complete = false;
  const auto deadline = std::chrono::steady_clock::now() + browse_within;
  while (!complete && items.size() <= browsed_items_max && std::chrono::steady_clock::now() < deadline) {
    const auto polled = subscription->poll(std::chrono::milliseconds{100}, 1);
    if (!polled) return error_answer(polled.error());
    for (const Item& item : *polled) {
      if (const auto* event = std::get_if<Event>(&item))
        items.push_back(as_seen_by(reader, browsed_event(*event)));
      if (const auto* gap = std::get_if<Gap>(&item)) items.push_back(to_json(*gap));
      const auto* status = std::get_if<Status>(&item);
      if (!status) continue;
      if (status->kind == Status::Kind::no_quorum) return error_answer({Errc::no_quorum, status->detail});
      if (status->kind == Status::Kind::topic_refused)
        return error_answer({Errc::bad_config, status->detail});
      complete = status->kind == Status::Kind::live;
    }
  }
  if (items.size() > browsed_items_max) items.erase(browsed_items_max);
  return json_answer(Json{{"t", "messages"}, {"complete", complete}, {"items", std::move(items)}});
}

HttpAnswer read_queue(Peer& peer, const std::string& queue, const gateway::User& reader) {
  const auto events = peek_queue(peer, queue, browsed_items_max + 1);
  if (!events) return error_answer(events.error());
  Json items = Json::array();
  for (const Event& event : std::span{*events}.first(std::min(events->size(), browsed_items_max)))
    items.push_back(as_seen_by(reader, browsed_event(event)));
  return json_answer(
      Json{{"t", "messages"}, {"complete", events->size() == items.size()}, {"items", std::move(items)}});
}

}  // namespace

HttpAnswer MessageBrowser::stored(const HttpRequest& request, const Reader& reader) {
  const std::string queue = request.argument("queue"), topic = request.argument("topic");
  SubscribeOptions options{.where = request.argument("where"), .also_for_others = true};
  if (auto refusal = refusal_to_browse(peer_, queue.empty() ? topic : queue, options.where, reader))
    return *refusal;
  if (!queue.empty() && !options.where.empty())
    return error_answer({Errc::bad_config, "a queue takes no filter"});
  const std::string start = request.argument("from");
  const auto from = parse_start(start.empty() ? "last:" + std::to_string(browsed_items_max) : start);
  if (!from) return error_answer(from.error());
  if (from->kind() == Start::Kind::now)
    return error_answer({Errc::bad_config, "the history begins before now"});
  options.from = *from;
  const std::string question = to_line(Json::array({reader->name, reader->read, request.query}));
  return reads_.get(question, browsed_answer_life, [this, queue, topic, options, reader] {
    return queue.empty() ? read_history(peer_, topic, options, *reader) : read_queue(peer_, queue, *reader);
  });
}

HttpAnswer MessageBrowser::tail(const HttpRequest& request, const Reader& reader) {
  const std::pair key{request.argument("topic"), request.argument("where")};
  if (auto refusal = refusal_to_browse(peer_, key.first, key.second, reader)) return *refusal;
  if (!tails_.contains(key)) {
    if (tails_.size() >= tails_max)
      return error_answer({Errc::would_block, "the node has 16 live tails already"});
    auto subscription = subscribe_to_existing(
        peer_, key.first,
        {.where = key.second, .when_full = WhenFull::drop_oldest, .queue_bytes_max = tail_bytes_max});
    if (!subscription) return error_answer(subscription.error());
    tails_.emplace(key, Tail{std::move(*subscription)});
  }
  Tail& tail = tails_.at(key);
  tail.polled = Clock::now();
  const auto polled = tail.subscription.poll(Duration{0}, SIZE_MAX);
  if (!polled) {
    tails_.erase(key);
    return error_answer(polled.error());
  }
  const auto count = static_cast<std::size_t>(std::ranges::count_if(*polled, [](const Item& item) {
    return std::holds_alternative<Event>(item) || std::holds_alternative<Gap>(item);
  }));
  const std::uint64_t end = tail.seen + count;
  if (count >= browsed_items_max) tail.newest.clear();
  for (const Item& item : *polled) {
    const auto* event = std::get_if<Event>(&item);
    const auto* gap = std::get_if<Gap>(&item);
    if ((event || gap) && end - tail.seen++ <= browsed_items_max)
      tail.newest.push_back(event ? browsed_event(*event) : to_json(*gap));
  }
  while (tail.newest.size() > browsed_items_max) tail.newest.pop_front();

  // A position beyond the end is that of an earlier subscription.
  const std::uint64_t after = parse_count(request.argument("after")).value_or(end);
  const std::uint64_t fresh = after > end ? end : end - after;
  const std::size_t shown = std::min<std::uint64_t>(fresh, tail.newest.size());
  Json items = Json::array();
  for (std::size_t i = tail.newest.size() - shown; i < tail.newest.size(); ++i)
    items.push_back(as_seen_by(*reader, tail.newest[i]));
  return json_answer(
      Json{{"t", "tail"}, {"next", end}, {"skipped", fresh - shown}, {"items", std::move(items)}});
}

bool MessageBrowser::end_idle_tails() {
  std::erase_if(
      tails_, [now = Clock::now()](const auto& entry) { return now - entry.second.polled > tail_idle_max; });
  return !tails_.empty();
}

}  // namespace boato
