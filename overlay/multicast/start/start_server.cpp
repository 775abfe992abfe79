// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/start/start_server.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/wire/causes.hpp"

#include <array>
#include <utility>

namespace boato {
namespace {

constexpr std::size_t start_snapshots_max = 16;  // Each takes 16 bytes per stream of the topic.
constexpr Duration start_snapshot_lifetime = std::chrono::seconds{5};
// For so long, a creator tells history readers to take every stream that it does not know from its first
// event. That skips nothing. If the topic is older after all, the readers get gaps for the expired events.
constexpr Duration new_topic_for = std::chrono::seconds{2};
// So far back, batches are searched for missing causes even if nothing is known to wait.
constexpr Duration causes_searched_least = std::chrono::seconds{5};
// This bounds the work that a publisher can cause with an endless chain of causes.
constexpr int causal_cut_passes_max = 8;

// The range as a list of runs, which is empty if the range is.
std::span<const SeqRange> as_runs(const SeqRange& range) {
  return {&range, range.first <= range.last ? 1U : 0U};
}

}  // namespace

void StartServer::on(Time now, const LinkInfo& from, const wire::StartAsk& ask, Effects& fx) const {
  // In a topic with replicas, only they know where the history begins.
  if (ask.early && context_.replicas && !context_.kept) return;
  // A member that polls for sequence numbers does not know the newest one.
  if (const MemberRecord* own = context_.to_all ? context_.roster.find(context_.self.id) : nullptr;
      own && !context_.receives(*own))
    return fx.send(from.id, Flow::control, wire::HaveNot{context_.tag, {}});
  // A member that has not started knows few streams. If its answer counted as complete, the requester would
  // wait for all other streams from their first events.
  const bool is_new_topic = ask.early && created_at_ != never && now - created_at_ < new_topic_for;
  if (participation_.started() || is_new_topic || BOATO_MUTANT(mutant::newcomer_serves_start_positions))
    send_all_streams(now, from, ask.early, fx);
  else
    send_own_stream(now, from, ask.early, fx);
}

void StartServer::on_joiner(Time now, const PeerId& peer) {
  std::erase_if(snapshots_, [&](const Snapshot& s) { return s.joiner == peer || s.expires <= now; });
  if (participation_.starting()) return;  // This member knows too few streams yet.
  if (snapshots_.size() >= start_snapshots_max) snapshots_.erase(snapshots_.begin());
  snapshots_.push_back({peer, now + start_snapshot_lifetime, current_positions(now)});
}

void StartServer::on_member_changed(Time now, const PeerId& peer) {
  if (participation_.receiving() || peer == context_.self.id) return;
  const MemberRecord* member = context_.roster.find(peer);
  if (member && context_.receives(*member) && !find_snapshot(now, peer)) on_joiner(now, peer);
}

void StartServer::send_all_streams(Time now, const LinkInfo& to, bool history, Effects& fx) const {
  const StartMark sent_mark = history ? StartMark{} : mark_;
  std::array<std::byte, 16 * 1024> buffer;
  HaveWriter page{buffer};
  const auto send_page = [&](bool more) {
    fx.send(to.id, Flow::control,
            wire::StartTell{context_.tag, more, page.written(), sent_mark.number, sent_mark.generation});
    page = HaveWriter{buffer};
  };
  const auto add = [&](StreamTag stream, Seq position, std::span<const SeqRange> available = {}) {
    if (page.add(stream, position, available)) return;
    send_page(true);
    static_cast<void>(page.add(stream, position, available));
  };
  // A request for history also learns which events are available, so that it can pull them.
  const auto add_history = [&](StreamTag stream, SeqRange available) {
    add(stream, seq_before(available.first), as_runs(available));
  };

  const bool from_store = history && context_.kept != nullptr;
  if (from_store) {
    for (const KeptStream& kept : context_.kept->all())
      add_history(kept.tag, {next(kept.floor), kept.stored.frontier()});
  } else if (history) {
    // A parent feeds a new leaf only above its highest event, and the leaf hears from no other member.
    context_.streams.each([&](StreamIndex index, const Stream& stream) {
      add_history(stream.tag(), {first_cached(context_, index, stream.frontier()),
                                 to.leads_to_leaf() ? stream.highest() : stream.frontier()});
    });
  } else if (const Snapshot* snapshot = find_snapshot(now, to.peer)) {
    for (const Position& position : snapshot->positions) add(position.stream, position.upto);
  } else {
    for (const Position& position : current_positions(now)) add(position.stream, position.upto);
  }
  // The store's list includes the retired streams. A peer of release 0.1.0 does not understand RETIRED, and
  // gets the tombstones as start positions.
  const auto retired = from_store ? std::span<const Tombstone>{} : context_.streams.retired().all();
  if (!send_retired(to, context_.tag, retired, fx))
    for (const Tombstone& tombstone : retired) add(tombstone.tag, tombstone.frontier);
  send_page(false);
}

void StartServer::send_own_stream(Time now, const LinkInfo& to, bool history, Effects& fx) const {
  const auto own = context_.streams.find(context_.own_tag);
  if (const Seq last = own ? context_.streams[*own].frontier() : Seq{}; last > Seq{}) {
    Seq position = last;
    if (history) {
      position = seq_before(first_cached(context_, *own, last));
    } else if (const Snapshot* snapshot = find_snapshot(now, to.peer)) {
      const auto then = std::ranges::find(snapshot->positions, context_.own_tag, &Position::stream);
      position = then == snapshot->positions.end() ? Seq{} : then->upto;
    }
    // The requester may get the causes of the events since this member began to receive, so it skips none of
    // them.
    if (context_.causal && participation_.receiving())
      context_.cache.each_since(participation_.receiving_since(), context_.slot,
                                [&](const CachedBatch& batch) {
                                  if (batch.stream == *own)
                                    position = std::min(position, seq_before(batch.first));
                                });
    const SeqRange available{next(position), last};
    const SingleHaveEntry entry{context_.own_tag, position,
                                history ? as_runs(available) : std::span<const SeqRange>{}};
    fx.send(to.id, Flow::control, wire::StartTell{context_.tag, true, entry.bytes(), 0});
  }
  fx.send(to.id, Flow::control, wire::HaveNot{context_.tag, {}});
}

const StartServer::Snapshot* StartServer::find_snapshot(Time now, const PeerId& joiner) const {
  const auto found = std::ranges::find(snapshots_, joiner, &Snapshot::joiner);
  return found != snapshots_.end() && now < found->expires ? &*found : nullptr;
}

// Every number up to the highest known one was published before the joiner came, even if it is missing here.
std::vector<StartServer::Position> StartServer::current_positions(Time now) const {
  std::vector<Seq> by_index(context_.streams.slots());
  Time since = now - causes_searched_least;
  context_.streams.each([&](StreamIndex index, const Stream& stream) {
    if (streams_beyond_mark_.contains(stream.tag())) return;
    by_index[index.raw()] = stream.highest();
    if (!context_.causal || !context_.reliable || stream.complete()) return;
    // In a causal topic the joiner starts below a hole, because the causes of its events are unknown.
    const CachedBatch* above_hole =
        context_.cache.find(context_.slot, index, stream.above().ranges().front().first);
    if (!above_hole && !stream.sparse()) return;  // The hole is older than the retention.
    by_index[index.raw()] = stream.frontier();
    if (above_hole) since = std::min(since, above_hole->at);
  });
  if (context_.causal && !BOATO_MUTANT(mutant::start_ignores_causes)) {
    // The delivery queue also knows the causes of filtered events, and of those that have left the cache.
    context_.streams.each([&](StreamIndex index, const Stream&) {
      if (first_waiting_)
        by_index[index.raw()] = std::min(by_index[index.raw()], seq_before(first_waiting_(index)));
    });
    lower_to_causal_cut(since, by_index);
  }

  std::vector<Position> positions;
  context_.streams.each([&](StreamIndex index, const Stream& stream) {
    positions.push_back({stream.tag(), by_index[index.raw()]});
  });
  return positions;
}

// A joiner that is delivered a cause must also be delivered its effects. If a batch arrived here before one
// of its causes, the position of its stream therefore moves below that batch.
void StartServer::lower_to_causal_cut(Time since, std::vector<Seq>& positions) const {
  const auto has_cause_above_cut = [&](const CachedBatch& batch) {
    wire::CausesReader reader{wire::causes_of(batch.bytes.bytes())};
    for (wire::Cause cause; reader.next(cause);)
      if (const auto of = context_.streams.find(cause.stream);
          of ? positions[of->raw()] < cause.seq : !context_.streams.retired().find(cause.stream))
        return true;
    return false;
  };
  std::vector<const CachedBatch*> recent;
  context_.cache.each_since(since, context_.slot,
                            [&](const CachedBatch& batch) { recent.push_back(&batch); });
  // Effects usually arrive after their causes, so few passes suffice if each begins with the oldest batch.
  std::ranges::reverse(recent);
  bool changed = true;
  for (int pass = 0; pass < causal_cut_passes_max && std::exchange(changed, false); ++pass) {
    for (const CachedBatch* batch : recent) {
      Seq& position = positions[batch->stream.raw()];
      if (batch->first > position || !has_cause_above_cut(*batch)) continue;
      position = seq_before(batch->first);
      changed = true;
    }
  }
}

}  // namespace boato
