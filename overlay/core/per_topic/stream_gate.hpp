// SPDX-License-Identifier: Apache-2.0
// Holds back the first batches of a stream that this member may have delivered and forgotten, until a
// replica has looked the stream up in the list of ended streams.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/effects/ended.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/stream/stream_set.hpp"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <vector>

namespace boato {

class StreamGate {
 public:
  struct Batch {
    StreamTag stream;
    LinkInfo from;
    EventRef bytes;
    // Its sender is a replica, and must answer itself. The entry may have expired at the others.
    bool needs_sender = false;
    bool is_live = false;  // It has come through the tree.
  };

  // False: the stream was looked up before. A batch that finds no room comes again by repair.
  bool hold(Batch batch) {
    if (may_pass(batch)) return false;
    request(batch.stream);
    if (held_.size() < batches_max && bytes_ < bytes_max && doubted_.contains(batch.stream)) {
      bytes_ += batch.bytes.size();
      held_.push_back(std::move(batch));
    }
    return true;
  }
  // False: the stream was looked up before.
  bool doubt(StreamTag stream) {
    if (cleared_.contains(stream)) return false;
    request(stream);
    return true;
  }
  [[nodiscard]] bool has_asked(StreamTag stream) const {
    return doubted_.contains(stream) || cleared_.contains(stream);
  }
  [[nodiscard]] std::set<LinkId> awaited_senders() const {
    std::set<LinkId> links;
    for (const Batch& batch : held_)
      if (batch.needs_sender) links.insert(batch.from.id);
    return links;
  }
  [[nodiscard]] const std::set<StreamTag>& doubted() const { return doubted_; }

  [[nodiscard]] Time next_deadline() const { return doubted_.empty() ? never : ask_at_; }
  // Plans the next request, and returns the number of unanswered ones.
  unsigned on_request(Time now) {
    ask_at_ = now + std::chrono::milliseconds{100} * (1 << std::min(unanswered_, 5U));
    return unanswered_++;
  }
  // Returns the batches that may pass now.
  [[nodiscard]] std::vector<Batch> clear(std::span<const StreamTag> streams, const PeerId& replica) {
    for (const StreamTag stream : streams) {
      if (has_asked(stream)) cleared_[stream].insert(replica);
      doubted_.erase(stream);
    }
    ask_at_ = {};
    unanswered_ = 0;
    return take([&](const Batch& batch) { return may_pass(batch); });
  }
  // An answer is valid only until its stream is retired.
  void forget_retired(StreamSet& streams) {
    std::erase_if(cleared_, [&](const auto& stream) {
      return !streams.find(stream.first) && !streams.find_heard(stream.first);
    });
  }
  // Drops the batches whose senders have not answered.
  void drop_unanswered() {
    take([&](const Batch& batch) { return !doubted_.contains(batch.stream); });
  }

 private:
  static constexpr std::size_t batches_max = 1024, bytes_max = std::size_t{4} << 20;

  [[nodiscard]] bool may_pass(const Batch& batch) const {
    const auto answers = cleared_.find(batch.stream);
    return answers != cleared_.end() && (!batch.needs_sender || answers->second.contains(batch.from.peer));
  }
  void request(StreamTag stream) {
    if (doubted_.size() < list_page_entries) doubted_.insert(stream);
  }
  std::vector<Batch> take(const std::function<bool(const Batch&)>& is_wanted) {
    std::vector<Batch> taken;
    std::erase_if(held_, [&](const Batch& batch) {
      if (!is_wanted(batch)) return false;
      bytes_ -= batch.bytes.size();
      taken.push_back(batch);
      return true;
    });
    return taken;
  }

  std::set<StreamTag> doubted_;
  std::map<StreamTag, std::set<PeerId>> cleared_;  // with the replicas that have answered
  std::vector<Batch> held_;
  std::size_t bytes_ = 0;
  Time ask_at_{};
  unsigned unanswered_ = 0;
};

}  // namespace boato
