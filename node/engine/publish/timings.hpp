// SPDX-License-Identifier: Apache-2.0
// The histograms of receipt and delivery time. Loop thread only.
#pragma once

#include "node/util/histogram.hpp"
#include "overlay/base/strong.hpp"

#include <deque>
#include <map>

namespace boato {

// Measures from the sending of a batch to one kind of receipt.
class ReceiptTimer {
 public:
  void on_sent(Time now, TopicTag topic, Seq last, std::uint64_t events) {
    std::deque<Sent>& waiting = waiting_[topic];
    if (waiting.size() == batches_max) waiting.pop_front();
    waiting.push_back({last, events, now});
  }
  // It also ends the measurement of earlier batches.
  void on_receipt(Time now, TopicTag topic, Seq last) {
    const auto at = waiting_.find(topic);
    if (at == waiting_.end()) return;
    for (std::deque<Sent>& waiting = at->second; !waiting.empty() && waiting.front().last <= last;
         waiting.pop_front())
      histogram_.add(now - waiting.front().at, waiting.front().events);
  }
  // Forgets the topics whose batches all have a receipt, or will hardly get one.
  void trim(Time now) {
    std::erase_if(waiting_, [&](const auto& topic) {
      return topic.second.empty() || now - topic.second.back().at > std::chrono::minutes{10};
    });
  }
  [[nodiscard]] const Histogram& histogram() const { return histogram_; }

 private:
  static constexpr std::size_t batches_max = 4096;
  struct Sent {
    Seq last;
    std::uint64_t events = 0;
    Time at{};
  };

  std::map<TopicTag, std::deque<Sent>> waiting_;
  Histogram histogram_;
};

struct Timings {
  ReceiptTimer stored, ordered;
  Histogram delivery;  // from the publisher's clock to this peer's
};

}  // namespace boato
