// SPDX-License-Identifier: Apache-2.0
// Carries out the dials that the Dialer has granted. It tries the peer's addresses, then asks the peer to
// dial back, then opens a circuit. A dial has failed only when all of these have. While a link is relayed, it
// keeps trying the peer's addresses.
#pragma once

#include "overlay/relay/path_search.hpp"
#include "overlay/relay/relayed_links.hpp"

#include <optional>
#include <vector>

namespace boato {

class PathDialer {
 public:
  PathDialer(RelayContext& context, RelayedLinks& relayed, PathSearch& search, Rng rng)
      : context_{context}, relayed_{relayed}, search_{search}, rng_{rng} {}

  void dial(Time now, const DialWish& wish);
  // A dial that needs a path, and waits for search() to say how much effort it is worth. Null: none.
  [[nodiscard]] const DialWish* next_search() const;
  void search(Time now, const PeerId& peer, SearchEffort effort);
  // A dial without a fallback, whose failure is not reported. False: it was not made.
  bool try_directly(Time now, const PeerId& peer, const wire::AddressList& addresses);
  // Appends the dials that the host is to make.
  void take_direct_dials(std::vector<DialWish>& out);
  // The address has accepted the connection. That postpones the search for a relay.
  void on_connected(const DialWish& dial);
  // True: the failure is final, and was not reported as an event.
  bool on_direct_failed(Time now, const DialWish& dial);

  void on(Time now, const LinkInfo& from, const wire::DialBack& message);
  // Continues the dials whose search has ended.
  void take_paths(Time now);
  void on_link_up(Time now, const LinkInfo& link);
  void on_link_down(const LinkInfo& link);
  // A circuit has ended, possibly before its link was up.
  void on_circuit_down(Time now, LinkId link);
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;
  // Dials the peers of relayed links directly, at growing intervals.
  void sweep(Time now);

 private:
  enum class Stage : std::uint8_t { waiting, unrated, searching, dialing_back, opening, exhausted };
  struct Attempt {
    DialWish wish;
    bool dialing = false;  // the host has not reported the direct dial yet
    bool hurried = false;  // the peer is not expected to be directly reachable
    bool hinted = false;   // the relays of its record have been dialled
    std::optional<SearchEffort> effort{};
    Stage stage = Stage::waiting;
    Time due = never;
    Time began{};
    Duration grace{};  // It extends the time limit of the attempt.
    wire::Path path{};
    LinkId circuit{};
    unsigned circuits = 0;
  };
  struct Upgrade {
    LinkId link;
    Time due{};
    Duration pause{};
  };

  [[nodiscard]] Attempt* find(const PeerId& peer);
  [[nodiscard]] Duration direct_patience() const;
  void search(Time now, Attempt& attempt);
  void on_path(Time now, Attempt& attempt);
  void on_no_path(Time now, Attempt& attempt);
  void open(Time now, Attempt& attempt);
  void on_circuit_failed(Time now, Attempt& attempt);
  void report_failures(Time now);

  RelayContext& context_;
  RelayedLinks& relayed_;
  PathSearch& search_;
  Rng rng_;
  std::vector<Attempt> attempts_;
  std::vector<DialWish> direct_;
  std::vector<Upgrade> upgrades_;
  std::vector<std::uint64_t> were_relayed_;  // places of peers whose last link was relayed
  RateLimit extra_dials_{std::chrono::seconds{2}};
  std::uint32_t last_attempt_ = 0;
};

}  // namespace boato
