// SPDX-License-Identifier: Apache-2.0
#include "node/server/admin/declaration.hpp"

#include "node/format/contract_json.hpp"
#include "node/host/api/lookup.hpp"
#include "node/server/base/domain_contract.hpp"
#include "node/server/base/request_fields.hpp"

#include <algorithm>
#include <utility>

namespace boato {

Result<std::shared_ptr<Topic>> declare_topic(Hub& hub, const std::string& name, const Json& fields) {
  const std::string domain_name = text_in(fields, "domain");
  const auto domain = domain_name.empty() ? std::nullopt : find_topic(hub.peer(), domain_name);
  const auto literal = contract_for(name, fields, domain ? std::optional{domain->contract} : std::nullopt);
  if (!literal) return literal.error();
  const Contract contract = declared_by(*literal, fields);
  auto topic = hub.topic(name, contract);
  if (topic || topic.error().code != Errc::conflict || contract == *literal) return topic;
  Contract earlier = *literal;
  earlier.retain_for = literal->age_limit();
  auto existing = hub.topic(name, earlier);
  return existing ? existing : topic;
}

}  // namespace boato
