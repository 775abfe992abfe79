// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/cursor_survey.hpp"

#include "overlay/access/access_table.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/past/cursor_keeper.hpp"
#include "overlay/past/spans.hpp"
#include "overlay/queue/codec.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t cursor_page_bytes = std::size_t{256} << 10;
constexpr Duration cursors_asked_again_after = std::chrono::seconds{2};

// Positions only grow, so the highest of a quorum includes every saved one.
void merge_positions(std::vector<StreamSpan>& into, const std::vector<StreamSpan>& spans) {
  const auto stream_of = [](const StreamSpan& span) { return StreamKey{span.publisher, span.incarnation}; };
  for (const StreamSpan& span : spans) {
    const auto at = std::ranges::lower_bound(into, stream_of(span), {}, stream_of);
    if (at == into.end() || stream_of(*at) != stream_of(span))
      into.insert(at, span);
    else
      at->upto = std::max(at->upto, span.upto);
  }
}

}  // namespace

std::optional<CursorSurvey::Positions> CursorSurvey::poll(Time now, TopicTag topic, std::uint64_t survey) {
  const TopicRecord* record = core_.directory().find(topic);
  if (!record) return std::nullopt;
  Survey& state = surveys_[topic];
  if (state.number != survey) state = {survey};
  std::size_t answers = 0;
  for (const PeerId& id : record->replicas.voters()) {
    Replica& replica = state.replicas[id];
    answers += replica.done ? 1 : 0;
    if (replica.done || now < replica.ask_at) continue;
    queue::Buffer body;
    queue::Writer out{body};
    out.numbers(false, survey);
    out.text(replica.after);
    if (core_.send_direct(now, id, topic, wire::Service::cursors, body))
      replica.ask_at = now + cursors_asked_again_after;
  }
  if (2 * answers <= record->replicas.size()) return std::nullopt;
  return std::move(surveys_.extract(topic).mapped().positions);
}

void CursorSurvey::answer(Time now, const DirectMessage& question, std::uint64_t survey,
                          std::string_view after) {
  const TopicRecord* record = core_.directory().find(question.topic);
  const CursorKeeper* keeper = core_.cursors(question.topic);
  if (!record || !keeper || !core_.access().allows(now, question.from, Right::subscribe, record->name))
    return;
  queue::Buffer body;
  queue::Writer out{body};
  out.numbers(true, survey);
  out.text(after);
  const std::size_t head_bytes = body.size();
  keeper->each_position([&](const std::string& name, std::span<const StreamSpan> taken) {
    if (name <= after || body.size() - head_bytes >= cursor_page_bytes) return;
    out.text(name);
    out.text(position_text(taken));
  });
  core_.send_direct(now, question.from, question.topic, wire::Service::cursors, body);
}

bool CursorSurvey::on_message(Time now, const DirectMessage& message) {
  queue::Reader in{message.body.bytes()};
  const bool is_answer = in.flag();
  const std::uint64_t number = in.number();
  const std::string_view after = in.text();
  if (!is_answer) {
    if (in.done()) answer(now, message, number, after);
    return in.done();
  }
  const auto survey = surveys_.find(message.topic);
  if (survey == surveys_.end() || survey->second.number != number) return true;
  const auto replica = survey->second.replicas.find(message.from);
  if (replica == survey->second.replicas.end() || replica->second.after != after) return true;
  Replica next{std::string{after}, now, in.done()};
  for (std::vector<StreamSpan> spans; in.left() > 0;) {
    next.after = in.text();
    if (!read_position(in.text(), spans)) return false;
    merge_positions(survey->second.positions[next.after], spans);
  }
  if (in.done()) replica->second = std::move(next);
  return in.done();
}

}  // namespace boato
