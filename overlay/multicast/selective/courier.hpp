// SPDX-License-Identifier: Apache-2.0
// Brings batches to members that are listed by name, and short messages to one member. A list is cut by the
// links there are: each part goes to one of its members that we are linked with, its head, who hands on the
// rest; where there is none, one of them is dialled and the part waits, or it joins the next part. Only a
// list without any head goes to members that lie nearer on the ring (carriers, which want nothing of it), and
// whoever needs carriers again soon is dialled beside. Parts get shorter or nearer with each hop, so nothing
// runs in circles. Knows links and names; does not know interests, streams or why somebody is listed. Whoever
// calls has checked the signature.
#pragma once

#include "overlay/base/rng.hpp"
#include "overlay/multicast/base/context.hpp"
#include "overlay/multicast/selective/recipients.hpp"
#include "overlay/multicast/tree/cast_ledger.hpp"
#include "overlay/multicast/tree/warm_links.hpp"

#include <optional>
#include <span>
#include <vector>

namespace boato {

class Courier {
 public:
  Courier(const MulticastContext& context, CastLedger& ledger, const WarmLinks& warm, Rng rng);

  // Hands the batch of `duty` to the members listed, which do not include us; `duty.tried` have failed.
  void bring(Time now, std::span<const Recipient> list, const Duty& duty, const PeerId& publisher,
             Effects& fx);
  // To one member, by a link to it alone: whether it takes the batch is its own word. If there can be none,
  // or not soon, the duty is among refused() afterwards.
  void hand(Time now, const Recipient& to, const Duty& duty, const PeerId& publisher, Effects& fx);
  [[nodiscard]] std::vector<Duty>& refused() { return refused_; }  // taken out by the caller
  // A child did not take the part that duty.list holds.
  void take_over(Time now, const Duty& duty, const PeerId& publisher, Effects& fx);

  // The link over which a short message gets nearer to the member at this place; none: it is dialled if it is
  // known, and the message is let go.
  [[nodiscard]] std::optional<LinkId> toward(std::uint64_t place, Effects& fx) const;

  void on_link_up(Time now, const LinkInfo& link, Effects& fx);  // parts that waited for it
  void on_dial_failed(Time now, const PeerId& peer, Effects& fx);
  [[nodiscard]] Time next_deadline() const;
  void on_deadline(Time now, Effects& fx);
  void check_invariants() const;

 private:
  struct Near {  // a link that may be used
    std::uint64_t name = 0;
    const LinkInfo* link = nullptr;
  };
  struct Part {
    LinkId link;
    std::uint32_t recipient = 0;  // index in the list
  };
  struct Cold {
    std::uint64_t name = 0;
    Time at{};
  };
  struct Slice {  // [first, last) of a list
    std::size_t first = 0, last = 0;
  };
  struct Head {  // a recipient that hands on to those of its slice, and to its half of those between slices
    std::size_t recipient = 0;
    Slice slice;
    const LinkInfo* link = nullptr;  // null: it is dialled
  };
  struct Pending {  // a part that waits for a link to one of its recipients
    PeerId child;
    Time until{}, last{};  // then carriers have it, if there are any; then nobody
    PeerId publisher;
    std::vector<Recipient> list;
    Duty duty;
  };
  void see_links(const Duty& duty);
  // Sends one copy to each other site of the list. Returns the recipients that are left.
  [[nodiscard]] std::vector<Recipient> bring_to_sites(Time now, std::span<const Recipient> list,
                                                      const Duty& duty, const PeerId& publisher, Effects& fx);
  // False: no recipient is linked or can be dialled.
  bool bring_to_site(Time now, std::span<const Recipient> list, const Duty& duty, const PeerId& publisher,
                     Effects& fx);
  [[nodiscard]] const LinkInfo* nearest(std::uint64_t name, std::uint64_t within) const;
  [[nodiscard]] const LinkInfo* link_to(std::uint64_t name) const;  // of near_
  [[nodiscard]] bool forwards_badly(const LinkInfo& link) const;
  void head_few(std::span<const Recipient> list);
  void head_many(std::span<const Recipient> list);
  void head_others(std::span<const Recipient> list, std::size_t k);
  void carry(Time now, std::span<const Recipient> list, const Duty& duty, const PeerId& publisher,
             Effects& fx);
  [[nodiscard]] bool may_dial(std::uint64_t name) const;
  [[nodiscard]] bool awaits(std::uint64_t name) const;
  [[nodiscard]] std::size_t awaited() const;  // links, counted up to awaited_max
  void await(Time now, std::span<const Recipient> list, std::uint64_t head, const Duty& duty,
             const PeerId& publisher, Effects& fx);
  void settle(Time now, const PeerId& child, const LinkInfo* link, Effects& fx);
  void arrive(Time now, Pending pending, const LinkInfo* link, Effects& fx);
  void refuse(const Recipient& to, Duty duty);
  void send_parts(Time now, std::span<const Recipient> list, const Duty& duty, Effects& fx);
  bool cold_again(Time now, std::uint64_t name);
  [[nodiscard]] const MemberRecord* member(std::uint64_t name) const;
  void undeliverable(const PeerId& publisher, Effects& fx) const;

  const MulticastContext& context_;
  CastLedger& ledger_;
  const WarmLinks& warm_;
  Rng rng_;
  std::vector<Pending> pending_;
  std::vector<Duty> refused_;
  std::vector<Cold> cold_;
  std::size_t next_cold_ = 0;
  // Of bring(): reused.
  std::vector<Near> near_;
  std::vector<Head> heads_;
  std::vector<Part> parts_;
  std::vector<Recipient> list_, group_;
};

}  // namespace boato
