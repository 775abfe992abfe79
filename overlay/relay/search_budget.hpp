// SPDX-License-Identifier: Apache-2.0
// Limits the traffic of failed path searches. A dead peer looks like one behind a NAT, so it is searched for
// too. A search adds its queries to a debt, which shrinks with time. A search that succeeds takes them back.
#pragma once

#include "overlay/base/strong.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace boato {

// What is known about the target. Each value has its own debt, so dead peers do not use up the searches for
// live ones.
enum class SearchEffort : std::uint8_t {
  probe,     // it was given up
  normal,    // it is only known by hearsay
  thorough,  // it is a member or a contact of a topic
};

class SearchBudget {
 public:
  // A link of this peer has stayed relayed. Until then a peer that cannot be dialled is most likely dead.
  void expect_relays() { relays_needed_ = true; }
  [[nodiscard]] bool relays_needed() const { return relays_needed_; }

  // `own` is the part of the debt that the asking search has caused itself.
  [[nodiscard]] bool allows(Time now, SearchEffort effort, std::int64_t own = 0) const {
    return account(now, effort).debt - own <= terms(effort).allowance / (relays_needed_ ? 1 : 5);
  }
  // Asking every relay that accepts no connections is the most expensive round.
  [[nodiscard]] bool allows_all_relays(Time now, std::int64_t own) const {
    return account(now, SearchEffort::thorough).debt - own <= terms(SearchEffort::thorough).allowance / 5;
  }
  // A negative number is a refund.
  void charge(Time now, SearchEffort effort, std::int64_t queries) {
    Account& charged = accounts_[static_cast<std::size_t>(effort)];
    charged = account(now, effort);
    charged.debt = std::clamp<std::int64_t>(charged.debt + queries, 0, terms(effort).debt_max);
  }

 private:
  struct Terms {
    Duration per_query;  // to repay it
    std::int64_t allowance, debt_max;
  };
  struct Account {
    std::int64_t debt = 0;
    Time since{};
  };

  static Terms terms(SearchEffort effort) {
    using namespace std::chrono_literals;
    constexpr std::array<Terms, 3> all{{{2s, 0, 300}, {1s, 300, 420}, {100ms, 600, 900}}};
    return all[static_cast<std::size_t>(effort)];
  }
  // The account after the repayments up to now.
  [[nodiscard]] Account account(Time now, SearchEffort effort) const {
    const Account& last = accounts_[static_cast<std::size_t>(effort)];
    const Duration per_query = terms(effort).per_query * (relays_needed_ ? 1 : 10);
    const std::int64_t repaid = (now - last.since) / per_query;
    return repaid >= last.debt ? Account{0, now}
                               : Account{last.debt - repaid, last.since + repaid * per_query};
  }

  std::array<Account, 3> accounts_{};
  bool relays_needed_ = false;
};

}  // namespace boato
