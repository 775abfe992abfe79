// SPDX-License-Identifier: Apache-2.0
// PublishPump moves batches from the outboxes into the core. It passes the core's acknowledgements to the
// publishers' receipts. Loop thread only.
#pragma once

#include "node/engine/base/drop_table.hpp"
#include "node/engine/delivery/log.hpp"
#include "node/engine/topics/handle_table.hpp"
#include "overlay/effects/effects.hpp"
#include "overlay/request/pacer.hpp"

#include <memory>
#include <set>
#include <utility>
#include <vector>

namespace boato {

class PublishPump {
 public:
  PublishPump(PeerCommon& common, PeerCore& core, HostLog& log, DropTable& drops, const HandleTable& handles,
              Pacer& pacer)
      : common_{common}, core_{core}, log_{log}, drops_{drops}, handles_{handles}, pacer_{pacer} {}

  // Publishes a bounded number of batches from the outboxes. Returns true if it stopped at that bound.
  bool pump(Time now);

  // Publishes the events that have only been previewed, because last values are read from signed batches.
  void sign_previewed(Time now);
  [[nodiscard]] Time next_deadline() const { return sign_at_; }

  void on_acknowledged(const TakenNotice& notice);
  void on_ordered(const OrderedNotice& notice);
  // The events up to the notice's number that have no receipt get this error.
  void stop_waiting(const TopicNotice& notice, Error why);
  // The notice `no_quorum` fails the waiting receipts. Any other notice ends that state.
  void on_quorum_change(const TopicNotice& notice);
  // An event addressed to one of several members was not accepted by the first of them. The next pump()
  // publishes the event again for the remaining members.
  void schedule_retry(TopicTag tag, Seq seq);

 private:
  struct Budget {
    std::size_t batches = 0, bytes = 0;
    [[nodiscard]] bool spent() const { return batches == 0 || bytes == 0; }
  };

  [[nodiscard]] bool preview(Time now, const std::shared_ptr<Outbox>& outbox);
  // Returns true if the outbox is empty afterwards.
  bool take_batches(Outbox& outbox, Budget& budget);
  void publish_batches(Time now, TopicTag tag, bool paced);
  // Returns false if the event cannot be published again.
  bool retry(const TopicHandle& handle, Seq seq);

  PeerCommon& common_;
  PeerCore& core_;
  HostLog& log_;
  DropTable& drops_;
  const HandleTable& handles_;
  Pacer& pacer_;
  std::vector<std::shared_ptr<Outbox>> active_outboxes_;  // may contain events
  std::set<std::shared_ptr<Outbox>> previewed_;
  Time sign_at_ = never;
  std::vector<std::pair<TopicTag, Seq>> retries_;
  // Scratch buffers, empty outside pump().
  std::vector<Outbox::Batch> batches_;
  std::vector<wire::BatchBuilder*> unhashed_;
};

}  // namespace boato
