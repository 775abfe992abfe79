// SPDX-License-Identifier: Apache-2.0
#include "node/engine/topics/topic_errors.hpp"

#include <boato/compaction.hpp>

#include "overlay/order/strength.hpp"

namespace boato {

namespace {

std::string conflict_advice(const std::string& name) {
  return ": use the existing contract (see 'boato topic info " + name + "'), or run 'boato topic rm " + name +
         "' and create the topic again";
}

}  // namespace

Error conflict_error(const std::string& name, const Contract& existing, const Contract& declared) {
  std::string fields;
  const auto compare = [&](auto Contract::*field, const char* label) {
    if (existing.*field != declared.*field) (fields += fields.empty() ? "" : ", ") += label;
  };
  compare(&Contract::reliability, "reliability");
  compare(&Contract::order, "order");
  compare(&Contract::durability, "durability");
  compare(&Contract::replicas, "replicas");
  compare(&Contract::min_replicas, "min_replicas");
  compare(&Contract::retain_for, "retain_for");
  compare(&Contract::retain_bytes, "retain_bytes");
  compare(&Contract::retain_count, "retain_count");
  compare(&Contract::hold, "hold");
  compare(&Contract::sequencer, "sequencer");
  compare(&Contract::note, "note");
  compare(&Contract::signing, "signed");
  if (!declared.place.empty()) compare(&Contract::place, "place");
  return {Errc::conflict,
          name + " already exists with another contract, which differs in " + fields + conflict_advice(name)};
}

Error under_prefix_error(const std::string& name, const std::string& prefix) {
  return {Errc::conflict, name + " lies under the prefix topic " + prefix +
                              " and has its contract: declare exceptions before the prefix topic, or choose "
                              "another name"};
}

Error placement_error(const std::string& name) {
  return {Errc::not_allowed,
          name + " cannot have a placement: only disk, uniform and totally ordered topics have replicas"};
}

Result<void> check_signing(const std::string& name, const Contract& contract) {
  if (contract.signing == Signing::publisher || contract.hold != Hold::checkpoint) return {};
  return Error{Errc::not_allowed, name + " cannot be unsigned and " +
                                      (is_compacted(contract) ? "compacted" : "have hold checkpoint") +
                                      ": a forged checkpoint would make the replicas delete the log"};
}

Error unknown_name_error(const std::string& name, LookupState lookup) {
  if (lookup == LookupState::pending)
    return {Errc::timeout, "no peer has said in time whether " + name + " exists: try again"};
  if (lookup == LookupState::undecided)
    return {Errc::no_quorum,
            name + " may exist: storage nodes that could have created it are stopped or out of reach"};
  return {Errc::no_quorum,
          "this peer is cut off from its overlay, and does not know whether " + name + " exists"};
}

Error has_partitions_error(const std::string& name, std::uint32_t count, const std::string& more) {
  return {Errc::conflict, name + " already exists with " + std::to_string(count) + " partitions" + more};
}

Error later_release_error(const std::string& name) {
  return {Errc::not_allowed, name + " uses a feature of a later release of boato: upgrade this peer"};
}

Error limit_error(const std::string& name, bool directory_full) {
  if (directory_full)
    return {Errc::too_large,
            name +
                " cannot be opened: the overlay's topic directory is full (65,536 topics, at most half of "
                "them created by one peer); a prefix topic holds any number of names"};
  return {Errc::too_large,
          name + " cannot be opened: this peer has reached its topic limit (limits.topics_max)"};
}

Error open_error(Errc code, const std::string& name) {
  switch (code) {
    case Errc::bad_name:
      return {code, "'" + name +
                        "' is not a valid topic name: a name has 1 to 16 levels separated by '/', at most "
                        "255 bytes, and no '+' or '#'; 'NAME/#' can be declared as a prefix topic, and names "
                        "under 'boato/prefix/' are reserved"};
    case Errc::conflict:
      return {code, name + " already exists with another contract" + conflict_advice(name)};
    case Errc::not_allowed:
      return {code, "the contract of " + name +
                        " is not supported by this version: an unreliable topic needs durability memory and "
                        "order none, fifo or causal; a topic that retains events for cursors must be "
                        "reliable and on disk, and cannot have order total; a centralised sequencer and hold "
                        "checkpoint need "
                        "order total; a topic that names a domain cannot belong to another domain; a prefix "
                        "topic holds only the names under it; "
                        "min_replicas needs a topic with replicas, and cannot exceed their odd number"};
    case Errc::no_such:
      return {code, "the domain of " + name +
                        " does not exist: first create a topic with the domain's name and the contract that "
                        "the domain's topics will share"};
    case Errc::no_quorum:
      return {code, name +
                        " needs replicas, but this peer does not know a suitable node yet: start nodes and "
                        "try again (a disk topic needs nodes with a data folder, see --data-dir; a uniform "
                        "topic or a topic with order total can use any node)"};
    case Errc::too_large: return limit_error(name, false);
    default: return {code, name + " cannot be opened"};
  }
}

Error order_error(const std::string& name, Order provided, Order requested) {
  return {Errc::not_allowed, name + " has order " + std::string{to_string(provided)} +
                                 ", which does not provide order " + std::string{to_string(requested)} +
                                 ": request a weaker order, or omit the order"};
}

}  // namespace boato
