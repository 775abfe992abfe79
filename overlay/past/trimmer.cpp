// SPDX-License-Identifier: Apache-2.0
#include "overlay/past/trimmer.hpp"

#include <algorithm>

namespace boato {
namespace {

// A scan is repeated while the replica's copy of the channel is incomplete.
constexpr Duration pass_retry = std::chrono::milliseconds{250};
constexpr unsigned passes_max = 240;

void raise_to(std::map<StreamTag, Seq>& floors, StreamTag stream, Seq upto) {
  floors[stream] = std::max(floors[stream], upto);
}

}  // namespace

void Trimmer::raise(Time now, LogFloor floor) {
  if (floor.generation < floor_.generation) return;
  if (floor.generation == floor_.generation) {
    floor.checkpoint = std::max(floor.checkpoint, floor_.checkpoint);
    floor.keep_from = std::max(floor.keep_from, floor_.keep_from);
  } else {
    pass_.reset();
    released_.clear();
  }
  if (floor == floor_) return;
  floor_ = floor;
  changed_ = true;
  passes_left_ = passes_max;
  due_ = now;
}

void Trimmer::begin_pass(const Replica& replica, bool thorough) {
  pass_ = Pass{floor_};
  pass_->thorough = thorough;
  pass_->complete = replica.caught_up;
  for (const KeptStream& s : replica.channel.all()) {
    if (!replica.was_voter(s.key.publisher)) continue;
    if (s.stored.frontier() < s.stored.highest()) pass_->complete = false;
    if (s.floor < s.stored.frontier())
      pass_->unread.push_back({s.key.publisher, s.key.incarnation, s.floor, s.stored.frontier()});
  }
}

// True if the batch announces only released numbers.
bool Trimmer::scan(const Announcement& batch) {
  Pass& pass = *pass_;
  const std::uint64_t floor = pass.floor.keep_from;
  bool released = true;
  for (const NumberedRun& run : batch.runs) {
    if (run.generation > pass.floor.generation) return false;
    const bool current = run.generation == pass.floor.generation;
    pass.has_earlier = pass.has_earlier || !current;
    pass.reached = pass.reached || (current && run.end() > floor);
    released = released && run.end() <= floor && (current || pass.thorough);
    const std::uint64_t count = std::min(run.end(), floor) - std::min(run.number, floor);
    if (count > 0 || (run.refused() && run.number <= floor))
      raise_to(current ? released_ : pass.earlier, run.stream,
               Seq{run.first.raw() + std::max<std::uint64_t>(count, 1) - 1});
    if (count == run.count) continue;
    const Seq first{run.first.raw() + count};
    Seq& retained = pass.retained.try_emplace(run.stream, first).first->second;
    retained = std::min(retained, first);
  }
  return released;
}

void Trimmer::on_read(Time now, const StreamSpan& span, const ReadAnswer& answer) {
  if (!pass_ || !pass_->reading || pass_->unread.back() != span) return;
  Pass& pass = *pass_;
  pass.reading = false;
  due_ = now;
  StreamSpan& rest = pass.unread.back();
  Seq floor;
  for (const EventRef& bytes : answer.batches) {
    const auto batch = parse_announcement(bytes.bytes());
    if (!batch || (pass.blocked && !pass.thorough)) break;
    pass.blocked = !scan(*batch) || pass.blocked;
    rest.from = batch->events.last;
    if (!pass.blocked) floor = rest.from;
  }
  if (floor > Seq{}) channel_floors_.push_back({{span.publisher, span.incarnation}, floor});
  const bool failed = rest.from == span.from;
  pass.complete = pass.complete && !failed;
  if (!failed && rest.from < rest.upto && (!pass.blocked || pass.thorough)) return;
  pass.unread.pop_back();
  pass.blocked = false;
}

void Trimmer::end_pass(Time now, const Replica& replica) {
  const Pass pass = *std::exchange(pass_, std::nullopt);
  const bool done = pass.complete && pass.reached;
  if (pass.has_earlier && !pass.thorough && pass.complete) {
    begin_pass(replica, true);
    due_ = now;
    return;
  }
  if (pass.thorough && done)
    for (const auto& [stream, last] : pass.earlier) {
      const KeptStream* kept = replica.events.find(stream);
      if (!kept) continue;
      Seq upto = std::min(last, replica.committed(kept->key));
      if (const auto retained = pass.retained.find(stream); retained != pass.retained.end())
        upto = std::min(upto, Seq{retained->second.raw() - 1});
      raise_to(released_, stream, upto);
    }
  if (pass.floor.keep_from != floor_.keep_from)
    due_ = now;
  else if (done)
    passes_left_ = 0;
  else
    due_ = now + pass_retry;
}

Trimmer::Step Trimmer::advance(Time now, const Replica& replica) {
  due_ = never;
  if (!pass_ && passes_left_ > 0) {
    --passes_left_;
    begin_pass(replica, false);
  }
  Step step;
  if (pass_ && pass_->unread.empty())
    end_pass(now, replica);
  else if (pass_ && !std::exchange(pass_->reading, true))
    step.read = pass_->unread.back();
  step.channel = std::exchange(channel_floors_, {});
  // A floor above the stored events could split a batch that is still to come.
  std::erase_if(released_, [&](const auto& entry) {
    const KeptStream* kept = replica.events.find(entry.first);
    if (!replica.events.knows(entry.first)) {
      due_ = std::min(due_, now + pass_retry);
      return false;
    }
    if (!kept) return true;
    const Seq upto = std::min(entry.second, kept->stored.frontier());
    if (upto > kept->floor) step.events.emplace_back(kept->key, upto);
    return upto == entry.second;
  });
  return step;
}

}  // namespace boato
