// SPDX-License-Identifier: Apache-2.0
// The members that this peer may ask for admission. Two of them are dialled at a time. Only one is asked at a
// time, so that only one announces this peer to the others. When all have failed, they are tried again.
#pragma once

#include "overlay/roster/cohort.hpp"
#include "overlay/roster/local_member.hpp"
#include "overlay/roster/roster_context.hpp"

#include <cstdint>
#include <vector>

namespace boato {

class JoinContacts {
 public:
  JoinContacts(const RosterContext& ctx, const Cohort& cohort) : ctx_{ctx}, cohort_{cohort} {}

  [[nodiscard]] bool empty() const { return contacts_.empty(); }
  [[nodiscard]] bool contains(const PeerId& peer) const;
  // A join request to `peer` is waiting for its welcome.
  [[nodiscard]] bool asked(const PeerId& peer) const;
  [[nodiscard]] bool mostly_unreachable() const;

  // Adds a contact if there is space, or updates its entry.
  void add(const RecordRef& record);
  // Puts a linked member first. In a full list it replaces a contact without a link. Returns false if the
  // member is a contact already, or if it finds no space.
  [[nodiscard]] bool add_first(const MemberRecord& member);
  void shuffle();
  void clear();
  // Makes all contacts eligible again.
  void reset();
  // Keeps only the contacts that are not members, and retries them now and at long intervals.
  void retry_non_members(Time now);

  // Times out dials and requests, and starts the next ones. No request is sent while `may_ask` is false.
  // Returns true if a request with the entry of `local` was sent.
  [[nodiscard]] bool advance(Time now, LocalMember& local, bool may_ask, Effects& fx);
  // Sends the leaving entry to the contacts that the broadcast cannot reach.
  void send_goodbye(Bytes leaving_entry, Effects& fx) const;

  void on_welcome(const PeerId& peer);
  // Returns true if `peer` is a contact.
  [[nodiscard]] bool on_link_up(const PeerId& peer);
  // These two methods return true if the event has made a contact fail.
  [[nodiscard]] bool on_link_down(const PeerId& peer);
  [[nodiscard]] bool on_dial_failed(const PeerId& peer);
  // Begins a new round if one is due. The caller calls advance() afterwards.
  void on_deadline(Time now);
  [[nodiscard]] Time next_deadline() const;

  void check_invariants() const;

 private:
  enum class State : std::uint8_t { eligible, dialling, asked, failed };
  struct Contact {
    RecordRef record;
    Time timeout{};  // The timeout applies in the states `dialling` and `asked`.
    State state = State::eligible;
    bool unreachable = false;  // A dial has failed, and no link has come up since.

    [[nodiscard]] const PeerId& id() const { return record->id; }
    [[nodiscard]] bool waiting() const { return state == State::dialling || state == State::asked; }
  };

  [[nodiscard]] Contact* find(const PeerId& peer);
  [[nodiscard]] std::size_t count(State state) const;
  void send_request(Time now, const LinkInfo& to, LocalMember& local, Effects& fx) const;
  void drop_members();
  void schedule_retry(Time now);

  const RosterContext& ctx_;
  const Cohort& cohort_;
  std::vector<Contact> contacts_;
  Time retry_at_ = never;
  Duration backoff_{};
};

}  // namespace boato
