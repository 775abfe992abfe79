// SPDX-License-Identifier: Apache-2.0
// The subjects whose rules a leaf holds. The leaf asks for a subject when it first deals with it, asks each
// new parent for all of them again, and drops those that it no longer needs.
// The answer of the *source* counts: that is the parent, or without one another linked peer that is no leaf.
// A source of release 0.4.0 answers no queries, so the leaf fetches all its rules.
#pragma once

#include "overlay/core/access/rule_sync.hpp"
#include "overlay/core/base/topic_table.hpp"

#include <deque>
#include <map>
#include <vector>

namespace boato {

class RuleScope {
 public:
  RuleScope(PeerContext& peer, const TopicTable& topics, RuleSync& sync)
      : peer_{peer}, topics_{topics}, sync_{sync} {}

  // True: the subject's rules are here, or it has none. Otherwise the leaf asks for them. It also asks the
  // peer on the link `via`, which may have a new grant before the source has it.
  [[nodiscard]] bool need(Time now, const PeerId& subject, LinkId via = {});
  // The table has rules of this subject.
  void follow(const PeerId& subject);
  // Whether the leaf wants rules about this subject that an older release has sent unasked.
  [[nodiscard]] bool wants(const PeerId& subject) const;
  // It rises whenever need() may have become true for a subject.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

  void on_link_up(Time now, const LinkInfo& link);
  void on_link_down(LinkId link) { servers_.erase(link); }
  // `answered` and `stale`.
  void on(const LinkInfo& from, const wire::AccessQuery& message);
  // Follows a change of the source, and sends the waiting queries.
  void finish_step(Time now);
  void sweep(Time now);

 private:
  // A linked peer that answers queries.
  struct Server {
    std::map<PeerId, bool> subjects;  // true: answered
    std::deque<PeerId> waiting;       // It may repeat a subject, or name one that has been answered.
    std::vector<PeerId> asked;
  };

  [[nodiscard]] const LinkInfo* choose_source() const;
  void follow_source(Time now);
  // True: that link has answered, or it answers no queries.
  bool ask(LinkId link, const PeerId& subject, bool is_urgent);
  void send_query(LinkId link, Server& server);
  void on_answer(const LinkInfo& from, const wire::AccessQuery& answer, Server& server);
  void note_uses(Time now);
  void drop(const std::vector<PeerId>& subjects);

  PeerContext& peer_;
  const TopicTable& topics_;
  RuleSync& sync_;
  std::map<PeerId, Time> needed_until_;  // all subjects
  std::map<LinkId, Server> servers_;
  LinkId source_;
  bool is_fetching_all_ = false;
  Time drop_at_ = never;
  std::uint64_t revision_ = 0;
};

}  // namespace boato
