// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/contract.hpp"

#include "overlay/base/text.hpp"
#include "overlay/wire/codec.hpp"

namespace boato::wire {
namespace {

constexpr std::uint32_t contract_fields = 10;
// Only an unsigned contract has the field `signing`, so the bytes of signed contracts stay as they were.
constexpr std::uint32_t unsigned_contract_fields = contract_fields + 1;

template <class E>
bool get_up_to(Cursor& in, E& value, E last) {
  return get(in, value) && value <= last;
}

}  // namespace

bool is_contract(const Contract& c) {
  return c.reliability <= Reliability::uniform && c.order <= Order::total_causal &&
         c.durability <= Durability::disk && c.replicas >= 1 && c.replicas <= contract_replicas_max &&
         c.retain_for.count() >= 0 && c.hold <= Hold::checkpoint && c.note.size() <= note_bytes_max &&
         c.sequencer <= Sequencer::centralised && c.min_replicas <= contract_replicas_max &&
         c.signing <= Signing::none && (c.domain.empty() || is_topic_name(c.domain));
}

Bytes encode_contract(const Contract& c, std::span<std::byte> room) {
  BOATO_CHECK(is_contract(c));
  Packer pk{room};
  pk.array(is_unsigned(c) ? unsigned_contract_fields : contract_fields);
  put(pk, c.reliability);
  put(pk, c.order);
  put(pk, c.durability);
  put(pk, c.replicas);
  put(pk, static_cast<std::uint64_t>(c.age_limit().count()));
  put(pk, c.retain_bytes);
  put(pk, c.retain_count);
  put(pk, std::min(c.hold, Hold::cursors));
  put(pk, c.sequencer);
  put(pk, std::string_view{c.domain});
  if (is_unsigned(c)) put(pk, c.signing);
  BOATO_CHECK(!pk.overflow());
  return Bytes{room.data(), pk.used()};
}

bool decode_contract(Bytes bytes, Contract& c) {
  Cursor in{bytes};
  std::uint32_t fields = 0;
  std::uint64_t retain_us = 0;
  std::string_view domain;
  // Exactly the known fields: a later promise in an appended one would be broken by not knowing it.
  if (!in.array(fields) || (fields != contract_fields && fields != unsigned_contract_fields)) return false;
  if (!get_up_to(in, c.reliability, Reliability::uniform) || !get_up_to(in, c.order, Order::total_causal) ||
      !get_up_to(in, c.durability, Durability::disk) || !get(in, c.replicas) || !get(in, retain_us) ||
      !get(in, c.retain_bytes) || !get(in, c.retain_count) || !get_up_to(in, c.hold, Hold::cursors) ||
      !get_up_to(in, c.sequencer, Sequencer::centralised) || !get(in, domain))
    return false;
  c.signing = Signing::publisher;
  if (fields == unsigned_contract_fields && (!get(in, c.signing) || !is_unsigned(c))) return false;
  if (!in.rest().empty()) return false;
  if (retain_us > static_cast<std::uint64_t>(Duration::max().count())) return false;
  c.retain_for = Duration{static_cast<Duration::rep>(retain_us)};
  c.domain = domain;
  return is_contract(c);
}

bool decode_later_contract(Bytes bytes, Contract& c) {
  Cursor in{bytes};
  std::uint32_t fields = 0;
  if (!in.array(fields) || fields < contract_fields) return false;
  const auto read = [&]<class T>(T& field) {
    Contract before = c;
    if constexpr (std::is_same_v<T, Duration>) {
      std::uint64_t us = 0;
      if (!get(in, us)) return false;
      field = Duration{static_cast<Duration::rep>(us)};
    } else if (!get(in, field)) {
      return false;
    }
    if (!is_contract(c)) c = std::move(before);
    return true;
  };
  c = {};
  return read(c.reliability) && read(c.order) && read(c.durability) && read(c.replicas) &&
         read(c.retain_for) && read(c.retain_bytes) && read(c.retain_count) && read(c.hold) &&
         read(c.sequencer);
}

}  // namespace boato::wire
