// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/topics/number_poller.hpp"

#include "overlay/core/base/topic_state.hpp"
#include "overlay/order/merged_runs.hpp"
#include "overlay/sequencer/order_voter.hpp"
#include "overlay/stream/have_codec.hpp"

#include <array>

namespace boato {
namespace {

// A burst must not evict the announcements from the voter's cache before the next poll.
constexpr std::uint64_t poll_lag_max = 256;
constexpr Duration poll_answer_within = std::chrono::milliseconds{500},
                   poll_end_retry = std::chrono::seconds{2};

// Receipts, history readers and leaves need each announcement.
bool may_poll(const TopicState& topic) {
  return topic.role.joined() && topic.uses.delivers() && topic.multicast.is_filtered() &&
         topic.channel().multicast.started() && !topic.uses.publishes() && !topic.takes_all() &&
         topic.readers.empty();
}

bool holds_events_back(TopicState& topic) {
  const TotalOrder* total = topic.delivery.total();
  const UniformGate* gate = topic.delivery.gate();
  return (total && total->is_pressed()) || (gate && gate->next_deadline() != never);
}

}  // namespace

const LinkInfo* NumberPoller::pick_voter(const TopicState& topic) {
  const LinkInfo* picked = nullptr;
  std::uint64_t linked = 0;
  for (const PeerId& voter : topic.replication->set.voters())
    if (const LinkInfo* link = peer_.links.find(voter);
        link && (link->flags & wire::flag_serves_leaves) != 0 && peer_.rng.below(++linked) == 0)
      picked = link;
  return picked;
}

void NumberPoller::ask(const TopicState& topic, LinkId voter, std::uint64_t generation,
                       std::uint64_t number) {
  std::array<std::byte, 4096> buffer;
  HaveWriter frontiers{buffer};
  topic.channel().streams.each([&](StreamIndex, const Stream& stream) {
    static_cast<void>(frontiers.add(stream.tag(), stream.frontier(), {}));
  });
  peer_.fx.send(voter, Flow::control, wire::NumbersAsk{topic.tag, generation, number, frontiers.written()});
}

// A history reader starts relative to the newest number, so it waits for one last answer.
void NumberPoller::stop(Time now, TopicState& topic) {
  NumberPoll& poll = topic.ordering->poll;
  const LinkInfo* voter = topic.role.joined() && !topic.replica() ? pick_voter(topic) : nullptr;
  poll = {};
  if (voter) {
    poll.mode = NumberPoll::Mode::ending;
    poll.due = now + peer_.rng.jitter(poll_end_retry + 2 * voter->rtt);
    ask(topic, voter->id, 0, 0);
  }
  rosters_.announce_role(now, topic);
}

void NumberPoller::on_deadline(Time now, TopicState& topic) {
  NumberPoll& poll = topic.ordering->poll;
  if (poll.mode == NumberPoll::Mode::off) {
    const LinkInfo* picked = may_poll(topic) ? pick_voter(topic) : nullptr;
    poll = {};
    if (!picked) return;
    poll.mode = NumberPoll::Mode::on;
    poll.voter = picked->id;
    poll.seen = {topic.channel().multicast.mark_generation(), topic.channel().multicast.mark()};
    poll.progress_at = now;
    rosters_.announce_role(now, topic);
  }
  const LinkInfo* voter = peer_.links.find(poll.voter);
  if (!voter || !may_poll(topic) || now >= poll.answer_by) return stop(now, topic);
  const bool is_urgent = holds_events_back(topic) || now >= poll.progress_at + NumberPoll::interval;
  if (poll.answer_by == never) {
    ask(topic, poll.voter, poll.seen.generation, poll.seen.number + (is_urgent ? 1 : poll_lag_max));
    if (is_urgent) poll.answer_by = now + poll_answer_within + 3 * voter->rtt;
  }
  poll.due = poll.answer_by != never ? poll.answer_by : poll.progress_at + NumberPoll::interval;
}

void NumberPoller::on(Time now, const LinkInfo& from, const wire::Numbers& answer, const EventRef& body) {
  const auto runs = read_merged_runs(body.bytes());
  if (!runs || !well_formed_have(answer.covered)) return peer_.reject_malformed(from);
  TopicState* topic = topics_.edit(answer.topic);
  if (!topic || !topic->ordering || !topic->replication->set.has(from.peer)) return;
  NumberPoll& poll = topic->ordering->poll;
  if (poll.mode == NumberPoll::Mode::off || topic->replica() || !topic->role.joined()) return;

  HaveReader reader{answer.covered};
  for (HaveEntry entry; reader.next(entry);)
    if (!entry.runs.empty()) topic->channel().multicast.pass_announcements(now, entry);
  delivery_.on_polled_runs(now, *topic, *runs);
  if (poll.mode == NumberPoll::Mode::ending) {
    poll = {};
  } else if (const StartMark newest{answer.generation, answer.number}; newest > poll.seen) {
    poll.seen = newest;
    poll.progress_at = poll.due = now;
    poll.answer_by = never;
  }
}

}  // namespace boato
