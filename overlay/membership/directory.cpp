// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/directory.hpp"

#include "overlay/base/mutant.hpp"
#include "overlay/base/prefix.hpp"
#include "overlay/base/ranges_answer.hpp"
#include "overlay/base/system_topics.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/amendments.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr std::uint64_t created_step = 1000;  // us
constexpr std::uint64_t as_young_us = 10'000'000;
constexpr Duration meet_others = std::chrono::seconds{1};
constexpr std::size_t many_differences = 32;
constexpr std::size_t statements_max = 4 + 2 * contacts_max + changes_max + extensions_max;

}  // namespace

Directory::Directory(const DirectoryConfig& config, const Self& self, Rng rng)
    : config_{config}, self_{self}, rng_{rng} {}

TopicRecord* Directory::at(TopicTag topic) const {
  const auto found = std::ranges::lower_bound(records_, topic, {}, [](const auto& r) { return r->tag; });
  return found != records_.end() && (*found)->tag == topic ? found->get() : nullptr;
}

const TopicRecord* Directory::find(TopicTag topic) const {
  const TopicRecord* record = at(topic);
  return record && record->alive() ? record : nullptr;
}

// A name means its first life that is not deleted: later lives of a living one mean nothing, so nobody gains
// by inventing them.
const TopicRecord* Directory::find(std::string_view name) const {
  const TopicRecord* best = nullptr;
  for (auto [entry, end] = by_name_.equal_range(name); entry != end; ++entry)
    if (entry->second->alive() && (!best || entry->second->life < best->life)) best = entry->second;
  return best;
}

std::uint64_t Directory::next_life(std::string_view name) const {
  const auto earlier = lives(name);
  return earlier.empty() ? 0 : earlier.front()->life + 1;
}

std::vector<const TopicRecord*> Directory::lives(std::string_view name) const {
  std::vector<const TopicRecord*> found;
  for (auto [entry, end] = by_name_.equal_range(name); entry != end; ++entry) found.push_back(entry->second);
  std::ranges::sort(found, std::greater{}, &TopicRecord::life);
  return found;
}

bool Directory::fetching(TopicTag topic) const {
  return std::ranges::find(fetches_, topic, &Fetch::topic) != fetches_.end();
}

std::vector<std::vector<std::byte>> Directory::declarations() const {
  std::vector<std::vector<std::byte>> stored;
  for (const auto& record : records_) {
    if (record->implicit && record->alive()) continue;
    append_stored(*record, stored.emplace_back());
  }
  return stored;
}

std::optional<std::vector<std::vector<std::byte>>> Directory::declarations_since(
    std::uint64_t revision) const {
  const std::uint64_t count = declarations_revision_ - revision;
  if (count > recent_declarations_.size()) return std::nullopt;
  std::vector<TopicTag> tags{recent_declarations_.end() - static_cast<std::ptrdiff_t>(count),
                             recent_declarations_.end()};
  std::ranges::sort(tags);
  tags.erase(std::ranges::unique(tags).begin(), tags.end());
  std::vector<std::vector<std::byte>> stored;
  for (const TopicTag tag : tags)
    if (const TopicRecord* record = at(tag); record && !(record->implicit && record->alive()))
      append_stored(*record, stored.emplace_back());
  return stored;
}

Result<const TopicRecord*, Errc> Directory::declare(Time now, std::string_view name,
                                                    const std::optional<Contract>& contract, Active active,
                                                    const Choose& choose, Effects& fx) {
  if (contract && !wire::is_contract(*contract)) return Errc::too_large;
  if (const TopicRecord* known = find(name); known && !(contract && known->implicit)) {
    if (!known->understood()) return Errc::not_allowed;
    if (contract && !known->accepts(*contract)) return Errc::conflict;
    return known;
  }
  const auto statements = draft(now, name, contract, 0, choose);
  if (!statements) return statements.error();
  return create(now, *statements, active, fx);
}

Result<std::vector<std::byte>, Errc> Directory::draft(Time now, std::string_view name,
                                                      const std::optional<Contract>& contract,
                                                      std::uint64_t first_life, const Choose& choose) {
  const std::string wire_name = to_wire_name(name);
  if (!is_topic_name(wire_name) || from_wire_name(wire_name) != name) return Errc::bad_name;
  if (contract && !wire::is_contract(*contract)) return Errc::too_large;
  GenesisDraft genesis{wire_name, contract};
  genesis.life = next_life(name);
  if (const TopicRecord* known = find(name); known && known->life >= first_life) {
    genesis.replaces = known;
    genesis.life = known->life;
  }
  genesis.life = std::max(genesis.life, first_life);
  genesis.created_us =
      std::min(creation_time_max, std::max(self_.wall_us(now), greatest_created_ + created_step));
  genesis.nonce = rng_.next();
  if (contract && name == restored_.name && wire::has_replicas(*contract)) {
    genesis.succeeds = restored_.succeeds;
    if (wire::is_total(contract->order)) genesis.first_number = restored_.first_number;
  }
  if (contract && wire::has_replicas(*contract)) {
    genesis.replicas = choose(topic_id(*self_.crypto, name, genesis.life));
    if (genesis.replicas.set.empty()) return Errc::no_quorum;
  }
  return sign_creation(self_, genesis);
}

Result<const TopicRecord*, Errc> Directory::create(Time now, Bytes statements, Active active, Effects& fx) {
  const TopicRecord* record = merge_founding(statements);
  if (!record) return Errc::too_large;
  if (record->implicit) leases_.grant(now, record->tag, config_.lease_min);
  spread(now, *record, statements, std::nullopt, active, fx);
  return record;
}

void Directory::recover(Time now, Bytes founding) {
  if (merge_founding(founding))
    young_until_ = std::max(young_until_ == never ? Time{} : young_until_, now + config_.young);
}

TopicRecord* Directory::merge_founding(Bytes statements) {
  wire::StatementView statement;
  wire::TopicGenesis parsed;
  if (!wire::parse_statement(statements, statement) || statement.type != wire::StatementType::topic_genesis ||
      !wire::decode_record(statement.body, parsed))
    return nullptr;
  const TopicTag tag = tag_of(topic_id(*self_.crypto, parsed.name, parsed.life));
  const Standing standing = standing_of(statements, tag, nullptr);
  if (standing == Standing::obsolete) return at(tag);
  if (merge_genesis(statement, tag, standing) > Merge::changed) return nullptr;
  TopicRecord& record = *at(tag);
  for (Bytes rest = statements.subspan(statement.whole.size()); wire::parse_statement(rest, statement);) {
    const Bytes words = same_words(rest);
    if (statement.type == wire::StatementType::topic_tombstone)
      merge_tombstone(record, statement);
    else
      merge_change(record, words);
    rest = rest.subspan(words.size());
  }
  changed(record);
  return &record;
}

void Directory::configure(Time now, TopicTag topic, Bytes statements, Active active, Effects& fx) {
  TopicRecord* record = at(topic);
  if (!record || merge_change(*record, statements) != Merge::changed) return;
  changed(*record);
  spread(now, *record, statements, std::nullopt, active, fx);
}

void Directory::announce_contact(Time now, TopicTag topic, Bytes bytes, Active active, Effects& fx) {
  TopicRecord* record = at(topic);
  wire::StatementView statement;
  if (!record || !wire::parse_statement(bytes, statement)) return;
  if (merge_contact(*record, statement, true) != Merge::changed) return;  // the entry is from a roster
  if (record->name.starts_with(request_topics)) tell(topic, DirectoryChange::Kind::contacts);  // for leaves

  changed(*record);
  if (topic != held_back_) spread(now, *record, statement.whole, std::nullopt, active, fx);
}

void Directory::offer_contact(Time now, TopicTag topic, Bytes bytes, std::uint32_t flags, Active active,
                              Effects& fx) {
  constexpr std::uint32_t unfit = wire::flag_guest | wire::flag_no_inbound | wire::flag_weak;
  const TopicRecord* record = at(topic);
  if (record && record->contacts.size() < contacts_max && (flags & unfit) == 0)
    announce_contact(now, topic, bytes, active, fx);
}

void Directory::withdraw_contact(Time now, TopicTag topic, Bytes goodbye, Active active, Effects& fx) {
  const TopicRecord* record = at(topic);
  if (record && std::ranges::count(record->contacts, self_.id, &TopicContact::peer) > 0)
    announce_contact(now, topic, goodbye, active, fx);
}

Result<void, Errc> Directory::remove(Time now, TopicTag topic, Active active, Effects& fx) {
  const TopicRecord* record = find(topic);
  if (!record) return Errc::no_such;
  // Another life of the name would otherwise take the removed topic's place.
  for (const TopicRecord* life : lives(record->name))
    if (life->alive() && !add_tombstone(now, at(life->tag), active, fx)) return Errc::internal;
  return {};
}

// The oldest tombstones make room first, so a slow clock must not put a new one among them. The median is
// used because the maximum would spread the time of a fast clock.
std::uint64_t Directory::removal_time(Time now) const {
  std::vector<std::uint64_t> times;
  for (const auto& record : records_)
    if (!record->alive() && record->removed_scope != RemovalScope::implicit)
      times.push_back(record->removed_us);
  if (times.size() < config_.old_removals_max / 2 || times.empty()) return self_.wall_us(now);
  const auto median = times.begin() + std::ssize(times) / 2;
  std::ranges::nth_element(times, median);
  return std::max(self_.wall_us(now), *median + 1);
}

bool Directory::add_tombstone(Time now, TopicRecord* record, Active active, Effects& fx) {
  const std::vector<std::byte> signed_bytes = sign_tombstone(self_, *record, removal_time(now));
  wire::StatementView statement;
  BOATO_CHECK(wire::parse_statement(signed_bytes, statement));
  if (merge_tombstone(*record, statement) != Merge::changed) return false;
  changed(*record);
  spread(now, *record, record->tombstone, std::nullopt, active, fx);
  return true;
}

void Directory::release(TopicTag topic) {
  if (TopicRecord* record = at(topic)) drop(*record);
}

// A pattern subscriber is told about a well-formed topic that found no room.
void Directory::report_full(const wire::StatementView& statement, TopicTag topic, Effects& fx) const {
  const auto refused = at(topic) ? nullptr : decode_genesis(*self_.crypto, statement);
  if (refused && refused->tag == topic)
    fx.tell({TopicNotice::Kind::over_limit, topic, refused->creator, 1, refused->name});
}

void Directory::on(Time now, const LinkInfo& from, const wire::TopicPush& m, Active active, Effects& fx) {
  merge_push(now, from, m, config_.lease_max, active, fx);
  note_if_refused(from, m);
}

void Directory::on(Time now, const LinkInfo& from, const wire::LeasedTopicPush& m, Active active,
                   Effects& fx) {
  if (m.lease_ms == 0 &&
      !at(m.topic)) {  // the sender is about to release it too, so nothing is compared again
    std::erase_if(fetches_, [&](const Fetch& f) { return f.topic == m.topic; });
    return;
  }
  const wire::TopicPush push{m.topic, m.version, m.statements};
  merge_push(now, from, push, std::min<Duration>(std::chrono::milliseconds{m.lease_ms}, config_.lease_max),
             active, fx);
  note_if_refused(from, push);
}

void Directory::merge_push(Time now, const LinkInfo& from, const wire::TopicPush& m, Duration lease,
                           Active active, Effects& fx) {
  if (!at(m.topic) && long_dead(now, m.statements)) return;
  const Standing standing = standing_of(m.statements, m.topic, &from);
  if (standing == Standing::obsolete) {
    has_refused_declaration_ = true;
    return fetched(m.topic, from.id, fx);
  }
  ByteReader in{m.statements};
  packed_.clear();  // what changed
  bool whole = false;
  Merge worst = Merge::same;
  // Records outlive their issuers' grants. A peer accepts those of unknown names while it joins, and from a
  // sender that could have declared them itself. An unsigned topic needs such a sender, because any other
  // could then forge the events of a topic that is signed everywhere else.
  const bool is_new = !at(m.topic);
  const auto is_introduced = [&](const auto& name, const wire::StatementView& statement) {
    return is_new && (may_administer_(now, from.peer, name) ||
                      ((!compared_ || from.is_parent) && !declares_unsigned(*self_.crypto, statement)));
  };
  // What a peer fetches to catch up is rarely news to its neighbours.
  const bool catches_up = !at(m.topic) && fetches_.size() > config_.push_unasked_max && fetching(m.topic);
  const std::uint64_t declarations_before = declarations_revision_;
  for (std::size_t n = 0; in.left() > 0 && worst != Merge::forged; ++n) {
    wire::StatementView statement;
    if (n == statements_max || !wire::parse_statement(in.rest(), statement)) {
      fx.refuse(DropReason::malformed, from.id, from.peer, m.topic);
      break;
    }
    if (statement.type == wire::StatementType::configuration)
      statement.whole = same_words(in.rest());  // one decision, in the words of several
    static_cast<void>(in.bytes(statement.whole.size()));
    TopicRecord* record = at(m.topic);
    Merge merged = Merge::same;
    whole = whole || statement.type == wire::StatementType::topic_genesis;
    if (const auto name =
            may_administer_ ? administered_by(*self_.crypto, *this, record, statement) : std::nullopt;
        name && !(is_introduced(*name, statement) && (record || !find(*name))) &&
        !may_administer_(now, statement.issuer, *name) &&
        !(statement.type == wire::StatementType::topic_history && may_store_(now, statement.issuer, *name))) {
      fx.drop(DropReason::not_allowed, m.topic, statement.issuer);
      has_refused_unsigned_ = has_refused_unsigned_ || declares_unsigned(*self_.crypto, statement);
    } else if (statement.type == wire::StatementType::topic_genesis) {
      merged = merge_genesis(statement, m.topic, n == 0 ? standing : Standing::equal);
      if (merged == Merge::changed && !record && at(m.topic)->implicit) leases_.grant(now, m.topic, lease);
      if (merged == Merge::refused) report_full(statement, m.topic, fx);
    } else if (!record) {
      continue;  // fetched below
    } else if (statement.type == wire::StatementType::roster_entry) {
      merged = merge_contact(*record, statement);
      if (merged == Merge::changed) tell(m.topic, DirectoryChange::Kind::contacts);
    } else if (statement.type == wire::StatementType::topic_tombstone) {
      merged = merge_tombstone(*record, statement);
    } else if (statement.type >= wire::StatementType::configuration) {
      merged = merge_change(*record, statement.whole);
    }
    if (merged == Merge::changed)
      packed_.insert(packed_.end(), statement.whole.begin(), statement.whole.end());
    if (merged == Merge::refused) {
      fx.count(Counter::directory_refused);
      fx.drop(DropReason::directory_full, m.topic, from.peer);
    }
    worst = std::max(worst, merged);
  }
  if (worst == Merge::forged) {
    fx.refuse(DropReason::forged, from.id, from.peer, m.topic);
  }
  // A leaf compares no directories. It may be the last peer that knows an older declaration, or a removal.
  if (const TopicRecord* record = from.is_parent && whole ? at(m.topic) : nullptr) {
    std::vector<std::byte> own;
    append_founding(*record, own);
    const auto lacks = [&](Bytes statement) { return std::ranges::search(m.statements, statement).empty(); };
    if (lacks(own) || (!record->alive() && lacks(record->tombstone))) {
      own.clear();
      append_stored(*record, own);
      push(now, std::span{&from.id, 1}, Flow::control, *record, own, fx);
    }
  }
  if (TopicRecord* record = at(m.topic); record && !packed_.empty()) {
    changed(*record);
    const bool equal = record->version == m.version;
    const std::vector<std::byte> news = std::move(packed_);
    rates_.note(now, m.topic);
    if (!from.is_parent &&
        (catches_up || (rates_.is_busy(now, m.topic) && declarations_revision_ == declarations_before)))
      name_later(now, m.topic);
    else
      spread(now, *record, news, equal || from.is_parent ? std::optional{from.id} : std::nullopt, active, fx);
    packed_ = {};
  }
  for (Spread& s : spreads_) {
    const TopicRecord* record = at(s.topic);
    if (s.topic == m.topic && record && record->version == m.version &&
        std::ranges::find(s.have, from.id) == s.have.end())
      s.have.push_back(from.id);
  }
  if (whole) {
    fetched(m.topic, from.id, fx);
  } else if (worst != Merge::forged && !(from.leads_to_leaf() && at(m.topic)) &&
             wanted(now, m.topic, m.version, from.id)) {
    wire::TopicFetch fetch;
    fetch.topics.push_back(m.topic);
    fx.send(from.id, Flow::control, fetch);
  }
}

void Directory::on(Time now, const LinkInfo& from, const wire::TopicNames& m, Active, Effects& fx) {
  wire::TopicFetch fetch;
  for (const wire::TopicVersion& name : m.topics) {
    for (Spread& s : spreads_) {
      const TopicRecord* record = at(s.topic);
      if (s.topic == name.topic && record && record->version == name.version) s.have.push_back(from.id);
    }
    if (wanted(now, name.topic, name.version, from.id)) fetch.topics.push_back(name.topic);
  }
  if (!fetch.topics.empty()) fx.send(from.id, Flow::control, fetch);
}

void Directory::on(Time now, const LinkInfo& from, const wire::TopicFetch& m, Active, Effects& fx) {
  std::size_t sent = 0;
  for (const TopicTag tag : m.topics) {
    const TopicRecord* record = at(tag);
    if (!record) continue;
    sent += record->counted;
    if (sent > config_.answer_bytes_max) return;
    send_whole(now, from.id, *record, fx);
  }
}

DirectoryCheck::Result Directory::check_against(Time now, LinkId link, Time since, Effects& fx) {
  std::erase_if(checks_, [&](const auto& entry) {
    return entry.first == link ? entry.second.began() < since : entry.second.ask_at() + config_.young < now;
  });
  if (!checks_.contains(link)) checks_.try_emplace(link, now, static_cast<std::uint32_t>(rng_.next()));
  DirectoryCheck& check = checks_.at(link);
  if (check.is_open() && now >= check.ask_at() && fetches_.size() <= many_differences) {
    std::array<std::byte, ranges_bytes_max> room;
    ByteWriter out{room};
    check.ask(now, out);
    fx.send(link, Flow::control, wire::DirectoryRanges{out.written()});
  }
  if (check.is_open()) return DirectoryCheck::Result::open;
  return std::ranges::all_of(check.refused(), [&](std::uint64_t tag) { return at(TopicTag{tag}) != nullptr; })
             ? DirectoryCheck::Result::complete
             : DirectoryCheck::Result::some_refused;
}

void Directory::note_if_refused(const LinkInfo& from, const wire::TopicPush& m) {
  const auto check = checks_.find(from.id);
  wire::StatementView first;
  if (check != checks_.end() && !at(m.topic) && wire::parse_statement(m.statements, first) &&
      first.type == wire::StatementType::topic_genesis)
    check->second.on_refused(m.topic.raw());
}

void Directory::on(Time now, const LinkInfo& from, const wire::DirectoryRanges& m, Active, Effects& fx) {
  if (self_.is_leaf()) return;
  // A guest learns of a removed topic only if it has the record, or looks the name up.
  const bool omits_removed = (from.flags & self_.flags & wire::flag_indexes) != 0 &&
                             ((from.flags | self_.flags) & wire::flag_guest) != 0;
  std::vector<RangeEntry> living;
  if (omits_removed)
    each([&](const TopicRecord& record) { living.push_back({record.tag.raw(), record.version}); });
  const std::vector<RangeEntry>& entries = omits_removed ? living : ranges_;
  // A declaration takes over the tag of an implicit topic.
  if (const auto check = checks_.find(from.id); check != checks_.end())
    check->second.on_message(now, entries, m.items, [&](const RangeEntry& entry) {
      const TopicRecord* record = at(TopicTag{entry.place});
      return record && (!record->implicit || record->version == entry.hash);
    });
  // Peers that went down together come back together, and find their empty directories equal. So what a
  // process as young as ours says there counts only when there was time to meet others.
  const auto equal = [&] {
    is_catching_up_ = !compared_ && fetches_.size() > many_differences;
    if (is_catching_up_) return;
    const bool older = from.incarnation.raw() + as_young_us < self_.incarnation.raw();
    const Time met = young_until_ == never ? now : young_until_ - config_.young;
    exchanged_ = true;
    compared_ = compared_ || !records_.empty() || older || now >= met + meet_others || BOATO_MUTANT(124);
    if (!compared_ && young_until_ != never) next_compare_ = std::min(next_compare_, met + meet_others);
  };
  if (m.items.empty()) return equal();
  std::array<std::byte, ranges_bytes_max> room;
  ByteWriter out{room};
  wire::TopicFetch fetch;
  std::size_t named = 0;
  wire::TopicNames names;
  const auto flush = [&] {
    if (names.topics.size() > config_.push_unasked_max || named > names.topics.size()) {
      fx.send(from.id, Flow::repair, names);
    } else {
      for (const wire::TopicVersion& n : names.topics) send_whole(now, from.id, *at(n.topic), fx);
    }
    names.topics.clear();
  };
  const auto ours = [&](const RangeEntry& entry) {
    if (named >= config_.names_per_answer) return;
    names.topics.push_back({TopicTag{entry.place}, entry.hash});
    ++named;
    if (names.topics.full()) flush();
  };
  const auto theirs = [&](const RangeEntry& entry) {
    const TopicTag tag{entry.place};
    if (const TopicRecord* removed = omits_removed ? find_removed(tag) : nullptr;
        removed && removed->version != entry.hash)
      ours({entry.place, removed->version});
    if (fetch.topics.full() || !wanted(now, tag, entry.hash, from.id)) return;
    fetch.topics.push_back(tag);
  };
  const bool well_formed = answer_ranges(entries, m.items, out, ListedRanges{theirs, ours});
  if (!names.topics.empty()) flush();
  if (!fetch.topics.empty()) fx.send(from.id, Flow::control, fetch);
  if (!well_formed) {
    fx.refuse(DropReason::malformed, from.id, from.peer);
    return;
  }
  if (out.used() == 0) equal();
  // The end of the comparison must not overtake the names.
  fx.send(from.id, named > many_differences ? Flow::repair : Flow::control,
          wire::DirectoryRanges{out.written()});
}

void Directory::on_deadline(Time now, Active active, Effects& fx) {
  std::erase_if(fetches_, [&](const Fetch& f) { return f.until <= now; });
  send_names(now, active, fx);
  // Every new topic waits for a comparison, and the neighbour that was asked may hang.
  if (!compared_ && now >= compare_with_all_at_) {
    compare_with_all_at_ = never;
    for (const LinkId link : active) compare(link, fx);
  }
  if (now < next_compare_) return;
  if (!compared_) compare_with_all_at_ = now + meet_others / 2;
  expire_tombstones(now);
  rates_.forget_calm(now);
  if (!active.empty()) compare(active[rng_.index(active.size())], fx);
  next_compare_ = now + rng_.jitter(now < young_until_ ? config_.compare_every_young : config_.compare_every);
}

Time Directory::next_deadline() const {
  Time at = std::min(next_compare_, compared_ ? never : compare_with_all_at_);
  for (const Spread& s : spreads_) at = std::min(at, s.names_at);
  for (const Fetch& f : fetches_) at = std::min(at, f.until);
  return at;
}

void Directory::check_invariants() const {
  BOATO_CHECK(records_.size() == ranges_.size() && records_.size() <= config_.records_max);
  BOATO_CHECK(spreads_.size() <= config_.spreads_max && fetches_.size() <= config_.fetches_max);
  std::size_t sum = 0;
  for (std::size_t i = 0; i < records_.size(); ++i) {
    const TopicRecord& r = *records_[i];
    BOATO_CHECK(i == 0 || records_[i - 1]->tag < r.tag);
    BOATO_CHECK((ranges_[i] == RangeEntry{r.tag.raw(), r.version}));
    BOATO_CHECK(r.contacts.size() <= contacts_max && r.farewells.size() <= contacts_max);
    BOATO_DCHECK(i % 16 != news_ % 16 || r.version == version_of(*self_.crypto, r));
    BOATO_DCHECK(r.counted == r.bytes());
    BOATO_DCHECK(tag_of(r.id) == r.tag && !r.genesis.empty());
    sum += r.counted;
  }
  BOATO_CHECK(sum == bytes_ && by_name_.size() == records_.size());
  std::size_t created = 0;
  for (const Creator& c : creators_) created += c.records;
  BOATO_CHECK(created == records_.size());
}

}  // namespace boato
