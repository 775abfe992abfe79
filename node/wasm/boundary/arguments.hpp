// SPDX-License-Identifier: Apache-2.0
// Reads the arguments of the running call, in the order in which JavaScript has passed them. The views that
// it returns last as long as the object. Reading needs a statement for each argument, or a braced list.
#pragma once

#include <boato/boato.h>
#include <boato/topic.hpp>

#include <forward_list>
#include <string>
#include <vector>

namespace boato::wasm {

class Arguments {
 public:
  // Not negative, and at most 2^53.
  std::uint64_t count();
  std::uint32_t handle() { return static_cast<std::uint32_t>(count()); }
  // A count that saturates.
  std::size_t size();
  bool flag() { return count() != 0; }
  Duration seconds();
  std::string text();
  std::string_view view() { return kept_.emplace_front(text()); }
  std::vector<Attribute> attributes();
  // A list of "name=value". It lasts until the next call of this method.
  boato_options options();
  // The payload, the key, the content type and the attributes.
  BatchEvent event();
  // An event and its time to live.
  Bytes message(PublishOptions& options);

 private:
  Value value();

  std::forward_list<std::string> kept_;
  std::vector<const char*> options_;
};

}  // namespace boato::wasm
