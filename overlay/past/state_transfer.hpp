// SPDX-License-Identifier: Apache-2.0
// Finds out what a replica must store when it is new, has restarted or follows a new configuration.
//
// The witnesses name their frontiers and their cursors (PAST_ASK as heir_reader), and CatchUp fetches the
// events. Only a replica that follows the new configuration is a witness, because it acknowledges nothing
// more under the former one.
#pragma once

#include "overlay/past/catch_up.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/witnesses.hpp"

#include <map>

namespace boato {

class StateTransfer {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    const LinkTable& links;
    TopicTag tag;
    TopicId topic;
    Holder& log;
    CatchUp& catch_up;
  };

  // `number` is the configuration that the witnesses must follow. A nominee passes 0, which accepts any.
  StateTransfer(Time now, const Context& context, Witnesses witnesses, std::uint64_t number)
      : context_{context}, witnesses_{std::move(witnesses)}, number_{number}, started_{now}, due_{now} {}

  // This replica has stored everything that the witnesses can supply.
  [[nodiscard]] bool done() const { return done_; }
  [[nodiscard]] bool lacks_witnesses() const { return !witnesses_.suffice(); }
  // A witness has listed ended streams that this replica has not.
  [[nodiscard]] bool lacks_list() const { return context_.log.kept().list.copied < list_end_; }
  [[nodiscard]] std::vector<PeerId> sources() const { return witnesses_.sources(); }
  [[nodiscard]] bool needs_recovery() const { return witnesses_.majority_is_lost(); }
  [[nodiscard]] const Witnesses& witnesses() const { return witnesses_; }
  [[nodiscard]] std::uint64_t number() const { return number_; }

  // False: the message is malformed.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell);
  void on_link_up(Time now, const PeerId& peer) {
    if (witnesses_.needs(peer, CopyState::current)) started_ = ask_at_ = due_ = now;
  }
  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, Effects& fx);

 private:
  [[nodiscard]] Duration pause(Time now) const;
  void ask_witnesses(Time now, Effects& fx);

  const Context context_;
  Witnesses witnesses_;
  const std::uint64_t number_;
  std::map<StreamTag, Seq> targets_;  // The store has not reached these frontiers.
  ListPosition list_end_ = 0;
  Time started_, due_, ask_at_{};
  bool has_begun_ = false, done_ = false;
};

}  // namespace boato
