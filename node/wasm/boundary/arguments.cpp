// SPDX-License-Identifier: Apache-2.0
#include "node/wasm/boundary/arguments.hpp"

#include "node/util/units.hpp"
#include "node/wasm/platform/imports.hpp"

#include <algorithm>
#include <cmath>

namespace boato::wasm {
namespace {

// NaN counts as 0.
std::uint64_t whole_number(double number) {
  return number > 0 ? static_cast<std::uint64_t>(std::min(number, 0x1p53)) : 0;
}

}  // namespace

std::uint64_t Arguments::count() { return whole_number(js::take_number()); }

std::size_t Arguments::size() { return static_cast<std::size_t>(std::min<std::uint64_t>(count(), SIZE_MAX)); }

Duration Arguments::seconds() {
  return bounded(Duration{static_cast<Duration::rep>(whole_number(std::round(js::take_number() * 1e6)))});
}

std::string Arguments::text() {
  std::string out(js::next_size(), '\0');
  js::take_bytes(out.data());
  return out;
}

Value Arguments::value() {
  switch (js::next_kind()) {
    case js::Kind::flag: return flag();
    case js::Kind::integer: return js::take_integer();
    case js::Kind::real: return js::take_number();
    case js::Kind::text: return view();
    case js::Kind::bytes: return bytes(view());
    case js::Kind::nil: break;
  }
  js::take_number();
  return {};
}

std::vector<Attribute> Arguments::attributes() {
  std::vector<Attribute> all(size());
  for (Attribute& attribute : all) attribute = {view(), value()};
  return all;
}

boato_options Arguments::options() {
  options_.resize(size());
  for (const char*& option : options_) option = kept_.emplace_front(text()).c_str();
  options_.push_back(nullptr);
  return options_.data();
}

BatchEvent Arguments::event() { return {bytes(view()), view(), view(), attributes()}; }

Bytes Arguments::message(PublishOptions& options) {
  BatchEvent read = event();
  options.key = read.key;
  options.content_type = read.content_type;
  options.attributes = std::move(read.attributes);
  options.ttl = seconds();
  return read.payload;
}

}  // namespace boato::wasm
