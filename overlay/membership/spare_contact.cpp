// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/spare_contact.hpp"

#include "overlay/wire/directory_messages.hpp"
#include "overlay/wire/records.hpp"

#include <algorithm>
#include <array>

namespace boato {
namespace {

struct SpareContact {
  TopicId topic;
  Bytes entry;
  static constexpr auto fields = wire::Fields<&SpareContact::topic, &SpareContact::entry>{};
};

}  // namespace

// A peer can only name itself.
Bytes spare_contact(const TopicRecord& record) {
  const auto at = std::ranges::find(record.extensions, spare_contact_extension, &Extension::type);
  wire::StatementView extension, entry;
  SpareContact spare;
  wire::RosterEntry member;
  const bool valid = at != record.extensions.end() && wire::parse_statement(at->statement, extension) &&
                     wire::decode_record(extension.body, spare) &&
                     wire::parse_statement(spare.entry, entry) &&
                     entry.type == wire::StatementType::roster_entry && entry.issuer == extension.issuer &&
                     wire::decode_record(entry.body, member);
  return valid ? entry.whole : Bytes{};
}

std::vector<Bytes> contact_entries(const TopicRecord& record) {
  std::vector<Bytes> entries;
  if (const Bytes spare = spare_contact(record); !spare.empty()) entries.push_back(spare);
  for (const TopicContact& contact : record.contacts) entries.emplace_back(contact.statement);
  return entries;
}

std::vector<std::byte> sign_spare_contact(const Self& self, const TopicRecord& record, Bytes entry) {
  std::array<std::byte, wire::statement_body_bytes_max> body{};
  const auto size = wire::encode_record(SpareContact{record.id, entry}, body);
  if (!size) return {};
  const auto before = std::ranges::find(record.extensions, spare_contact_extension, &Extension::type);
  std::array<std::byte, wire::statement_bytes_max> room{};
  const Bytes statement = wire::sign_statement(
      *self.crypto, self.network, self.id, *self.secret,
      {wire::StatementType{spare_contact_extension}, self.incarnation,
       before == record.extensions.end() ? 1 : before->version + 1, Bytes{body}.first(*size)},
      room);
  return {statement.begin(), statement.end()};
}

PeerId issuer_of(Bytes entry) {
  wire::StatementView statement;
  const bool parsed = wire::parse_statement(entry, statement);
  BOATO_CHECK(parsed);
  return statement.issuer;
}

}  // namespace boato
