// SPDX-License-Identifier: Apache-2.0
// Answers the queries of linked leaves, and sends each leaf the changes of the subjects that it follows.
#pragma once

#include "overlay/core/base/peer_context.hpp"

#include <map>
#include <set>
#include <span>

namespace boato {

class RuleFeed {
 public:
  explicit RuleFeed(PeerContext& peer) : peer_{peer} {}

  // `follow` and `forget`.
  void on(const LinkInfo& from, const wire::AccessQuery& message);
  void on_link_down(LinkId link) { leaves_.erase(link); }
  // The leaf on this link wants only the rules that it has asked for.
  [[nodiscard]] bool serves(LinkId link) const { return leaves_.contains(link); }
  void send_changes(LinkId link, std::span<const PeerId> subjects);

 private:
  struct Leaf {
    std::set<PeerId> followed;
    bool follows_all = false;  // It has asked for more subjects than this peer lists.
  };

  void answer(const LinkInfo& from, const wire::AccessQuery& query);
  void send_denied_nodes(LinkId link);

  PeerContext& peer_;
  std::map<LinkId, Leaf> leaves_;
};

}  // namespace boato
