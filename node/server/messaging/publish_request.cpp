// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/publish_request.hpp"

#include "node/host/api/system_topics.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <optional>

namespace boato {
namespace {

std::optional<ReceiptLevel> level_from(const std::string& word) {
  if (word.empty()) return ReceiptLevel::by_contract;
  if (word == "accepted") return ReceiptLevel::accepted;
  if (word == "stored") return ReceiptLevel::stored;
  if (word == "ordered") return ReceiptLevel::ordered;
  if (word == "all") return ReceiptLevel::all;
  return std::nullopt;
}

// Whom an event is for. `to` is how the id of one member begins, or a peer's name.
Result<Target> target_of(Hub& hub, const Topic& topic, const std::string& to, const std::string& any,
                         const std::string& members) {
  if (any == "random") return Target::any(Pick::random, members);
  if (any == "nearest") return Target::any(Pick::nearest, members);
  if (any == "least-loaded") return Target::any(Pick::least_loaded, members);
  if (!any.empty()) return Error{Errc::bad_config, "'any' must be random, nearest or least-loaded"};
  if (!members.empty()) return Target::members(members);
  if (to.empty()) return Target::everyone();
  if (PeerId whole; from_text(to, whole)) return Target::peer(whole);
  constexpr std::size_t letters_min = 8;
  std::optional<PeerId> found;
  bool several = false;
  for (const Member& member : to.size() < letters_min ? std::vector<Member>{} : topic.members()) {
    if (!to_text(member.id).starts_with(to)) continue;
    several = found.has_value();
    found = member.id;
  }
  if (several)
    return Error{Errc::bad_name, "several member ids begin with " + printable(to) + ": give a longer prefix"};
  if (!found) {
    const auto named = hub.names().resolve(to);
    if (named) return Target::peer(*named);
    if (named.error().code != Errc::no_such) return named.error();
  }
  if (!found)
    return Error{Errc::no_such, "no member of " + printable(topic.name()) +
                                    " has that name, or an id that begins with " + printable(to) +
                                    " (give at least 8 characters): 'boato peers --topic " +
                                    printable(topic.name()) + "' lists them"};
  return Target::peer(*found);
}

}  // namespace

Result<std::string> bytes_in(const Json& request, const std::string& name) {
  const std::string encoded = text_in(request, (name + "_b64").c_str());
  if (encoded.empty()) return text_in(request, name.c_str());
  if (auto decoded = from_base64(encoded)) return std::move(*decoded);
  return Error{Errc::bad_config, name + "_b64 is not base64"};
}

Json refusal_json(const Error& error, const std::string& topic) {
  Json item = to_json(error, "refused");
  item["topic"] = topic;
  return item;
}

Json outcome_json(const Result<Receipt>& receipt, const std::string& topic, Duration took) {
  if (receipt) return to_json(*receipt, topic, took);
  Json item = refusal_json(receipt.error(), topic);
  if (receipt.error().code != Errc::expect_failed) item["t"] = "unknown";
  return item;
}

Result<std::unique_ptr<PublishRequest>> PublishRequest::parse(Hub& hub, const Json& request) {
  auto key = bytes_in(request, "key");
  if (!key) return key.error();
  const auto level = level_from(text_in(request, "receipt"));
  if (!level) return Error{Errc::bad_config, "'receipt' must be accepted, stored, ordered or all"};
  auto attributes = attributes_from(request.value("attrs", Json::object()));
  if (!attributes) {
    audit_refusal(hub.peer(), text_in(request, "topic"), attributes.error());
    return attributes.error();
  }
  auto parsed = std::make_unique<PublishRequest>(hub);
  parsed->name_ = text_in(request, "topic");
  parsed->to_ = text_in(request, "to");
  parsed->any_ = text_in(request, "any");
  parsed->members_ = text_in(request, "members");
  parsed->attributes_ = std::move(*attributes);
  PublishOptions& options = parsed->options_;
  options.attributes = parsed->attributes_.list;
  options.key = parsed->key_ = std::move(*key);
  options.content_type = parsed->type_ = text_in(request, "type");
  options.ttl = Duration{static_cast<std::int64_t>(number_in(request, "ttl_us"))};
  options.receipt = *level;
  options.copies =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(number_in(request, "copies"), 1'000'000));
  if (request.contains("expect")) options.expect = number_in(request, "expect");
  options.keep_from = number_in(request, "keep_from");
  options.producer = {text_in(request, "producer"), number_in(request, "sequence")};
  options.wait_for_slow = flag_in(request, "wait_for_slow");
  return parsed;
}

Result<void> PublishRequest::open() {
  auto topic = hub_.topic(name_, std::nullopt);
  const auto target = topic ? target_of(hub_, **topic, to_, any_, members_) : topic.error();
  if (!target) {
    audit_refusal(hub_.peer(), name_, target.error());
    return target.error();
  }
  topic_ = std::move(*topic);
  options_.to = *target;
  return {};
}

Result<Publication> PublishRequest::try_once(std::string_view payload) {
  if (staged_.empty()) return topic_->try_publish(bytes(payload), options_);
  std::vector<BatchEvent> events;
  events.reserve(staged_.size());
  for (const Staged& event : staged_) {
    const PublishOptions& own = event.request->options();
    events.push_back({bytes(event.payload), own.key, own.content_type, own.attributes});
  }
  options_.room_within = std::chrono::seconds{1};
  return topic_->publish_all(events, options_);
}

Result<Publication> PublishRequest::try_publish(std::string_view payload, OnReceipt on_receipt) {
  if (!topic_)
    if (const auto opened = open(); !opened) return opened.error();
  options_.on_receipt = std::move(on_receipt);
  auto sent = try_once(payload);
  if (sent || sent.error().code != Errc::closed) return sent;
  // The topic was removed meanwhile. Publishing creates it anew.
  hub_.forget(name_);
  if (const auto opened = open(); !opened) return opened.error();
  return try_once(payload);
}

}  // namespace boato
