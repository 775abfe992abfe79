// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/job.hpp"

#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "overlay/membership/placement_rule.hpp"

#include <algorithm>
#include <thread>

namespace boato::backup {

Result<void> Job::report() const {
  if (progress && !progress(totals)) return Error{Errc::closed, "the transfer was cancelled"};
  return {};
}

Result<std::vector<Declaration>> declarations_of(Peer& peer) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  std::vector<Declaration> found;
  std::optional<Error> trouble;
  const auto look = [&] {
    const PeerCore& core = impl.host->core();
    found.clear();
    trouble.reset();
    if (!core.settled()) trouble = Error{Errc::timeout, "this peer has not learned its overlay's topics yet"};
    core.directory().each([&](const TopicRecord& record) {
      if (!record.understood())
        trouble = Error{Errc::not_allowed, "the contract of " + record.name + " needs a later release"};
      if (record.implicit) return;
      found.push_back({record.name, record.tag, record.contract});
      found.back().contract.place = placement_of(record);
    });
  };
  for (const auto until = std::chrono::steady_clock::now() + stall_max / 3;;) {
    if (!impl.common->inbox.call(look)) return Error{Errc::closed, "the peer is closed"};
    if (!trouble) break;
    if (std::chrono::steady_clock::now() >= until) return *trouble;
    std::this_thread::sleep_for(std::chrono::milliseconds{20});
  }
  // A domain precedes its topics, and a prefix topic takes no name that is declared before it.
  std::ranges::sort(found, {}, [](const Declaration& one) {
    return std::tuple{!one.contract.domain.empty(), one.name.ends_with('#'), std::string_view{one.name}};
  });
  return found;
}

bool has_history(const Contract& contract) {
  return contract.domain.empty() &&
         (contract.durability == Durability::disk || wire::is_total(contract.order));
}

Result<LogBounds> bounds_of(Peer& peer, std::string_view topic) {
  const auto open = open_any_topic(peer, topic);
  const auto bounds = open ? open->bounds({}, stall_max) : open.error();
  return bounds ? bounds : error_in(topic, bounds.error());
}

Error error_in(std::string_view topic, const Error& error) {
  if (error.detail.find(topic) != std::string::npos) return error;
  return {error.code, std::string{topic} + ": " +
                          (error.detail.empty() ? std::string{to_string(error.code)} : error.detail)};
}

Result<void> ReceiptWindow::add(Result<Publication> sent) {
  constexpr std::size_t open_max = 8192;
  if (!sent) return sent.error();
  open_.push_back(std::move(*sent));
  return open_.size() < open_max ? Result<void>{} : shrink_to(open_max / 2);
}

Result<void> ReceiptWindow::shrink_to(std::size_t size) {
  for (; open_.size() > size; open_.pop_front())
    if (const auto receipt = open_.front().wait(stall_max); !receipt) return receipt.error();
  return {};
}

}  // namespace boato::backup
