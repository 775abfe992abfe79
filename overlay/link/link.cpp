// SPDX-License-Identifier: Apache-2.0
#include "overlay/link/link.hpp"

#include "overlay/base/bytes.hpp"
#include "overlay/base/check.hpp"
#include "overlay/wire/codec.hpp"
#include "overlay/wire/kind.hpp"
#include "overlay/wire/past_messages.hpp"

#include <algorithm>
#include <cstring>

namespace boato {
namespace {

constexpr std::size_t confirm_plain_bytes = 1 + 32;
constexpr std::size_t large_record_bytes = 4096;  // control is seldom that long
constexpr std::size_t out_bytes_min = 64;  // room for a CONFIRM, or for a record that carries something
// Codes of a CLOSE record are the values below 64. What is local only, or not known to us, counts as
// protocol.
constexpr std::uint16_t local_reasons_from = 64;

constexpr std::uint16_t close_code(CloseReason reason) {
  const auto value = static_cast<std::uint16_t>(reason);
  return value > 0 && value < local_reasons_from ? value : static_cast<std::uint16_t>(CloseReason::protocol);
}
constexpr CloseReason close_reason(std::uint16_t code) {
  return code > 0 && code <= static_cast<std::uint16_t>(CloseReason::ticket_limit)
             ? static_cast<CloseReason>(code)
             : CloseReason::protocol;
}

// Each whole part renews the deadline. A thin link keeps it, and a peer that trickles bytes does not.
constexpr std::size_t record_part_bytes = 2048, frame_part_bytes = 16384;

constexpr std::size_t kinds_per_lane = 8;
constexpr std::size_t acknowledgement_bytes = 8 + 4, reported_progress_bytes_min = 1024;

// Other frames of the repair class rely on their order across topics: TRIMMED precedes the pages of an order
// channel.
bool may_overtake(Flow flow, Bytes envelope) {
  return flow != Flow::repair ||
         (envelope.size() > 1 && envelope[1] == static_cast<std::byte>(wire::Kind::repair));
}

// Last values are a list too: their reader knows no keys in advance, so it would not notice a dropped one.
bool is_list_page(Bytes envelope) {
  if (ListRoom::is_page(envelope)) return true;
  wire::PastGive give;
  return envelope.size() > 1 && envelope[1] == static_cast<std::byte>(wire::Kind::past_give) &&
         wire::decode(envelope, give) && (give.flags & wire::past_value) != 0;
}

constexpr std::size_t frame_bytes_limit = std::size_t{64} << 20;  // 32-bit offsets inside slabs

}  // namespace

Link::Link(const LinkSetup& setup, Role role, const Key32& ephemeral_entropy, Time now,
           std::optional<PeerId> expected)
    : crypto_{setup.crypto},
      slabs_{setup.slabs},
      limits_{setup.limits},
      own_id_{setup.identity->id},
      role_{role},
      created_{now},
      last_received_{now},
      now_{now},
      asked_at_{now},
      handshake_{std::make_unique<Handshake>(setup, role == Role::initiator, ephemeral_entropy, expected)},
      tx_{*setup.crypto, setup.limits.rekey_every},
      rx_{*setup.crypto, setup.limits.rekey_every} {
  BOATO_CHECK(crypto_ && slabs_ && setup.limits.rekey_every > 0);
  load_.set_time(now);
  BOATO_CHECK(std::max(limits_.control_frame_bytes_max, limits_.data_frame_bytes_max) <= frame_bytes_limit);
}

Link::~Link() = default;

CloseReason Link::end(CloseReason reason) {
  over_ = reason;
  return reason;
}

// The keys are there. For the responder the link is up; the initiator waits for CONFIRM.
void Link::start_records() {
  const bool initiator = role_ == Role::initiator;
  if (initiator)
    handshake_->split(tx_.key(), rx_.key());
  else
    handshake_->split(rx_.key(), tx_.key());
  if (crypto_->aes && (handshake_->common_features() & feature_aes_gcm) != 0) {
    tx_.use(*crypto_->aes);
    rx_.use(*crypto_->aes);
  }
  interleaves_ = (handshake_->common_features() & feature_interleaving) != 0;
  acknowledges_ = (handshake_->common_features() & feature_acknowledgements) != 0;
  peer_id_ = handshake_->hello().id;
  up_ = confirm_waits_ = !initiator;
}

Link::Opened Link::next_record(Bytes& wire, Time now, std::size_t& stream) {
  // The common case: a whole record lies there and is opened where it lies.
  if (record_have_ == 0 && wire.size() >= 2) {
    const std::size_t length = get_be<std::uint16_t>(wire.data());
    if (length < record_bytes_min || length > record_bytes_max)
      return end(CloseReason::protocol), Opened::over;
    if (wire.size() >= 2 + length) {
      const Bytes sealed = wire.subspan(2, length);
      wire = wire.subspan(2 + length);
      return open_record(sealed, stream);
    }
  }
  // Otherwise its pieces are collected. The length is checked before anything is held for the body.
  if (record_have_ == 0) partial_record_since_ = now;
  while (record_have_ < 2 && !wire.empty()) {
    record_length_[record_have_++] = wire.front();
    wire = wire.subspan(1);
  }
  if (record_have_ < 2) return Opened::nothing;
  const std::size_t length = get_be<std::uint16_t>(record_length_.data());
  if (length < record_bytes_min || length > record_bytes_max) return end(CloseReason::protocol), Opened::over;
  if (!up_ && length != confirm_plain_bytes + seal_tag_bytes) return end(CloseReason::protocol), Opened::over;
  if (wire.empty()) return Opened::nothing;
  if (!partial_record_) partial_record_ = slabs_->take(length);
  const std::size_t have = record_have_ - 2, n = std::min(length - have, wire.size());
  std::memcpy(partial_record_.data() + have, wire.data(), n);
  record_have_ += static_cast<std::uint32_t>(n);
  wire = wire.subspan(n);
  if ((have + n) / record_part_bytes > have / record_part_bytes) partial_record_since_ = now;
  if (have + n < length) return Opened::nothing;

  const SlabRef whole = std::move(partial_record_);
  partial_record_ = SlabRef{};
  record_have_ = 0;
  partial_record_since_ = never;
  return open_record({whole.data(), length}, stream);
}

Link::Opened Link::open_record(Bytes sealed, std::size_t& stream) {
  if (!up_) return open_confirm(sealed);
  // The kind is inside, so the class has to be guessed before the record is opened into its buffer.
  const bool large = sealed.size() >= large_record_bytes;
  const std::size_t guess = large ? last_large_ : last_small_;
  FrameBuffer& guessed = in_[guess].buffer;
  const std::size_t plain = sealed.size() - seal_tag_bytes;
  std::byte* at = guessed.begin_record(*slabs_, plain);
  if (!rx_.open(sealed, at)) {
    guessed.cancel();
    return end(CloseReason::protocol), Opened::over;
  }
  ++counters_.records_in;
  counters_.rekeys_in = rx_.rekeys();

  const bool asks = acknowledges_ && (*at & record_asks) != std::byte{0};
  if (asks) {
    acknowledgement_waits_ = true;
    asked_at_ = now_;
  }
  const auto kind = static_cast<RecordKind>(asks ? *at & ~record_asks : *at);
  const Bytes data{at + 1, plain - 1};
  const std::size_t lane = static_cast<std::size_t>(kind) / kinds_per_lane,
                    flow = static_cast<std::size_t>(kind) % kinds_per_lane;
  if (flow < flows && lane < (interleaves_ && flow != index(Flow::control) ? FairQueue::lanes : 1) &&
      !data.empty()) {
    stream = lane * flows + flow;
    if (stream == guess) {
      guessed.commit(plain);
    } else {
      guessed.cancel();
      if (stream >= in_.size()) in_.resize(stream + 1);
      in_[stream].buffer.append(*slabs_, data);
      ++counters_.misplaced_records;
    }
    (large ? last_large_ : last_small_) = stream;
    return Opened::flow;
  }
  guessed.cancel();
  return on_link_record(kind, data);
}

// A record that carries no frames.
Link::Opened Link::on_link_record(RecordKind kind, Bytes data) {
  if (kind == RecordKind::padding) return Opened::skipped;
  if (acknowledges_ && kind == RecordKind::acknowledgement && data.size() >= acknowledgement_bytes) {
    const auto received = get_be<std::uint64_t>(data.data());
    if (received > counters_.wire_bytes_out) return end(CloseReason::protocol), Opened::over;
    window_.on_acknowledgement(now_, received, get_be<std::uint32_t>(data.data() + sizeof received));
    return Opened::skipped;
  }
  if (acknowledges_ && kind == RecordKind::probe && data.size() >= 2) {
    probe_.on_probe(get_be<std::uint16_t>(data.data()));
    return Opened::skipped;
  }
  if (acknowledges_ && kind == RecordKind::probe_answer) {
    probe_.on_answer(now_);
    return Opened::skipped;
  }
  if (kind == RecordKind::close && data.size() >= 2) {
    peer_closed_ = true;
    end(close_reason(get_be<std::uint16_t>(data.data())));
    return Opened::over;
  }
  return end(CloseReason::protocol), Opened::over;  // unknown, empty, or a second CONFIRM
}

// The first record an initiator gets, and the only one it accepts.
Link::Opened Link::open_confirm(Bytes sealed) {
  std::array<std::byte, confirm_plain_bytes> plain;
  const bool sent_everything = handshake_->to_send().empty();
  if (!sent_everything || sealed.size() != plain.size() + seal_tag_bytes || !rx_.open(sealed, plain.data()) ||
      static_cast<RecordKind>(plain[0]) != RecordKind::confirm ||
      std::memcmp(plain.data() + 1, own_id_.raw.data(), own_id_.raw.size()) != 0)
    return end(CloseReason::handshake_failed), Opened::over;
  ++counters_.records_in;
  counters_.rekeys_in = rx_.rekeys();
  return Opened::confirmed;
}

void Link::note_partial_frame(Incoming& incoming, bool frame_completed, Time now) {
  if (incoming.buffer.partial_bytes() == 0)
    incoming.partial_since = never;
  else if (frame_completed || incoming.partial_since == never)
    incoming.partial_since = now;
  // Frames share the link, so the progress of one counts for all.
  const std::uint64_t parts = counters_.wire_bytes_in / frame_part_bytes;
  if (std::exchange(received_parts_, parts) == parts) return;
  for (Incoming& each : in_)
    if (each.partial_since != never) each.partial_since = now;
}

Link::Queued Link::queue(Flow flow, Bytes envelope, EventRef body, Time now) {
  BOATO_CHECK(up_);
  if (over() || closing()) return Queued::closed;
  const std::size_t size = envelope.size() + body.size();
  BOATO_CHECK(size > 0);
  if (size > (flow == Flow::control ? limits_.control_frame_bytes_max : limits_.data_frame_bytes_max))
    return Queued::too_large;

  FairQueue& queue = out_[index(flow)];
  const TopicTag topic = topic_of_frame(flow, envelope);
  const TopicTag share = interleaves_ && may_overtake(flow, envelope) ? topic : TopicTag{};
  ListRoom& lists = list_room_[index(flow)];
  if (lists.bytes() > 0) lists.update(queue.bytes());
  const auto too_much = [&] {
    if ((flow == Flow::control || flow == Flow::repair) && is_list_page(envelope))
      return !lists.add_page(size);
    return !queue.has_room(share, size, limits_.queued_bytes_max[index(flow)] + lists.bytes());
  };
  // Milliseconds of this link's life, from 1; 0 = no stamp.
  const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(now - created_).count();
  const auto stamp = now > created_ ? static_cast<std::uint32_t>(age + 1) : 0;
  Queued result = Queued::ok;
  switch (flow) {
    case Flow::control:
      if (too_much()) return Queued::full;
      break;
    case Flow::reliable: {
      if (wire::is_circuit_frame(envelope)) break;
      const std::uint32_t oldest = queue.oldest_stamp(share);
      const bool aged =
          stamp > 0 && oldest > 0 && std::chrono::milliseconds{stamp - oldest} > limits_.queued_age_max;
      if (aged || too_much()) return ++counters_.refused_lagging, Queued::lagging;
      break;
    }
    case Flow::unreliable:
      while (too_much() && queue.drop_oldest()) {
        ++counters_.dropped_oldest;
        result = Queued::dropped_oldest;
      }
      break;
    case Flow::repair:
      if (too_much()) return ++counters_.refused_lagging, Queued::lagging;
      break;
  }
  if (flow != Flow::control) meter_.on_sent(topic);
  now_ = std::max(now_, now);
  load_.set_time(now);
  // A topic with its own share counts when its bytes leave, which on a full link is much later.
  if (share == TopicTag{}) load_.on_frame(topic, size);
  queue.push(share, envelope, std::move(body), stamp);
  return result;
}

std::size_t Link::drop(Flow flow) {
  std::size_t dropped = 0;
  while (out_[index(flow)].drop_oldest()) ++dropped;
  return dropped;
}

FlowTurns::Waiting Link::waiting() const {
  FlowTurns::Waiting result{};
  for (std::size_t i = 0; i < flows; ++i)
    result[i] = !out_[i].empty() && (!closing() || i == index(Flow::control));
  return result;
}

// Control passes a closed window within its share of the link, so that a peer that waits still shows life.
bool Link::may_send_frames(std::uint64_t sealed) const {
  const FlowTurns::Waiting flows_waiting = waiting();
  return window_.is_open(sealed) ? std::ranges::count(flows_waiting, true) > 0
                                 : turns_.is_control_next(flows_waiting);
}

bool Link::wants_to_send() const {
  if (over()) return false;
  if (handshake_ && !handshake_->to_send().empty()) return true;
  return up_ && (confirm_waits_ || close_waits_ || acknowledgement_waits_ ||
                 (probe_.wants_to_send() && !closing()) || may_send_frames(counters_.wire_bytes_out));
}

std::size_t Link::queued_bytes(Flow flow) const { return out_[index(flow)].bytes(); }

std::size_t Link::queued_bytes() const {
  std::size_t sum = 0;
  for (const FairQueue& queue : out_) sum += queue.bytes();
  return sum;
}

std::size_t Link::fill_control_record(std::span<std::byte> out, RecordKind kind, Bytes bytes) {
  out[2] = static_cast<std::byte>(kind);
  std::memcpy(out.data() + 3, bytes.data(), bytes.size());
  ++counters_.records_out;
  return tx_.seal(out.data(), 1 + bytes.size());
}

std::size_t Link::fill_acknowledgement(std::span<std::byte> out) {
  acknowledgement_waits_ = false;
  acknowledged_in_ = counters_.wire_bytes_in;
  std::array<std::byte, acknowledgement_bytes> data;
  put_be(data.data(), counters_.wire_bytes_in);
  put_be(data.data() + sizeof counters_.wire_bytes_in,
         static_cast<std::uint32_t>((asked_at_ - created_).count()));
  return fill_control_record(out, RecordKind::acknowledgement, data);
}

// The record's data is in place.
std::size_t Link::seal_paced(std::span<std::byte> out, std::size_t used, std::size_t kind,
                             std::size_t data_bytes) {
  const std::uint64_t begin = counters_.wire_bytes_out + used;
  const bool asks =
      acknowledges_ && window_.on_record(now_, begin, begin + record_overhead_bytes + data_bytes);
  out[used + 2] = static_cast<std::byte>(kind) | (asks ? record_asks : std::byte{0});
  ++counters_.records_out;
  return used + tx_.seal(out.data() + used, 1 + data_bytes);
}

std::size_t Link::fill_probe_records(std::span<std::byte> out, std::size_t used) {
  while (probe_.wants_to_send() && !closing() && out.size() - used >= out_bytes_min) {
    const auto [kind, bytes] = probe_.take(out.size() - used - record_overhead_bytes);
    const bool is_padding = kind == RecordKind::padding;
    if (is_padding)
      std::memset(out.data() + used + 3, 0, bytes);
    else
      put_be(out.data() + used + 3, bytes);
    used = seal_paced(out, used, static_cast<std::size_t>(kind), is_padding ? bytes : sizeof bytes);
  }
  return used;
}

std::size_t Link::fill_frames(std::span<std::byte> out, std::size_t used) {
  while (out.size() - used >= out_bytes_min && may_send_frames(counters_.wire_bytes_out + used)) {
    const Flow flow = *turns_.pick(waiting());
    const std::size_t most =
        acknowledges_ ? std::min(record_data_bytes_max, window_.record_bytes()) : record_data_bytes_max;
    const std::size_t room = std::min(most, out.size() - used - record_overhead_bytes);
    FairQueue& queue = out_[index(flow)];
    if (used > 0 && room < most && !queue.first_fits(room)) break;  // a whole record next time
    const auto [n, lane, through] = queue.take(out.subspan(used + 3, room), record_data_bytes_max, &load_);
    used = seal_paced(out, used, lane * kinds_per_lane + index(flow), n);
    turns_.charge(flow, n);
    counters_.frames_out[index(flow)] += through;
    counters_.flow_bytes_out[index(flow)] += n;
  }
  return used;
}

std::size_t Link::fill(std::span<std::byte> out, Time now) {
  if (over() || out.size() < out_bytes_min) return 0;
  now_ = std::max(now_, now);
  std::size_t used = 0;
  if (handshake_) {
    const Bytes bytes = handshake_->to_send().first(std::min(handshake_->to_send().size(), out.size()));
    if (!bytes.empty()) std::memcpy(out.data(), bytes.data(), bytes.size());
    handshake_->sent(bytes.size());
    used = bytes.size();
  }
  if (up_ && confirm_waits_ && out.size() - used >= out_bytes_min) {
    used += fill_control_record(out.subspan(used), RecordKind::confirm, view(peer_id_));
    confirm_waits_ = false;
  }
  if (up_ && !confirm_waits_) {
    if (acknowledgement_waits_ && out.size() - used >= out_bytes_min)
      used += fill_acknowledgement(out.subspan(used));
    used = fill_frames(out, fill_probe_records(out, used));
  }
  if (up_ && close_waits_ && out_[index(Flow::control)].empty() && out.size() - used >= out_bytes_min) {
    std::array<std::byte, 2> code;
    put_be(code.data(), close_code(closing_));
    used += fill_control_record(out.subspan(used), RecordKind::close, code);
    close_waits_ = false;
  }
  counters_.rekeys_out = tx_.rekeys();
  counters_.wire_bytes_out += used;
  if (used > 0) load_.on_sent(used);
  return used;
}

void Link::close(CloseReason reason) {
  if (over() || closing()) return;
  closing_ = reason;
  close_waits_ = up_;
  if (!up_) end(reason);
}

Bytes Link::turn_away() {
  close(CloseReason::full);
  return role_ == Role::responder && counters_.wire_bytes_out == 0 ? Bytes{busy_answer} : Bytes{};
}

bool Link::start_probe(Time now, PathProbe::Step first, std::uint16_t padding_bytes) {
  if (acknowledges_) probe_.start(now, first, padding_bytes);
  return acknowledges_;
}

Time Link::next_deadline() const {
  if (over()) return never;
  if (!up_) {
    const bool silent = role_ == Role::responder && !handshake_->first_byte_seen();
    return created_ + (silent ? std::min(limits_.first_byte_within, limits_.handshake_within)
                              : limits_.handshake_within);
  }
  Time deadline = never;
  if (partial_record_since_ != never) deadline = partial_record_since_ + limits_.partial_record_within;
  for (const Incoming& each : in_)
    if (each.partial_since != never)
      deadline = std::min(deadline, each.partial_since + limits_.partial_frame_within);
  return deadline;
}

CloseReason Link::on_deadline(Time now) {
  if (over()) return over_;
  return now >= next_deadline() ? end(CloseReason::timeout) : CloseReason::none;
}

std::size_t Link::partial_bytes() const {
  std::size_t sum = record_have_;
  for (const Incoming& each : in_) sum += each.buffer.partial_bytes();
  return sum;
}

Time Link::partial_since() const {
  Time since = partial_record_since_;
  for (const Incoming& each : in_) since = std::min(since, each.partial_since);
  return since;
}

bool Link::measure(Time now, std::size_t before_next_hop) {
  now_ = std::max(now_, now);
  load_.set_time(now);
  for (std::size_t stream = 0; stream < in_.size(); ++stream)
    if (const Bytes part = in_[stream].buffer.partial_frame(); !part.empty())
      meter_.on_received(now, static_cast<Flow>(stream % flows), part);
  probe_.on_sample(now, window_.acknowledged() + counters_.wire_bytes_in);
  const std::uint64_t sealed = counters_.wire_bytes_out;
  // The host's count may include the framing of a lower layer.
  const auto local = static_cast<std::size_t>(std::min<std::uint64_t>(before_next_hop, sealed));
  const std::size_t unconfirmed = std::max(local, window_.in_flight(sealed));
  const bool is_due = meter_.on_sample(
      now, {sealed - unconfirmed, unconfirmed + queued_bytes(), counters_.wire_bytes_in, partial_bytes() > 0,
            out_[index(Flow::reliable)].topics() | out_[index(Flow::repair)].topics(), local > 0,
            unconfirmed > local});
  // One record may need seconds on a thin link. This report of progress leaves with the core's PONG.
  if (is_due && acknowledges_ && meter_.transfer().is_receiving && record_have_ > 0 &&
      counters_.wire_bytes_in >= acknowledged_in_ + reported_progress_bytes_min)
    acknowledgement_waits_ = true;
  return is_due;
}

void Link::trim() {
  for (Incoming& incoming : in_) incoming.buffer.trim();
  for (FairQueue& queue : out_) queue.trim();
}

}  // namespace boato
