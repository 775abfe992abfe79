// SPDX-License-Identifier: Apache-2.0
// Asks linked peers for their reports, and answers their questions. A parent passes a question on to its
// leaves, because nobody else has links to them. Loop thread only.
#pragma once

#include "node/host/inspect/name_cache.hpp"
#include "node/host/inspect/node_report.hpp"
#include "overlay/request/direct_outbox.hpp"
#include "overlay/wire/report_messages.hpp"

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

namespace boato {

class ReportExchange {
 public:
  using Answerer = std::function<report::Node(Time now, const PeerId& asker, const report::Question&)>;
  struct Round {
    std::map<PeerId, std::string> awaited, complete;  // encoded reports
    std::set<PeerId> unable;                          // they run an older release
  };

  ReportExchange(PeerCore& core, const NameCache& names, Answerer answerer)
      : core_{core}, names_{names}, answerer_{std::move(answerer)} {}

  // A peer without a link is not asked. Answers are taken as long as the caller holds the round.
  [[nodiscard]] std::shared_ptr<Round> ask(const std::map<PeerId, report::Question>& questions);
  // False: the message is for another service, or is malformed.
  bool on_direct(Time now, const DirectMessage& message);
  void step(Time now);
  [[nodiscard]] Time next_deadline() const;

 private:
  // A report that waits for those of the leaves.
  struct Delayed {
    LinkedPeer asker;
    std::uint64_t query = 0;
    report::Node node;
    std::shared_ptr<Round> round;
    Time until{};
  };

  void answer(Time now, const LinkedPeer& asker, std::uint64_t query, const report::Question& question);
  void send_report(const LinkedPeer& to, std::uint64_t query, std::string_view encoded);
  void on_part(const PeerId& from, const wire::ReportPart& part, std::string_view body);

  PeerCore& core_;
  const NameCache& names_;
  Answerer answerer_;
  DirectOutbox outbox_{core_, std::size_t{32} << 10};  // A saturated link is when its report matters most.
  std::map<std::uint64_t, std::weak_ptr<Round>> rounds_;
  std::vector<Delayed> delayed_;
  std::uint64_t last_query_ = 0;
};

}  // namespace boato
