// SPDX-License-Identifier: Apache-2.0
// Ensures that every own batch gets a receipt in a reliable topic without replicas. After three failed
// attempts the tree leaves a batch to repair, which sends no TAKEN. A batch without any acknowledgement is
// therefore sent to one more member at intervals, until one acknowledges it.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/base/send_log.hpp"
#include "overlay/multicast/selective/content_router.hpp"
#include "overlay/multicast/tree/caster.hpp"

namespace boato {

class Retransmitter {
 public:
  Retransmitter(const MulticastContext& context, const Participation& participation, Rng& rng, SendLog& log,
                Caster& caster, ContentRouter& router)
      : context_{context},
        participation_{participation},
        rng_{rng},
        log_{log},
        caster_{caster},
        router_{router} {}

  void on_published(Time now);
  // Whether the roster has no other receiver.
  [[nodiscard]] bool is_alone() const;
  // Without another receiver no acknowledgement will come, so the outstanding receipts are issued.
  void complete_if_alone(Time now, Effects& fx);

  [[nodiscard]] Time next_deadline() const { return deadline_; }
  void on_deadline(Time now, Effects& fx);

  // If only leaves receive the topic, no member acknowledges the events that their filters skip.
  void complete_if_no_leaf_matches(const EventRef& bytes, Effects& fx);

 private:
  [[nodiscard]] bool has_no_router() const;
  void send_to_leaf(Time now, SeqRange events, const EventRef& bytes, Effects& fx);
  void give_up(Seq last, Effects& fx);
  void retransmit_overdue(Time now, StreamIndex own, Effects& fx);
  void send_to_matching_member(Time now, SeqRange events, const EventRef& bytes, Effects& fx);

  const MulticastContext& context_;
  const Participation& participation_;
  Rng& rng_;
  SendLog& log_;
  Caster& caster_;
  ContentRouter& router_;
  Time deadline_ = never;
  Seq given_up_;
};

}  // namespace boato
