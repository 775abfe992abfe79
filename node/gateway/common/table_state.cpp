// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/common/table_state.hpp"

#include "node/gateway/common/fields.hpp"

namespace boato::gateway {
namespace {

constexpr std::uint8_t table_format = 1, has_value = 1, has_condition = 2;

}  // namespace

std::string encode_table_write(const std::vector<TableChange>& changes, bool confirmed) {
  std::string out;
  put_number(out, table_format);
  put_number(out, static_cast<std::uint8_t>(confirmed));
  for (const TableChange& change : changes) {
    put_field(out, change.key);
    put_number(
        out, static_cast<std::uint8_t>((change.value ? has_value : 0) | (change.expect ? has_condition : 0)));
    put_field(out, change.value ? std::string_view{*change.value} : std::string_view{});
    put_number(out, change.expect.value_or(0));
  }
  return out;
}

TableState::Applied TableState::apply(std::string_view operation, std::uint64_t version) {
  FieldReader reader{operation};
  if (reader.be<std::uint8_t>() != table_format) return {};
  Applied applied{true, reader.be<std::uint8_t>() != 0, {}};
  while (!reader.rest().empty()) {
    const std::string key{reader.field()};
    const auto flags = reader.be<std::uint8_t>();
    const std::string_view value = reader.field();
    const auto expected = reader.be<std::uint64_t>();
    const auto at = entries_.find(key);
    if ((flags & has_condition) != 0 && expected != (at == entries_.end() ? 0 : at->second->version))
      return {};
    applied.changed[key] = (flags & has_value) != 0
                               ? std::make_shared<const TableEntry>(TableEntry{std::string{value}, version})
                               : nullptr;
  }
  if (!reader.ok()) return {};
  for (const auto& [key, entry] : applied.changed) {
    if (entry)
      entries_[key] = entry;
    else
      entries_.erase(key);
  }
  return applied;
}

std::string TableState::snapshot() const {
  std::string out;
  put_number(out, table_format);
  for (const auto& [key, entry] : entries_) {
    put_field(out, key);
    put_field(out, entry->value);
    put_number(out, entry->version);
  }
  return out;
}

void TableState::restore(std::string_view snapshot) {
  entries_.clear();
  FieldReader reader{snapshot};
  if (reader.be<std::uint8_t>() != table_format) return;
  while (!reader.rest().empty()) {
    const std::string key{reader.field()};
    const TableEntry entry{std::string{reader.field()}, reader.be<std::uint64_t>()};
    if (reader.ok()) entries_[key] = std::make_shared<const TableEntry>(entry);
  }
}

}  // namespace boato::gateway
