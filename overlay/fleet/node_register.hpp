// SPDX-License-Identifier: Apache-2.0
// The nodes of the overlay, whether they are up or not. Registers that have merged the same statements are
// equal, in whichever order the statements came.
#pragma once

#include "overlay/effects/self.hpp"
#include "overlay/fleet/config.hpp"
#include "overlay/fleet/node.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace boato {

class NodeRegister {
 public:
  enum class Merge : std::uint8_t { done, malformed, forged };
  // Whether a peer may make statements about other nodes.
  using Trust = std::function<bool(const PeerId& issuer)>;

  NodeRegister(const FleetConfig& config, const Self& self) : config_{config}, self_{self} {}

  // Merges a sequence of statements. A remark must follow the record of its node. An empty `trusts` trusts
  // every peer.
  Merge merge(Time now, Bytes statements, const Trust& trusts = {});
  // Signs and merges a remark on a node of the register.
  void remark(Time now, const NodeEntry& node, wire::NodeVerdict verdict);
  // For a node that an operator gives up, or whose address another node has taken.
  void forget_as_ended(Time now, const NodeEntry& node);

  [[nodiscard]] const NodeEntry* find(const PeerId& id) const;
  [[nodiscard]] const std::map<PeerId, NodeEntry>& all() const { return nodes_; }
  [[nodiscard]] std::size_t storage_nodes() const { return storage_nodes_; }
  [[nodiscard]] std::size_t present() const { return nodes_.size() - gone_; }
  [[nodiscard]] bool is_gone(const PeerId& id) const;
  // False for a peer that the register does not list.
  [[nodiscard]] bool is_absent(const PeerId& id) const;
  // The node's name, or else the start of its id.
  [[nodiscard]] std::string name_of(const PeerId& id) const;
  [[nodiscard]] std::string names_of(std::span<const PeerId> ids) const;

  [[nodiscard]] std::uint64_t digest() const { return digest_; }
  // It rises with every change.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  // The nodes whose entries have changed since the last call.
  [[nodiscard]] std::set<PeerId> take_changed() { return std::exchange(changed_, {}); }

 private:
  Merge merge_record(Time now, const wire::StatementView& statement, const Trust& trusts);
  Merge merge_remark(Time now, const wire::StatementView& statement, const Trust& trusts);
  // Every change of an entry runs between these two.
  void unlist(const NodeEntry& node);
  void relist(Time now, NodeEntry& node);
  void evict_gone();

  const FleetConfig& config_;
  const Self& self_;
  std::map<PeerId, NodeEntry> nodes_;
  std::set<PeerId> changed_;
  std::size_t storage_nodes_ = 0, gone_ = 0;
  std::uint64_t digest_ = 0, revision_ = 0;
};

}  // namespace boato
