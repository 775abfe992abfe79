// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/topic_record.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/prefix.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

constexpr auto topic_personal = personal("boato/1 topic");
constexpr auto record_personal = personal("boato/1 record");

}  // namespace

std::size_t TopicRecord::bytes() const {
  std::size_t sum =
      genesis.size() + note_rest.size() + tombstone.size() + (update ? update->statement.size() : 0);
  for (const ReplicaChange& c : changes) sum += c.statements.size();
  for (const TopicContact& c : contacts) sum += c.statement.size();
  for (const TopicContact& c : farewells) sum += c.statement.size();
  for (const Extension& e : extensions) sum += e.statement.size();
  return sum;
}

bool TopicRecord::predates(const PeerId& replica, Incarnation incarnation) const {
  if (founder_incarnations.empty()) return created_us < incarnation.raw();  // compares two hosts' clocks
  const auto founder = founders.index_of(replica);
  return !founder || founder_incarnations[*founder] != incarnation;
}

wire::AddressList TopicRecord::addresses_of(const PeerId& peer) const {
  for (const auto* list : {&contacts, &farewells})
    if (const auto at = std::ranges::find(*list, peer, &TopicContact::peer); at != list->end())
      return at->addresses;
  const auto founder = founders.index_of(peer);
  return founder && !founder_addresses.empty() ? founder_addresses[*founder] : wire::AddressList{};
}

TopicId topic_id(const Crypto& crypto, std::string_view name, std::uint64_t life) {
  const std::array<std::byte, 32> no_owner{};
  std::array<std::byte, 8> life_bytes;
  put_be(life_bytes.data(), life);
  const std::string wire_name = to_wire_name(name);
  const std::array<Bytes, 3> parts{no_owner, bytes(wire_name), life_bytes};
  return TopicId{crypto.hash(topic_personal, parts).raw};
}

void append_founding(const TopicRecord& record, std::vector<std::byte>& out) {
  out.insert(out.end(), record.genesis.begin(), record.genesis.end());
  out.insert(out.end(), record.note_rest.begin(), record.note_rest.end());
  for (const ReplicaChange& c : record.changes)
    out.insert(out.end(), c.statements.begin(), c.statements.end());
  if (record.update) out.insert(out.end(), record.update->statement.begin(), record.update->statement.end());
}

void append_stored(const TopicRecord& record, std::vector<std::byte>& out) {
  append_founding(record, out);
  out.insert(out.end(), record.tombstone.begin(), record.tombstone.end());
  for (const Extension& e : record.extensions) out.insert(out.end(), e.statement.begin(), e.statement.end());
  for (const auto* list : {&record.contacts, &record.farewells})
    for (const TopicContact& c : *list)
      if (record.stores_contact(c.peer)) out.insert(out.end(), c.statement.begin(), c.statement.end());
}

void append_statements(const TopicRecord& record, std::vector<std::byte>& out) {
  const auto append = [&](const std::vector<std::byte>& s) { out.insert(out.end(), s.begin(), s.end()); };
  append_founding(record, out);
  append(record.tombstone);
  for (const TopicContact& c : record.contacts) append(c.statement);
  for (const TopicContact& c : record.farewells) append(c.statement);
  for (const Extension& e : record.extensions) append(e.statement);
}

Bytes same_words(Bytes statements) {
  wire::StatementView first, other;
  if (!wire::parse_statement(statements, first)) return {};
  std::size_t size = first.whole.size();
  while (wire::parse_statement(statements.subspan(size), other) && other.type == first.type &&
         std::ranges::equal(other.body, first.body))
    size += other.whole.size();
  return statements.first(size);
}

std::uint64_t version_of(const Crypto& crypto, const TopicRecord& record) {
  std::array<Bytes, 5 + 2 * contacts_max + extensions_max> parts;
  std::size_t n = 0;
  parts[n++] = record.genesis;
  if (!record.note_rest.empty()) parts[n++] = record.note_rest;
  // Of a decision each peer may have the words of another quorum: what was decided counts.
  std::vector<std::byte> present;
  if (!record.changes.empty()) {
    present = record.replicas.packed();
    present.resize(present.size() + 8);
    put_be(present.data() + present.size() - 8, record.configuration());
    parts[n++] = present;
  }
  if (record.update) parts[n++] = record.update->statement;
  parts[n++] = record.tombstone;
  for (const TopicContact& c : record.contacts) parts[n++] = c.statement;
  for (const TopicContact& c : record.farewells) parts[n++] = c.statement;
  for (const Extension& e : record.extensions) parts[n++] = e.statement;
  const Digest digest = crypto.hash(record_personal, std::span{parts}.first(n));
  return get_be<std::uint64_t>(view(digest).data());
}

}  // namespace boato
