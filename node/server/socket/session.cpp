// SPDX-License-Identifier: Apache-2.0
#include "node/server/socket/session.hpp"

#include "node/format/item_json.hpp"
#include "node/host/api/lookup.hpp"
#include "node/host/api/system_topics.hpp"
#include "node/server/admin/access_requests.hpp"
#include "node/server/admin/admin_requests.hpp"
#include "node/server/admin/device_list_requests.hpp"
#include "node/server/admin/device_requests.hpp"
#include "node/server/admin/health_requests.hpp"
#include "node/server/admin/listing_requests.hpp"
#include "node/server/admin/node_requests.hpp"
#include "node/server/admin/node_status.hpp"
#include "node/server/admin/topology_requests.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/base/request_schema.hpp"
#include "node/server/base/topic_lookup.hpp"
#include "node/server/messaging/key_value_requests.hpp"
#include "node/server/messaging/log_requests.hpp"
#include "node/server/messaging/pending_outcome.hpp"
#include "node/util/json_parser.hpp"
#include "node/util/start_text.hpp"
#include "node/util/text.hpp"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr std::size_t waiting_requests_max = 16384;

Error out_of_descriptors() {
  return {Errc::too_large,
          "the node has no file descriptor left for a subscription: raise its limit (ulimit -n)"};
}

}  // namespace

Session::Session(Hub& hub, bool foreign, int socket)
    : hub_{hub},
      foreign_{foreign},
      unread_{std::make_shared<UnreadEvents>(socket)},
      mailbox_{std::make_shared<Mailbox>()},
      parts_{hub.payload_max()} {
  mailbox_->wake = FileHandle{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
}

Session::~Session() {
  unread_->close();
  for (auto& [id, subscribed] : subscriptions_) hub_.remove_subscription(subscribed.token);
}

void Session::answer(Id id, const Json& item, bool done) { output_ += envelope(id, to_line(item), done); }
void Session::answer_done(Id id) { output_ += envelope(id, "", true); }
void Session::refuse(Id id, const Error& error, std::string_view t) { answer(id, to_json(error, t), true); }

SendAnswer Session::sender() const {
  return [mailbox = mailbox_](Id id, const Json& item, bool done) {
    mailbox->put(envelope(id, item.is_null() ? "" : to_line(item), done));
  };
}

void Session::on_line(std::string_view line) {
  auto parsed = parse_json(line, request_depth_max, request_members_max);
  if (!parsed) return refuse(0, parsed.error());
  Json& request = *parsed;
  const Id id = request.is_object() ? static_cast<Id>(number_in(request, "id")) : 0;
  if (id <= 0) {
    return refuse(0, Error{Errc::bad_config,
                           "a request must be one line of JSON with an id of 1 or more, such as "
                           "{\"id\":1,\"do\":\"status\"}"});
  }
  const auto checked = check_request(request);
  if (const std::string verb = text_in(request, "do");
      verb == "pub" || verb == "req" || verb == "reply" || verb == "kv")
    return on_pub(id, request, checked);
  if (!checked) return refuse(id, checked.error());
  on_request(id, request);
}

void Session::on_request(Id id, const Json& request) {
  const std::string verb = text_in(request, "do");
  if (foreign_ && request.contains("file"))
    return refuse(id, Error{Errc::not_allowed,
                            "the node would use the file with its own rights: use the command "
                            "'boato', which opens the file itself"});
  if (const auto known = prepare_listing(hub_.peer(), request); !known) return refuse(id, known.error());
  if (verb == "transfer") return transfers_.on_request(id, request);
  if (verb == "sub") return on_sub(id, request);
  if (verb == "topic") return on_topic(id, request);
  if (verb == "queue") return queues_.on_request(id, request);
  if (verb == "group") return groups_.on_request(id, request);
  if (verb == "respond") return replies_.on_respond(id, request);
  if (verb == "frames") {
    frames_ = std::clamp<std::uint64_t>(std::max(frames_, number_in(request, "version")), 1, 2);
    if (frames_ == 2) frame_publisher_.report_numbers();
    return answer(id, Json{{"t", "frames"}, {"version", frames_}}, true);
  }
  if (verb == "status") return answer(id, status_json(hub_), true);
  if (verb == "access" || verb == "health" || verb == "overlay") {
    const auto item =
        verb == "access" ? administer_access(hub_, request) : answer_health_request(hub_, request);
    return item ? answer(id, *item, true) : refuse(id, item.error());
  }
  if (verb == "devices") {
    const auto item = answer_devices_request(hub_.peer(), request);
    return item ? answer(id, *item, true) : refuse(id, item.error());
  }
  if (verb == "nodes" || verb == "outbox" || verb == "read" || verb == "bounds" ||
      is_topology_request(verb)) {
    const auto items = verb == "nodes"             ? answer_nodes_request(hub_, request)
                       : verb == "outbox"          ? answer_outbox_request(hub_, request)
                       : is_topology_request(verb) ? answer_topology_request(hub_, request)
                                                   : answer_log_request(hub_.peer(), request);
    if (!items) return refuse(id, items.error());
    if (verb == "topology" || verb == "timeline") return answer(id, items->front(), true);
    for (const Json& item : *items) answer(id, item, false);
    return answer_done(id);
  }
  if (verb == "net") return answer(id, network_json(hub_), true);
  if (verb == "unsub" || verb == "pause" || verb == "commit" || verb == "seek")
    return on_subscription_request(id, request);
  if (verb == "topics") {
    for (const TopicInfo& info : hub_.peer().topics()) answer(id, to_json(info), false);
    return answer_done(id);
  }
  if (verb == "metrics") {
    for (const Metric& metric : node_metrics(hub_)) answer(id, to_json(metric), false);
    return answer_done(id);
  }
  if (verb == "logs") {
    for (const LogHistory::Line& line : hub_.owner().log->after(number_in(request, "after")))
      answer(id, log_json(line), false);
    return answer_done(id);
  }
  if (verb == "close") {
    answer_done(id);
    return hub_.owner().end();
  }
  if (verb == "leave") {
    const auto left = leave_overlay(hub_, request);
    if (!left) return refuse(id, left.error());
    answer(id, *left, true);
    return hub_.owner().end();
  }
  if (verb == "set") return on_set(id, request);
}

void Session::on_subscription_request(Id id, const Json& request) {
  const std::string verb = text_in(request, "do");
  const auto sub = static_cast<Id>(number_in(request, "sub"));
  if (verb == "unsub" && (groups_.cancel(sub) || replies_.cancel(sub))) return sender()(id, {}, true);
  const auto found = subscriptions_.find(sub);
  if (found == subscriptions_.end())
    return refuse(id, Error{Errc::no_such, "this client has no subscription with that id"});
  Subscription& subscription = found->second.subscription;
  if (verb == "commit") return on_commit(id, request, found->second);
  if (verb == "unsub") {
    answer_done(found->first);
    end_subscription(found->first);
  } else if (verb == "seek") {
    const auto to = request.contains("to") ? parse_start(text_in(request, "to"))
                                           : Error{Errc::bad_config, "'seek' needs 'to'"};
    if (const auto moved = to ? subscription.seek(*to) : to.error(); !moved) return refuse(id, moved.error());
  } else if (flag_in(request, "on")) {
    subscription.pause();
    readable_.remove(subscription.poll_fd());
  } else {
    if (!readable_.add(subscription.poll_fd(), found->first)) return refuse(id, out_of_descriptors());
    subscription.resume();
  }
  answer_done(id);
}

void Session::end_subscription(Id id) {
  const Subscribed& subscribed = subscriptions_.at(id);
  hub_.remove_subscription(subscribed.token);
  readable_.remove(subscribed.subscription.poll_fd());
  unready_.erase(id);
  subscriptions_.erase(id);
}

void Session::on_set(Id id, const Json& request) {
  const auto attributes = attributes_from(request.value("attrs", Json::object()));
  if (!attributes) return refuse(id, attributes.error());
  for (const Attribute& attribute : attributes->list)
    if (const auto set = hub_.peer().set_attribute(attribute); !set) return refuse(id, set.error());
  answer_done(id);
}

void Session::on_pub(Id id, const Json& request, const Result<void>& checked) {
  Result<std::string> part = std::string{};
  if (!parts_.refused(id)) part = checked ? bytes_in(request, "payload") : checked.error();
  auto payload = parts_.add(id, request, std::move(part));
  if (parts_.overrun())
    return refuse(0, Error{Errc::too_large, "a client can have 1024 unfinished payloads"});
  if (!payload) return;
  if (text_in(request, "do") == "kv") {
    const auto item = *payload ? answer_key_value_request(hub_.peer(), request, **payload) : payload->error();
    return item ? answer(id, *item, true) : refuse(id, item.error());
  }
  if (text_in(request, "do") != "pub") return replies_.on_payload(id, request, *payload);
  if (flag_in(request, "stage")) return stage(id, request, std::move(*payload));
  auto staged =
      request.contains("staged") ? staged_.take(number_in(request, "staged")) : StagedEvents::Events{};
  if (!staged) return refuse(id, staged.error(), "refused");
  if (!staged->empty() && *payload && !(*payload)->empty())
    return refuse(id, Error{Errc::bad_config, "a request with 'staged' has no payload"}, "refused");
  if (!*payload) audit_refusal(hub_.peer(), text_in(request, "topic"), payload->error());
  if (!*payload) return refuse(id, payload->error(), "refused");
  auto parsed = PublishRequest::parse(hub_, request);
  if (!parsed) return answer(id, refusal_json(parsed.error(), text_in(request, "topic")), true);
  (*parsed)->set_staged(std::move(*staged));
  Publish what{id, std::move(*parsed), std::move(**payload)};
  if (request.contains("queue")) what.put = QueueRequests::put_in(request);
  if (!publish(what)) stalled_ = std::move(what);
}

void Session::stage(Id id, const Json& request, Result<std::string> payload) {
  auto parsed = payload ? PublishRequest::parse(hub_, request) : payload.error();
  if (parsed)
    staged_.add(PublishRequest::Staged{std::move(*parsed), std::move(*payload)}, to_line(request).size());
  else
    staged_.add(parsed.error(), 0);
  answer_done(id);
}

bool Session::publish(Publish& what) {
  if (what.put) return queues_.put(what.id, *what.put, what.payload, what.request->options());
  const std::string& topic = what.request->topic();
  const auto outcome = std::make_shared<PendingOutcome>(mailbox_, what.id, outcome_json);
  const auto accepted_first = outcome->hold();
  const auto sent = what.request->try_publish(what.payload, outcome->on_receipt());
  if (!sent && sent.error().code == Errc::would_block) return false;
  if (!sent) return answer(what.id, refusal_json(sent.error(), topic), true), true;
  answer(what.id, outcome->accept(*sent, std::string{sent->topic()}), false);
  return true;
}

void Session::on_sub(Id id, const Json& request) {
  if (subscriptions_.find(id) != subscriptions_.end())
    return refuse(id, Error{Errc::conflict, "a subscription with this id already exists"});
  SubscribeOptions options;
  options.where = text_in(request, "where");
  options.show_filtered = flag_in(request, "show_filtered");
  const auto from = parse_start(text_in(request, "from"));
  if (!from) return refuse(id, from.error());
  options.from = *from;
  options.durable = text_in(request, "durable");
  options.commit = Commit::manual;  // by whoever has it: what was sent may not have arrived
  options.optimistic = flag_in(request, "optimistic");
  options.group = text_in(request, "group");
  // A client that reads slowly must leave the events to the other members.
  if (!options.group.empty()) options.queue_bytes_max = output_bytes_max / 4;
  const std::string order = text_in(request, "order");
  if (!order.empty()) {
    const auto contract = contract_from(Json{{"order", order}});
    if (!contract) return refuse(id, contract.error());
    options.order = contract->order;
  }
  const std::string pattern = text_in(request, "pattern");
  if (const auto checked = check_composed(hub_.peer(), pattern); !checked) return refuse(id, checked.error());
  auto subscription = hub_.peer().subscribe(pattern, options);
  if (!subscription) return refuse(id, subscription.error());
  if (!readable_.add(subscription->poll_fd(), id)) return refuse(id, out_of_descriptors());
  unread_->watch(*subscription, id);
  const bool wildcard = pattern.find_first_of("+#") != std::string::npos && options.durable.empty() &&
                        options.from.kind() == Start::Kind::now && options.group.empty();
  subscriptions_.emplace(id, Subscribed{std::move(*subscription), pattern, hub_.add_subscription(pattern)});
  if (wildcard) unready_.insert(id);
  if (!options.group.empty()) subscriptions_.at(id).uncommitted.emplace();
}

void Session::on_commit(Id id, const Json& request, Subscribed& subscribed) {
  constexpr Duration within = std::chrono::seconds{5};
  Subscription& subscription = subscribed.subscription;
  if (subscribed.uncommitted || request.contains("events")) {
    const auto committed = commit_group(subscription, subscribed.uncommitted, request, within);
    return committed ? answer_done(id) : refuse(id, committed.error());
  }
  std::optional<EventId> event;
  const std::string topic = text_in(request, "topic");
  for (const Json& text : request.value("upto", Json::array())) {
    event = text.is_string() ? parse_event_id(text.get<std::string>()) : std::nullopt;
    if (!event) return refuse(id, Error{Errc::bad_config, "'upto' must be a list of event ids"});
    if (const auto taken = subscription.commit(topic, *event, Duration{0}); !taken)
      return refuse(id, taken.error());
  }
  if (event && flag_in(request, "wait"))
    if (const auto saved = subscription.commit(topic, *event, within); !saved)
      return refuse(id, saved.error());
  answer_done(id);
}

void Session::on_topic(Id id, const Json& request) {
  const std::string name = text_in(request, "topic");
  // The other requests open the topic, which has a lookup of its own.
  if (!flag_in(request, "create") && !flag_in(request, "find_partitions") &&
      number_in(request, "wait_subs") == 0) {
    const LookupFor purpose = changes_topic(request) ? LookupFor::administration : LookupFor::reading;
    if (const auto fetched = fetch_record(hub_.peer(), name, purpose); !fetched)
      return refuse(id, fetched.error());
  }
  if (const auto changed = administer_topic(hub_, request)) {
    if (!*changed) return refuse(id, changed->error());
    return (*changed)->is_null() ? answer_done(id) : answer(id, **changed, true);
  }
  if (const std::uint64_t wanted = number_in(request, "wait_subs"); wanted > 0) {
    if (waiting_.size() >= waiting_requests_max)
      return refuse(id, Error{Errc::too_large, "a client can have 16384 unanswered 'wait_subs' requests"});
    waiting_.push_back({id, name, nullptr, static_cast<std::size_t>(wanted)});
    return;
  }
  const auto found = lookup_topic(hub_.peer(), name);
  if (!found) {
    return refuse(
        id, Error{Errc::no_such, "there is no topic " + printable(name) + "; 'boato topic ls' lists them"});
  }
  if (flag_in(request, "members")) return on_members(id, name);
  Json item = to_json(*found);
  for (Json& cursor : item["cursors"]) hub_.names().add_name(cursor, "owner", "owner_name");
  if (item.contains("order")) hub_.names().add_name(item["order"], "holder", "holder_name");
  if (flag_in(request, "stores") && !found->replicas.empty())
    if (const auto replicas =
            hub_.peer().replicas(found->contract.domain.empty() ? name : found->contract.domain)) {
      item["stores"] = Json::array();
      for (const ReplicaInfo& replica : *replicas) item["stores"].push_back(to_json(replica));
    }
  answer(id, item, true);
}

void Session::on_members(Id id, const std::string& name) {
  const auto topic = open_any_topic(hub_.peer(), name);
  if (!topic) return refuse(id, topic.error());
  if (const auto visible = check_members_visible(*topic); !visible) return refuse(id, visible.error());
  for (const Member& member : topic->members()) {
    Json attributes = Json::object();
    for (const Attribute& said : member.attributes) attributes[std::string{said.name}] = to_json(said.value);
    answer(id,
           Json{{"t", "member"},
                {"id", to_text(member.id)},
                {"name", hub_.names().name_of(member.id)},
                {"topic", name},
                {"receives", member.receives},
                {"interest", member.interest},
                {"attrs", std::move(attributes)},
                {"self", member.id == hub_.peer().id()}},
           false);
  }
  answer_done(id);
}

// True once it is answered: so many subscribe, or no waiting will help.
bool Session::answered(Waiting& waiting) {
  if (!waiting.topic) {
    auto topic = hub_.topic(waiting.name, std::nullopt);
    if (!topic && topic.error().code == Errc::timeout) return false;  // a member may still come
    if (!topic) return refuse(waiting.id, topic.error()), true;
    waiting.topic = *topic;
  }
  const Contract& contract = waiting.topic->contract();
  const bool is_partition = waiting.topic->partitions() == 0 && PartitionLayout::count_in(contract) > 0;
  std::size_t count = hub_.subscriptions(
      waiting.name, is_partition ? waiting.name.substr(0, waiting.name.rfind('/')) : contract.domain);
  for (const Member& member : waiting.topic->members()) {
    if (member.receives && member.id != hub_.peer().id()) ++count;
  }
  if (count < waiting.wanted) return false;
  answer_done(waiting.id);
  return true;
}

void Session::hand_out(Id id, const Item& item) {
  if (const auto* gap = std::get_if<Gap>(&item)) {
    Json json = to_json(*gap);
    if (const auto info = find_topic(hub_.peer(), gap->topic))
      json["reliability"] = to_json(info->contract)["reliability"];
    return answer(id, json, false);
  }
  Json json = std::visit([](const auto& held) { return to_json(held); }, item);
  if (std::holds_alternative<Status>(item)) hub_.names().add_name(json, "peer", "peer_name");
  if (std::holds_alternative<Event>(item)) {
    // With time_us, the publisher's clock, this gives the delivery time where the clocks agree.
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    json["received_us"] = std::chrono::duration_cast<Duration>(now).count();
  }
  answer(id, json, false);
}

void Session::hand_out_events(Id id, std::span<const Item> events) {
  FrameWriter frame{output_};
  if (frames_ == 2) return frame.write_tables(id, events);
  frame.begin_events(id);
  for (const Item& item : events) frame.add_event(std::get<Event>(item));
  frame.end();
}

void Session::turn() {
  groups_.turn(!full());
  std::uint64_t drained = 0;
  static_cast<void>(!::read(mailbox_->wake.get(), &drained, sizeof drained));
  {
    const std::lock_guard lock{mailbox_->mutex};
    output_ += mailbox_->lines;
    mailbox_->lines.clear();
  }
  if (stalled_ && publish(*stalled_)) stalled_.reset();
  frame_publisher_.turn();
  // Each check is a call to the peer's thread, so many waiting requests are checked less often.
  const auto now = std::chrono::steady_clock::now();
  const auto pause = std::chrono::microseconds{200} * static_cast<int>(waiting_.size());
  std::erase_if(waiting_, [&](Waiting& waiting) {
    if (now - waiting.checked_at < pause) return false;
    waiting.checked_at = now;
    return answered(waiting);
  });
  std::erase_if(unready_, [this](Id id) {
    Status ready;
    ready.kind = Status::Kind::ready;
    ready.topic = subscriptions_.at(id).pattern;
    if (!all_topics_ready(hub_.peer(), ready.topic)) return false;
    answer(id, to_json(ready), false);
    return true;
  });
  if (takes_events())
    for (const Id id : readable_.ready()) poll_subscription(id);
  unread_->on_output(output_.size());
}

void Session::poll_subscription(Id id) {
  Subscribed& subscribed = subscriptions_.at(id);
  const std::size_t items_per_poll =
      std::min<std::size_t>(takes_frames() && !subscribed.uncommitted ? 64 : 16,
                            output_share_.allowance() / ReadShare::bytes_least);
  while (takes_events()) {
    const auto items = subscribed.subscription.poll(Duration{0}, items_per_poll);
    if (!items) {
      refuse(id, items.error());
      return end_subscription(id);
    }
    unread_->add(id, *items);
    const auto is_event = [](const Item& item) { return std::holds_alternative<Event>(item); };
    for (const Item& item : *items)
      if (const auto* event = std::get_if<Event>(&item); event && subscribed.uncommitted)
        subscribed.uncommitted->emplace_back(event->topic(), event->id());
    for (auto at = items->begin(); at != items->end();) {
      const auto end = takes_frames() ? std::find_if_not(at, items->end(), is_event) : at;
      if (end == at)
        hand_out(id, *at++);
      else
        hand_out_events(id, {std::exchange(at, end), end});
    }
    if (items->size() < items_per_poll) return;
  }
}

void Session::on_sent(std::size_t bytes) {
  output_.erase(0, bytes);
  unread_->on_sent(bytes);
  if (output_.empty() && output_.capacity() > 4 * ReadShare::bytes_least) output_.shrink_to_fit();
  output_share_.hold(output_.empty() ? 0 : output_.capacity());
}

int Session::timeout_ms() const {
  if (stalled()) return 2;
  return unready_.empty() && waiting_.empty() && !groups_.polls() && frame_publisher_.idle() ? -1 : 20;
}

bool Session::can_be_woken() const { return static_cast<bool>(mailbox_->wake); }

void Session::wake_fds(std::vector<int>& fds) const {
  fds.push_back(mailbox_->wake.get());
  if (takes_events()) fds.push_back(readable_.fd());
  groups_.wake_fds(!full(), fds);
}

}  // namespace boato
