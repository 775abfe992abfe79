// SPDX-License-Identifier: Apache-2.0
#include "node/server/base/domain_contract.hpp"

#include "node/format/contract_json.hpp"
#include "node/util/text.hpp"

namespace boato {

Result<Contract> contract_for(const std::string& topic, const Json& said,
                              const std::optional<Contract>& domain) {
  const auto contract = contract_from(said);
  if (!contract || contract->domain.empty()) return contract;
  Contract only;
  only.domain = contract->domain;
  if (!domain) return only;
  const auto both = contract_from(said, *domain);
  if (!both) return both;
  Contract promised = *domain;
  promised.domain = only.domain;
  if (*both == promised) return only;
  return Error{Errc::conflict, printable(topic) + " must have the contract of its domain, and " +
                                   printable(only.domain) + " is " + in_words(*domain) +
                                   ": omit the options that differ"};
}

}  // namespace boato
