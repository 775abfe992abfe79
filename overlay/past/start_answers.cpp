// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/start_answers.hpp"

#include <algorithm>
#include <utility>

namespace boato {

std::uint64_t StartAnswers::Answer::events() const {
  std::uint64_t sum = 0;
  for (const auto& [key, span] : spans) sum += span.upto.raw();
  return sum;
}

void StartAnswers::add(const PeerId& replica, std::span<const StreamSpan> spans, bool is_last_part) {
  auto answer = std::ranges::find(answers_, replica, &Answer::replica);
  if (answer == answers_.end()) answer = answers_.insert(answer, {replica, {}});
  answer->is_complete = answer->is_complete || is_last_part;
  for (const StreamSpan& span : spans) {
    if (answer->spans.size() >= streams_max_) break;
    StreamSpan& known = answer->spans.try_emplace({span.publisher, span.incarnation}, span).first->second;
    known.upto = std::max(known.upto, span.upto);
  }
}

StartAnswers::Merged StartAnswers::merge(PastKind kind, const StreamKey& own, bool takes_earliest) const {
  const Answer& furthest = *std::ranges::max_element(answers_, {}, [](const Answer& answer) {
    return std::pair{answer.is_complete, answer.events()};
  });
  // The last N events and the last values span all streams, so they are those of one replica.
  const bool is_per_stream = kind != PastKind::events && kind != PastKind::last;
  std::map<StreamKey, StreamSpan> spans = furthest.spans;
  for (const Answer& answer : answers_)
    for (const auto& [key, named] : answer.spans) {
      const auto [at, is_new] = spans.try_emplace(key, named);
      StreamSpan& span = at->second;
      if (is_new && kind == PastKind::last) span.from = Seq{};  // the values do not cover this stream
      if (kind == PastKind::now && key == own)
        span.from = std::min(span.from, named.from);  // the application may have published meanwhile
      else if (takes_earliest && named.from < named.upto)
        span.from = std::min(span.from, named.from);
      else if (is_per_stream && span.from == span.upto)
        span.from = std::max(span.from, named.from);
      span.upto = std::max(span.upto, named.upto);
    }
  Merged merged{furthest.replica, {}};
  merged.spans.reserve(spans.size());
  for (const auto& [key, span] : spans) merged.spans.push_back(span);
  return merged;
}

}  // namespace boato
