// SPDX-License-Identifier: Apache-2.0
// Copies a topic to a replica that is new, has lost its store, or follows a new configuration.
//   1. The witnesses name their frontiers and their cursors (PAST_ASK as heir_reader).
//   2. One of them is read in its order of arrival.
//   3. The replica log requests what is still missing, and the other witnesses are read too.
// Only a replica that follows the new configuration is a witness, because it acknowledges nothing more under
// the former one.
#pragma once

#include "overlay/effects/effects.hpp"
#include "overlay/effects/link_table.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/past/config.hpp"
#include "overlay/past/witnesses.hpp"
#include "overlay/replica/holder.hpp"
#include "overlay/wire/past_messages.hpp"
#include "overlay/wire/replica_set.hpp"

#include <map>
#include <optional>
#include <set>

namespace boato {

class StateTransfer {
 public:
  struct Context {
    const PastConfig& config;
    const Self& self;
    const LinkTable& links;
    TopicTag tag;
    TopicId topic;
    Holder& holder;
    Journal& journal;
  };

  // `number` is the configuration that the witnesses must follow. A nominee passes 0, which accepts any.
  StateTransfer(Time now, const Context& context, Witnesses witnesses, std::uint64_t number)
      : context_{context}, witnesses_{std::move(witnesses)}, number_{number}, started_{now}, due_{now} {}

  // This replica has stored everything that the witnesses can supply.
  [[nodiscard]] bool done() const { return done_; }
  [[nodiscard]] bool lacks_witnesses() const { return !witnesses_.suffice(); }
  [[nodiscard]] bool needs_recovery() const { return witnesses_.majority_is_lost(); }
  [[nodiscard]] std::uint64_t number() const { return number_; }

  // False: the message is malformed or forged.
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastTell& tell);
  [[nodiscard]] bool on(Time now, const LinkInfo& from, const wire::PastGive& give, const EventRef& body,
                        Effects& fx);
  void on_link_down(Time now, LinkId link);

  [[nodiscard]] Time next_deadline() const { return due_; }
  void on_deadline(Time now, Effects& fx);

 private:
  // The events (from, upto] of one stream must be stored.
  struct Target {
    StreamKey key;
    Seq from, upto;
  };
  // One read of a witness from its beginning.
  struct Pass {
    LinkId link;
    std::uint64_t place = 1;
    Time answer_due = never;
    bool brought_events = false;
  };

  [[nodiscard]] StreamTag tag_of_stream(const StreamKey& key) const;
  [[nodiscard]] bool is_stored(StreamTag stream, SeqRange events) const;
  [[nodiscard]] bool has_reached_targets() const;
  [[nodiscard]] bool store(Time now, const LinkInfo& from, const EventRef& body, Effects& fx);
  void ask_witnesses(Time now, Effects& fx);
  void begin_pass();
  void end_pass(Time now, const PeerId& source);
  void request_page(Time now, Effects& fx);

  const Context context_;
  Witnesses witnesses_;
  const std::uint64_t number_;
  std::map<StreamTag, Target> targets_;
  std::optional<Pass> pass_;
  std::size_t passes_ = 0;
  std::set<PeerId> exhausted_;  // A whole pass over each of these has brought no missing event.
  Time started_, due_, ask_at_{}, next_pass_at_{};
  bool done_ = false;
};

}  // namespace boato
