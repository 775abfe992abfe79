// SPDX-License-Identifier: Apache-2.0
#include "node/server/domain_contract.hpp"

#include "node/format/contract_json.hpp"
#include "node/util/text.hpp"

namespace boato {

Result<Contract> contract_for(const Peer& peer, const std::string& topic, const Json& said) {
  const auto contract = contract_from(said);
  if (!contract || contract->domain.empty()) return contract;
  Contract only;
  only.domain = contract->domain;
  for (const TopicInfo& info : peer.topics()) {
    if (info.name != only.domain) continue;
    const auto both = contract_from(said, info.contract);
    if (!both) return both;
    Contract promised = info.contract;
    promised.domain = only.domain;
    if (*both == promised) return only;
    return Error{Errc::conflict, printable(topic) + " must have the contract of its domain, and " +
                                     printable(only.domain) + " is " + in_words(info.contract) +
                                     ": omit the options that differ"};
  }
  return only;
}

}  // namespace boato
