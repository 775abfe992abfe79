// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/partitions.hpp"

#include "node/format/contract_json.hpp"
#include "node/host/api/lookup.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/base/topic_lookup.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <string>

namespace boato {
namespace {

// The first partition comes last, because it makes the others count as partitions.
Result<Json> for_each_partition(Json request, const PartitionLayout& layout, const TopicAction& action) {
  const std::string name = text_in(request, "topic");
  Json parts = Json::array();
  std::optional<Error> unknown;
  std::uint64_t found = 0;
  for (std::uint32_t index = layout.count; index-- > 0;) {
    request["topic"] = layout.name_of(name, index);
    const auto item = action(request);
    if (!item && item.error().code != Errc::no_such) return item.error();
    if (!item) unknown = item.error();
    if (item) ++found;
    if (item && !item->is_null()) parts.insert(parts.begin(), *item);
  }
  if (found == 0 && unknown) return *unknown;
  if (parts.empty()) return Json{};
  // A plain topic that has got partitions keeps its own description.
  Json whole = layout.split ? Json::object() : parts.front();
  whole.update(Json{{"t", "topic"},
                    {"topic", name},
                    {"contract", parts.front()["contract"]},
                    {"partitions", layout.count},
                    {"parts", parts}});
  return whole;
}

Result<Json> create_partitions(Peer& peer, const Json& request, const TopicAction& action) {
  const std::string name = text_in(request, "topic");
  if (const auto checked = check_composed(peer, name + "/0"); !checked) return checked.error();
  const Json fields = request.value("contract", Json::object());
  const auto contract = contract_from(fields);
  if (!contract) return contract.error();
  const auto count =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(number_in(request, "partitions"), UINT32_MAX));
  const auto topic = peer.partitioned_topic(name, count, declared_by(*contract, fields));
  if (!topic) return topic.error();
  return for_each_partition(Json{{"topic", name}}, find_partitions(peer, name), action);
}

}  // namespace

std::optional<Result<Json>> administer_partitions(Hub& hub, const Json& request, const TopicAction& action) {
  Peer& peer = hub.peer();
  const std::string name = text_in(request, "topic");
  if (flag_in(request, "find_partitions")) {
    const Duration within{
        static_cast<Duration::rep>(std::min<std::uint64_t>(number_in(request, "within_us"), 60'000'000))};
    const PartitionLayout layout =
        find_partitions(peer, name, is_known_name(peer, name) ? Duration{0} : within);
    return Result<Json>{Json{{"t", "partitions"},
                             {"topic", name},
                             {"partitions", layout.split ? layout.count : 0},
                             {"resolved", true}}};
  }
  if (flag_in(request, "members") || number_in(request, "wait_subs") > 0) return std::nullopt;
  if (flag_in(request, "create"))
    return request.contains("partitions") ? std::optional{create_partitions(peer, request, action)}
                                          : std::nullopt;
  const PartitionLayout layout = find_partitions(peer, name);
  const bool needs_one_log = flag_in(request, "recover") || request.contains("file");
  if (layout.count == 0 || (needs_one_log && !layout.split)) return std::nullopt;
  if (needs_one_log)
    return Result<Json>{Error{Errc::not_allowed, printable(name) +
                                                     " has partitions: run this command for each, from " +
                                                     printable(layout.name_of(name, 0)) + " on"}};
  return for_each_partition(request, layout, action);
}

}  // namespace boato
