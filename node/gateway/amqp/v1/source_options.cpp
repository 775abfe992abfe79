// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/source_options.hpp"

namespace boato::gateway::amqp::v1 {
namespace {

std::string_view symbol_in(const pn_atom_t& atom) {
  return atom.type == PN_SYMBOL ? std::string_view{atom.u.as_bytes.start, atom.u.as_bytes.size} : "";
}

bool is_filter(const pn_atom_t& descriptor, std::uint64_t code, std::string_view name) {
  return descriptor.type == PN_ULONG ? descriptor.u.as_ulong == code : symbol_in(descriptor) == name;
}

bool enter_map(pn_data_t* data) {
  pn_data_rewind(data);
  return pn_data_next(data) && pn_data_type(data) == PN_MAP && pn_data_enter(data);
}

void confirm_filter(pn_data_t* answer, const pn_atom_t& key, const pn_atom_t& descriptor,
                    const pn_atom_t& value) {
  if (pn_data_size(answer) == 0) {
    pn_data_put_map(answer);
    pn_data_enter(answer);
  }
  pn_data_put_atom(answer, key);
  pn_data_put_described(answer);
  pn_data_enter(answer);
  pn_data_put_atom(answer, descriptor);
  value.type == PN_STRING ? pn_data_put_atom(answer, value) : pn_data_put_list(answer);
  pn_data_exit(answer);
}

Ranking::Priority priority_in(pn_data_t* properties) {
  if (properties == nullptr || !enter_map(properties)) return 0;
  while (pn_data_next(properties)) {
    const std::string_view name = symbol_in(pn_data_get_atom(properties));
    // The getter of another type returns 0.
    if (pn_data_next(properties) && (name == "rabbitmq:priority" || name == "priority"))
      return pn_data_get_long(properties) + pn_data_get_int(properties) + pn_data_get_uint(properties);
  }
  return 0;
}

}  // namespace

Outcome<std::optional<Selector>> parse_selector(std::string_view text, Warnings& warnings) {
  if (text.empty()) return std::optional<Selector>{};
  auto predicate = Predicate::parse(text);
  if (!predicate)
    return Refusal{AMQP_INVALID_PATH, "the selector is invalid: " + to_text(predicate.error(), text)};
  const auto warn = [&warnings] {
    warnings.ignored("the messages behind the first 10,000, or 32 MiB, that a selector has skipped");
  };
  return std::optional{Selector{std::make_shared<Predicate>(std::move(*predicate)), std::string{text}, warn}};
}

Outcome<SourceOptions> read_source_options(pn_link_t* link, bool subscribes, Warnings& warnings) {
  SourceOptions options{.priority = priority_in(pn_link_remote_properties(link))};
  pn_data_t *asked = pn_terminus_filter(pn_link_remote_source(link)),
            *answer = pn_terminus_filter(pn_link_source(link));
  pn_data_clear(answer);
  if (!enter_map(asked)) return options;
  for (; pn_data_next(asked); pn_data_exit(asked)) {
    const pn_atom_t key = pn_data_get_atom(asked);
    pn_data_next(asked);
    pn_data_enter(asked);
    const pn_atom_t descriptor = pn_data_next(asked) ? pn_data_get_atom(asked) : pn_atom_t{};
    const pn_atom_t value = pn_data_next(asked) ? pn_data_get_atom(asked) : pn_atom_t{};
    if (key.type != PN_SYMBOL && key.type != PN_STRING) continue;
    if (is_filter(descriptor, 0x0000468C00000004, "apache.org:selector-filter:string") &&
        value.type == PN_STRING && !options.selector) {
      auto selector = parse_selector({value.u.as_bytes.start, value.u.as_bytes.size}, warnings);
      if (!selector) return selector.error();
      options.selector = std::move(*selector);
    } else if (subscribes && is_filter(descriptor, 0x0000468C00000003, "apache.org:no-local-filter:list")) {
      options.no_local = true;
    } else {
      warnings.ignored(named("the filter", {key.u.as_bytes.start, key.u.as_bytes.size}));
      continue;
    }
    confirm_filter(answer, key, descriptor, value);
  }
  return options;
}

// The field is one symbol, or an array of them.
bool has_capability(pn_terminus_t* terminus, std::string_view name) {
  pn_data_t* all = pn_terminus_capabilities(terminus);
  for (pn_data_rewind(all); pn_data_next(all);) {
    if (symbol_in(pn_data_get_atom(all)) == name) return true;
    if (pn_data_type(all) == PN_ARRAY || pn_data_type(all) == PN_LIST) pn_data_enter(all);
  }
  return false;
}

}  // namespace boato::gateway::amqp::v1
