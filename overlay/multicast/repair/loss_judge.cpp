// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/repair/loss_judge.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/multicast/repair/retirement.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/roster/roster_frames.hpp"
#include "overlay/wire/event_messages.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr Duration inquiry_interval = std::chrono::seconds{1},
                   inquiry_answer_delay = std::chrono::milliseconds{20};
// Ordinary repair closes most holes, so an inquiry sends nothing while that makes progress.
constexpr Duration inquiry_stall = std::chrono::seconds{5};
constexpr Duration inquiry_lifetime = std::chrono::seconds{30};
constexpr unsigned unanswered_requests_max = 5;  // A peer that ignores more counts as unreachable.
constexpr std::size_t inquiries_max = 8192;      // Each takes up to 300 B, and 90 B for each peer asked.
// In a larger topic, only linked members are asked. All members would otherwise dial each other.
constexpr std::size_t dialled_members_max = 256;

Seq accounted_upto(const StreamSet& streams, StreamTag stream) {
  if (const auto index = streams.find(stream)) return streams[*index].frontier();
  const Tombstone* retired = streams.retired().find(stream);
  return retired ? retired->frontier : Seq{};
}

}  // namespace

LossJudge::Inquiry* LossJudge::open(Time now, const Subject& subject, Seq upto) {
  if (inquiries_.size() >= inquiries_max && !inquiries_.contains(subject)) return nullptr;
  const auto [at, added] = inquiries_.try_emplace(subject, Inquiry{subject, upto, now, now});
  if (added) due_ = std::min(due_, now + (subject.is_repair() ? inquiry_interval : inquiry_answer_delay));
  // A refused connection says nothing about a later process. The judge dials again.
  if (const auto index = added ? context_.streams.find(subject.stream) : std::nullopt) {
    const StreamKey& key = context_.streams[*index].key();
    if (const MemberRecord* entry = holders_.entry_of(key.publisher);
        entry && entry->incarnation < key.incarnation)
      holders_.on_alive(key.publisher);
  }
  at->second.unasked = {};
  return &at->second;
}

LossJudge::Verdict LossJudge::judge_holes(Time now, StreamTag stream, Seq upto,
                                          std::span<const PeerId> claimants) {
  const auto index = context_.streams.find(stream);
  const Seq frontier = index ? context_.streams[*index].frontier() : Seq{};
  Inquiry* inquiry = open(now, {stream}, upto);
  if (!inquiry) return {};
  if (inquiry->upto <= frontier)
    *inquiry = {
        .subject = {stream}, .upto = upto, .since = now, .progress_at = now, .evicted = inquiry->evicted};
  inquiry->claimants.assign(claimants.begin(), claimants.end());
  if (context_.replicas && inquiry->evicted > frontier) return {std::min(inquiry->evicted, upto), true};
  // The publisher's eviction also covers the holes that have appeared since the inquiry began.
  inquiry->upto = std::max(inquiry->upto, std::min(inquiry->evicted, upto));
  const Seq lost = inquiry->lost;
  if (lost >= inquiry->upto) inquiries_.erase({stream});
  return {lost > frontier ? std::min(lost, upto) : Seq{}};
}

bool LossJudge::is_cause_lost(Time now, StreamTag stream, Seq cause) {
  const auto index = context_.streams.find(stream);
  const Tombstone* retired = context_.streams.retired().find(stream);
  const Seq known = index ? context_.streams[*index].highest() : retired ? retired->frontier : Seq{};
  const Inquiry* inquiry = open(now, {stream, Kind::cause, cause},
                                std::min(cause, Seq{known.raw() + context_.config.pull_numbers_max}));
  return inquiry && inquiry->lost >= inquiry->upto;
}

Seq LossJudge::judge_stored(Time now, StreamTag stream, SeqRange events) {
  const Inquiry* inquiry = open(now, {stream, Kind::stored, events.first}, events.last);
  return inquiry && inquiry->lost >= events.first ? std::min(inquiry->lost, events.last) : Seq{};
}

Seq LossJudge::judge_unstored(Time now, StreamTag stream, SeqRange events) {
  const Inquiry* inquiry = open(now, {stream, Kind::unstored, events.first}, events.last);
  return inquiry ? std::min(inquiry->lost, events.last) : Seq{};
}

bool LossJudge::knows_frontiers(Time now, std::uint64_t occasion) {
  const Inquiry* inquiry = open(now, {{}, Kind::frontiers, Seq{occasion}}, Seq{occasion});
  return inquiry && inquiry->lost >= inquiry->upto;
}

bool LossJudge::is_denied_by(const PeerId& publisher, StreamTag stream, Seq last) const {
  return std::any_of(inquiries_.lower_bound({stream, Kind::unstored}),
                     inquiries_.upper_bound({stream, Kind::unstored, last}), [&](const auto& entry) {
                       const auto answer = entry.second.answers.find(publisher);
                       return answer != entry.second.answers.end() && answer->second.denied >= last;
                     });
}

// A new reader does not know of a publisher behind a partition, so the replicas wait in its place.
bool LossJudge::awaits_publisher(Time now, StreamTag stream, Seq last) const {
  if (const auto index = context_.streams.find(stream); index && stream == context_.own_tag && own_state_) {
    const std::uint64_t unsettled = own_state_().unsettled;
    return unsettled > 0 && last.raw() + unsettled > context_.streams[*index].frontier().raw();
  }
  if (!is_disk_replica() || context_.decided || context_.to_all) return false;
  const KeptStream* kept = context_.kept->find(stream);
  if (kept && last <= kept->stored.frontier()) return false;
  const auto key = kept ? kept->key : holders_.publisher_of(stream);
  if (!key || !holders_.may_run(*key)) return false;
  if (const Gone* gone = context_.roster.find_gone(key->publisher))
    return now - gone->since < holders_.horizon();
  // A running publisher fills a hole, or denies it to this replica.
  return kept && context_.roster.find(key->publisher) && last < kept->stored.highest() &&
         !is_denied_by(key->publisher, stream, last);
}

bool LossJudge::may_deny(Time now, StreamTag stream, Seq last) const {
  if (awaits_publisher(now, stream, last)) return false;
  if (!is_disk_replica()) return true;
  const KeptStream* kept = context_.kept->find(stream);
  if (!is_intact() || (kept && !kept->in_flight.empty())) return false;
  // This replica has only heard of the stream, and may yet get it from a member that the reader does not
  // know.
  if (const auto search = inquiries_.find({stream});
      !kept && search != inquiries_.end() && now - search->second.since < context_.config.search_least / 2)
    return false;
  return !awaits_unknown_publisher(now, stream, last);
}

// A restarted replica does not know which of its former members have ended.
bool LossJudge::awaits_unknown_publisher(Time now, StreamTag stream, Seq last) const {
  const KeptStream* kept = is_disk_replica() ? context_.kept->find(stream) : nullptr;
  if (!kept || context_.decided || context_.to_all || last <= kept->stored.frontier()) return false;
  const PeerId& publisher = kept->key.publisher;
  return !holders_.entry_of(publisher) && !context_.links.find(publisher) &&
         now - std::min(now, opened_at_) < holders_.horizon();
}

bool LossJudge::awaits_leaf(StreamTag stream, Seq last) const {
  const auto publisher = holders_.publisher_of(stream);
  const MemberRecord* entry = publisher ? holders_.entry_of(publisher->publisher) : nullptr;
  if (!entry || !context_.roster.is_leaf(*entry) || !holders_.may_run(*publisher)) return false;
  if (context_.kept && context_.on_disk) {
    const KeptStream* kept = context_.kept->find(stream);
    return !kept || kept->stored.frontier() < last;
  }
  // A member that has stopped receiving keeps its frontiers, and waits for nothing.
  const MemberRecord* own = context_.roster.find(context_.self.id);
  const auto index = context_.streams.find(stream);
  return own && context_.receives(*own) && index && context_.streams[*index].frontier() < last;
}

HaveEntry LossJudge::missing(const Inquiry& inquiry, Seq after) const {
  const Subject& subject = inquiry.subject;
  HaveEntry entry{subject.stream,
                  std::max({after, inquiry.lost, subject.is_repair() ? Seq{} : seq_before(subject.at)}),
                  {}};
  if (const Tombstone* retired =
          subject.is_repair() ? context_.streams.retired().find(subject.stream) : nullptr)
    entry.upto = std::max(entry.upto, retired->frontier);
  if (entry.upto >= inquiry.upto) return entry;
  std::uint64_t room = 4 * context_.config.pull_numbers_max;
  const auto add = [&](SeqRange run) {
    if (run.count() > room) run.last = Seq{run.first.raw() + room - 1};
    entry.runs.push_back(run);
    room -= run.count();
    return room > 0 && !entry.runs.full();
  };
  const SeqRange all{next(entry.upto), inquiry.upto};
  const KeptStream* kept =
      subject.kind == Kind::unstored && context_.kept ? context_.kept->find(subject.stream) : nullptr;
  if (const auto index = subject.is_repair() ? context_.streams.find(subject.stream) : std::nullopt)
    context_.streams[*index].each_hole(all, add);
  else if (kept)
    kept->stored.each_hole(all, add);
  else
    add(all);
  return entry;
}

void LossJudge::on_denied(Time now, const PeerId& peer, const HaveEntry& entry) {
  for (auto& [subject, inquiry] : inquiries_of(entry.tag)) {
    const auto answer = inquiry.answers.find(peer);
    if (answer == inquiry.answers.end()) continue;
    for (const SeqRange& run : entry.runs) {
      const HaveEntry open = missing(inquiry, answer->second.denied);
      if (open.runs.empty() || !run.holds(open.runs[0].first)) continue;
      answer->second = {run.last};
      due_ = std::min(due_, now + inquiry_answer_delay);
    }
  }
}

void LossJudge::on_abstained(Time now, const LinkInfo& from, StreamTag stream, Effects& fx) {
  const Gone* publisher = nullptr;
  for (auto& [subject, inquiry] : inquiries_of(stream)) {
    const auto answer = inquiry.answers.find(from.peer);
    if (answer == inquiry.answers.end()) continue;
    if (!std::exchange(answer->second.has_abstained, true)) due_ = std::min(due_, now + inquiry_answer_delay);
    if (const auto key = inquiry.publisher.value_or(std::nullopt))
      publisher = context_.roster.find_gone(key->publisher);
  }
  // The replica may have been down when the publisher left.
  if (context_.on_disk && !context_.to_all && publisher && (publisher->last->flags & wire::flag_leaving) != 0)
    fx.send(from.id, Flow::repair, loose_page(context_.tag),
            context_.slabs.copy(publisher->last->statement()));
}

void LossJudge::on_evicted(Time now, StreamTag stream, Seq upto) {
  for (auto& [subject, inquiry] : inquiries_of(stream)) {
    if (upto <= inquiry.evicted || subject.kind == Kind::unstored) continue;
    inquiry.evicted = upto;
    if (context_.replicas) inquiry.lost = std::max(inquiry.lost, upto);
    due_ = std::min(due_, now + inquiry_answer_delay);
  }
}

void LossJudge::on_committed(StreamTag stream, Seq upto) {
  for (auto& [subject, inquiry] : inquiries_of(stream)) inquiry.committed = std::max(inquiry.committed, upto);
}

// This is the replica's denial of any event beyond its frontiers.
void LossJudge::on_frontiers_named(Time now, const PeerId& replica) {
  HaveEntry everything{};
  everything.runs.push_back({Seq{1}, Seq{UINT64_MAX}});
  on_denied(now, replica, everything);
}

// A replica that has withheld its denial for long still counts when its link fails.
bool LossJudge::may_know_publisher(const Inquiry& inquiry, const PeerId& replica) const {
  if (inquiry.has_abstained(replica) || holders_.has_ended(replica)) return false;
  const auto answer = inquiry.answers.find(replica);
  return (context_.links.find(replica) && context_.roster.find(replica)) ||
         (answer != inquiry.answers.end() && answer->second.unanswered > unanswered_requests_max);
}

std::vector<PeerId> LossJudge::required_peers(Time now, Inquiry& inquiry) const {
  // A replica that skips events acknowledges them, so no time replaces the denial of their publisher.
  const bool has_expired = now - inquiry.since >= holders_.horizon() &&
                           (inquiry.subject.kind != Kind::unstored || !context_.on_disk);
  std::vector<PeerId> peers;
  if (!context_.replicas) {
    if (!has_expired) peers = holders_.members();
    // A leaf holds events for others only if it has published them.
    if (!inquiry.publisher) inquiry.publisher = holders_.publisher_of(inquiry.subject.stream);
    if (const auto key = *inquiry.publisher; key && !has_expired && holders_.may_run(*key))
      if (const MemberRecord* entry = holders_.entry_of(key->publisher);
          entry && context_.roster.is_leaf(*entry))
        peers.push_back(key->publisher);
  } else {
    if (!context_.on_disk)
      std::ranges::copy_if(context_.replicas->voters(), std::back_inserter(peers),
                           [&](const PeerId& replica) { return !holders_.has_ended(replica); });
    // Other voters repeat what a voter has announced on the order channel.
    const bool is_committed =
        inquiry.subject.kind != Kind::unstored && (context_.to_all || inquiry.first <= inquiry.committed ||
                                                   (context_.decided && !inquiry.subject.is_repair()));
    if (!is_committed && (!inquiry.publisher || (inquiry.confirms && !*inquiry.publisher)))
      inquiry.publisher = holders_.publisher_of(inquiry.subject.stream);
    if (const auto publisher = is_committed ? std::nullopt : *inquiry.publisher;
        publisher && holders_.may_run(*publisher) &&
        (!has_expired || context_.roster.find(publisher->publisher)))
      peers.push_back(publisher->publisher);
    // A leader still sends its announcements to replicas whose disks are full. A replaced one abstains once
    // it has closed the topic.
    if (context_.to_all && context_.on_disk && inquiry.subject.kind != Kind::unstored)
      if (const auto leader = holders_.publisher_of(inquiry.subject.stream);
          leader && context_.links.find(leader->publisher) && holders_.may_run(*leader) &&
          (context_.replicas->has(leader->publisher) || !inquiry.has_abstained(leader->publisher)))
        peers.push_back(leader->publisher);
    const bool is_unknown = context_.on_disk && !is_committed && !has_expired &&
                            !(*inquiry.publisher && holders_.entry_of((*inquiry.publisher)->publisher));
    // Any member may remember a publisher that this replica has never seen, and then sends its entry.
    if (is_unknown && inquiry.subject.kind == Kind::holes && is_disk_replica() && !context_.decided)
      for (const RingMember& member : context_.roster.routers())
        if (const PeerId& id = member.record->id;
            !context_.replicas->has(id) && context_.links.find(id) && !inquiry.has_abstained(id))
          peers.push_back(id);
    // A single replica may remember a publisher that this reader has never seen.
    if (is_unknown && inquiry.subject.kind == Kind::stored)
      std::ranges::copy_if(context_.replicas->voters(), std::back_inserter(peers),
                           [&](const PeerId& replica) { return may_know_publisher(inquiry, replica); });
    // The publisher may have started behind a partition, where only the claimants know it.
    if (!is_committed && !has_expired)
      for (const PeerId& member : inquiry.claimants)
        if (holders_.entry_of(member) && !holders_.has_ended(member) && !inquiry.has_abstained(member) &&
            std::ranges::count(peers, member) == 0)
          peers.push_back(member);
  }
  const bool is_evicted = inquiry.first <= inquiry.evicted || BOATO_MUTANT(212);
  std::erase_if(peers, [&](const PeerId& peer) {
    // In a memory topic, a peer abstains if it has closed the topic. Its farewell may have been lost.
    if (peer == context_.self.id || (!context_.on_disk && inquiry.has_abstained(peer))) return true;
    return !context_.links.find(peer) &&
           (is_evicted || (has_expired && !holders_.may_retain(peer, now - inquiry.since)));
  });
  return peers;
}

Seq LossJudge::denied_by_disks(const Inquiry& inquiry) const {
  std::vector<Seq> denied;
  for (const PeerId& replica : context_.replicas->voters()) {
    const auto answer = inquiry.answers.find(replica);
    denied.push_back(answer == inquiry.answers.end() ? Seq{} : answer->second.denied);
    if (replica != context_.self.id || !context_.kept || !is_intact()) continue;
    const bool is_about_store = !inquiry.subject.is_repair() && inquiry.subject.kind != Kind::frontiers;
    if (is_about_store && !context_.kept->knows(inquiry.subject.stream)) continue;
    // Of events in the own store, only those before the first stored one are denied.
    const KeptStream* kept = is_about_store ? context_.kept->find(inquiry.subject.stream) : nullptr;
    if (!kept || (inquiry.subject.kind == Kind::unstored && kept->in_flight.empty())) {
      denied.back() = inquiry.upto;
    } else if (inquiry.first <= kept->floor) {
      denied.back() = kept->floor;
    } else if (kept->in_flight.empty()) {
      denied.back() = std::max(denied.back(), kept->destroyed_from(inquiry.first));
      for (const SeqRange& lost : kept->lost)
        if (lost.holds(inquiry.first)) denied.back() = lost.last;
      kept->stored.each_hole({inquiry.first, inquiry.upto}, [&](SeqRange hole) {
        if (hole.first == inquiry.first) denied.back() = hole.last;
        return false;
      });
    }
  }
  std::ranges::sort(denied);
  return denied[context_.replicas->quorum() - 1];
}

void LossJudge::advance(Time now, Inquiry& inquiry, Requests& requests, Effects& fx) {
  const HaveEntry open = missing(inquiry, {});
  const Duration wait_max = context_.config.repair_wait_max;
  if (open.runs.empty() || (wait_max > Duration{0} && !context_.kept && now - inquiry.since >= wait_max)) {
    inquiry.lost = std::max(inquiry.lost, inquiry.upto);
    return;
  }
  if (std::exchange(inquiry.first, open.runs[0].first) != open.runs[0].first && inquiry.lost == Seq{})
    inquiry.progress_at = now;
  const bool is_evicted = inquiry.first <= inquiry.evicted;
  const bool is_patient = inquiry.subject.is_repair() && !is_evicted;
  if (is_patient && now - inquiry.progress_at < inquiry_stall) return;

  std::vector<PeerId> peers = required_peers(now, inquiry);
  Seq denied = is_evicted ? std::min(inquiry.evicted, inquiry.upto) : inquiry.upto;
  // Only committed events need no denial from their publisher, so the verdict ends with the last of them.
  if (!is_evicted && inquiry.first <= inquiry.committed) denied = std::min(denied, inquiry.committed);
  for (const PeerId& peer : peers) {
    const auto answer = inquiry.answers.find(peer);
    denied = std::min(denied, answer == inquiry.answers.end() ? Seq{} : answer->second.denied);
  }
  if (context_.replicas && context_.on_disk) {
    // A disk that is off expires nothing, so only live subscribers rely on the retention.
    const bool has_expired = inquiry.subject.is_repair() && !context_.kept &&
                             context_.retain_for > Duration{0} && now - inquiry.since >= context_.retain_for;
    if (!has_expired) denied = std::min(denied, denied_by_disks(inquiry));
    // A restarted replica may not know that the publisher has ended. The denials of all other replicas
    // replace its wait.
    const auto has_denied = [&](const PeerId& replica) {
      const auto answer = inquiry.answers.find(replica);
      return replica == context_.self.id ||
             (answer != inquiry.answers.end() && answer->second.denied >= inquiry.first);
    };
    const auto publisher = inquiry.publisher.value_or(std::nullopt);
    const bool others_deny = context_.replicas->size() > 1 &&
                             std::ranges::all_of(context_.replicas->voters(), has_denied) &&
                             !(publisher && holders_.may_run(*publisher));
    const bool abstains = inquiry.subject.kind == Kind::stored
                              ? !may_deny(now, inquiry.subject.stream, inquiry.first)
                              : inquiry.subject.is_repair() &&
                                    awaits_unknown_publisher(now, inquiry.subject.stream, inquiry.first);
    if (abstains && is_intact() && !others_deny) denied = {};
    std::ranges::copy_if(context_.replicas->voters(), std::back_inserter(peers), [&](const PeerId& replica) {
      return replica != context_.self.id && std::ranges::count(peers, replica) == 0;
    });
  }
  if (inquiry.subject.kind == Kind::stored && inquiry.subject.stream == context_.own_tag &&
      awaits_publisher(now, context_.own_tag, inquiry.first))
    denied = {};
  if (denied < inquiry.first) return ask(now, inquiry, std::move(peers), requests, fx);
  // The roster may lack a holder, and anti-entropy needs some rounds to find that one.
  const StreamTag stream = inquiry.subject.stream;
  if (is_patient && !searched_.contains(stream)) {
    if (now - inquiry.since < context_.config.search_least) return;
    if (searched_.size() >= inquiries_max) searched_.clear();
    if (const auto publisher = holders_.publisher_of(stream); publisher && !holders_.may_run(*publisher))
      searched_.insert(stream);
  }
  if (std::exchange(inquiry.confirms, true)) {
    inquiry.lost = denied;
    hurry_next_hole(inquiry.subject);
    // The publisher may yet store the uncommitted events, so the present denials do not count for them.
    if (denied == inquiry.committed && denied < inquiry.upto) {
      inquiry.confirms = false;
      inquiry.answers.clear();
    }
  } else {
    inquiry.answers.clear();
  }
  due_ = now + inquiry_answer_delay;
}

// A replica reads its store for only one range of a request. The silence about the later holes of a stream
// is therefore no reason to back off once they have their turn.
void LossJudge::hurry_next_hole(const Subject& judged) {
  const auto next_hole = inquiries_.upper_bound(judged);
  if (judged.kind != Kind::stored || next_hole == inquiries_.end() ||
      next_hole->first.stream != judged.stream || next_hole->first.kind != Kind::stored)
    return;
  for (auto& [peer, answer] : next_hole->second.answers)
    answer = {.denied = answer.denied, .has_abstained = answer.has_abstained};
}

// Each holder would send a copy, so one peer is asked first, and one more for each denial.
void LossJudge::ask(Time now, Inquiry& inquiry, std::vector<PeerId> peers, Requests& requests, Effects& fx) {
  const std::size_t denials = std::erase_if(peers, [&](const PeerId& peer) {
    const auto answer = inquiry.answers.find(peer);
    return answer != inquiry.answers.end() && answer->second.denied >= inquiry.first;
  });
  std::size_t room = inquiry.confirms ? peers.size() : denials + 1;
  for (const PeerId& peer : peers) {
    const LinkInfo* link = context_.links.find(peer);
    if (!link) {
      if (now - inquiry.since >= inquiry_stall) requests.awaited.insert(peer);
      if (context_.replicas || context_.roster.routers().size() <= dialled_members_max)
        requests.dials.insert(peer);
      continue;
    }
    if (room == 0) continue;
    Answer& answer = inquiry.answers[peer];
    if (answer.unanswered > unanswered_requests_max) requests.awaited.insert(peer);
    if (now < answer.ask_at) continue;
    --room;
    answer.ask_at = now + 2 * link->rtt + inquiry_interval * (1 << std::min<int>(answer.unanswered, 4));
    HaveEntry request = missing(inquiry, {});
    // A peer that holds a later part of a hole sends that part, and denies nothing.
    SeqRange& first = request.runs[0];
    first.last = Seq{first.first.raw() + ((first.count() - 1) >> (answer.unanswered++ % 16))};
    if (answer.unanswered == 32) answer.unanswered = 16;  // The counter must not wrap to 0.
    if (inquiry.subject.kind == Kind::frontiers)
      fx.send(link->id, Flow::control, wire::StartAsk{context_.tag, true});
    else
      requests.pulls[link->id].push_back(request);
  }
}

void LossJudge::send(Time now, const Requests& requests, Effects& fx) {
  for (const auto& [link, entries] : requests.pulls) {
    for (auto entry = entries.begin(); entry != entries.end();) {
      std::array<std::byte, 16 * 1024> buffer;
      HaveWriter writer{buffer};
      while (entry != entries.end() && writer.add(entry->tag, entry->upto, entry->runs.span())) ++entry;
      fx.send(link, Flow::control, wire::Pull{context_.tag, writer.written()});
      fx.count(Counter::pulls_sent);
    }
  }
  if (requests.dials.empty() || now < dial_at_) return;
  const PeerId& peer =
      *std::next(requests.dials.begin(), static_cast<std::ptrdiff_t>(dials_++ % requests.dials.size()));
  dial_at_ = now + inquiry_interval / 2;
  if (const MemberRecord* entry = holders_.entry_of(peer); entry && entry->dialable)
    fx.dial(dial_member(*entry));
}

void LossJudge::on_deadline(Time now, Effects& fx) {
  opened_at_ = std::min(opened_at_, now);
  if (due_ > now) return;
  const Duration passed = std::min(now - std::exchange(looked_at_, now), inquiry_interval);
  due_ = now + inquiry_interval;
  // While an answer crosses a thin link, each further request would bring another copy of its events.
  const auto brings_answer = [&](const LinkInfo& link) {
    return link.transfer.has_repairs && link.transfer.brings(context_.tag);
  };
  if (!inquiries_.empty() && std::ranges::any_of(context_.links.all(), brings_answer)) return;
  Requests requests;
  for (auto at = inquiries_.begin(); at != inquiries_.end();) {
    Inquiry& inquiry = at->second;
    inquiry.unasked += passed;
    // An inquiry about filled holes must end. It would count them as lost once their stream is forgotten.
    if (inquiry.unasked > inquiry_lifetime ||
        (inquiry.subject.kind == Kind::holes &&
         accounted_upto(context_.streams, inquiry.subject.stream) >= inquiry.upto)) {
      at = inquiries_.erase(at);
      continue;
    }
    advance(now, inquiry, requests, fx);
    ++at;
  }
  send(now, requests, fx);
  awaited_.assign(requests.awaited.begin(), requests.awaited.end());
  if (inquiries_.empty()) due_ = never;
}

}  // namespace boato
