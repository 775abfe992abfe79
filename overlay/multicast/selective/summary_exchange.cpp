// SPDX-License-Identifier: Apache-2.0
#include "overlay/multicast/selective/summary_exchange.hpp"

#include "overlay/interest/summary_reference.hpp"
#include "overlay/multicast/base/common.hpp"
#include "overlay/roster/member_dial.hpp"

#include <algorithm>
#include <chrono>
#include <cstring>

namespace boato {
namespace {

constexpr std::size_t summary_part_bytes = std::size_t{32} << 10;
constexpr std::size_t summaries_bytes_max = std::size_t{64} << 20;  // of one topic
constexpr std::size_t summary_digest_bytes = 16;
constexpr Duration summary_delay_max = std::chrono::milliseconds{500};
constexpr Duration summary_retry = std::chrono::seconds{1};  // It doubles up to 64 s.

}  // namespace

std::string SummaryExchange::digest_of(Bytes encoded) const {
  const Digest hash = context_.self.crypto->hash(personal("boato/1 summary"), std::span{&encoded, 1});
  std::string digits;
  for (const std::byte byte : view(hash).first(summary_digest_bytes))
    for (const int shift : {4, 0})
      digits += static_cast<char>('a' + (std::to_integer<int>(byte) >> shift & 15));
  return digits;
}

const std::string& SummaryExchange::set_own(const FilterSummary& summary) {
  const Bytes encoded = summary.encoded();
  if (own_ && own_->encoded().size() == encoded.size() &&
      std::memcmp(own_->encoded().data(), encoded.data(), encoded.size()) == 0)
    return own_digest_;
  own_ = FilterSummary::decode({encoded.begin(), encoded.end()});
  own_digest_ = digest_of(encoded);
  ++revision_;
  return own_digest_;
}

const FilterSummary* SummaryExchange::find(const std::string& digest) const {
  if (own_ && digest == own_digest_) return &*own_;
  const auto named = named_.find(digest);
  return named == named_.end() || !named->second.summary ? nullptr : &*named->second.summary;
}

void SummaryExchange::need(Time now, Effects& fx) {
  if (std::exchange(is_needed_, true) || context_.roster.filtered() == 0) return;
  delay_until_ = now + summary_delay_max;
  on_deadline(now, fx);
}

void SummaryExchange::follow_roster() {
  const std::uint64_t revision = context_.roster.revision();
  if (std::exchange(roster_revision_, revision) == revision) return;
  auto before = std::exchange(named_, {});
  for (const RingMember& member : context_.roster.receivers()) {
    const MemberRecord& record = *member.record;
    if (record.interest != Interest::predicate || record.id == context_.self.id) continue;
    const auto reference = SummaryReference::parse(record.interest_text());
    if (!reference || named_.contains(reference->digest)) continue;
    Named& named = named_[reference->digest];
    if (const auto known = before.find(reference->digest); known != before.end())
      named = std::move(known->second);
    named.member = record.id;
  }
}

void SummaryExchange::request(Time now, const std::string& digest, Named& named, Effects& fx) {
  named.ask_at = now + summary_retry * (1U << std::min(named.attempts++, 6U));
  named.parts.clear();
  if (const LinkInfo* link = context_.links.find(named.member))
    return fx.send(link->id, Flow::control, wire::SummaryAsk{context_.tag, digest});
  if (const MemberRecord* member = context_.roster.find(named.member); member && member->dialable)
    fx.dial(dial_member(*member, true));
}

void SummaryExchange::on_link_up(Time now, const LinkInfo& link, Effects& fx) {
  for (auto& [digest, named] : named_)
    if (!named.summary && named.member == link.peer) request(now, digest, named, fx);
}

void SummaryExchange::on_deadline(Time now, Effects& fx) {
  follow_roster();
  deadline_ = never;
  for (auto& [digest, named] : named_) {
    if (named.summary) continue;
    if (named.ask_at <= now) request(now, digest, named, fx);
    deadline_ = std::min(deadline_, named.ask_at);
  }
  if (deadline_ == never || delay_until_ <= now) delay_until_ = never;
}

void SummaryExchange::on(const LinkInfo& from, const wire::SummaryAsk& ask, Effects& fx) const {
  if (!own_ || ask.digest != own_digest_ || from.repair_backlog > summary_part_bytes) return;
  const Bytes all = own_->encoded();
  for (std::size_t offset = 0; offset < all.size(); offset += summary_part_bytes)
    fx.send(from.id, Flow::repair,
            wire::SummaryPart{context_.tag, own_digest_, static_cast<std::uint32_t>(offset),
                              static_cast<std::uint32_t>(all.size()),
                              all.subspan(offset, std::min(summary_part_bytes, all.size() - offset))});
}

std::size_t SummaryExchange::held_bytes() const {
  std::size_t sum = 0;
  for (const auto& [digest, named] : named_)
    sum += named.summary ? named.summary->encoded().size() : named.parts.size();
  return sum;
}

void SummaryExchange::on(Time now, const LinkInfo& from, const wire::SummaryPart& part, Effects& fx) {
  const auto found = named_.find(part.digest);
  if (found == named_.end()) return;
  Named& named = found->second;
  if (named.summary || named.member != from.peer || part.offset != named.parts.size() ||
      part.total > summary_bytes_max || held_bytes() + part.part.size() > summaries_bytes_max)
    return;
  named.parts.insert(named.parts.end(), part.part.begin(), part.part.end());
  named.ask_at = std::max(named.ask_at, now + summary_retry);
  if (named.parts.size() < part.total) return;
  if (digest_of(named.parts) != part.digest) return refuse_malformed(context_, from, fx);
  // A summary that cannot be decoded may be of a later release. Its member keeps getting every event.
  named.summary = FilterSummary::decode(std::exchange(named.parts, {}));
  ++revision_;
  deadline_ = std::min(deadline_, now);
}

}  // namespace boato
