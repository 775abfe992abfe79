// SPDX-License-Identifier: Apache-2.0
#include "overlay/core/links/address_checks.hpp"

#include "overlay/core/base/peer_context.hpp"

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t checkers_max = 8;
constexpr std::size_t checks_served_max = 8;

}  // namespace

void AddressChecks::start(Time now) {
  if (now < running_until_ && !std::ranges::all_of(verdicts_, &Verdict::answered)) return;
  running_until_ = now + check_within;
  ++token_;
  verdicts_.clear();
  // Peers on other hosts come first, because their verdicts say more.
  for (const bool other_host : {true, false})
    for (const LinkInfo& link : peer_.links.all()) {
      if (link.other_host != other_host || !both_introduce(peer_.self, link.flags) ||
          (link.flags & wire::flag_guest) != 0 || verdicts_.size() >= checkers_max)
        continue;
      verdicts_.push_back({link.peer});
      peer_.fx.send(link.id, Flow::control, wire::AddressCheck{token_});
    }
}

void AddressChecks::on(const LinkInfo& from, const wire::AddressVerdict& message) {
  const auto at = std::ranges::find(verdicts_, from.peer, &Verdict::peer);
  if (at != verdicts_.end() && message.token == token_)
    *at = {from.peer, true, message.tried, message.reached};
}

void AddressChecks::on(const LinkInfo& from, const wire::AddressCheck& message) {
  if (serving_.size() >= checks_served_max || std::ranges::count(serving_, from.id) > 0) return;
  serving_.push_back(from.id);
  requests_.push_back({from.id, from.peer, message.token, from.addresses});
}

void AddressChecks::answer(const Request& request, const wire::AddressList& reached) {
  std::erase(serving_, request.link);
  if (peer_.links.find(request.link))
    peer_.fx.send(request.link, Flow::control,
                  wire::AddressVerdict{request.token, request.addresses, reached});
}

}  // namespace boato
