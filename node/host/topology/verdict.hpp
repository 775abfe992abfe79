// SPDX-License-Identifier: Apache-2.0
// Turns the facts that peers report about one event into verdicts. Where the facts do not decide, the verdict
// is `unknown`, with the possibilities that remain.
#pragma once

#include "node/host/inspect/trace_report.hpp"

#include <map>
#include <optional>
#include <string>

namespace boato {

// What is known about the traced event itself.
struct TracedEvent {
  std::string carrier;
  bool is_reliable = true, is_shared = false;  // Shared: the carrier is a domain or a prefix topic.
  bool is_compacted = false, is_numbered = false;
  std::uint64_t number = 0;                         // In a numbered log; 0 if it is not known.
  std::optional<report::HeldEvent> held{};          // From any peer that still holds it.
  std::map<std::string, std::string> rejections{};  // By filter, as that peer has tested them.
};

struct Judgement {
  SubscriberVerdict::Kind kind{};
  std::string detail;
};

[[nodiscard]] Judgement judge_subscription(const report::TracedSubscription& subscription, const PeerId& id,
                                           const report::Trace& peer, const TracedEvent& event);
// For a durable subscription that no peer runs.
[[nodiscard]] Judgement judge_cursor(const report::TracedCursor& cursor, const TracedEvent& event);
// For a peer of release 0.4.0, which says nothing about its subscriptions.
[[nodiscard]] Judgement judge_view(const Topology& view);
// "alarms where level > 3, durable night-shift"
[[nodiscard]] std::string subscription_words(const report::TracedSubscription& subscription);

}  // namespace boato
