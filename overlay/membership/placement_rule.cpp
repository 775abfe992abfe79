// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/placement_rule.hpp"

#include "overlay/effects/signing.hpp"
#include "overlay/wire/directory_messages.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::uint64_t first_placement_version = 1;

const Extension* placement_extension(const TopicRecord& record) {
  const auto at = std::ranges::find(
      record.extensions, static_cast<std::uint8_t>(wire::StatementType::topic_placement), &Extension::type);
  return at == record.extensions.end() ? nullptr : &*at;
}

}  // namespace

std::string_view placement_of(const TopicRecord& record) {
  const Extension* extension = placement_extension(record);
  wire::StatementView statement;
  wire::TopicPlacement placement;
  const bool valid = extension && wire::parse_statement(extension->statement, statement) &&
                     wire::decode_record(statement.body, placement);
  return valid ? placement.place : std::string_view{};
}

bool accepts_placement(const TopicRecord& record, std::string_view declared) {
  const Extension* extension = placement_extension(record);
  return declared.empty() || declared == placement_of(record) ||
         (extension && extension->version > first_placement_version);
}

std::vector<std::byte> sign_first_placement(const Self& self, const TopicId& topic, std::string_view place) {
  return sign_body(self, wire::StatementType::topic_placement, self.incarnation, first_placement_version,
                   wire::TopicPlacement{topic, place});
}

std::vector<std::byte> sign_new_placement(const Self& self, const TopicRecord& record,
                                          std::string_view place) {
  const Extension* extension = placement_extension(record);
  return sign_body(self, wire::StatementType::topic_placement, self.incarnation,
                   (extension ? extension->version : first_placement_version) + 1,
                   wire::TopicPlacement{record.id, place});
}

}  // namespace boato
