// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/live/fences.hpp"

#include "node/gateway/mqtt/events/events.hpp"

namespace boato::gateway::mqtt {

bool Fence::excludes(const EventId& event) const {
  const auto at = last.find(event.publisher);
  return at != last.end() && at->second.incarnation == event.incarnation && event.seq <= at->second.seq;
}

Fences::Fences(Context& context, Presence& presence) : context_{context}, presence_{presence} {
  presence_.on_note([this](const Event& note) { on_note(note); });
}

void Fences::renew(Loop::Task done) {
  next_.push_back(std::move(done));
  if (asked_.empty()) ask();
}

void Fences::ask() {
  asked_ = std::exchange(next_, {});
  for (const Member& gateway : presence_.gateways())
    if (gateway.id != context_.peer.id() && !silent_.contains(gateway.id)) awaited_.insert(gateway.id);
  question_ = to_text(context_.peer.id()) + std::to_string(++questions_);
  presence_.send_note({{"ask", std::string_view{question_}}});
  timeout_ = context_.loop.after(std::chrono::milliseconds{500}, [this] {
    silent_.merge(std::exchange(awaited_, {}));
    finish_if_answered();
  });
  finish_if_answered();
}

void Fences::on_note(const Event& note) {
  if (const Value* question = note.find("ask"))
    return presence_.send_note({{"answer", *question},
                                {"incarnation", static_cast<std::int64_t>(own_.incarnation)},
                                {"seq", static_cast<std::int64_t>(own_.seq)}});
  const auto* answer = std::get_if<std::string_view>(note.find("answer"));
  if (answer == nullptr) return;
  const PeerId gateway = note.id().publisher;
  auto fence = std::make_shared<Fence>(*newest_);
  fence->last[gateway] = {gateway, count_in(note, "incarnation"), count_in(note, "seq")};
  newest_ = std::move(fence);
  silent_.erase(gateway);
  if (*answer == question_ && awaited_.erase(gateway) > 0) finish_if_answered();
}

void Fences::finish_if_answered() {
  if (!awaited_.empty()) return;
  timeout_.reset();
  for (const Loop::Task& done : std::exchange(asked_, {})) done();
  if (asked_.empty() && !next_.empty()) ask();
}

}  // namespace boato::gateway::mqtt
