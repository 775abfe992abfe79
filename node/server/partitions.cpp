// SPDX-License-Identifier: Apache-2.0
#include "node/server/partitions.hpp"

#include "node/format/contract_json.hpp"
#include "node/host/api/lookup.hpp"
#include "node/server/request_fields.hpp"
#include "node/util/text.hpp"
#include "node/util/units.hpp"

#include <algorithm>
#include <string>

namespace boato {
namespace {

constexpr std::uint64_t partitions_max = 1024;
constexpr std::string_view partitions_label = "partitions=";

std::string partition_name(const std::string& name, std::uint64_t index) {
  return name + '/' + std::to_string(index);
}

// 0 unless the first partition is known.
std::uint64_t known_partitions(const Peer& peer, const std::string& name) {
  const auto first = find_topic(peer, partition_name(name, 0));
  if (!first || !first->contract.note.starts_with(partitions_label)) return 0;
  const std::string_view note = std::string_view{first->contract.note}.substr(partitions_label.size());
  const std::uint64_t count = parse_count(note.substr(0, note.find('\n'))).value_or(0);
  return count <= partitions_max ? count : 0;
}

// The neighbours are asked only about a name that is not a known topic.
std::uint64_t find_partitions(const Peer& peer, const std::string& name, Duration within) {
  if (const std::uint64_t count = known_partitions(peer, name); count > 0 || is_known_name(peer, name))
    return count;
  fetch_record(peer, partition_name(name, 0), within);
  return known_partitions(peer, name);
}

// The first partition comes last, because it makes the others count as partitions.
Result<Json> for_each_partition(Json request, std::uint64_t count, const TopicAction& action) {
  const std::string name = text_in(request, "topic");
  Json parts = Json::array();
  std::optional<Error> unknown;
  std::uint64_t found = 0;
  for (std::uint64_t index = count; index-- > 0;) {
    request["topic"] = partition_name(name, index);
    const auto item = action(request);
    if (!item && (item.error().code != Errc::no_such || flag_in(request, "create"))) return item.error();
    if (!item) unknown = item.error();
    if (item) ++found;
    if (item && !item->is_null()) parts.insert(parts.begin(), *item);
  }
  if (found == 0 && unknown) return *unknown;
  if (parts.empty()) return Json{};
  return Json{{"t", "topic"},
              {"topic", name},
              {"contract", parts.front()["contract"]},
              {"partitions", count},
              {"parts", parts}};
}

Result<Json> create_partitions(const Peer& peer, Json request, std::uint64_t existing,
                               const TopicAction& action) {
  const std::string name = text_in(request, "topic");
  const std::uint64_t count = number_in(request, "partitions");
  if (existing > 0 && existing != count)
    return Error{Errc::conflict,
                 printable(name) + " already exists with " + std::to_string(existing) + " partitions"};
  if (count == 0 || count > partitions_max)
    return Error{Errc::bad_config, "a topic has 1 to 1024 partitions"};
  Json fields = request.value("contract", Json::object());
  const auto contract = contract_from(fields);
  if (!contract) return contract.error();
  if (!contract->domain.empty() || name.ends_with('#'))
    return Error{Errc::not_allowed, "a prefix topic or a topic in a domain cannot have partitions"};
  if (existing == 0 && is_known_name(peer, name))
    return Error{
        Errc::conflict,
        printable(name) + " already exists without partitions: remove it first, or choose another name"};
  fields.erase("note");
  fields["note_b64"] = to_base64(std::string{partitions_label} + std::to_string(count) +
                                 (contract->note.empty() ? "" : '\n' + contract->note));
  request["contract"] = std::move(fields);
  return for_each_partition(std::move(request), count, action);
}

}  // namespace

std::optional<Result<Json>> administer_partitions(Hub& hub, const Json& request, const TopicAction& action) {
  const Peer& peer = hub.peer();
  const std::string name = text_in(request, "topic");
  if (flag_in(request, "find_partitions")) {
    const Duration within{
        static_cast<Duration::rep>(std::min<std::uint64_t>(number_in(request, "within_us"), 60'000'000))};
    return Result<Json>{
        Json{{"t", "partitions"}, {"topic", name}, {"partitions", find_partitions(peer, name, within)}}};
  }
  if (flag_in(request, "members") || number_in(request, "wait_subs") > 0) return std::nullopt;
  const bool asks = request.contains("partitions") || flag_in(request, "remove");
  const std::uint64_t count =
      asks ? find_partitions(peer, name, std::chrono::seconds{5}) : known_partitions(peer, name);
  if (flag_in(request, "create") && (count > 0 || request.contains("partitions")))
    return create_partitions(peer, request, count, action);
  if (count == 0) return std::nullopt;
  if (flag_in(request, "recover") || request.contains("file"))
    return Result<Json>{Error{Errc::not_allowed, printable(name) +
                                                     " has partitions: run this command for each, from " +
                                                     printable(partition_name(name, 0)) + " on"}};
  return for_each_partition(request, count, action);
}

}  // namespace boato
