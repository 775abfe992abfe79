// SPDX-License-Identifier: Apache-2.0
// Requests the views of other peers for the topology tools, and answers their requests.
#pragma once

#include "overlay/core/inspect/inspector.hpp"

#include <utility>
#include <vector>

namespace boato {

class ViewExchange {
 public:
  ViewExchange(PeerContext& peer, const TopicTable& topics, Inspector& inspector)
      : peer_{peer}, topics_{topics}, inspector_{inspector} {}

  // True: there is no link to the peer, so it is being dialled.
  bool request(Time now, const PeerId& peer, const wire::AddressList& addresses, std::uint32_t token,
               const ViewQuestion& question);
  [[nodiscard]] std::vector<PeerView> take_answers() { return std::exchange(answers_, {}); }

  void on(const LinkInfo& from, const wire::ViewAsk& message);
  void on(const LinkInfo& from, const wire::ViewTell& message);
  void on_link_up(const LinkInfo& link);
  void expire_requests(Time now);

 private:
  struct Request {  // waits for a link
    PeerId peer;
    std::uint32_t token = 0;
    ViewQuestion question;
    Time until{};
  };

  void send(LinkId to, std::uint32_t token, const ViewQuestion& question);

  PeerContext& peer_;
  const TopicTable& topics_;
  Inspector& inspector_;
  std::vector<Request> requests_;
  std::vector<PeerView> answers_;
};

}  // namespace boato
