// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/ended/stream_loader.hpp"

#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/sequencer/order_voter.hpp"

namespace boato {

namespace {

constexpr std::size_t loaded_at_once = 2048;
constexpr Duration load_retry = std::chrono::seconds{1};

}  // namespace

void StreamLoader::load() {
  if (state_.read_from > context_.now) return;
  state_.read_from = never;
  EndedQuery query{EndedQuery::Purpose::load, list_position_max};
  for (const StreamTag tag : context_.kept().requested()) {
    if (query.tags.size() == loaded_at_once) break;
    query.tags.push_back(tag);
  }
  context_.read(std::move(query));
}

void StreamLoader::on_loaded(const EndedQuery& query, const ReadAnswer& answer) {
  state_.read_from = answer.failed ? context_.now + load_retry : context_.now;
  if (answer.failed) return;
  if (state_.loaded > 2 * loaded_at_once) unload();
  state_.loaded += answer.ended.entries.size();
  context_.holder().on_loaded(query.tags, answer.ended);
  context_.holder().tell(context_.peer.fx);
  if (std::exchange(state_.prunes_voter, false) && forget_in_voter(false)) prune_voter();
}

void StreamLoader::unload() {
  state_.loaded = 0;
  context_.holder().unload([&](const KeptStream& kept) {
    return !context_.replication.catch_up->wants(kept.tag) &&
           !publisher_is_present(context_.topic.members(), context_.peer.links, kept.key);
  });
}

void StreamLoader::prune_voter() {
  static_cast<void>(forget_in_voter(true));
  state_.prunes_voter = !context_.kept().requested().empty();
}

// A snapshot of this log omits what it forgets, so every current replica must have the entry already.
bool StreamLoader::forget_in_voter(bool may_load) {
  OrderVoter* voter = context_.topic.voter();
  if (!voter || !voter->log().crowded()) return false;
  const KeptStreams& kept = context_.kept();
  std::set<PeerId> active;
  for (const KeptStream& stream : kept.all())
    if (!stream.is_listed() && voter->log().limits_starts()) active.insert(stream.key.publisher);
  const std::size_t before = voter->log().streams();
  voter->retire_streams([&](const StreamKey& key) {
    if (active.contains(key.publisher)) return false;
    const StreamTag tag = context_.peer.stream_tag(context_.topic.id, key);
    const KeptStream* stream = kept.find(tag);
    return stream && stream->listed >= voter->log().numbered(key) &&
           stream->listed_at + context_.peer.config.streams.ended_at_once <= kept.list.end;
  });
  if (may_load && voter->log().crowded())
    for (const auto& [key, last] : voter->log().state(voter->log().base()).streams)
      if (!active.contains(key.publisher))
        static_cast<void>(kept.knows(context_.peer.stream_tag(context_.topic.id, key), key.incarnation));
  return voter->log().streams() < before;
}

void StreamLoader::sweep() {
  if (entries_between(0, context_.kept().list.end) > context_.peer.config.streams.tombstones_kept)
    context_.read({EndedQuery::Purpose::sweep, state_.swept});
}

// The newest entries stay, because their publishers may return.
void StreamLoader::on_swept(const ReadAnswer& answer) {
  const KeptStreams& kept = context_.kept();
  const OrderVoter* voter = context_.topic.voter();
  for (const EndedEntry& entry : answer.ended.entries) {
    const bool is_new = entry.position >= kept.list.end || entries_between(entry.position, kept.list.end) <
                                                               context_.peer.config.streams.tombstones_kept;
    state_.swept = is_new ? 0 : entry.position;
    if (is_new) return;
    if (entry.floor == entry.last && entry.held <= entry.last && !kept.find(entry.tag) &&
        !kept.requested().contains(entry.tag) &&
        !(voter && voter->log().numbered(stream_of(entry)) > Seq{})) {
      context_.holder().forget_listed(entry, *context_.replication.journal);
      context_.topic.streams.retired().raise_horizon(entry.incarnation);
    }
  }
}

}  // namespace boato
