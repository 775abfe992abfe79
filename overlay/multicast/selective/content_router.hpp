// SPDX-License-Identifier: Apache-2.0
// Decides which members an event is for, from their filters and the event's target.
// The Chooser indexes the filters and remembers its choices. It is created on first use, so a topic without
// filters and targets pays nothing for content routing.
#pragma once

#include "overlay/multicast/base/batch_signatures.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/base/send_log.hpp"
#include "overlay/multicast/selective/chooser.hpp"
#include "overlay/multicast/selective/courier.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

namespace boato {

// The other members that want a run of events.
struct Audience {
  SeqRange events;
  std::vector<std::uint64_t> places;  // The list is sorted and never empty.
};

class ContentRouter {
 public:
  ContentRouter(const MulticastContext& context, const Participation& participation, const SendLog& log,
                BatchSignatures& signatures, Courier& courier, const SummaryExchange& summaries)
      : context_{context},
        participation_{participation},
        log_{log},
        signatures_{signatures},
        courier_{courier},
        summaries_{summaries} {}

  // --- The own stream.

  // Whether own events may be sent only to the members that they are for, and to replicas.
  [[nodiscard]] bool enabled() const {
    return context_.routes_by_content() && !participation_.guest() && !context_.has_sponsor();
  }
  // Whether the target of an event narrows its route too.
  [[nodiscard]] bool routes_targets() const { return enabled() && context_.basic(); }
  // Whether so few members want the own events that they are routed by content.
  [[nodiscard]] bool selective() const { return chooser_ && chooser_->selective(); }
  // Whether the last own batch went to a list of recipients instead of everybody.
  [[nodiscard]] bool last_was_listed() const { return chooser_ && chooser_->listing(); }
  // Whether the next own batch must be signed so that its events can go to different members.
  [[nodiscard]] bool needs_divisible_batch() const;
  // Chooses the recipients of the next own batch. The first portion lists the members that want all of it,
  // and any further ones are runs of its events. Null: the batch goes to everybody.
  [[nodiscard]] std::optional<std::span<const Chooser::Portion>> choose(Time now, const EventRef& bytes);
  // The own events up to `last` were published while the topic had no other receiver.
  void on_published_alone(Seq last);
  // The own batch that begins at `first` is no longer for any member.
  void withdraw(Seq first) { chooser().withdraw(first); }
  // The members that the next own event would be for with the target `where`, which is empty for everybody.
  [[nodiscard]] const std::vector<const MemberRecord*>& matching_members(const wire::EventView& event,
                                                                         std::string_view where);

  // --- Any stream.

  // Brings the index of filters up to date with the roster.
  void sync_with_roster() { static_cast<void>(chooser().interests()); }
  // Whether two members share the short name that lists use, so that no list can tell them apart.
  [[nodiscard]] bool has_name_collision() { return chooser().interests().twins(); }
  // Appends the runs of the batch that are for the member at `place`. `own`: this peer published the batch.
  // True: the result was remembered from choose(), and no filter had to be evaluated.
  [[nodiscard]] bool append_matching_runs(std::uint64_t place, const wire::BatchView& batch, bool own,
                                          std::vector<SeqRange>& runs);
  // Whether event `seq` of the batch is for this member.
  [[nodiscard]] bool matches_self(Bytes bytes, Seq seq);
  // The audiences according to the current roster. They may differ from the original recipients.
  [[nodiscard]] std::vector<Audience> audiences(const wire::BatchView& batch) {
    return audiences(chooser().interests(), chooser().reader(), batch);
  }
  // The same among the leaves.
  [[nodiscard]] std::vector<Audience> leaf_audiences(const wire::BatchView& batch) {
    return audiences(leaves().interests, leaves().reader, batch);
  }
  // Sends each audience its events again.
  void resend(Time now, const wire::BatchView& batch, const EventRef& bytes,
              std::span<const Audience> recipients, Effects& fx);

  void check_invariants() const {
    if (chooser_) chooser_->check_invariants();
  }

 private:
  struct Leaves {
    explicit Leaves(const MulticastContext& context);
    RosterInterests interests;
    BatchReader reader;
  };
  [[nodiscard]] Leaves& leaves();
  [[nodiscard]] std::vector<Audience> audiences(RosterInterests& interests, BatchReader& reader,
                                                const wire::BatchView& batch) const;

  // `broadcast_upto`: if the Chooser is new, all own events up to this number went to everybody.
  [[nodiscard]] Chooser& chooser(Seq broadcast_upto);
  [[nodiscard]] Chooser& chooser() { return chooser(log_.sent_upto()); }
  [[nodiscard]] bool must_select() const;
  [[nodiscard]] bool is_for_everybody(Bytes batch) const;

  const MulticastContext& context_;
  const Participation& participation_;
  const SendLog& log_;
  BatchSignatures& signatures_;
  Courier& courier_;
  const SummaryExchange& summaries_;
  std::unique_ptr<Chooser> chooser_;
  std::unique_ptr<Leaves> leaves_;
  std::vector<const MemberRecord*> matching_;  // The result of matching_members().
  std::vector<SeqRange> runs_;                 // Scratch space of matches_self().
};

}  // namespace boato
