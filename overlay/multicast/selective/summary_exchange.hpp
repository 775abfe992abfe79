// SPDX-License-Identifier: Apache-2.0
// Serves this member's filter summary, and fetches those that other members name in their roster entries.
// Only a peer that has evaluated filters fetches summaries. Until one arrives, its member gets every event.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/interest/filter_summary.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/wire/selective_messages.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class SummaryExchange {
 public:
  explicit SummaryExchange(const MulticastContext& context) : context_{context} {}

  // Returns the summary's digest.
  const std::string& set_own(const FilterSummary& summary);
  // Null: the summary has not arrived. The result is valid until the next call that is not const.
  [[nodiscard]] const FilterSummary* find(const std::string& digest) const;
  // It rises when a summary arrives.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

  // Call it before filters are evaluated. From then on, the summaries follow the roster.
  void need(Time now, Effects& fx);
  // The first batches may wait briefly, so that a stream is routed from its first event.
  [[nodiscard]] bool delays_sending() const { return delay_until_ != never; }

  void on_roster_changed(Time now) {
    if (is_needed_ && (context_.roster.filtered() > 0 || !named_.empty()))
      deadline_ = std::min(deadline_, now);
  }
  void on_link_up(Time now, const LinkInfo& link, Effects& fx);
  void on(const LinkInfo& from, const wire::SummaryAsk& ask, Effects& fx) const;
  void on(Time now, const LinkInfo& from, const wire::SummaryPart& part, Effects& fx);
  [[nodiscard]] Time next_deadline() const { return std::min(deadline_, delay_until_); }
  void on_deadline(Time now, Effects& fx);

 private:
  struct Named {
    PeerId member;  // one of those that name it
    std::optional<FilterSummary> summary{};
    std::vector<std::byte> parts{};
    Time ask_at{};
    unsigned attempts = 0;
  };

  [[nodiscard]] std::string digest_of(Bytes encoded) const;
  void follow_roster();
  void request(Time now, const std::string& digest, Named& named, Effects& fx);
  [[nodiscard]] std::size_t held_bytes() const;

  const MulticastContext& context_;
  std::optional<FilterSummary> own_;
  std::string own_digest_;
  std::map<std::string, Named, std::less<>> named_;  // by digest
  std::uint64_t revision_ = 0, roster_revision_ = 0;
  Time deadline_ = never, delay_until_ = never;
  bool is_needed_ = false;
};

}  // namespace boato
