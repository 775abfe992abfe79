// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/selection.hpp"

#include "node/gateway/amqp/catalog.hpp"
#include "node/gateway/amqp/v1/jms_headers.hpp"
#include "overlay/interest/payload_values.hpp"

namespace boato::gateway::amqp::v1 {
namespace {

constexpr std::size_t held_messages_max = 10000, held_bytes_max = std::size_t{32} << 20;
constexpr int idle_checks_max = 20;
const auto unobserved = [](const Result<void>&) {};

}  // namespace

bool satisfies(const Delivery& delivery, const Selector& selector) {
  const Message message = delivery.message();
  EventForm event{message};
  std::vector<Attribute>& attributes = event.options().attributes;
  Pool pool;
  const auto properties = decode_properties(pool, message.properties).value_or(amqp_basic_properties_t{});
  for (const amqp_table_entry_t& header : entries_of(properties.headers))
    if (const auto value = value_of(header.value); value && !view(header.key).starts_with("amqp_"))
      attributes.push_back({view(header.key), *value});
  std::optional<JmsHeaders> jms;
  if (selector.text.find("JMS") != std::string::npos)
    std::ranges::copy(jms.emplace(message, delivery.earlier_tries()).attributes(),
                      std::back_inserter(attributes));
  std::ranges::stable_sort(attributes, {}, &Attribute::name);
  attributes.erase(std::unique(attributes.begin(), attributes.end(),
                               [](const Attribute& a, const Attribute& b) { return a.name == b.name; }),
                   attributes.end());
  const std::string_view type = view(properties.content_type);
  PayloadValues payload;
  payload.look_at(type, message.body);
  EventFacts facts;
  facts.key = message.routing_key;
  facts.type = type;
  facts.size = static_cast<std::int64_t>(message.body.size());
  facts.payload = &payload;
  return selector.predicate->matches({attributes, &facts});
}

Selection::Selection(Loop& loop, StorePtr store, Selector selector, TapOptions options)
    : loop_{loop},
      store_{std::move(store)},
      selector_{std::move(selector)},
      options_{std::move(options)},
      tap_{store_->tap({options_.limits, [this](const DeliveryPtr& delivery) { on_delivery(delivery); },
                        options_.on_deleted})} {}

void Selection::set_limits(const TapLimits& limits) {
  options_.limits = limits;
  update();
}

void Selection::update() {
  TapLimits limits = options_.limits;
  limits.window =
      resting_ ? 0
               : static_cast<std::uint32_t>(std::min<std::size_t>(limits.window + held_.size(), UINT32_MAX));
  if (limits.count) *limits.count += skipped_;
  tap_->set_limits(limits);
}

void Selection::on_delivery(const DeliveryPtr& delivery) {
  if (satisfies(*delivery, selector_)) return options_.on_delivery(delivery);
  ++skipped_;
  idle_checks_ = 0;
  if (selector_.discards) {
    delivery->ack(unobserved);
  } else if (!resting_) {
    held_.push_back(delivery);
    held_bytes_ += delivery->size();
    if (held_.size() >= held_messages_max || held_bytes_ >= held_bytes_max) {
      selector_.on_incomplete_search();
      return rest();
    }
    if (held_.size() == 1) check_later();
  }
  update();
}

// The consumer may lack credit for the messages that still wait, so the search also ends when it stands
// still.
void Selection::check_later() {
  timer_ = loop_.after(std::chrono::milliseconds{50}, [this] {
    store_->count([weak = weak_from_this()](const Outcome<std::uint64_t>& waiting) {
      const auto self = weak.lock();
      if (!self || self->held_.empty()) return;
      waiting&&* waiting > 0 && ++self->idle_checks_ < idle_checks_max ? self->check_later() : self->rest();
    });
  });
}

// The length varies, so that two selective consumers do not keep holding each other's messages.
void Selection::rest() {
  const auto length = std::chrono::milliseconds{100 + random_id() % 200 + held_.size() / 4};
  resting_ = true;
  update();
  held_.clear();
  held_bytes_ = 0;
  timer_ = loop_.after(length, [this] {
    resting_ = false;
    update();
  });
}

}  // namespace boato::gateway::amqp::v1
