// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/sparse_streams.hpp"

#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/base/mutants.hpp"
#include "overlay/multicast/selective/member_routing.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <utility>

namespace boato {

void SparseStreams::make_sparse(StreamIndex stream) {
  if (context_.streams[stream].sparse()) return;
  voucher_.watch(stream);
  if (!context_.kept) puller_.forget(stream);
}

void SparseStreams::skip_filtered(Time now, StreamIndex stream, const Recipient& self, Seq first) {
  // The publisher may have evaluated an older filter or older attributes, and the current ones could match.
  if (self.tag != filter_tag_ && self.tag != attributes_tag(filter_tag_, context_.self.attributes) &&
      !BOATO_MUTANT(mutant::skip_of_outdated_filter_accepted))
    return;
  // A replica must get every event, so it skips none.
  if (self.tag == 0 || self.skip == 0 || context_.kept) return;
  voucher_.pass(now, stream, {Seq{first.raw() - self.skip}, seq_before(first)});
}

bool SparseStreams::is_filtered() const {
  if (context_.roster.filtered() == 0 || context_.kept || !context_.routes_by_content()) return false;
  const MemberRecord* own = context_.roster.find(context_.self.id);
  return own && own->interest == Interest::predicate;
}

// The member may have received nothing of the stream, and knows only its tag then. Replicas and unfiltered
// members can answer for a stream whose publisher is gone.
std::optional<StreamIndex> SparseStreams::expect(Time now, StreamTag tag) {
  auto stream = context_.streams.find(tag);
  if (stream && context_.streams[*stream].sparse()) return context_.kept ? std::nullopt : stream;
  if (!is_filtered() || !participation_.started() || tag == context_.own_tag) return std::nullopt;
  if (!stream || !context_.streams[*stream].named())
    for (const RingMember& member : context_.roster.all())
      if (const StreamKey key{member.record->id, member.record->incarnation};
          stream_tag_in(context_, key) == tag)
        stream = find_or_add(now, key, Seq{});
  // A cause may be forged, and must not fill the stream set.
  if (!stream && context_.reliable &&
      (context_.decided || context_.streams.size() < context_.config.again_batches_max))
    stream = context_.streams.start_at(now, tag, Seq{});
  if (stream) make_sparse(*stream);
  return stream;
}

bool SparseStreams::on_own_entry_changed(Time now) {
  std::uint16_t tag = 0;
  if (const MemberRecord* own = context_.roster.find(context_.self.id);
      own && own->interest != Interest::nothing)
    tag = interest_tag(own->interest == Interest::everything ? interest_everything : own->interest_text());
  if (std::exchange(filter_tag_, tag) == tag) return false;
  voucher_.on_interest(now);
  return true;
}

void SparseStreams::forget(StreamIndex stream) {
  voucher_.forget(stream);
  std::erase_if(moved_, [&](const Voucher::Moved& entry) { return entry.stream == stream; });
}

// NEWS tells how far sparse streams reach. It reveals a lost last event, which leaves no hole.
void SparseStreams::on(Time now, const LinkInfo& from, const wire::News& news) {
  for (const wire::StreamNews& item : news.streams) {
    if (item.publisher == context_.self.id || item.upto == Seq{}) continue;
    // Events that exist before the start are not owed to this member.
    const bool is_orphaned = participation_.started() && reveals_orphans(item);
    const auto stream = find_or_add(now, {item.publisher, item.incarnation}, item.upto);
    if (is_orphaned && !context_.on_disk) orphans_revealed_at_ = now;
    if (!stream) {
      keep_early(item, is_orphaned ? now : Time::min());
      continue;
    }
    mesh_.knows(from.id, *stream, item.upto);
    hear(now, *stream, item.upto, from.id);
  }
}

void SparseStreams::hear(Time now, StreamIndex stream, Seq upto, LinkId from) {
  make_sparse(stream);
  voucher_.hear(now, stream, upto);
  if (!receives_subset(context_, stream) && participation_.started() &&
      upto > context_.streams[stream].highest())
    puller_.wanted(now, stream, upto, from);
}

bool SparseStreams::on_parent(Time now, const HaveEntry& entry, std::uint16_t filter) {
  auto stream = context_.streams.find(entry.tag);
  if (entry.runs.empty() && !is_filtered() && !(stream && context_.streams[*stream].sparse())) return false;
  const Seq upto = entry.runs.empty() ? entry.upto : entry.runs[0].last;
  if (const Tombstone* retired = context_.streams.retired().find(entry.tag);
      retired && retired->frontier >= upto)
    return true;
  if (!stream) stream = context_.streams.start_at(now, entry.tag, Seq{});
  if (!stream) return true;
  if (context_.to_all) {
    Fresh unused;
    context_.streams.account(now, *stream, entry.runs[0], unused);
    puller_.wanted(now, *stream, upto, LinkId{});
    puller_.on_progress(now, *stream);
    return true;
  }
  make_sparse(*stream);
  if (!entry.runs.empty() && filter == filter_tag_) voucher_.pass(now, *stream, entry.runs[0]);
  voucher_.on_parent(now, *stream, upto);
  note_moved(*stream);
  return true;
}

void SparseStreams::keep_early(const wire::StreamNews& item, Time orphaned_at) {
  constexpr std::size_t early_news_max = 64;
  const auto known = std::ranges::find_if(early_news_, [&](const EarlyNews& each) {
    return each.news.publisher == item.publisher && each.news.incarnation == item.incarnation;
  });
  if (known != early_news_.end()) {
    known->news.upto = std::max(known->news.upto, item.upto);
    known->orphaned_at = std::max(known->orphaned_at, orphaned_at);
    return;
  }
  if (early_news_.size() == early_news_max) {
    orphans_revealed_at_ = std::max(orphans_revealed_at_, early_news_.front().orphaned_at);
    early_news_.erase(early_news_.begin());
  }
  early_news_.push_back({item, orphaned_at});
}

// Disks vouch for a stream that this peer follows, so a loss in it gets a gap of its own. Only the streams
// that it has not come to follow since their NEWS count there.
Time SparseStreams::orphans_revealed_at() const {
  Time newest = orphans_revealed_at_;
  for (const EarlyNews& early : early_news_)
    if (early.orphaned_at > newest && reveals_orphans(early.news)) newest = early.orphaned_at;
  return newest;
}

void SparseStreams::on_member(Time now, const PeerId& peer) {
  std::erase_if(early_news_, [&](const EarlyNews& early) {
    return early.news.publisher == peer && follow(now, early.news);
  });
}

// Replicas name the ended streams of their topics.
void SparseStreams::on_absence(Time now, Time since) {
  constexpr Duration news_arrives_within = std::chrono::minutes{1};
  if (context_.replicas) return;
  follows_strangers_until_ = now + news_arrives_within;
  std::erase_if(early_news_,
                [&](const EarlyNews& early) { return early.orphaned_at > since && follow(now, early.news); });
}

bool SparseStreams::follow(Time now, const wire::StreamNews& item) {
  const auto stream = find_or_add(now, {item.publisher, item.incarnation}, item.upto);
  if (stream) hear(now, *stream, item.upto, LinkId{});
  return stream.has_value();
}

void SparseStreams::on(Time now, const LinkInfo& from, const wire::Vouched& vouched, const EventRef& body,
                       Effects& fx) {
  if (HaveEntry entry; !HaveReader{vouched.wanted}.next(entry)) return refuse_malformed(context_, from, fx);
  if (vouched.to != context_.own_place()) return relay_to_member(context_, courier_, from, vouched, fx, body);
  const auto causes = context_.causal ? read_filtered_causes(body.bytes()) : FilteredCauses{};
  if (!participation_.receiving() || !causes) return;
  const std::size_t before = moved_.size();
  voucher_.on(now, vouched, moved_, *causes);
  for (const Voucher::Moved& entry : moved().subspan(before))
    if (entry.lost.last > Seq{} && !entry.expired) lost_ += entry.lost.count();
}

void SparseStreams::on_deadline(Time now, Effects& fx) {
  if (voucher_.next_deadline() <= now) voucher_.on_deadline(now, participation_.started(), mesh_, fx, moved_);
}

bool SparseStreams::reveals_orphans(const wire::StreamNews& item) const {
  const MemberRecord* publisher = context_.roster.find(item.publisher);
  if (publisher && publisher->incarnation == item.incarnation) return false;
  const StreamTag tag = stream_tag_in(context_, {item.publisher, item.incarnation});
  if (const auto known = context_.streams.find(tag)) return context_.streams[*known].highest() < item.upto;
  const Tombstone* retired = context_.streams.retired().find(tag);
  return !retired || retired->frontier < item.upto;
}

// NEWS is not signed. It adds only the streams of members and some former ones, or a peer could fill the
// stream set.
std::optional<StreamIndex> SparseStreams::find_or_add(Time now, const StreamKey& key, Seq upto) {
  const auto known = context_.streams.find(stream_tag_in(context_, key));
  if (known && context_.streams[*known].named()) return known;
  const MemberRecord* publisher = context_.roster.find(key.publisher);
  const bool is_member = publisher && publisher->incarnation == key.incarnation;
  const bool was_member = publisher ? key.incarnation < publisher->incarnation
                                    : context_.roster.find_gone(key.publisher) != nullptr;
  // A retired stream can have later events, if their only holders were out of reach when it was retired.
  const Tombstone* retired = context_.streams.retired().find(stream_tag_in(context_, key));
  const bool takes_ended =
      (retired ? retired->frontier < upto : was_member || now < follows_strangers_until_) &&
      participation_.started() && context_.streams.size() < context_.config.again_batches_max;
  if (!(is_member || takes_ended) || !participation_.receiving()) return std::nullopt;
  const StreamSet::Place place = context_.streams.find_or_add(now, key);
  if (place.found == StreamSet::Found::full) return std::nullopt;
  return place.index;
}

}  // namespace boato
