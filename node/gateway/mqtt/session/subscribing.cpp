// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/session/subscribing.hpp"

namespace boato::gateway::mqtt {

std::function<void(const Result<void>&)> Subscribing::then(Step step) {
  return [weak = weak_from_this(), step](const Result<void>& outcome) {
    if (const auto self = weak.lock(); self && !self->session_->wire->client().closed())
      (*self.*step)(outcome);
  };
}

Reason Subscribing::check(const Filter& filter) const {
  if (!is_filter(filter.text)) return Reason::bad_filter;
  if (!session_->wire->client().user().may_read(plain_filter(filter.text))) return Reason::not_authorized;
  // Only boato's subscriptions evaluate predicates, and stored messages are not read through them.
  if (where_ && (is_shared(filter.text) || session_->record.expiry > 0)) return Reason::not_offered;
  return Reason::success;
}

void Subscribing::subscribe(const Subscribe& packet) {
  id_ = packet.id;
  for (const auto& [name, value] : packet.properties.user)
    if (name == "boato-where")
      where_ = where_ ? "(" + *where_ + ") AND (" + std::string{value} + ")" : std::string{value};
  for (const auto& [text, options] : packet.filters) {
    filters_.push_back({std::string{text}, options, packet.properties.subscription_id.value_or(0)});
    results_.push_back(check(filters_.back()));
    if (!is_failure(results_.back()) && !is_shared(text) && !where_ &&
        interests_.size() < broker_.filters_max)
      interests_.push_back(broker_.live.want(text));
  }
  broker_.kept.open(then(&Subscribing::on_kept_open));
}

void Subscribing::refuse_all(Reason reason) {
  for (Reason& result : results_)
    if (!is_failure(result)) result = reason;
}

void Subscribing::on_kept_open(const Result<void>& opened) {
  if (!opened && session_->record.expiry > 0) return answer(opened);
  if (!opened)
    for (Filter& filter : filters_) filter.options.qos = 0;
  const auto next = then(&Subscribing::on_selected);
  if (!where_) return broker_.live.when_ready(next);
  broker_.router.select(
      *where_, [weak = weak_from_this(), &fences = broker_.fences, next](const Router::Selected& selected) {
        if (const auto self = weak.lock(); self && selected) self->selection_ = *selected;
        selected ? fences.renew([next] { next({}); }) : next(selected.error());
      });
}

void Subscribing::on_selected(const Result<void>& selected) {
  if (!selected)
    refuse_all(selected.error().code == Errc::too_large ? Reason::quota_exceeded : Reason::not_offered);
  broker_.retained.catch_up([next = then(&Subscribing::add_filters)] { next({}); });
}

void Subscribing::add_filters(const Result<void>& /*unused*/) {
  session_->subscriber->hold();
  for (std::size_t index = 0; index < filters_.size(); ++index) {
    if (is_failure(results_[index])) continue;
    const Filter& filter = filters_[index];
    const bool added = session_->subscriber->subscribe(filter, selection_);
    results_[index] = added ? static_cast<Reason>(filter.options.qos) : Reason::quota_exceeded;
    if (added && (is_shared(filter.text) || session_->record.expiry > 0) &&
        broker_.outlets.may_be_native(plain_filter(filter.text)))
      broker_.warn_once(
          "offline sessions and shared subscriptions get no messages under mqtt.native; use mqtt.topics");
    if (filter.text.starts_with("$SYS")) broker_.status.report_soon();
    changes_record_ = changes_record_ || (added && (is_shared(filter.text) || session_->record.expiry > 0));
  }
  save();
}

void Subscribing::unsubscribe(const Subscribe& packet) {
  id_ = packet.id;
  answer_type_ = Type::unsuback;
  for (const auto& [text, options] : packet.filters) {
    const bool removed = session_->subscriber->unsubscribe(text);
    results_.push_back(removed           ? Reason::success
                       : is_filter(text) ? Reason::no_subscription
                                         : Reason::bad_filter);
    changes_record_ = changes_record_ || (removed && (is_shared(text) || session_->record.expiry > 0));
  }
  save();
}

void Subscribing::save() {
  if (!changes_record_) return answer({});
  registry_.save(session_, then(&Subscribing::on_saved));
}

void Subscribing::on_saved(const Result<void>& saved) {
  if (!saved) return answer(saved);
  session_->subscriber->join_shares(then(&Subscribing::answer));
}

// After a failure the change may still be saved, so neither a grant nor a refusal would be true.
void Subscribing::answer(const Result<void>& joined) {
  if (!joined) return session_->wire->refuse({Reason::busy, "the subscription cannot be saved; try again"});
  session_->wire->answer(answer_type_, id_, results_);
  session_->subscriber->release();
  done_();
}

}  // namespace boato::gateway::mqtt
