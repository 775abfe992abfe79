// SPDX-License-Identifier: Apache-2.0
#include "overlay/request/pacer.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/roster/roster.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <array>
#include <chrono>

namespace boato {
namespace {

constexpr std::size_t bytes_per_mark = std::size_t{1} << 20;
constexpr std::size_t open_marks_max = 4;
// A small batch counts as so many bytes, because a backlog also has a limit on its batches.
constexpr std::size_t paced_batch_bytes_least = 2048;
constexpr Duration mark_repeat_every = std::chrono::milliseconds{500};
// Events that do not arrive are a matter of repair. They must not stop the publisher.
constexpr Duration marked_events_within = std::chrono::seconds{2};
// A message is a byte that is 1 in a confirmation, and the number of the mark.
constexpr std::size_t pacing_message_bytes = 9;

}  // namespace

void Pacer::on_published(Time now, TopicTag topic, Seq last, std::size_t bytes) {
  Window& window = windows_[topic];
  window.unmarked_bytes += std::max(bytes, paced_batch_bytes_least);
  if (window.unmarked_bytes < bytes_per_mark) return;
  window.unmarked_bytes = 0;
  if (window.marks.empty()) window.repeat_at = now + mark_repeat_every;
  window.marks.push_back(last);
  for (const PeerId& receiver : awaited(topic, window, last)) send(now, receiver, topic, false, last);
}

bool Pacer::has_room(TopicTag topic) const {
  const auto window = windows_.find(topic);
  return window == windows_.end() || window->second.marks.size() < open_marks_max;
}

// A member of release 0.2.0 or earlier does not answer.
std::vector<PeerId> Pacer::awaited(TopicTag topic, const Window& window, Seq mark) const {
  std::vector<PeerId> receivers;
  const Roster* roster = core_.roster(topic);
  if (!roster) return receivers;
  for (const RingMember& receiver : roster->receivers()) {
    const MemberRecord& member = *receiver.record;
    const auto confirmed = window.confirmed.find(member.id);
    if ((member.flags & wire::flag_register) != 0 && member.subscribes() &&
        (confirmed == window.confirmed.end() || confirmed->second < mark))
      receivers.push_back(member.id);
  }
  return receivers;
}

void Pacer::send(Time now, const PeerId& to, TopicTag topic, bool confirms, Seq mark) {
  std::array<std::byte, pacing_message_bytes> body{confirms ? std::byte{1} : std::byte{0}};
  put_be(body.data() + 1, mark.raw());
  core_.send_direct(now, to, topic, wire::Service::pacing, body);
}

bool Pacer::on_message(Time now, const DirectMessage& message) {
  const Bytes body = message.body.bytes();
  if (body.size() != pacing_message_bytes) return false;
  const Seq mark{get_be<std::uint64_t>(body.data() + 1)};
  const Roster* roster = core_.roster(message.topic);
  if (!roster || !roster->find(message.from)) return true;  // the mark is repeated
  if (body[0] == std::byte{0}) {
    Questions& questions =
        questions_.try_emplace({message.topic, {message.from, message.incarnation}}, Questions{{}, {}, now})
            .first->second;
    if (questions.marks.size() < 2 * open_marks_max) questions.marks.insert(mark);
  } else if (const auto window = windows_.find(message.topic); window != windows_.end()) {
    Seq& confirmed = window->second.confirmed[message.from];
    confirmed = std::max(confirmed, mark);
  }
  return true;
}

void Pacer::advance(Time now, TopicTag topic, Window& window) {
  while (!window.marks.empty() && awaited(topic, window, window.marks.front()).empty())
    window.marks.pop_front();
  if (window.marks.empty()) return window.confirmed.clear();
  if (now < window.repeat_at) return;
  window.repeat_at = now + mark_repeat_every;
  const Seq mark = window.marks.back();
  for (const PeerId& receiver : awaited(topic, window, mark)) send(now, receiver, topic, false, mark);
}

// A member with a filter does not know when the events up to a mark are complete.
void Pacer::answer(Time now, TopicTag topic, const StreamKey& publisher, Questions& questions) {
  const Roster* roster = core_.roster(topic);
  const MemberRecord* self = roster ? roster->find(core_.self().id) : nullptr;
  if (!self) return questions.marks.clear();
  const Seq received = core_.received_upto(topic, publisher);
  if (std::exchange(questions.received, received) != received) questions.progress_at = now;
  if (lags_(topic)) return;
  const bool confirms_all =
      self->interest != Interest::everything || now - questions.progress_at >= marked_events_within;
  const auto end = confirms_all ? questions.marks.end() : questions.marks.upper_bound(received);
  if (end == questions.marks.begin()) return;
  send(now, publisher.publisher, topic, true, *std::prev(end));
  questions.marks.erase(questions.marks.begin(), end);
}

bool Pacer::step(Time now) {
  bool busy = !questions_.empty();
  for (auto& [key, questions] : questions_) answer(now, key.first, key.second, questions);
  std::erase_if(questions_, [](const auto& entry) { return entry.second.marks.empty(); });
  std::erase_if(windows_, [&](const auto& entry) { return !core_.roster(entry.first); });
  for (auto& [topic, window] : windows_) {
    busy = busy || !window.marks.empty();
    advance(now, topic, window);
  }
  return busy;
}

}  // namespace boato
