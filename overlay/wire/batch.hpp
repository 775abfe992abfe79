// SPDX-License-Identifier: Apache-2.0
// A batch: 1 to 256 consecutive events of one stream under one signature. The unit of signing, caching,
// forwarding and repair. Its bytes are written once, by the publisher, and never change on their way. All
// integers are big-endian.
//
//   0        1      2     4              36             44            52           116
//   | format | kind | n   | publisher 32 | incarnation  | first_seq   | sig 64     | events ...
//
//   event: | time u64 | expiry u64 | flags u32 | ext_len u32 | attr_len u32 | payload_len u32 | ext |
//   attributes | payload |
//
// Kind 1 (flat): sig covers one hash over all events as sent. Kind 2 (tree): it covers the root of a tree of
// hashes, one leaf for each event (wire/hash_tree.hpp), so that anybody who has the batch can cut out some of
// its events. Kind 3 (piece): events that were cut out, a batch like any other. `sig` is that of the whole; n
// and first_seq are the piece's own. Before its events stand
//   | events of the whole before it u8 | and behind it u8 | path, n x 32 |
// Kind 0 (unsigned), only in unsigned topics: a whole batch or a slice of one. In place of `sig` it has
//   | 1 if it may be cut, else 0 | events of the whole before it u8 | and behind it u8 | zeros 61 |
#pragma once

#include <boato/result.hpp>

#include "overlay/base/bytes.hpp"
#include "overlay/base/crypto.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/base/strong.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace boato::wire {

inline constexpr std::size_t batch_header_bytes = 116;
inline constexpr std::size_t event_header_bytes = 32;
inline constexpr std::size_t batch_events_max = 256;
// A batch closes here, unless a single event is larger: the frame fits into a receiver's slab of 128 KiB,
// with the rest of a record behind it.
inline constexpr std::size_t batch_bytes_soft = 112 * 1024;
inline constexpr std::size_t payload_bytes_max = std::size_t{1} << 20;
// The highest value of limits.payload_max.
inline constexpr std::size_t payload_setting_max = std::size_t{16} << 20;
// It leaves room for the operations of a queue that carry such a payload.
inline constexpr std::size_t payload_bytes_limit = payload_setting_max + (std::size_t{512} << 10);
inline constexpr std::uint8_t batch_format = 1;

enum class BatchKind : std::uint8_t { unsigned_ = 0, flat = 1, tree = 2, piece = 3 };

// One batch as it lies in memory. Views into the bytes it was parsed from.
struct BatchView {
  BatchKind kind{};
  std::uint16_t count = 0;
  PeerId publisher;
  Incarnation incarnation;
  Seq first;  // first.raw() + count - 1 does not wrap
  Signature signature{};
  Bytes events;
  std::uint8_t before = 0, after = 0;  // of a piece or an unsigned slice: the other events of the whole
  Bytes path;
  bool may_be_cut = false;  // of an unsigned batch; a signed one says so by its kind
  [[nodiscard]] bool is_unsigned() const { return kind == BatchKind::unsigned_; }
  [[nodiscard]] Seq last() const { return Seq{first.raw() + count - 1}; }
  [[nodiscard]] std::size_t total() const { return std::size_t{before} + count + after; }
  // Some of its events can be cut out.
  [[nodiscard]] bool divisible() const {
    return count > 1 && (is_unsigned() ? may_be_cut : kind != BatchKind::flat);
  }
};

struct EventView {
  std::uint64_t time_us = 0;    // the publisher's clock, since 1970
  std::uint64_t expiry_us = 0;  // 0 = as the contract retains
  std::uint32_t flags = 0;
  Bytes ext, attributes, payload;
};

// Checks that the events tile the bytes exactly and respect `payload_max`; looks into no attribute. Errors:
// malformed bytes are bad_name (not a batch of a known format and kind), too_large (an event above its
// limits).
[[nodiscard]] Result<BatchView, Errc> parse_batch(Bytes bytes, std::size_t payload_max = payload_bytes_max);

// Of a batch that parses.
[[nodiscard]] BatchView view_of(Bytes batch);  // reads only the header
[[nodiscard]] Seq first_of(Bytes batch);
[[nodiscard]] Bytes events_of(Bytes batch);
[[nodiscard]] bool is_unsigned(Bytes batch);  // False for any bytes that do not begin like an unsigned batch.
// Whether it has the event `seq` of the stream that `other`, a batch too, belongs to.
[[nodiscard]] bool holds(Bytes batch, Bytes other, Seq seq);
// Of the event that the bytes begin with, which parse.
[[nodiscard]] std::size_t event_bytes(Bytes events);
// Checks only the header. The events may be malformed.
[[nodiscard]] Result<BatchView, Errc> parse_header(Bytes bytes);

// The first batch_header_bytes of a batch.
void write_header(const BatchView& batch, ByteWriter& out);

// Walks the events of a parsed batch in order.
class EventCursor {
 public:
  explicit EventCursor(Bytes events) : rest_{events} {}
  [[nodiscard]] bool next(EventView& event);  // false at the end

 private:
  Bytes rest_;
};

// Builds one batch in place: the first thing a published event's bytes meet, and the last that writes them.
class BatchBuilder {
 public:
  // Events go to `slab` from `begin` on, behind room for the header. The slab must hold begin +
  // batch_header_bytes at least. Several small batches may lie in one slab, each built by one builder.
  explicit BatchBuilder(SlabRef slab, std::uint32_t begin = 0)
      : slab_{std::move(slab)},
        begin_{begin},
        size_{begin + static_cast<std::uint32_t>(batch_header_bytes)} {}
  BatchBuilder() = default;

  // False: it does not fit into the slab or is the 257th. `parts` are encoded ext, attributes and payload.
  bool add(const EventView& event);
  [[nodiscard]] static std::size_t event_bytes(const EventView& event) {
    return event_header_bytes + event.ext.size() + event.attributes.size() + event.payload.size();
  }
  [[nodiscard]] std::uint16_t count() const { return count_; }
  [[nodiscard]] std::size_t size() const { return size_ - begin_; }
  [[nodiscard]] std::uint32_t end() const { return size_; }  // in the slab
  [[nodiscard]] const SlabRef& slab() const { return slab_; }
  [[nodiscard]] Bytes events() const {
    return slab_ ? Bytes{slab_.data() + begin_ + batch_header_bytes, size() - batch_header_bytes} : Bytes{};
  }
  [[nodiscard]] explicit operator bool() const { return static_cast<bool>(slab_); }
  // The same events in `slab` from `begin` on, with `ext` as the extras of the first. Needs room for size() +
  // ext.size() bytes there (checked).
  [[nodiscard]] BatchBuilder with_ext(Bytes ext, SlabRef slab, std::uint32_t begin) const;
  // Hashes the events of several batches at once, ahead of sign(), which otherwise hashes one alone.
  static void hash(const Crypto& crypto, std::span<BatchBuilder* const> batches);

  // Whose signature a batch bears, and for what.
  struct Stamp {
    const Crypto* crypto;
    const SignSecret* secret;
    const NetworkId* network;
    const TopicId* topic;
    PeerId publisher;
    Incarnation incarnation;
    Seq first;
    bool divisible = false;  // its events are for different members: signs a tree, if there are several
  };
  // Writes header and signature in front of the events; nothing may be added any more. Touches no reference
  // counts, so any thread that has the builder to itself may do it.
  void sign(const Stamp& stamp);
  [[nodiscard]] bool is_signed() const { return signed_; }
  // Signs unless that has been done, or anew if it is to be divisible and is not; the builder is empty
  // afterwards.
  [[nodiscard]] EventRef finish(const Stamp& stamp);
  // As finish(), but the batch gets no signature, and nothing is hashed.
  [[nodiscard]] EventRef finish_unsigned(const Stamp& stamp);

 private:
  [[nodiscard]] BatchView header_of(const Stamp& stamp, BatchKind kind) const;
  void put_header(const BatchView& header);
  [[nodiscard]] EventRef release();

  SlabRef slab_;
  std::uint32_t begin_ = 0;
  std::uint32_t size_ = batch_header_bytes;  // end of what is written, in the slab
  std::uint16_t count_ = 0;
  bool signed_ = false;
  bool divisible_ = false;      // as it was signed
  std::optional<Digest> root_;  // hash of the events, if it is known
};

// What a signature covers, beside network and topic: of all pieces of a batch the same.
struct SignedRoot {
  PeerId publisher;
  Incarnation incarnation;
  Seq first;
  std::uint16_t count = 0;
  bool tree = false;
  Digest root;
  Signature signature{};
  bool operator==(const SignedRoot&) const = default;
};
[[nodiscard]] SignedRoot signed_root(const Crypto& crypto, const BatchView& batch);  // hashes its bytes
[[nodiscard]] bool signature_holds(const Crypto& crypto, const NetworkId& network, const TopicId& topic,
                                   const SignedRoot& root);
// Whether the batch's signature is its publisher's, for this topic of this network. Costs one hash over the
// bytes and one Ed25519 verification. False for an unsigned batch.
[[nodiscard]] bool signature_holds(const Crypto& crypto, const NetworkId& network, const TopicId& topic,
                                   const BatchView& batch);

// False: the batch is unsigned, and the topic is not.
[[nodiscard]] inline bool suits(const BatchView& batch, Signing signing) {
  return !batch.is_unsigned() || signing == Signing::none;
}
// Whether a topic with this signing takes the batch from any member. A signed batch needs a valid signature
// in an unsigned topic too, so it stays valid if a signed declaration replaces that topic.
[[nodiscard]] bool is_authentic(const Crypto& crypto, const NetworkId& network, const TopicId& topic,
                                Signing signing, const BatchView& batch);
// The events of an unsigned batch under the signature of `stamp`, whose publisher must have written them.
[[nodiscard]] EventRef signed_copy(const BatchView& batch, const BatchBuilder::Stamp& stamp, SlabPool& slabs);

[[nodiscard]] StreamTag stream_tag(const Crypto& crypto, const TopicId& topic, const PeerId& publisher,
                                   Incarnation incarnation);

}  // namespace boato::wire
