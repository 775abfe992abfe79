// SPDX-License-Identifier: Apache-2.0
#include "overlay/wire/batch.hpp"

#include "overlay/wire/attributes.hpp"
#include "overlay/wire/hash_tree.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace boato::wire {
namespace {

// "boato/1 batch" 00 || network || topic || publisher || incarnation || first_seq || n || root; of a tree
// "boato/1 trees" 00
constexpr std::size_t signed_bytes = 14 + 32 + 32 + 32 + 8 + 8 + 2 + 32;

constexpr Personal flat_root = personal("boato/1 flat");

std::array<std::byte, signed_bytes> what_is_signed(const NetworkId& network, const TopicId& topic,
                                                   const SignedRoot& batch) {
  std::array<std::byte, signed_bytes> out;
  ByteWriter w{out};
  w.bytes(std::as_bytes(std::span{batch.tree ? "boato/1 trees" : "boato/1 batch", 14}));  // with its zero
  w.bytes(view(network));
  w.bytes(view(topic));
  w.bytes(view(batch.publisher));
  w.be(batch.incarnation.raw());
  w.be(batch.first.raw());
  w.be(batch.count);
  w.bytes(view(batch.root));
  BOATO_CHECK(w.ok() && w.left() == 0);
  return out;
}

// Moves what an unsigned batch has in place of a signature to the view's fields. False: it is malformed.
bool read_unsigned_fields(BatchView& batch) {
  const std::uint8_t may_be_cut = std::exchange(batch.signature[0], 0);
  batch.may_be_cut = may_be_cut == 1;
  batch.before = std::exchange(batch.signature[1], 0);
  batch.after = std::exchange(batch.signature[2], 0);
  return may_be_cut <= 1 && batch.signature == Signature{} && batch.total() <= batch_events_max &&
         (batch.may_be_cut || batch.total() == batch.count);
}

}  // namespace

bool EventCursor::next(EventView& event) {
  if (rest_.size() < event_header_bytes) return false;
  const std::byte* p = rest_.data();
  event.time_us = get_be<std::uint64_t>(p);
  event.expiry_us = get_be<std::uint64_t>(p + 8);
  event.flags = get_be<std::uint32_t>(p + 16);
  const std::size_t ext = get_be<std::uint32_t>(p + 20), attributes = get_be<std::uint32_t>(p + 24),
                    payload = get_be<std::uint32_t>(p + 28);
  rest_ = rest_.subspan(event_header_bytes);
  if (ext > rest_.size() || attributes > rest_.size() - ext || payload > rest_.size() - ext - attributes) {
    rest_ = {};
    return false;
  }
  event.ext = rest_.first(ext);
  event.attributes = rest_.subspan(ext, attributes);
  event.payload = rest_.subspan(ext + attributes, payload);
  rest_ = rest_.subspan(ext + attributes + payload);
  return true;
}

Result<BatchView, Errc> parse_header(Bytes bytes) {
  ByteReader in{bytes};
  BatchView batch;
  const auto format = in.be<std::uint8_t>();
  batch.kind = static_cast<BatchKind>(in.be<std::uint8_t>());
  batch.count = in.be<std::uint16_t>();
  in.array(batch.publisher.raw);
  batch.incarnation = Incarnation{in.be<std::uint64_t>()};
  batch.first = Seq{in.be<std::uint64_t>()};
  in.array(batch.signature);
  if (!in.ok() || format != batch_format || batch.kind > BatchKind::piece) return Errc::bad_name;
  if (batch.count == 0 || batch.count > batch_events_max) return Errc::bad_name;
  if (batch.is_unsigned() && !read_unsigned_fields(batch)) return Errc::bad_name;
  if (batch.kind == BatchKind::piece) {
    batch.before = in.be<std::uint8_t>();
    batch.after = in.be<std::uint8_t>();
    // All of them are no piece, so that the same events have one form.
    if (batch.total() > batch_events_max || batch.total() == batch.count) return Errc::bad_name;
    batch.path = in.bytes(32 * path_hashes(batch.before, batch.count, batch.total()));
  }
  batch.events = in.rest();
  if (!in.ok() || batch.first.raw() <= batch.before ||
      batch.first.raw() > ~std::uint64_t{0} - batch.count - batch.after)
    return Errc::bad_name;
  return batch;
}

BatchView view_of(Bytes batch) {
  const auto view = parse_header(batch);
  BOATO_CHECK(view.has_value());
  return *view;
}

Result<BatchView, Errc> parse_batch(Bytes bytes, std::size_t payload_max) {
  const auto parsed = parse_header(bytes);
  if (!parsed) return parsed;
  const BatchView& batch = *parsed;
  std::size_t at = 0;
  for (std::uint16_t i = 0; i < batch.count; ++i) {
    if (batch.events.size() - at < event_header_bytes) return Errc::bad_name;
    const std::byte* p = batch.events.data() + at;
    const std::size_t ext = get_be<std::uint32_t>(p + 20), attributes = get_be<std::uint32_t>(p + 24),
                      payload = get_be<std::uint32_t>(p + 28);
    if (ext > ext_bytes_max || attributes > attribute_bytes_max || payload > payload_max)
      return Errc::too_large;
    at += event_header_bytes;
    if (ext + attributes + payload > batch.events.size() - at) return Errc::bad_name;
    at += ext + attributes + payload;
  }
  if (at != batch.events.size()) return Errc::bad_name;
  return batch;
}

Seq first_of(Bytes batch) { return Seq{get_be<std::uint64_t>(batch.data() + 44)}; }

Bytes events_of(Bytes batch) {
  if (std::to_integer<std::uint8_t>(batch[1]) != static_cast<std::uint8_t>(BatchKind::piece))
    return batch.subspan(batch_header_bytes);
  const auto before = std::to_integer<std::size_t>(batch[batch_header_bytes]),
             after = std::to_integer<std::size_t>(batch[batch_header_bytes + 1]);
  const std::size_t count = get_be<std::uint16_t>(batch.data() + 2);
  return batch.subspan(batch_header_bytes + 2 + 32 * path_hashes(before, count, before + count + after));
}

bool is_unsigned(Bytes batch) {
  return batch.size() >= batch_header_bytes && std::to_integer<std::uint8_t>(batch[0]) == batch_format &&
         BatchKind{std::to_integer<std::uint8_t>(batch[1])} == BatchKind::unsigned_;
}

bool holds(Bytes batch, Bytes other, Seq seq) {
  const std::uint64_t first = first_of(batch).raw();
  return seq.raw() >= first && seq.raw() - first < get_be<std::uint16_t>(batch.data() + 2) &&
         std::ranges::equal(batch.subspan(4, 40), other.subspan(4, 40));
}

std::size_t event_bytes(Bytes events) {
  const std::byte* p = events.data();
  return event_header_bytes + get_be<std::uint32_t>(p + 20) + get_be<std::uint32_t>(p + 24) +
         get_be<std::uint32_t>(p + 28);
}

void write_header(const BatchView& batch, ByteWriter& out) {
  out.be(batch_format);
  out.be(static_cast<std::uint8_t>(batch.kind));
  out.be(batch.count);
  out.bytes(view(batch.publisher));
  out.be(batch.incarnation.raw());
  out.be(batch.first.raw());
  const Signature signature =
      batch.is_unsigned() ? Signature{static_cast<std::uint8_t>(batch.may_be_cut), batch.before, batch.after}
                          : batch.signature;
  out.bytes(view(signature));
}

void BatchBuilder::hash(const Crypto& crypto, std::span<BatchBuilder* const> batches) {
  constexpr std::size_t at_once = 16;
  std::array<Bytes, at_once> events;
  std::array<Digest, at_once> roots;
  while (!batches.empty()) {
    const auto some = batches.first(std::min(batches.size(), at_once));
    for (std::size_t i = 0; i < some.size(); ++i) events[i] = some[i]->events();
    crypto.hash_each(flat_root, std::span{events}.first(some.size()), std::span{roots}.first(some.size()));
    for (std::size_t i = 0; i < some.size(); ++i) some[i]->root_ = roots[i];
    batches = batches.subspan(some.size());
  }
}

bool BatchBuilder::add(const EventView& event) {
  BOATO_CHECK(!signed_);
  const std::size_t bytes = event_bytes(event);
  if (count_ == batch_events_max || bytes > slab_.capacity() - size_) return false;
  ByteWriter out{{slab_.data() + size_, bytes}};
  out.be(event.time_us);
  out.be(event.expiry_us);
  out.be(event.flags);
  out.be(static_cast<std::uint32_t>(event.ext.size()));
  out.be(static_cast<std::uint32_t>(event.attributes.size()));
  out.be(static_cast<std::uint32_t>(event.payload.size()));
  out.bytes(event.ext);
  out.bytes(event.attributes);
  out.bytes(event.payload);
  BOATO_CHECK(out.ok());
  root_.reset();
  size_ += static_cast<std::uint32_t>(bytes);
  ++count_;
  return true;
}

BatchBuilder BatchBuilder::with_ext(Bytes ext, SlabRef slab, std::uint32_t begin) const {
  BOATO_CHECK(count_ > 0 && !signed_);
  EventView first;
  EventCursor cursor{events()};
  BOATO_CHECK(cursor.next(first));
  const Bytes rest = events().subspan(event_bytes(first));
  first.ext = ext;
  BatchBuilder copy{std::move(slab), begin};
  BOATO_CHECK(copy.add(first) && rest.size() <= copy.slab_.capacity() - copy.size_);
  std::ranges::copy(rest, copy.slab_.data() + copy.size_);
  copy.size_ += static_cast<std::uint32_t>(rest.size());
  copy.count_ = count_;
  return copy;
}

BatchView BatchBuilder::header_of(const Stamp& stamp, BatchKind kind) const {
  BOATO_CHECK(count_ > 0);
  BatchView batch;
  batch.kind = kind;
  batch.count = count_;
  batch.publisher = stamp.publisher;
  batch.incarnation = stamp.incarnation;
  batch.first = stamp.first;
  batch.events = events();
  return batch;
}

void BatchBuilder::put_header(const BatchView& header) {
  ByteWriter out{{slab_.data() + begin_, batch_header_bytes}};
  write_header(header, out);
  BOATO_CHECK(out.ok() && out.left() == 0);
}

EventRef BatchBuilder::release() {
  EventRef result = slab_.slice(begin_, size_ - begin_);
  *this = BatchBuilder{};
  return result;
}

void BatchBuilder::sign(const Stamp& stamp) {
  divisible_ = stamp.divisible && count_ > 1;
  BatchView batch = header_of(stamp, divisible_ ? BatchKind::tree : BatchKind::flat);
  SignedRoot root{batch.publisher, batch.incarnation, batch.first, batch.count, false, {}, {}};
  if (divisible_ || !root_)
    root = signed_root(*stamp.crypto, batch);
  else
    root.root = *root_;
  const auto message = what_is_signed(*stamp.network, *stamp.topic, root);
  stamp.crypto->sign(*stamp.secret, message, batch.signature);
  put_header(batch);
  signed_ = true;
}

EventRef BatchBuilder::finish(const Stamp& stamp) {
  if (!signed_ || (stamp.divisible && !divisible_ && count_ > 1)) sign(stamp);
  return release();
}

EventRef BatchBuilder::finish_unsigned(const Stamp& stamp) {
  BatchView batch = header_of(stamp, BatchKind::unsigned_);
  batch.may_be_cut = stamp.divisible && count_ > 1;
  put_header(batch);
  return release();
}

SignedRoot signed_root(const Crypto& crypto, const BatchView& batch, HashTree& tree) {
  tree.read(crypto, batch);
  return {batch.publisher,
          batch.incarnation,
          Seq{batch.first.raw() - batch.before},
          static_cast<std::uint16_t>(batch.total()),
          true,
          tree.root(),
          batch.signature};
}

SignedRoot signed_root(const Crypto& crypto, const BatchView& batch) {
  if (batch.kind != BatchKind::flat) {
    HashTree tree;
    return signed_root(crypto, batch, tree);
  }
  const Digest root = crypto.hash(flat_root, std::span{&batch.events, 1});
  return {batch.publisher, batch.incarnation, batch.first, batch.count, false, root, batch.signature};
}

bool signature_holds(const Crypto& crypto, const NetworkId& network, const TopicId& topic,
                     const SignedRoot& root) {
  return crypto.verify(root.publisher, what_is_signed(network, topic, root), root.signature);
}

bool signature_holds(const Crypto& crypto, const NetworkId& network, const TopicId& topic,
                     const BatchView& batch) {
  return !batch.is_unsigned() && signature_holds(crypto, network, topic, signed_root(crypto, batch));
}

bool is_authentic(const Crypto& crypto, const NetworkId& network, const TopicId& topic, Signing signing,
                  const BatchView& batch) {
  return batch.is_unsigned() ? suits(batch, signing) : signature_holds(crypto, network, topic, batch);
}

EventRef signed_copy(const BatchView& batch, const BatchBuilder::Stamp& stamp, SlabPool& slabs) {
  BatchBuilder copy{slabs.take(batch_header_bytes + batch.events.size())};
  EventCursor events{batch.events};
  for (EventView event; events.next(event);) BOATO_CHECK(copy.add(event));
  return copy.finish(stamp);
}

StreamTag stream_tag(const Crypto& crypto, const TopicId& topic, const PeerId& publisher,
                     Incarnation incarnation) {
  std::array<std::byte, 8> number;
  put_be(number.data(), incarnation.raw());
  const std::array<Bytes, 3> parts{view(topic), view(publisher), number};
  return StreamTag{get_be<std::uint64_t>(view(crypto.hash(personal("boato/1 stream"), parts)).data())};
}

}  // namespace boato::wire
