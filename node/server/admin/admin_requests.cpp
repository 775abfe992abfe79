// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/admin_requests.hpp"

#include <boato/admin.hpp>
#include <boato/transfer.hpp>

#include "node/format/item_json.hpp"
#include "node/format/transfer_json.hpp"
#include "node/server/admin/declaration.hpp"
#include "node/server/admin/partitions.hpp"
#include "node/server/base/request_fields.hpp"
#include "node/server/base/topic_lookup.hpp"
#include "node/util/text.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

Duration timeout_in(const Json& request) {
  constexpr Duration longest = std::chrono::hours{24 * 365};
  return Duration{static_cast<Duration::rep>(
      std::min(number_in(request, "within_us"), static_cast<std::uint64_t>(longest.count())))};
}

Json describe_topic(Hub& hub, const std::string& name, Contract contract) {
  const auto info = lookup_topic(hub.peer(), name);
  const Json replicas = info ? to_json(*info)["replicas"] : Json::array();
  if (info) contract.place = info->contract.place;
  return Json{{"t", "topic"},
              {"topic", name},
              {"contract", to_json(contract)},
              {"replicas", replicas},
              {"replica_names", info ? info->replica_names : std::vector<std::string>{}}};
}

Result<Json> create_request(Hub& hub, const std::string& name, const Json& request) {
  if (const auto checked = check_composed(hub.peer(), name); !checked) return checked.error();
  const auto topic = declare_topic(hub, name, request.value("contract", Json::object()));
  if (!topic) return topic.error();
  return describe_topic(hub, name, (*topic)->contract());
}

// Naming any retention limit replaces all of them, as in a declaration.
Result<Json> update_request(Hub& hub, const std::string& name, const Json& request) {
  const Json fields = request.value("contract", Json::object());
  Contract unlimited;
  unlimited.retain_for = Duration{0};
  const auto given = contract_from(fields, unlimited);
  if (!given) return given.error();
  ContractChange change;
  for (const auto& [field, value] : fields.items()) {
    if (field == "replicas") {
      change.replicas = given->replicas;
    } else if (field == "place") {
      change.place = given->place;
    } else if (field.starts_with("retain_")) {
      change = {given->retain_for, given->retain_bytes, given->retain_count, change.replicas, change.place};
    } else {
      return Error{
          Errc::not_allowed,
          "only the retention, the number of replicas and the placement can change, not " + printable(field)};
    }
  }
  const auto contract = update_topic(hub.peer(), name, change);
  if (!contract) return contract.error();
  return describe_topic(hub, name, *contract);
}

Result<Json> recover_request(Hub& hub, const std::string& name, const Json& request) {
  const std::string from = text_in(request, "from");
  auto plan = plan_recovery(hub.peer(), name, from);
  if (!plan && plan.error().code == Errc::bad_name) {
    const auto named = hub.names().resolve(from);
    if (named) plan = plan_recovery(hub.peer(), name, to_text(*named));
    if (!named && named.error().code == Errc::bad_name) return named.error();
  }
  if (!plan) return plan.error();
  const bool force = flag_in(request, "force");
  if (force)
    if (const auto recovered = recover_topic(hub.peer(), *plan); !recovered) return recovered.error();
  Json item{{"t", "recovery"},        {"topic", name},      {"survivor", to_text(plan->survivor)},
            {"risk", plan->risk},     {"recovered", force}, {"replicas", Json::array()},
            {"stores", Json::array()}};
  for (const ReplicaInfo& replica : plan->replicas) {
    item["replicas"].push_back(to_text(replica.id));
    item["stores"].push_back(to_json(replica));
  }
  return item;
}

Result<Json> transfer_request(Hub& hub, const std::string& name, const Json& request) {
  const std::string file = text_in(request, "file");
  const auto write = flag_in(request, "from_minority") ? rescue_topic : export_topic;
  const auto done = flag_in(request, "import") ? import_topic(hub.peer(), file, name, timeout_in(request))
                                               : write(hub.peer(), name, file, timeout_in(request));
  if (!done) return done.error();
  return transfer_json(name, *done);
}

Result<Json> without_item(const Result<void>& result) {
  if (!result) return result.error();
  return Json{};
}

Result<Json> info_request(Hub& hub, const std::string& name) {
  const auto info = lookup_topic(hub.peer(), name);
  if (!info) return Error{Errc::no_such, "there is no topic " + printable(name)};
  return to_json(*info);
}

std::optional<Result<Json>> administer_one(Hub& hub, const Json& request) {
  const std::string name = text_in(request, "topic");
  if (flag_in(request, "create")) return create_request(hub, name, request);
  if (flag_in(request, "update")) return update_request(hub, name, request);
  if (flag_in(request, "recover")) return recover_request(hub, name, request);
  if (!text_in(request, "file").empty()) return transfer_request(hub, name, request);
  if (flag_in(request, "remove")) {
    const auto removed = hub.peer().remove_topic(name);
    if (removed) hub.forget(name);
    return without_item(removed);
  }
  if (const std::string cursor = text_in(request, "forget"); !cursor.empty())
    return without_item(hub.peer().forget(name, cursor));
  return std::nullopt;
}

}  // namespace

std::optional<Result<Json>> administer_topic(Hub& hub, const Json& request) {
  const auto for_partition = [&](const Json& own) {
    auto changed = administer_one(hub, own);
    return changed ? std::move(*changed) : info_request(hub, text_in(own, "topic"));
  };
  if (auto item = administer_partitions(hub, request, for_partition)) return item;
  return administer_one(hub, request);
}

Result<Json> leave_overlay(Hub& hub, const Json& request) {
  const Duration within = request.contains("within_us") ? timeout_in(request) : std::chrono::hours{1};
  const auto topics = hand_over(hub.peer(), within);
  if (!topics) return topics.error();
  const auto closed = hub.peer().close();
  if (!closed) return closed.error();
  Json item{{"t", "left"}, {"topics", Json::array()}, {"unsent", closed->unsent}};
  for (const HandedOver& topic : *topics)
    item["topics"].push_back(Json{
        {"topic", topic.topic}, {"replicas_before", topic.replicas_before}, {"replicas", topic.replicas}});
  return item;
}

}  // namespace boato
