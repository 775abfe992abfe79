// SPDX-License-Identifier: Apache-2.0
#include "node/wasm/boundary/results.hpp"

namespace boato::wasm {
namespace {

void push_value(const Value& value) {
  if (const auto* flag = std::get_if<bool>(&value)) return js::push_flag(*flag);
  if (const auto* integer = std::get_if<std::int64_t>(&value)) return js::push_integer(*integer);
  if (const auto* real = std::get_if<double>(&value)) return js::push_number(*real);
  if (const auto* text = std::get_if<std::string_view>(&value)) return push(*text);
  if (const auto* data = std::get_if<Bytes>(&value)) return push(*data);
  js::push_null();
}

}  // namespace

void push(std::string_view text) { js::push_text(text.data(), text.size()); }
void push(Bytes data) { js::push_bytes(data.data(), data.size()); }
void push(std::uint64_t number) { js::push_number(static_cast<double>(number)); }

void push(std::span<const Attribute> attributes) {
  for (const Attribute& attribute : attributes) {
    push(attribute.name);
    push_value(attribute.value);
    js::push_list(2);
  }
  js::push_list(attributes.size());
}

// An incarnation may exceed 2^53, so it travels as text.
void push(const Event& event) {
  const EventId id = event.id();
  push_record(event.topic(), event.payload(), bytes(event.key()), event.content_type(), event.attributes(),
              to_text(id.publisher), std::to_string(id.incarnation), id.seq, event.number(),
              static_cast<std::uint64_t>(event.time().time_since_epoch().count()));
}

void push(const Gap& gap) { push_record(gap.topic, to_string(gap.reason), gap.last - gap.first + 1); }

// A Rollback needs an option that JavaScript cannot set.
void push(const Item& item) {
  push(std::uint64_t{item.index()});
  if (const auto* event = std::get_if<Event>(&item))
    push(*event);
  else if (const auto* gap = std::get_if<Gap>(&item))
    push(*gap);
  else if (const auto* status = std::get_if<Status>(&item))
    push_record(status->topic, to_string(status->kind), status->detail,
                status->peer ? to_text(*status->peer) : std::string{});
  else
    js::push_null();
  js::push_list(2);
}

void push(const Receipt& receipt) { push(receipt.number); }
void push(const LogPage& page) { push_record(page.events, page.gaps, page.next, std::uint64_t{page.end}); }
void push(const LogBounds& bounds) {
  push_record(bounds.first, bounds.last, bounds.checkpoint, bounds.at_time);
}

void push(const NamedMember& member) {
  push_record(to_text(member.id), member.name, std::span<const Attribute>{member.attributes});
}

void fail(Call call, const Error& error) {
  push_record(to_string(error.code), error.detail);
  js::complete(call, false);
}

void answer(Call call, const Result<void>& result) {
  if (!result) return fail(call, result.error());
  js::push_null();
  js::complete(call, true);
}

}  // namespace boato::wasm
