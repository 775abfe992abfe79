// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/addressing.hpp"

namespace boato::gateway::amqp {

Outcome<Addressing> read_addressing(const ContentHeader& header, std::string_view reply_queue) {
  Addressing result;
  amqp_basic_properties_t properties = header.properties;
  bool is_changed = false;
  if (view(properties.reply_to) == direct_reply_queue) {
    if (reply_queue.empty()) return Refusal{AMQP_PRECONDITION_FAILED, "fast reply consumer does not exist"};
    properties.reply_to = raw(reply_queue);
    is_changed = true;
  }
  for (const std::string_view name : {"CC", "BCC"}) {
    const amqp_field_value_t* keys = find_field(properties.headers, name);
    if (keys == nullptr) continue;
    if (keys->kind != 'A')
      return Refusal{AMQP_PRECONDITION_FAILED, named("the header", name) + " must be an array"};
    const amqp_array_t& array = keys->value.array;
    for (const amqp_field_value_t& key :
         std::span{array.entries, static_cast<std::size_t>(array.num_entries)})
      if (const auto text = string_of(key); text && text->size() <= short_string_max)
        result.further_keys.emplace_back(*text);
  }
  std::vector<amqp_table_entry_t> visible;
  if (find_field(properties.headers, "BCC") != nullptr) {
    for (const amqp_table_entry_t& entry : entries_of(properties.headers))
      if (view(entry.key) != "BCC") visible.push_back(entry);
    properties.headers = table_of(visible);
    is_changed = true;
  }
  result.properties = is_changed ? encode_properties(properties) : std::string{header.encoded};
  return result;
}

}  // namespace boato::gateway::amqp
