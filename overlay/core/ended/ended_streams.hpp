// SPDX-License-Identifier: Apache-2.0
// Keeps the ended streams of one disk topic only in the stores of its replicas (docs/design/ended.md).
// This class routes the inputs, and runs both sides of a lookup.
#pragma once

#include "overlay/core/ended/ended_context.hpp"

namespace boato {

class EndedStreams {
 public:
  // TopicState::lists_ended() must be true.
  EndedStreams(Time now, PeerContext& peer, TopicState& topic) : context_{now, peer, topic} {}

  // Returns the batches that have waited for this message.
  [[nodiscard]] std::vector<StreamGate::Batch> on(const LinkInfo& from, const wire::Ended& encoded);
  // Returns the requests that have waited for this read.
  [[nodiscard]] std::vector<EndedState::Request> on_read(const ReadWish& wish, const ReadAnswer& answer);
  // A witness of a state transfer has named the end of its list.
  void on_witness(ListPosition end);
  void on_deadline();

 private:
  void serve(const LinkInfo& from, EndedMessage request);
  void look_up();
  void on_found(const EndedEntry& entry);
  [[nodiscard]] std::vector<StreamGate::Batch> release(std::span<const StreamTag> streams,
                                                       const PeerId& replica);
  void review();

  const EndedContext context_;
};

}  // namespace boato
