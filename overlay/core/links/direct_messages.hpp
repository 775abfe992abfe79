// SPDX-License-Identifier: Apache-2.0
// Messages between the services of two linked peers. They are not repaired: a message is lost if its link
// ends or overflows, and the service must notice that.
#pragma once

#include "overlay/core/links/direct_message.hpp"
#include "overlay/effects/link_table.hpp"

#include <map>
#include <utility>
#include <vector>

namespace boato {

class PeerContext;
class TopicTable;

class DirectMessages {
 public:
  DirectMessages(PeerContext& peer, const TopicTable& topics) : peer_{peer}, topics_{topics} {}

  // False: there is no link, and nothing was sent. A member or a replica of the topic is dialled then.
  bool send(const PeerId& to, TopicTag topic, wire::Service service, Bytes body);
  [[nodiscard]] std::vector<DirectMessage> take() { return std::exchange(received_, {}); }
  [[nodiscard]] bool pending() const { return !received_.empty(); }

  // Dials the peer of a roster entry without a backoff. The peer need not be in a topic of this one.
  void dial(Time now, Bytes statement, bool is_likely_alive);
  // Whether the last call of dial() for the peer has failed.
  [[nodiscard]] bool dial_failed(const PeerId& peer) const;
  void on_dial_failed(const PeerId& peer);

  void on(Time now, const LinkInfo& from, const wire::Direct& message, const EventRef& body);

 private:
  struct Dial {
    Time at{};
    bool failed = false;
  };

  PeerContext& peer_;
  const TopicTable& topics_;
  std::vector<DirectMessage> received_;
  std::map<PeerId, Dial> dials_;
};

}  // namespace boato
