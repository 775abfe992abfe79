// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/path_json.hpp"

#include <array>

namespace boato {

Json paths_json(const PathReport& report) {
  constexpr std::array outcomes{"unfinished",    "passed",       "unsupported",   "silent",
                                "lost_outbound", "lost_inbound", "small_segments"};
  Json links = Json::array();
  for (const PathResult& result : report.results)
    links.push_back(Json{{"peer", to_text(result.peer)},
                         {"name", result.name},
                         {"address", result.address},
                         {"outcome", outcomes.at(static_cast<std::size_t>(result.outcome))}});
  return Json{{"links", std::move(links)}, {"left_out", report.left_out}};
}

}  // namespace boato
