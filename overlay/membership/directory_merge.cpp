// SPDX-License-Identifier: Apache-2.0
// How records take in statements. Merging ends, and peers that have told each other all they have end with
// the same record, in whatever order statements came.
#include "overlay/base/mutant.hpp"
#include "overlay/base/text.hpp"
#include "overlay/membership/amendments.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/log_start.hpp"
#include "overlay/membership/replica_history.hpp"
#include "overlay/membership/spare_contact.hpp"
#include "overlay/wire/contract.hpp"
#include "overlay/wire/precedence.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <tuple>

namespace boato {
namespace {

bool holds(const Self& self, const wire::StatementView& statement) {
  if (BOATO_MUTANT(121)) return true;  // directory: signatures are not checked
  return wire::statement_holds(*self.crypto, self.network, statement);
}

RemovalScope scope_of_tombstone(const wire::StatementView& statement) {
  if (wire::ImplicitTombstone body; wire::decode_record(statement.body, body) && body.implicit)
    return RemovalScope::implicit;
  wire::UnreplicatedTombstone body;
  return wire::decode_record(statement.body, body) && body.unreplicated ? RemovalScope::unreplicated
                                                                        : RemovalScope::all;
}

std::vector<std::byte> copy(Bytes bytes) { return {bytes.begin(), bytes.end()}; }

// The record of a removed topic stays for a week.
void shrink_if_removed(TopicRecord& record) {
  if (record.alive()) return;
  record.contacts.shrink_to_fit();
  record.farewells.shrink_to_fit();
}

}  // namespace

Directory::Merge Directory::merge_genesis(const wire::StatementView& statement, TopicTag topic,
                                          Standing standing) {
  auto fresh = decode_genesis(*self_.crypto, statement);
  if (!fresh || fresh->tag != topic) return Merge::refused;
  TopicRecord* known = at(topic);
  if (known && known->genesis_hash == fresh->genesis_hash) return Merge::same;
  if (known && known->id != fresh->id)
    return Merge::refused;  // two names made to share a tag: the first stays
  // 120: the record that arrived first stays
  const bool replaces = standing == Standing::replaces;
  if (known && ((!replaces && !genesis_wins(*fresh, *known)) || BOATO_MUTANT(120))) return Merge::same;
  if (!holds(self_, statement)) return Merge::forged;
  greatest_created_ = std::max(greatest_created_, fresh->created_us);
  if (!fresh->implicit) note_declaration(topic);
  if (!known) {
    if (!insert(std::move(fresh))) return Merge::refused;
    tell(topic, DirectoryChange::Kind::added);
    return Merge::changed;
  }
  // Replicas sign their configurations for one genesis, so they must hear of another one in any case.
  const bool affects_users = known->contract != fresh->contract || !fresh->replicas.empty() ||
                             known->later_contract || fresh->later_contract;
  const bool was_alive = known->alive(), becomes_declared = known->implicit && !fresh->implicit;
  --count_of(known->creator);
  ++count_of(fresh->creator);
  // The removal, the contacts and the extensions of a replaced declaration belong to another overlay.
  if (!replaces && known->removed_scope >= fresh->scope()) {
    fresh->tombstone = std::move(known->tombstone);
    fresh->removed_us = known->removed_us;
    fresh->removed_scope = known->removed_scope;
  }
  if (!replaces) {
    fresh->contacts = std::move(known->contacts);
    fresh->farewells = std::move(known->farewells);
    fresh->extensions = std::move(known->extensions);
  }
  fresh->version = known->version;
  fresh->counted = known->counted;
  *known = std::move(*fresh);
  if (known->alive() && !was_alive) tell(topic, DirectoryChange::Kind::added);
  if (known->alive() && was_alive && affects_users) tell(topic, DirectoryChange::Kind::conflict_lost);
  // Leaves get only the records for which a change is reported.
  if (known->alive() && was_alive && !affects_users && becomes_declared)
    tell(topic, DirectoryChange::Kind::updated);
  return Merge::changed;
}

// What is kept only ever makes room for something newer, and what is not kept changes nothing, not even an
// older word of its own peer. So every change makes the list of all that is kept, newest first, a greater
// one, and changes end; and of two records that differ, the newest statement that only one has is news to the
// other, so that those who have told each other everything have the same. A contact whose farewell is older
// than eight others may therefore stay: whoever dials it learns better.
Directory::Merge Directory::merge_contact(TopicRecord& record, const wire::StatementView& statement,
                                          bool is_verified) {
  wire::RosterEntry entry;
  if (statement.type != wire::StatementType::roster_entry || statement.whole.size() > contact_bytes_max ||
      !wire::decode_record(statement.body, entry) || entry.topic != record.id)
    return Merge::refused;
  const auto age = wire::precedence(statement.incarnation, statement.version);
  const auto age_of = [](const TopicContact& c) { return wire::precedence(c.incarnation, c.version); };
  for (const auto* list : {&record.contacts, &record.farewells})
    for (const TopicContact& c : *list) {
      if (c.peer != statement.issuer) continue;
      // directory: the contact heard of last replaces, not the newer one
      if (BOATO_MUTANT(122)) {
        if (age_of(c) == age) return Merge::same;
        continue;
      }
      // Two statements of one version are a lie of their peer; one of them is kept by everybody.
      if (age_of(c) > age ||
          (age_of(c) == age && !std::ranges::lexicographical_compare(c.statement, statement.whole)))
        return Merge::same;
    }
  const auto newer = [&](const TopicContact& c) {
    return std::pair{age_of(c), c.peer} > std::pair{age, statement.issuer};
  };
  const bool leaving = (entry.flags & wire::flag_leaving) != 0;
  auto& list = leaving ? record.farewells : record.contacts;
  const bool kept = static_cast<std::size_t>(std::ranges::count_if(list, newer)) < contacts_max;
  if (!kept) return Merge::same;
  if (!is_verified && !(is_verified_ && is_verified_(statement.whole)) && !holds(self_, statement))
    return Merge::forged;
  const auto same_peer = [&](const TopicContact& c) { return c.peer == statement.issuer; };
  std::erase_if(record.contacts, same_peer);
  std::erase_if(record.farewells, same_peer);
  const auto place = std::ranges::find_if_not(list, newer);
  wire::SucceedingRosterEntry succeeding;
  list.insert(
      place,
      {statement.issuer, statement.incarnation, statement.version, entry.addresses, copy(statement.whole),
       wire::decode_record(statement.body, succeeding) ? succeeding.former_run : Incarnation{}});
  if (list.size() > contacts_max) list.pop_back();
  shrink_if_removed(record);
  if (record.stores_contact(statement.issuer)) note_declaration(record.tag);
  return Merge::changed;
}

Directory::Merge Directory::merge_tombstone(TopicRecord& record, const wire::StatementView& statement) {
  wire::TopicTombstone tombstone;
  if (!wire::decode_record(statement.body, tombstone) || tombstone.topic != record.id) return Merge::refused;
  const RemovalScope scope = scope_of_tombstone(statement);
  if (scope < record.scope()) return Merge::same;
  // All peers keep the same one of two tombstones. One with a wider scope is preferred.
  const bool preferred = scope != record.removed_scope
                             ? scope > record.removed_scope
                             : std::ranges::lexicographical_compare(statement.whole, record.tombstone);
  if (!record.alive() && !preferred) return Merge::same;
  if (!holds(self_, statement)) return Merge::forged;
  const bool was_alive = record.alive();
  record.tombstone = copy(statement.whole);
  record.removed_us = tombstone.removed_us;
  record.removed_scope = scope;
  shrink_if_removed(record);
  note_declaration(record.tag);
  if (was_alive) tell(record.tag, DirectoryChange::Kind::removed);
  return Merge::changed;
}

// Configurations follow each other without a gap, so whoever has missed one fetches the whole record. Two
// decisions of one number are the same one, since each was the word of a quorum in a ballot (succession.hpp).
Directory::Merge Directory::merge_change(TopicRecord& record, Bytes words) {
  wire::StatementView word;
  wire::Configuration decided;
  if (!wire::parse_statement(words, word)) return Merge::refused;
  if (word.type == wire::StatementType::roster_entry) return merge_contact(record, word);
  if (word.type == wire::StatementType::topic_update) return merge_update(record, word);
  if (word.type == wire::StatementType::topic_recovery) return merge_recovery(record, word);
  if (word.type == wire::StatementType::topic_note) return merge_note(record, word);
  if (word.type == wire::StatementType::topic_history) return merge_summary(record, word);
  if (word.type > wire::StatementType::topic_note) return merge_extension(record, word);
  if (word.type != wire::StatementType::configuration) return Merge::same;
  if (!wire::decode_record(word.body, decided) || decided.founding != record.genesis_hash)
    return Merge::refused;
  if (decided.number != wire::next_configuration(record.configuration())) return Merge::same;
  const auto replicas = wire::ReplicaSet::parse(decided.replicas);
  if (!replicas || record.changes.size() >= changes_max) return Merge::refused;
  std::uint32_t voters = 0;
  for (Bytes rest = words; !rest.empty() && wire::parse_statement(rest, word);
       rest = rest.subspan(word.whole.size())) {
    const auto voter = record.replicas.index_of(word.issuer);
    if (!voter) return Merge::refused;
    if (!holds(self_, word)) return Merge::forged;
    voters |= 1U << *voter;
  }
  if (static_cast<std::size_t>(std::popcount(voters)) < record.replicas.quorum()) return Merge::refused;
  return append_change(record, {*replicas, copy(words), decided.number});
}

Directory::Merge Directory::append_change(TopicRecord& record, ReplicaChange change) {
  record.replicas = change.replicas;
  record.changes.push_back(std::move(change));
  note_declaration(record.tag);
  tell(record.tag, DirectoryChange::Kind::replicas);
  return Merge::changed;
}

Directory::Merge Directory::merge_summary(TopicRecord& record, const wire::StatementView& statement) {
  std::optional<HistorySummary> summary = decode_summary(record, statement);
  if (!summary) return Merge::same;
  if (record.changes.size() >= changes_max && summary->change.number > record.configuration())
    return Merge::refused;
  if (!holds(self_, statement)) return Merge::forged;
  if (summary->change.number > record.configuration()) tell(record.tag, DirectoryChange::Kind::replicas);
  apply_summary(record, std::move(*summary));
  note_declaration(record.tag);
  return Merge::changed;
}

// The topic becomes usable only now.
Directory::Merge Directory::merge_note(TopicRecord& record, const wire::StatementView& statement) {
  wire::TopicNote note;
  if (record.note_missing == 0 || statement.issuer != record.creator ||
      !wire::decode_record(statement.body, note) || note.genesis != record.genesis_hash ||
      note.rest.size() != record.note_missing)
    return Merge::same;
  if (!holds(self_, statement)) return Merge::forged;
  record.contract.note += text(note.rest);
  record.note_missing = 0;
  record.note_rest = copy(statement.whole);
  note_declaration(record.tag);
  if (record.alive()) tell(record.tag, DirectoryChange::Kind::added);
  return Merge::changed;
}

Directory::Merge Directory::merge_recovery(TopicRecord& record, const wire::StatementView& statement) {
  ReplicaChange change = decode_recovery(record, statement);
  if (change.number == 0) return Merge::same;
  if (!holds(self_, statement)) return Merge::forged;
  // A recovery is valid without the changes before it. They only name the former voters of a stored log.
  const bool stored =
      record.contract.durability == Durability::disk ||
      (record.contract.hold == Hold::checkpoint && record.had(change.replicas.voters().front()));
  if (!stored || record.changes.size() >= changes_max) record.changes.clear();
  return append_change(record, std::move(change));
}

Directory::Merge Directory::merge_update(TopicRecord& record, const wire::StatementView& statement) {
  DecodedUpdate decoded = decode_update(record, statement);
  if (!decoded.update || record.note_missing > 0) return Merge::same;
  if (!holds(self_, statement)) return Merge::forged;
  record.update = std::move(decoded.update);
  record.contract = std::move(decoded.contract);
  note_declaration(record.tag);
  tell(record.tag, DirectoryChange::Kind::updated);
  return Merge::changed;
}

// The highest types stay if there are too many, so that a binding extension is never displaced by another
// kind.
Directory::Merge Directory::merge_extension(TopicRecord& record, const wire::StatementView& statement) {
  wire::TopicExtension head;
  if (!wire::decode_record(statement.body, head) || head.topic != record.id) return Merge::same;
  Extension fresh{static_cast<std::uint8_t>(statement.type), statement.version, copy(statement.whole)};
  std::vector<Extension>& kept = record.extensions;
  const auto at = std::ranges::lower_bound(kept, fresh.type, std::greater{}, &Extension::type);
  const bool replaces = at != kept.end() && at->type == fresh.type;
  if (replaces ? std::tie(fresh.version, fresh.statement) <= std::tie(at->version, at->statement)
               : at == kept.end() && kept.size() == extensions_max)
    return Merge::same;
  if (!holds(self_, statement)) return Merge::forged;
  const bool understood = record.understood();
  kept.insert(replaces ? kept.erase(at) : at, std::move(fresh));
  if (kept.size() > extensions_max) kept.pop_back();
  note_declaration(record.tag);
  if (statement.type == wire::StatementType{spare_contact_extension})
    tell(record.tag, DirectoryChange::Kind::contacts);
  if (statement.type == wire::StatementType::topic_placement ||
      statement.type == wire::StatementType{log_start_extension})
    tell(record.tag, DirectoryChange::Kind::updated);
  if (understood && !record.understood() && record.alive())
    tell(record.tag, DirectoryChange::Kind::conflict_lost);
  return Merge::changed;
}

// A deletion so long ago that others have forgotten it: its record is not taken in again, or it would come to
// life where the tombstone has just expired.
bool Directory::long_dead(Time now, Bytes statements) const {
  wire::StatementView statement;
  for (; !statements.empty() && wire::parse_statement(statements, statement);
       statements = statements.subspan(statement.whole.size())) {
    wire::TopicTombstone tombstone;
    if (statement.type == wire::StatementType::topic_tombstone &&
        wire::decode_record(statement.body, tombstone) && expired(now, tombstone.removed_us))
      return scope_of_tombstone(statement) == RemovalScope::implicit ||
             tombstone.removed_us <= removals_forgotten_us_;
  }
  return false;
}

bool Directory::expired(Time now, std::uint64_t removed_us) const {
  const auto life_us = static_cast<std::uint64_t>(config_.tombstone_life.count());
  return removed_us < self_.wall_us(now) && self_.wall_us(now) - removed_us > life_us;
}

std::size_t& Directory::count_of(const PeerId& creator) {
  const std::uint64_t place = ring_place(creator);
  auto at = std::ranges::lower_bound(creators_, place, {}, &Creator::place);
  if (at == creators_.end() || at->place != place) at = creators_.insert(at, {place, 0});
  return at->records;
}

TopicRecord* Directory::insert(std::unique_ptr<TopicRecord> record) {
  if (records_.size() >= config_.records_max || bytes_ >= config_.records_bytes_max ||
      count_of(record->creator) >= config_.per_creator_max)
    return nullptr;
  ++count_of(record->creator);
  by_name_.emplace(record->name, record.get());
  const auto place =
      std::ranges::lower_bound(records_, record->tag, {}, [](const auto& r) { return r->tag; });
  ranges_.insert(ranges_.begin() + (place - records_.begin()), {record->tag.raw(), record->version});
  return records_.insert(place, std::move(record))->get();
}

void Directory::drop(TopicRecord& record) {
  if (--count_of(record.creator) == 0)
    std::erase_if(creators_, [](const Creator& creator) { return creator.records == 0; });
  auto named = by_name_.lower_bound(record.name);
  while (named->second != &record) ++named;
  by_name_.erase(named);
  leases_.forget(record.tag);
  bytes_ -= record.counted;
  const auto place = std::ranges::lower_bound(records_, record.tag, {}, [](const auto& r) { return r->tag; });
  ranges_.erase(ranges_.begin() + (place - records_.begin()));
  records_.erase(place);
}

void Directory::changed(TopicRecord& record) {
  record.version = version_of(*self_.crypto, record);
  bytes_ = bytes_ - record.counted + record.bytes();
  record.counted = record.bytes();
  std::ranges::lower_bound(ranges_, record.tag.raw(), {}, &RangeEntry::place)->hash = record.version;
  ++news_;
}

void Directory::note_declaration(TopicTag topic) {
  constexpr std::ptrdiff_t remembered = 1024;
  ++declarations_revision_;
  if (std::ssize(recent_declarations_) == 2 * remembered)
    recent_declarations_.erase(recent_declarations_.begin(), recent_declarations_.begin() + remembered);
  recent_declarations_.push_back(topic);
}

void Directory::tell(TopicTag topic, DirectoryChange::Kind kind) {
  const auto same = [&](const DirectoryChange& c) { return c.topic == topic && c.kind == kind; };
  if (std::ranges::none_of(changes_, same)) changes_.push_back({topic, kind});
}

}  // namespace boato
