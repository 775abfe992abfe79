// SPDX-License-Identifier: Apache-2.0
// Messages of streams whose events go only to the members that want them (multicast/selective/). Each
// comment states the receiver's duty. A *name* is the upper 40 bits of a member's place on the ring.
#pragma once

#include "overlay/wire/fields.hpp"
#include "overlay/wire/kind.hpp"

#include <string_view>
#include <tuple>

namespace boato::wire {

inline constexpr std::size_t recipients_max = 512;     // of one CAST_TO
inline constexpr std::size_t news_max = 64;            // streams in one NEWS
inline constexpr std::size_t selective_hops_max = 32;  // of CAST_TO, VOUCH, VOUCHED and OFFER

// Body: one batch, for the members listed in `recipients` (multicast/recipients.hpp) and nobody else.
// Receiver: if it is listed, take the batch in; hand the others on, each to a member that is listed or lies
// nearer to it on the ring. It checks the signature before it forwards, and counts the frame in its next
// TAKEN.
struct CastTo {
  static constexpr Kind kind = Kind::cast_to;
  TopicTag topic;
  Bytes recipients;
  std::uint8_t flags = 0;  // as of CAST: takeover, awaited
  std::uint8_t hops = 0;
  std::uint64_t number = 0;  // as of CAST
  static constexpr auto fields =
      Fields<&CastTo::topic, &CastTo::recipients, &CastTo::flags, &CastTo::hops, &CastTo::number>{};
};

// A stream that is handed out selectively, and how far it is known to reach.
struct StreamNews {
  PeerId publisher;
  Incarnation incarnation;
  Seq upto;
  static constexpr auto fields =
      Fields<&StreamNews::publisher, &StreamNews::incarnation, &StreamNews::upto>{};
};

// Receiver: these numbers exist. Whether some of them are its own only the publisher knows: ask it (VOUCH).
struct News {
  static constexpr Kind kind = Kind::news;
  TopicTag topic;
  List<StreamNews, news_max> streams;
  static constexpr auto fields = Fields<&News::topic, &News::streams>{};
};

// Body: the asker's roster entry, or nothing. Travels to the member `to` by links that lie nearer to it on
// the ring. `held`: one entry as of HAVE: upto = the number up to which the asker was vouched for, and the
// batches that it has above. Receiver: merge the entry; CAST_TO the asker what it wants above and does not
// hold; answer VOUCHED, if you publish the stream or have had all of it from there on. Who does not know
// this entry of the asker stays silent.
struct Vouch {
  static constexpr Kind kind = Kind::vouch;
  TopicTag topic;
  std::uint64_t to = 0, asker = 0;  // places
  std::uint64_t entry = 0;          // hash of the asker's
  Bytes held;
  std::uint8_t hops = 0;
  static constexpr auto fields =
      Fields<&Vouch::topic, &Vouch::to, &Vouch::asker, &Vouch::entry, &Vouch::held, &Vouch::hops>{};
};

// Travels to the member `to` as VOUCH does. `wanted`: one entry as of HAVE: of the numbers behind its upto up
// to `upto` here, exactly its runs are for the interest of that entry of the receiver. Receiver:
// the others are accounted for; what it misses is on its way, or is asked for again.
// In a causal topic the body has the causes of the others (multicast/selective/filtered_causes.hpp).
struct Vouched {
  static constexpr Kind kind = Kind::vouched;
  TopicTag topic;
  std::uint64_t to = 0;
  std::uint64_t entry = 0;
  Seq upto;
  Bytes wanted;
  std::uint8_t hops = 0;
  static constexpr auto fields = Fields<&Vouched::topic, &Vouched::to, &Vouched::entry, &Vouched::upto,
                                        &Vouched::wanted, &Vouched::hops>{};
};

// Travels to the member `to` as VOUCH does. `events`: one entry as of HAVE, whose runs `holder` has and `to`
// wants, of a stream whose publisher is gone. Receiver: if you lack some, and took events already when the
// newest of them came to the holder, ask it (VOUCH).
struct Offer {
  static constexpr Kind kind = Kind::offer;
  TopicTag topic;
  std::uint64_t to = 0, holder = 0;  // places
  Bytes events;
  std::uint32_t age_ms = 0;  // of the newest
  std::uint8_t hops = 0;
  static constexpr auto fields =
      Fields<&Offer::topic, &Offer::to, &Offer::holder, &Offer::events, &Offer::age_ms, &Offer::hops>{};
};

// Receiver: send the filter summary that your roster entry names by this digest.
struct SummaryAsk {
  static constexpr Kind kind = Kind::summary_ask;
  TopicTag topic;
  std::string_view digest;
  static constexpr auto fields = Fields<&SummaryAsk::topic, &SummaryAsk::digest>{};
};

// The parts of a summary (interest/filter_summary.hpp) arrive in order.
struct SummaryPart {
  static constexpr Kind kind = Kind::summary_part;
  TopicTag topic;
  std::string_view digest;
  std::uint32_t offset = 0, total = 0;
  Bytes part;
  static constexpr auto fields = Fields<&SummaryPart::topic, &SummaryPart::digest, &SummaryPart::offset,
                                        &SummaryPart::total, &SummaryPart::part>{};
};

}  // namespace boato::wire
