// SPDX-License-Identifier: Apache-2.0
// Passes the results of calls to JavaScript. A record is a list, whose fields tools/js/src/messages.js names.
#pragma once

#include <boato/group.hpp>
#include <boato/topic.hpp>

#include "node/wasm/platform/imports.hpp"

#include <vector>

namespace boato::wasm {

// JavaScript numbers the calls. A call that creates a handle gives it that number.
using Call = std::uint32_t;

void push(std::string_view text);
void push(Bytes data);
void push(std::uint64_t number);
void push(std::span<const Attribute> attributes);
void push(const Event& event);
void push(const Gap& gap);
void push(const Item& item);
void push(const Receipt& receipt);
void push(const LogPage& page);
void push(const LogBounds& bounds);
void push(const NamedMember& member);
inline void push(const std::string& text) { push(std::string_view{text}); }

template <class T>
void push(const std::vector<T>& values) {
  for (const T& value : values) push(value);
  js::push_list(values.size());
}

template <class... Fields>
void push_record(const Fields&... fields) {
  (push(fields), ...);
  js::push_list(sizeof...(fields));
}

void fail(Call call, const Error& error);
void answer(Call call, const Result<void>& result = {});

template <class T>
void answer(Call call, const Result<T>& result) {
  if (!result) return fail(call, result.error());
  push(*result);
  js::complete(call, true);
}

}  // namespace boato::wasm
