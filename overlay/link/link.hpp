// SPDX-License-Identifier: Apache-2.0
// One authenticated, encrypted connection between two peers, without the connection: bytes go in and come
// out, time is passed in. Inside it each flow class is a byte stream of frames of its own, so a large event
// holds up control for one record at most.
//
//   wire     preface and messages 1-3 (handshake.hpp), then records: length u16 || sealed( kind u8 || bytes )
//   kinds    0-3 bytes of a flow class, 4 CLOSE(code u16), 5 CONFIRM(initiator's id), 6 padding,
//            7 ACK(received u64, clock u32), 12 PROBE(padding u16), 13 PROBE_ANSWER;
//            a further lane of a flow class adds 8 times its number, and a request for an ACK adds 128
//   frames   length u32 || frame, back to back in the stream of their class
//
// Knows keys, records, frames and budgets; does not know what a frame means, sockets, or other links.
// Not thread safe. A sink may call queue(), drop() and close() from its handlers, never receive(), and may
// not destroy the link.
#pragma once

#include "overlay/effects/close_reason.hpp"
#include "overlay/link/fair_queue.hpp"
#include "overlay/link/flow_turns.hpp"
#include "overlay/link/frame_buffer.hpp"
#include "overlay/link/handshake.hpp"
#include "overlay/link/link_config.hpp"
#include "overlay/link/link_load.hpp"
#include "overlay/link/list_room.hpp"
#include "overlay/link/path_probe.hpp"
#include "overlay/link/record_cipher.hpp"
#include "overlay/link/send_window.hpp"
#include "overlay/link/transfer_meter.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <optional>

namespace boato {

class Link {
 public:
  enum class Role : std::uint8_t { initiator, responder };
  enum class Queued : std::uint8_t {
    ok,
    dropped_oldest,  // queued; older unreliable frames made room and are lost: state the gap
    full,            // control is over its budget: close the link as slow
    lagging,         // reliable or repair is over its budget or age: not queued
    too_large,       // longer than any frame the other side accepts: not queued
    closed,          // the link is closing or over: not queued
  };

  // `ephemeral_entropy` is fresh randomness for this link alone. `expected`: the id that must answer, if it
  // is known.
  Link(const LinkSetup& setup, Role role, const Key32& ephemeral_entropy, Time now,
       std::optional<PeerId> expected);
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  // Bytes from the socket, in any pieces. Calls sink.on_up(const PeerHello&) once, then for each whole frame
  // sink.on_frame(Flow, Bytes frame, const EventRef& ref). `ref` covers exactly the frame's bytes and may be
  // kept; it is empty for control, whose bytes are valid during the call only. Returns none, or why the link
  // is over now: the reason the other side told (peer_closed() is true then), or our own finding. After that
  // the link takes and gives nothing any more.
  template <class Sink>
  CloseReason receive(Bytes wire, Time now, Sink&& sink);

  // Queues one frame, made of `envelope` (copied) and `body` (kept by reference), until fill() takes it. Only
  // while up(). `now` stamps the frame for queued_age_max; Time{} = never too old.
  Queued queue(Flow flow, Bytes envelope, EventRef body, Time now = Time{});
  // Raises the limit of the control queue. A smaller value changes nothing.
  void allow_control_bytes(std::size_t bytes) {
    std::size_t& most = limits_.queued_bytes_max[static_cast<std::size_t>(Flow::control)];
    if (bytes > most) most = bytes;
  }
  // Drops the frames of a class that have not begun to be sent; returns how many.
  std::size_t drop(Flow flow);

  // Seals as many whole records as fit into `out`, handshake bytes first. Returns the bytes written; 0 =
  // nothing to send, or `out` is smaller than 64 B. A buffer of 64 KiB that stays warm in the cache serves
  // all links of a host. Without `now`, the last time that the link was given counts.
  std::size_t fill(std::span<std::byte> out, Time now = Time{});
  // False while frames only wait for the peer's acknowledgement. Ask again after receive() and measure().
  [[nodiscard]] bool wants_to_send() const;
  [[nodiscard]] std::size_t queued_bytes(Flow flow) const;
  [[nodiscard]] std::size_t queued_bytes() const;

  // Queues CLOSE behind the control frames that wait; other classes are not sent any more. On a link that is
  // not up nothing is told. The host sends until wants_to_send() is false and ends the connection.
  void close(CloseReason reason);
  // Ends an incoming handshake for lack of capacity. Returns the bytes that tell the dialler so, or none if
  // the handshake has been answered already.
  [[nodiscard]] Bytes turn_away();
  [[nodiscard]] bool closing() const { return closing_ != CloseReason::none; }

  // The handshake, or the next part of a record or a frame, must arrive by then; `never` when none is under
  // way.
  [[nodiscard]] Time next_deadline() const;
  // Returns timeout when a deadline has passed: the link is over.
  CloseReason on_deadline(Time now);

  [[nodiscard]] bool up() const { return up_; }
  // False while the handshake has cost this end no key exchange.
  [[nodiscard]] bool has_exchanged_keys() const { return !handshake_ || handshake_->has_exchanged_keys(); }
  [[nodiscard]] bool over() const { return over_ != CloseReason::none; }
  [[nodiscard]] CloseReason over_reason() const { return over_; }
  [[nodiscard]] bool peer_closed() const {
    return peer_closed_;
  }  // a CLOSE record arrived; else EOF is CloseReason::cut
  [[nodiscard]] Role role() const { return role_; }
  [[nodiscard]] Time last_received() const { return last_received_; }
  [[nodiscard]] const LinkCounters& counters() const { return counters_; }
  // Bytes held for frames and records that are not complete, and since when: what the host closes first when
  // short of memory.
  [[nodiscard]] std::size_t partial_bytes() const;
  [[nodiscard]] Time partial_since() const;
  [[nodiscard]] bool interleaves() const { return interleaves_; }
  // Call it about every 100 ms. `before_next_hop` sealed bytes are known not to have reached the next hop; 0
  // if the host cannot tell. They count where the peer is not asked to acknowledge: for a trickle, and for a
  // peer of release 0.4.0. True: the core must get meter().transfer().
  [[nodiscard]] bool measure(Time now, std::size_t before_next_hop);
  [[nodiscard]] const SendWindow& window() const { return window_; }
  // Tests the path with large packets. False: the peer cannot answer.
  bool start_probe(Time now, PathProbe::Step first, std::uint16_t padding_bytes);
  [[nodiscard]] const PathProbe& probe() const { return probe_; }
  [[nodiscard]] const TransferMeter& meter() const { return meter_; }
  [[nodiscard]] const LinkLoad& load() const { return load_; }
  // Gives memory back that an idle link does not need.
  void trim();

 private:
  // What a record turned out to be.
  enum class Opened : std::uint8_t { nothing, flow, confirmed, skipped, over };
  // The byte stream of one lane of a flow class.
  struct Incoming {
    FrameBuffer buffer;
    Time partial_since = never;
  };
  static constexpr std::size_t index(Flow flow) { return static_cast<std::size_t>(flow); }

  CloseReason end(CloseReason reason);
  void start_records();
  Opened next_record(Bytes& wire, Time now, std::size_t& stream);
  Opened open_record(Bytes sealed, std::size_t& stream);
  Opened open_confirm(Bytes sealed);
  Opened on_link_record(RecordKind kind, Bytes data);
  void note_partial_frame(Incoming& incoming, bool frame_completed, Time now);
  [[nodiscard]] FlowTurns::Waiting waiting() const;
  [[nodiscard]] bool may_send_frames(std::uint64_t sealed) const;
  std::size_t fill_control_record(std::span<std::byte> out, RecordKind kind, Bytes bytes);
  std::size_t fill_acknowledgement(std::span<std::byte> out);
  // These three write at out[used], and return the new value of `used`.
  std::size_t fill_probe_records(std::span<std::byte> out, std::size_t used);
  std::size_t fill_frames(std::span<std::byte> out, std::size_t used);
  std::size_t seal_paced(std::span<std::byte> out, std::size_t used, std::size_t kind,
                         std::size_t data_bytes);

  const Crypto* crypto_;
  SlabPool* slabs_;
  LinkLimits limits_;
  PeerId own_id_, peer_id_{};
  Role role_;
  bool interleaves_ = false, acknowledges_ = false, acknowledgement_waits_ = false;
  bool up_ = false, peer_closed_ = false, confirm_waits_ = false, close_waits_ = false;
  CloseReason closing_ = CloseReason::none, over_ = CloseReason::none;
  Time created_, last_received_;
  Time now_, asked_at_;  // The latest time that the link was given, and when the peer last asked for an ACK.
  std::unique_ptr<Handshake> handshake_;  // until the link is up
  RecordCipher tx_, rx_;

  std::vector<Incoming> in_ = std::vector<Incoming>(flows);  // by lane * flows + flow
  std::uint64_t received_parts_ = 0;
  std::size_t last_small_ = 0, last_large_ = 1;  // The next record's stream is guessed by its size.
  SlabRef partial_record_;
  std::array<std::byte, 2> record_length_{};
  std::uint32_t record_have_ = 0;  // bytes of the partial record, its length included
  Time partial_record_since_ = never;

  std::array<FairQueue, flows> out_;
  std::array<ListRoom, flows> list_room_;
  std::uint64_t acknowledged_in_ = 0;  // The last ACK has named so many bytes.
  SendWindow window_;
  PathProbe probe_;
  TransferMeter meter_;
  LinkLoad load_;
  FlowTurns turns_;
  LinkCounters counters_;
};

template <class Sink>
CloseReason Link::receive(Bytes wire, Time now, Sink&& sink) {
  if (over()) return over_;
  if (wire.empty()) return CloseReason::none;
  last_received_ = now;
  now_ = std::max(now_, now);
  counters_.wire_bytes_in += wire.size();
  load_.set_time(now);
  load_.on_received(wire.size());
  if (handshake_ && !handshake_->done()) {
    if (const CloseReason failed = handshake_->receive(wire, now); failed != CloseReason::none)
      return end(failed);
    if (!handshake_->done()) return CloseReason::none;
    start_records();
    if (up_) {
      sink.on_up(handshake_->hello());
      handshake_.reset();
    }
  }
  while (!wire.empty() && !closing()) {
    std::size_t stream = 0;
    switch (next_record(wire, now, stream)) {
      case Opened::nothing: break;
      case Opened::skipped: break;
      case Opened::over: return over_;
      case Opened::confirmed:
        up_ = true;
        sink.on_up(handshake_->hello());
        handshake_.reset();
        break;
      case Opened::flow: {
        const auto flow = static_cast<Flow>(stream % flows);
        FrameBuffer& buffer = in_[stream].buffer;
        const std::size_t frame_max =
            flow == Flow::control ? limits_.control_frame_bytes_max : limits_.data_frame_bytes_max;
        bool completed = false;
        Bytes frame;
        FrameBuffer::Next next{};
        while (!closing() && (next = buffer.next(frame_max, frame)) == FrameBuffer::Next::frame) {
          completed = true;
          ++counters_.frames_in[index(flow)];
          counters_.flow_bytes_in[index(flow)] += frame.size() + SendQueue::length_bytes;
          meter_.on_received(now, flow, frame);
          load_.on_frame(topic_of_frame(flow, frame), frame.size());
          if (flow == Flow::control)
            sink.on_frame(flow, frame, EventRef{});
          else
            sink.on_frame(flow, frame, buffer.ref(frame));
        }
        if (next == FrameBuffer::Next::malformed) return end(CloseReason::protocol);
        note_partial_frame(in_[stream], completed, now);
        break;
      }
    }
  }
  for (Incoming& incoming : in_) incoming.buffer.release_if_idle();
  return CloseReason::none;
}

}  // namespace boato
