// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/delivery/witness_exchange.hpp"

#include "overlay/core/base/peer_context.hpp"
#include "overlay/core/base/topic_state.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/roster.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {
namespace {

using std::chrono::milliseconds;

// Without an answer in this time, the absence counts as unwitnessed, which causes a gap.
constexpr Duration witness_answers_within = std::chrono::seconds{5};
constexpr std::size_t witnesses_asked_max = 4;

}  // namespace

WitnessExchange::Verdict WitnessExchange::ask(Time now, const TopicState& topic, Question question,
                                              std::span<const PeerId> candidates) {
  Inquiry& inquiry = inquiries_.try_emplace(topic.tag, Inquiry{now + witness_answers_within}).first->second;
  if (inquiry.number == 0 || inquiry.question != question)
    inquiry = {inquiry.ends_at, std::move(question), ++last_number_, false};
  const bool is_confirmed = inquiry.is_confirmed;
  if (is_confirmed || now >= inquiry.ends_at || candidates.empty() ||
      inquiry.question.ended.size() > wire::witnessed_streams_max) {
    cancel(topic.tag);
    return is_confirmed ? Verdict::witnessed : Verdict::unwitnessed;
  }
  send_queries(now, topic, inquiry, candidates);
  return Verdict::pending;
}

// Linked candidates come first. The others are dialled, and asked at the next call.
void WitnessExchange::send_queries(Time now, const TopicState& topic, const Inquiry& inquiry,
                                   std::span<const PeerId> candidates) {
  const auto since = std::chrono::ceil<milliseconds>(now - inquiry.question.since);
  wire::WitnessQuery query{topic.tag, inquiry.number, static_cast<std::uint64_t>(since.count()), {}};
  for (const StreamKey& process : inquiry.question.ended)
    query.ended.push_back(peer_.stream_tag(topic.id, process));
  std::vector<PeerId> chosen{candidates.begin(), candidates.end()};
  std::ranges::stable_partition(chosen, [&](const PeerId& id) { return peer_.links.find(id) != nullptr; });
  chosen.resize(std::min(chosen.size(), witnesses_asked_max));
  for (const PeerId& id : chosen) {
    if (const LinkInfo* link = peer_.links.find(id))
      peer_.fx.send(link->id, Flow::control, query);
    else
      peer_.fx.dial(dial_member(*topic.members().find(id)));
  }
}

void WitnessExchange::on(const wire::WitnessAnswer& answer) {
  if (const auto at = inquiries_.find(answer.topic);
      at != inquiries_.end() && at->second.number == answer.number)
    at->second.is_confirmed = true;
}

void WitnessExchange::answer(Time now, LinkId to, const TopicState& topic, const wire::WitnessQuery& query,
                             std::span<const StreamKey> met) {
  if (const auto gap = last_gaps_.find(topic.tag);
      gap != last_gaps_.end() &&
      std::cmp_less_equal(std::chrono::floor<milliseconds>(now - gap->second).count(), query.since_ms))
    return;
  std::vector<StreamTag> streams;
  streams.reserve(met.size());
  for (const StreamKey& process : met) streams.push_back(peer_.stream_tag(topic.id, process));
  std::ranges::sort(streams);
  if (std::ranges::all_of(query.ended,
                          [&](StreamTag stream) { return std::ranges::binary_search(streams, stream); }))
    peer_.fx.send(to, Flow::control, wire::WitnessAnswer{topic.tag, query.number});
}

}  // namespace boato
