// SPDX-License-Identifier: Apache-2.0
#include "node/host/backup/job.hpp"

#include "node/host/api/catalog_wait.hpp"
#include "node/host/api/history_scan.hpp"
#include "node/host/api/peer_impl.hpp"
#include "node/host/api/system_topics.hpp"
#include "overlay/membership/directory.hpp"
#include "overlay/membership/placement_rule.hpp"

#include <algorithm>

namespace boato::backup {
namespace {

Declaration declaration_in(const TopicRecord& record) {
  Declaration declaration{record.name, record.tag, record.contract, record.first_number};
  declaration.contract.place = placement_of(record);
  return declaration;
}

}  // namespace

Result<void> Job::report() const {
  if (progress && !progress(totals)) return Error{Errc::closed, "the transfer was cancelled"};
  return output ? output->state() : Result<void>{};
}

Result<std::vector<Declaration>> declarations_of(Peer& peer) {
  if (const auto known = await_whole_catalog(peer); !known) return known.error();
  const PeerImpl& impl = PeerAccess::impl(peer);
  std::vector<Declaration> found;
  std::string unknown;
  const auto look = [&] {
    const Directory& directory = impl.host->core().directory();
    directory.each([&](const TopicRecord& record) {
      if (!record.understood()) unknown = record.name;
      if (!record.implicit && directory.find(record.name) == &record) found.push_back(declaration_in(record));
    });
  };
  if (!impl.common->inbox.call(look)) return Error{Errc::closed, "the peer is closed"};
  if (!unknown.empty())
    return Error{Errc::not_allowed, "the contract of " + unknown + " needs a later release"};
  std::ranges::sort(found, {}, &Declaration::name);
  return found;
}

std::optional<Declaration> declaration_of(Peer& peer, std::string_view name) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  std::optional<Declaration> found;
  impl.common->inbox.call([&] {
    if (const TopicRecord* record = impl.host->core().directory().find(name); record && !record->implicit)
      found = declaration_in(*record);
  });
  return found;
}

bool was_removed(Peer& peer, const Declaration& declaration) {
  const PeerImpl& impl = PeerAccess::impl(peer);
  return impl.common->inbox
      .call([&] { return impl.host->core().directory().find_removed(declaration.tag) != nullptr; })
      .value_or(false);
}

// A peer that subscribes to a total order in memory can read it again only by number.
Result<void> scan_topic(Peer& peer, const Declaration& topic,
                        const std::function<Result<void>(const Item&)>& on_item, std::uint64_t first_number,
                        std::uint64_t* purged) {
  const Start from = wire::is_total(topic.contract.order) ? Start::number(first_number) : Start::beginning();
  const auto read =
      scan_history(peer, topic.name, {.stall_max = stall_max, .from = from, .purged = purged}, on_item);
  return read ? read : error_in(topic.name, read.error());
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
