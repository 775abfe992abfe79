// SPDX-License-Identifier: Apache-2.0
#include "node/server/messaging/log_requests.hpp"

#include "node/format/item_json.hpp"
#include "node/server/base/request_fields.hpp"

#include <algorithm>

namespace boato {

Result<std::vector<Json>> answer_log_request(Peer& peer, const Json& request) {
  constexpr std::size_t mebibyte = std::size_t{1} << 20;
  const Duration within = std::min<Duration>(Duration{request.value("within_us", Duration::rep{5'000'000})},
                                             std::chrono::minutes{1});
  const auto topic = peer.find_topic(text_in(request, "topic"), within);
  if (!topic) return topic.error();
  std::vector<Json> items;
  if (text_in(request, "do") == "bounds") {
    std::optional<WallTime> time;
    if (request.contains("time_us")) time.emplace(Duration{request.value("time_us", Duration::rep{0})});
    const auto bounds = topic->bounds(time, within);
    if (!bounds) return bounds.error();
    items.push_back(Json{{"t", "bounds"},
                         {"first", bounds->first},
                         {"last", bounds->last},
                         {"checkpoint", bounds->checkpoint},
                         {"at_time", bounds->at_time}});
    return items;
  }
  const auto page = topic->read(number_in(request, "first"),
                                std::min(request.value("bytes", mebibyte), 16 * mebibyte), within);
  if (!page) return page.error();
  for (const Gap& gap : page->gaps) items.push_back(to_json(gap));
  for (const Event& event : page->events) items.push_back(to_json(event));
  items.push_back(Json{{"t", "page"}, {"next", page->next}, {"end", page->end}});
  return items;
}

}  // namespace boato
