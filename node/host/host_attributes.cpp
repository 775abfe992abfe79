// SPDX-License-Identifier: Apache-2.0
// What a peer says of itself, at its start and later.
#include "node/host/host.hpp"
#include "overlay/wire/attributes.hpp"

#include <algorithm>

namespace boato {

Result<void> encode_own(const std::vector<Attribute>& attributes, std::vector<std::byte>& out) {
  constexpr std::size_t bytes_max = 256;
  out.resize(wire::attribute_bytes_max);
  const auto size = wire::encode_attributes(attributes, out);
  if (!size && size.error() == Errc::bad_name)
    return Error{Errc::bad_name, "peer attribute names must be non-empty, unique and valid UTF-8"};
  if (!size || *size > bytes_max)
    return Error{Errc::too_large, "the peer's attributes are too large: the limit is 256 bytes in total"};
  out.resize(*size);
  return {};
}

Result<void> Host::set_attribute(const Attribute& attribute) {
  std::vector<Attribute> said;
  static_cast<void>(wire::decode_attributes(parts_.attributes, said));
  std::erase_if(said, [&](const Attribute& a) { return a.name == attribute.name; });
  if (!std::holds_alternative<std::monostate>(attribute.value)) said.push_back(attribute);
  std::vector<std::byte> encoded;
  if (auto fits = encode_own(said, encoded); !fits) return fits;
  parts_.attributes = std::move(encoded);
  self_.attributes = parts_.attributes;
  core_->on_attributes(now_);
  carry_out();
  return {};
}

}  // namespace boato
