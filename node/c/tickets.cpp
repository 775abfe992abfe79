// SPDX-License-Identifier: Apache-2.0
#include <boato/access.hpp>

#include "node/c/handles.hpp"
#include "node/util/printable.hpp"

#include <cstring>

namespace boato::c {
namespace {

std::vector<std::string> pattern_list(const char* const* patterns) {
  std::vector<std::string> list;
  for (; patterns != nullptr && *patterns != nullptr; ++patterns) list.emplace_back(*patterns);
  return list;
}

}  // namespace
}  // namespace boato::c

int boato_issue_ticket(const char* issuer, const char* holder, const char* const* publish,
                       const char* const* subscribe, int64_t lifetime_ms, char** ticket) {
  using boato::c::or_empty;
  return boato::c::guarded([&] {
    boato::PeerId id;
    if (!boato::from_text(or_empty(holder), id))
      return boato::c::fail(
          {boato::Errc::bad_config, "'" + boato::printable(or_empty(holder)) + "' is not a peer's id"});
    const auto now = std::chrono::time_point_cast<boato::Duration>(std::chrono::system_clock::now());
    const auto line = boato::issue_ticket(std::string{or_empty(issuer)}, id,
                                          {.publish = boato::c::pattern_list(publish),
                                           .subscribe = boato::c::pattern_list(subscribe),
                                           .expires = now + boato::c::from_milliseconds(lifetime_ms)});
    if (!line) return boato::c::fail(line.error());
    *ticket = new char[line->size() + 1];
    std::memcpy(*ticket, line->c_str(), line->size() + 1);
    return 0;
  });
}
