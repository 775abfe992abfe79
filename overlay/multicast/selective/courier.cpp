// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/courier.hpp"

#include "overlay/base/mix.hpp"
#include "overlay/base/mutant.hpp"
#include "overlay/effects/home_relays.hpp"
#include "overlay/roster/member_dial.hpp"
#include "overlay/wire/event_messages.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/selective_messages.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace boato {
namespace {

constexpr Duration dial_patience = std::chrono::milliseconds{750};  // then carriers have their turn ...
constexpr Duration dial_within = std::chrono::seconds{3};           // ... if there are any
constexpr Duration hand_patience = std::chrono::seconds{1};         // another member waits for its turn
constexpr std::size_t pending_max = 256;                            // x 200 B, and 16 B for each recipient
constexpr std::size_t cold_dialled_max = 64;
constexpr std::size_t heads_least = 4;  // of a short list: 16 members are two hops away

bool scattered(std::size_t cold) { return cold > cold_dialled_max / 2; }  // each event is for others

// Where each event is for others, so many that a peer cannot keep links to all, a link is let go before it is
// used again, and events wait for it: then carriers bring them.
bool keeps_links(const MulticastContext& context, std::size_t cold) {
  return cold <= cold_dialled_max || context.links.size() < context.config.finger_links_max;
}

}  // namespace

Courier::Courier(const MulticastContext& context, CastLedger& ledger, const WarmLinks& warm, Rng rng)
    : context_{context}, ledger_{ledger}, warm_{warm}, rng_{rng} {}

// Places rise, so names do.
void Courier::see_links(const Duty& duty) {
  near_.clear();
  for (const WarmLink& warm : warm_.all()) {
    const LinkInfo* link = context_.links.find(warm.link);
    if (!link || !ledger_.may_send(*link, context_.tag)) continue;
    bool tried = false;
    for (std::uint8_t i = 0; i < duty.takeovers && i < std::size(duty.tried); ++i)
      tried = tried || duty.tried[i] == warm.place;
    if (!tried) near_.push_back({name_of(warm.place), link});
  }
}

// Of `near_`, the one least apart from the name, if it is less than `within` apart.
const LinkInfo* Courier::nearest(std::uint64_t name, std::uint64_t within) const {
  if (near_.empty()) return nullptr;
  const auto at = std::ranges::lower_bound(near_, name, {}, &Near::name);
  const Near& behind = at == near_.end() ? near_.front() : *at;
  const Near& before = at == near_.begin() ? near_.back() : *(at - 1);
  const Near& best = apart(before.name, name) < apart(behind.name, name) ? before : behind;
  return apart(best.name, name) < within ? best.link : nullptr;
}

const MemberRecord* Courier::member(std::uint64_t name) const {
  const Interval interval{name << 24, name + 1 == name_end ? 0 : (name + 1) << 24};
  const auto members = members_in(context_.roster.receivers(), interval);
  return members.empty() ? nullptr : members.front().record;
}

void Courier::bring(Time now, std::span<const Recipient> list, const Duty& duty, const PeerId& publisher,
                    Effects& fx) {
  if (list.empty()) return;
  see_links(duty);
  std::vector<Recipient> local;
  if (context_.sites().in_use()) {
    local = bring_to_sites(now, list, duty, publisher, fx);
    list = local;
    if (list.empty()) return;
  }
  std::erase_if(cold_, [&](const Cold& c) { return now - c.at > context_.config.cold_for; });
  heads_.clear();
  if (list.size() <= parts_max)
    head_few(list);
  else
    head_many(list);
  // Who has no dials to spare may be one of a long chain of such: the ring is shorter.
  if (heads_.size() == 1 && list.size() > heads_least &&
      (scattered(cold_.size()) || duty.hops >= heads_least))
    heads_.clear();
  std::ranges::sort(heads_, {}, &Head::recipient);
  parts_.clear();
  if (heads_.empty()) carry(now, list, duty, publisher, fx);
  for (std::size_t h = 0, first = 0; h < heads_.size(); ++h) {
    const Head& head = heads_[h];
    const std::size_t last =
        h + 1 < heads_.size() ? (head.slice.last + heads_[h + 1].slice.first) / 2 : list.size();
    if (!head.link) {
      cold_again(now, list[head.recipient].name);
      await(now, list.subspan(first, last - first), list[head.recipient].name, duty, publisher, fx);
    }
    for (; first < last; ++first)
      if (head.link) parts_.push_back({head.link->id, static_cast<std::uint32_t>(first)});
  }
  if (BOATO_MUTANT(223) && duty.hops > 0 && !parts_.empty()) parts_.pop_back();  // a relay forgets its last
  send_parts(now, list, duty, fx);
}

std::vector<Recipient> Courier::bring_to_sites(Time now, std::span<const Recipient> list, const Duty& duty,
                                               const PeerId& publisher, Effects& fx) {
  const wire::Site own = context_.sites().own();
  std::map<wire::Site, std::vector<Recipient>> by_site;
  for (const Recipient& recipient : list) {
    const MemberRecord* record = member(recipient.name);
    by_site[record ? record->site : own].push_back(recipient);
  }
  std::vector<Recipient> left;
  bool needs_other_sites = false;
  for (const auto& [site, recipients] : by_site) {
    if (site != own && bring_to_site(now, recipients, duty, publisher, fx)) continue;
    needs_other_sites = needs_other_sites || site != own;
    left.insert(left.end(), recipients.begin(), recipients.end());
  }
  std::ranges::sort(left, {}, &Recipient::name);
  // No member of another site carries a batch between two members of this one.
  if (!needs_other_sites && duty.takeovers == 0)
    std::erase_if(near_, [&](const Near& link) {
      const MemberRecord* record = member(link.name);
      return record && record->site != own;
    });
  return left;
}

bool Courier::bring_to_site(Time now, std::span<const Recipient> list, const Duty& duty,
                            const PeerId& publisher, Effects& fx) {
  const LinkInfo* head = nullptr;
  for (const Recipient& recipient : list)
    if (const LinkInfo* link = link_to(recipient.name); link && (!head || forwards_badly(*head))) head = link;
  if (head) {
    parts_.clear();
    for (std::uint32_t i = 0; i < list.size(); ++i) parts_.push_back({head->id, i});
    send_parts(now, list, duty, fx);
    return true;
  }
  auto dialled = std::ranges::find_if(list, [&](const Recipient& r) { return awaits(r.name); });
  if (dialled == list.end())
    dialled = std::ranges::find_if(list, [&](const Recipient& r) { return may_dial(r.name); });
  if (dialled == list.end() || pending_.size() >= pending_max) return false;
  await(now, list, dialled->name, duty, publisher, fx);
  return true;
}

bool Courier::forwards_badly(const LinkInfo& link) const {
  return (link.flags & (wire::flag_weak | wire::flag_guest | wire::flag_no_inbound)) != 0 ||
         needs_relays(link) || context_.roster.suspected(link.peer);
}

const LinkInfo* Courier::link_to(std::uint64_t name) const {
  const auto at = std::ranges::lower_bound(near_, name, {}, &Near::name);
  return at != near_.end() && at->name == name ? at->link : nullptr;
}

// Each that we are linked with has its own copy from us. A few heads are enough for the rest.
void Courier::head_few(std::span<const Recipient> list) {
  const std::size_t k = std::min(list.size(), heads_least);
  for (std::size_t i = 0; i < list.size(); ++i)
    if (const LinkInfo* link = link_to(list[i].name)) heads_.push_back({i, {i, i + 1}, link});
  head_others(list, k);
}

// Slices of equal rank, each for one of its members: the same one each time, for it has its links to the
// others after the first event.
void Courier::head_many(std::span<const Recipient> list) {
  const std::size_t k =
      std::max(context_.config.fan_out, (list.size() + wire::recipients_max - 1) / wire::recipients_max);
  const std::uint64_t me = name_of(context_.own_place());
  for (std::size_t s = 0; s < k; ++s) {
    Head head{0, {list.size() * s / k, list.size() * (s + 1) / k}, nullptr};
    std::pair<bool, std::uint64_t> best;
    for (std::size_t i = head.slice.first; i < head.slice.last; ++i) {
      const LinkInfo* link = link_to(list[i].name);
      if (!link) continue;
      if (const std::pair rank{!forwards_badly(*link), mix(me ^ list[i].name)}; rank >= best) {
        best = rank;
        head = {i, head.slice, link};
      }
    }
    if (head.link) heads_.push_back(head);
  }
  head_others(list, k);
}

// Of k slices, those without a head get one that is dialled: two round trips, as much as the way by carriers,
// and nobody has a copy that he has no use for. Dials are few a second, so a list that has some head leaves
// most of them to lists that have none, and all of them where each event is for others.
void Courier::head_others(std::span<const Recipient> list, std::size_t k) {
  if (!keeps_links(context_, cold_.size()) || pending_.size() + k > pending_max) return;
  std::size_t dials = awaited();
  const std::size_t spare = scattered(cold_.size()) ? 0 : heads_least;
  for (std::size_t s = 0; s < k; ++s) {
    const Slice slice{list.size() * s / k, list.size() * (s + 1) / k};
    const auto inside = [&](const Head& h) { return h.recipient >= slice.first && h.recipient < slice.last; };
    if (std::ranges::any_of(heads_, inside)) continue;
    const auto members = list.subspan(slice.first, slice.last - slice.first);
    // What follows an event that waits for a link waits as well, so that it does not come before it.
    auto head = std::ranges::find_if(members, [&](const Recipient& r) { return awaits(r.name); });
    if (head == members.end()) {
      head = members.begin() + static_cast<std::ptrdiff_t>(rng_.below(members.size()));
      if (dials >= (heads_.empty() ? context_.config.awaited_max : spare) || !may_dial(head->name)) continue;
      ++dials;
    }
    heads_.push_back({slice.first + static_cast<std::size_t>(head - members.begin()), slice, nullptr});
  }
}

// Each goes to the member nearest to it on the ring, whatever that one wants.
void Courier::carry(Time now, std::span<const Recipient> list, const Duty& duty, const PeerId& publisher,
                    Effects& fx) {
  const std::uint64_t me = name_of(context_.own_place());
  for (std::size_t i = 0; i < list.size(); ++i) {
    const std::uint64_t name = list[i].name;
    const LinkInfo* carrier = nearest(name, apart(me, name));
    if (!carrier) {
      await(now, list.subspan(i, 1), name, duty, publisher, fx);
      continue;
    }
    parts_.push_back({carrier->id, static_cast<std::uint32_t>(i)});
    if (!link_to(name) && cold_again(now, name) && keeps_links(context_, cold_.size()) && may_dial(name))
      fx.dial(dial_member(*member(name)));
  }
}

void Courier::hand(Time now, const Recipient& to, const Duty& duty, const PeerId& publisher, Effects& fx) {
  const MemberRecord* m = member(to.name);
  const LinkInfo* link = m ? context_.links.find(m->id) : nullptr;
  if (link && ledger_.may_send(*link, context_.tag)) {
    parts_.assign(1, {link->id, 0});
    return send_parts(now, std::span{&to, 1}, duty, fx);
  }
  if (link || !m || !m->dialable || pending_.size() >= pending_max) return refuse(to, duty);
  fx.dial(dial_member(*m, true));
  pending_.push_back({m->id, now + hand_patience, now + hand_patience, publisher, {to}, duty});
}

void Courier::refuse(const Recipient& to, Duty duty) {
  std::array<std::byte, recipient_bytes_max> room;
  ByteWriter list{room};
  write_recipients(std::span{&to, 1}, list);
  duty.list = context_.slabs.copy(list.written());
  refused_.push_back(std::move(duty));
}

bool Courier::may_dial(std::uint64_t name) const {
  const MemberRecord* m = member(name);
  return m && m->dialable && !context_.links.find(m->id) && !context_.roster.suspected(m->id);
}

bool Courier::awaits(std::uint64_t name) const {
  return std::ranges::any_of(pending_,
                             [&](const Pending& p) { return name_of(ring_place(p.child)) == name; });
}

std::size_t Courier::awaited() const {
  std::size_t links = 0;
  for (auto p = pending_.begin(); p != pending_.end() && links < context_.config.awaited_max; ++p)
    if (!p->duty.in_person && std::ranges::find(pending_, p->child, &Pending::child) == p) ++links;
  return links;
}

void Courier::await(Time now, std::span<const Recipient> list, std::uint64_t head, const Duty& duty,
                    const PeerId& publisher, Effects& fx) {
  const MemberRecord* m = member(head);
  if (!m || !m->dialable || context_.links.find(m->id) || pending_.size() >= pending_max)
    return undeliverable(publisher, fx);
  fx.dial(dial_member(*m, true));
  pending_.push_back(
      {m->id, now + dial_patience, now + dial_within, publisher, {list.begin(), list.end()}, duty});
}

// The link is there; null: it has not come about, and others may have one.
void Courier::arrive(Time now, Pending pending, const LinkInfo* link, Effects& fx) {
  if (pending.duty.in_person) {
    if (!link) return refuse(pending.list.front(), pending.duty);
    return hand(now, pending.list.front(), pending.duty, pending.publisher, fx);
  }
  if (link && !ledger_.may_send(*link, context_.tag)) link = nullptr;
  see_links(pending.duty);
  const std::uint64_t me = name_of(context_.own_place());
  parts_.clear();
  std::vector<Recipient> left;  // none of our links is nearer to them than we are
  for (std::uint32_t i = 0; i < pending.list.size(); ++i) {
    const std::uint64_t name = pending.list[i].name;
    const LinkInfo* by = link ? link : nearest(name, apart(me, name));
    if (by)
      parts_.push_back({by->id, i});
    else
      left.push_back(pending.list[i]);
  }
  send_parts(now, pending.list, pending.duty, fx);
  if (left.empty()) return;
  if (now >= pending.last) return undeliverable(pending.publisher, fx);
  if (const MemberRecord* m = context_.roster.find(pending.child); m && !context_.links.find(m->id))
    fx.dial(dial_member(*m, true));
  pending.list = std::move(left);
  pending.until = pending.last;
  pending_.push_back(std::move(pending));
}

void Courier::undeliverable(const PeerId& publisher, Effects& fx) const {
  fx.count(Counter::casts_undeliverable);  // it asks its publisher
  fx.drop(DropReason::undeliverable, context_.tag, publisher);
}

// What goes by one link goes in one frame, or in several if it is long. All lists of a call lie in one slab:
// a duty keeps its own until it is taken.
void Courier::send_parts(Time now, std::span<const Recipient> list, const Duty& duty, Effects& fx) {
  if (parts_.empty()) return;
  std::ranges::sort(parts_, [](const Part& a, const Part& b) {
    return a.link != b.link ? a.link < b.link : a.recipient < b.recipient;
  });
  SlabRef slab = context_.slabs.take(list.size() * recipient_bytes_max);
  std::uint32_t used = 0;
  for (std::size_t from = 0; from < parts_.size();) {
    std::size_t to = from;
    group_.clear();
    while (to < parts_.size() && parts_[to].link == parts_[from].link && group_.size() < wire::recipients_max)
      group_.push_back(list[parts_[to++].recipient]);
    const LinkInfo* link = context_.links.find(parts_[from].link);
    from = to;
    if (!link) continue;
    ByteWriter out{std::span{slab.data() + used, slab.capacity() - used}};
    write_recipients(group_, out);
    BOATO_CHECK(out.ok());
    Duty part = duty;
    part.list = slab.slice(used, static_cast<std::uint32_t>(out.used()));
    used += static_cast<std::uint32_t>(out.used());
    fx.send(
        link->id, context_.reliable ? Flow::reliable : Flow::unreliable,
        wire::CastTo{context_.tag, part.list.bytes(), part.flags, part.hops, ledger_.next_number(link->id)},
        part.batch);
    fx.count(Counter::casts_sent);
    fx.count(Counter::casts_selective);
    if (part.takeovers < std::size(part.tried)) part.tried[part.takeovers] = ring_place(link->peer);
    ++part.takeovers;
    ledger_.sent(now, *link, std::move(part));
  }
}

void Courier::take_over(Time now, const Duty& duty, const PeerId& publisher, Effects& fx) {
  if (duty.takeovers >= context_.config.takeovers_max + 1 || BOATO_MUTANT(203) ||
      !read_recipients(duty.list.bytes(), list_))
    return undeliverable(publisher, fx);
  Duty again = duty;
  again.flags |= wire::cast_takeover;
  fx.count(Counter::takeovers);
  std::vector<Recipient> list = list_;  // bring() may not walk what it reuses
  // A child whose link stands is mostly late, and else asks. Its own copy by way of carriers would be several
  // frames that may be late in turn. A publisher sends a new event again, because it needs the receipt.
  // An answer to VOUCH needs no such copy, because its requester asks again.
  if ((duty.hops > 0 || duty.is_answer) && duty.takeovers > 0 && duty.takeovers <= std::size(duty.tried)) {
    const MemberRecord* child = member(name_of(duty.tried[duty.takeovers - 1]));
    if (const LinkInfo* link = child ? context_.links.find(child->id) : nullptr; link && !link->lagging)
      std::erase_if(list, [&](const Recipient& r) { return r.name == name_of(ring_place(child->id)); });
  }
  bring(now, list, again, publisher, fx);
}

std::optional<LinkId> Courier::toward(std::uint64_t place, Effects& fx) const {
  const std::uint64_t to = name_of(place);
  std::uint64_t best = apart(name_of(context_.own_place()), to);
  std::optional<LinkId> link;
  for (const LinkInfo& l : context_.links.all()) {
    if (ring_place(l.peer) == place && context_.roster.find(l.peer)) return l.id;
    const std::uint64_t d = apart(name_of(ring_place(l.peer)), to);
    // A leaf forwards nothing, and gets an answer only over a direct link.
    if (d >= best || l.leads_to_leaf() || context_.has_sponsor() || !context_.roster.find(l.peer)) continue;
    best = d;
    link = l.id;
  }
  if (link) return link;
  const auto members = members_in(context_.roster.all(), {place, place + 1});
  if (!members.empty() && members.front().record->dialable && members.front().record->id != context_.self.id)
    fx.dial(dial_member(*members.front().record));
  return std::nullopt;
}

// Whether a link to it was missing lately; it is now.
bool Courier::cold_again(Time now, std::uint64_t name) {
  const auto at = std::ranges::find(cold_, name, &Cold::name);
  if (at != cold_.end()) {  // bring() has let go of the old ones
    at->at = now;
    return true;
  }
  if (cold_.size() < context_.config.cold_max) {
    cold_.push_back({name, now});
  } else {
    cold_[next_cold_] = {name, now};
    next_cold_ = (next_cold_ + 1) % cold_.size();
  }
  return false;
}

void Courier::on_link_up(Time now, const LinkInfo& link, Effects& fx) { settle(now, link.peer, &link, fx); }

void Courier::on_dial_failed(Time now, const PeerId& peer, Effects& fx) { settle(now, peer, nullptr, fx); }

// Sending may make others wait, so they are taken out first.
void Courier::settle(Time now, const PeerId& child, const LinkInfo* link, Effects& fx) {
  if (pending_.empty()) return;  // as nearly always
  const auto theirs =
      std::ranges::stable_partition(pending_, [&](const Pending& p) { return p.child != child; });
  std::vector<Pending> settled{std::make_move_iterator(theirs.begin()),
                               std::make_move_iterator(theirs.end())};
  pending_.erase(theirs.begin(), theirs.end());
  for (Pending& p : settled) arrive(now, std::move(p), link, fx);
}

Time Courier::next_deadline() const {
  Time soonest = never;
  for (const Pending& p : pending_) soonest = std::min(soonest, p.until);
  return soonest;
}

void Courier::on_deadline(Time now, Effects& fx) {
  for (std::size_t i = 0; i < pending_.size();) {
    if (pending_[i].until <= now)
      settle(now, PeerId{pending_[i].child}, nullptr, fx);  // with what waits for the same link
    else
      ++i;
  }
}

void Courier::check_invariants() const {
  BOATO_CHECK(pending_.size() <= pending_max && cold_.size() <= context_.config.cold_max);
}

}  // namespace boato
