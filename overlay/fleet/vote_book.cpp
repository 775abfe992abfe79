// SPDX-License-Identifier: Apache-2.0
#include "overlay/fleet/vote_book.hpp"

#include "overlay/base/bytes.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

constexpr Duration promise_lifetime = std::chrono::minutes{1};
constexpr std::size_t open_votes_max = 4096;

}  // namespace

bool VoteBook::promise(Time now, std::string_view name, const Ballot& ballot) {
  const auto promised = promises_.find(name);
  const Acceptance* acceptance = accepted(name);
  // A restarted proposer could repeat a ballot with another value, so the accepted ballot is refused too.
  if ((acceptance && ballot <= acceptance->ballot) ||
      (promised == promises_.end() ? promises_.size() >= open_votes_max : ballot < promised->second.ballot))
    return false;
  promises_.insert_or_assign(std::string{name}, Promise{ballot, now});
  return true;
}

bool VoteBook::accept(std::string_view name, Acceptance acceptance) {
  const auto promised = promises_.find(name);
  if (promised == promises_.end() || promised->second.ballot != acceptance.ballot ||
      (acceptances_.size() >= open_votes_max && !accepted(name)))
    return false;
  acceptances_.insert_or_assign(std::string{name}, std::move(acceptance));
  ++revision_;
  return true;
}

const VoteBook::Acceptance* VoteBook::accepted(std::string_view name) const {
  const auto at = acceptances_.find(name);
  return at == acceptances_.end() ? nullptr : &at->second;
}

std::uint64_t VoteBook::highest_round(std::string_view name) const {
  const auto promised = promises_.find(name);
  const Acceptance* acceptance = accepted(name);
  return std::max(promised == promises_.end() ? 0 : promised->second.ballot.round,
                  acceptance ? acceptance->ballot.round : 0);
}

void VoteBook::prune(Time now, const std::function<bool(std::string_view, std::uint64_t)>& is_settled) {
  std::erase_if(acceptances_, [&](const auto& entry) {
    if (!is_settled(entry.first, entry.second.life)) return false;
    const auto promised = promises_.find(entry.first);
    if (promised != promises_.end() && promised->second.ballot == entry.second.ballot)
      promises_.erase(promised);
    return true;
  });
  std::erase_if(promises_, [&](const auto& entry) { return now - entry.second.at > promise_lifetime; });
}

std::vector<std::vector<std::byte>> VoteBook::saved() const {
  std::vector<std::vector<std::byte>> items;
  for (const auto& [name, acceptance] : acceptances_) {
    std::vector<std::byte>& item = items.emplace_back(64 + name.size() + acceptance.statements.size());
    ByteWriter out{item};
    out.be(acceptance.ballot.round);
    out.bytes(view(acceptance.ballot.proposer));
    out.be(acceptance.life);
    out.varint(name.size());
    out.bytes(bytes(name));
    out.bytes(acceptance.statements);
    item.resize(out.used());
  }
  return items;
}

void VoteBook::restore(Bytes item) {
  ByteReader in{item};
  Acceptance acceptance;
  acceptance.ballot.round = in.be<std::uint64_t>();
  in.array(acceptance.ballot.proposer.raw);
  acceptance.life = in.be<std::uint64_t>();
  const std::string name{text(in.bytes(in.varint()))};
  if (!in.ok()) return;
  acceptance.statements.assign(in.rest().begin(), in.rest().end());
  acceptances_.insert_or_assign(name, std::move(acceptance));
}

}  // namespace boato
