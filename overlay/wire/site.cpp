// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/site.hpp"

#include "overlay/base/mix.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>
#include <vector>

namespace boato::wire {

std::string site_name(Bytes attributes) {
  std::vector<Attribute> list;
  if (attributes.empty() || !decode_attributes(attributes, list)) return {};
  const auto site = std::ranges::find(list, site_attribute, &Attribute::name);
  if (site == list.end()) return {};
  if (const auto* number = std::get_if<std::int64_t>(&site->value)) return std::to_string(*number);
  const auto* name = std::get_if<std::string_view>(&site->value);
  return name ? std::string{*name} : std::string{};
}

Site site_of(Bytes attributes) {
  const std::string name = site_name(attributes);
  return name.empty() ? 0 : static_cast<Site>(mix_text(0, name)) | 1U;
}

}  // namespace boato::wire
