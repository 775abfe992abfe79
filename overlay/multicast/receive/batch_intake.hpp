// SPDX-License-Identifier: Apache-2.0
// The only place where batches enter the stream set and the cache. It validates a batch, filters duplicates,
// and tells the repair classes about new events and holes.
// A batch that arrives on its publisher's own link is attested by that link and may be delivered. Its
// signature is verified before it is forwarded or stored. Any other batch is verified first.
#pragma once

#include "overlay/multicast/base/batch_signatures.hpp"
#include "overlay/multicast/base/participation.hpp"
#include "overlay/multicast/repair/mesh.hpp"
#include "overlay/multicast/repair/puller.hpp"
#include "overlay/multicast/selective/sparse_streams.hpp"
#include "overlay/multicast/selective/voucher.hpp"

#include <cstdint>
#include <functional>
#include <map>

namespace boato {

// A batch and its new events. It is valid until the next batch is received or published.
struct Arrived {
  StreamIndex stream;
  wire::BatchView batch;
  EventRef bytes;
  Fresh fresh;
  std::uint8_t hops = 0;  // It is 0 for an own or a repaired batch.
};

class BatchIntake {
 public:
  enum class Outcome : std::uint8_t {
    fresh,      // The batch has new events.
    duplicate,  // All its events were accounted for.
    dropped,    // The batch is valid, but this member does not keep it.
    declined,   // It is for any one member, and would have to wait here. Its publisher tries the next member.
    invalid,    // The batch is malformed or forged, and the link is closed.
  };

  BatchIntake(const MulticastContext& context, const Participation& participation,
              BatchSignatures& signatures, Mesh& mesh, Puller& puller, Voucher& voucher,
              SparseStreams& sparse)
      : context_{context},
        participation_{participation},
        signatures_{signatures},
        mesh_{mesh},
        puller_{puller},
        voucher_{voucher},
        sparse_{sparse} {}

  // `listed` is this member's entry in the recipient list of a CAST_TO.
  [[nodiscard]] Outcome receive(Time now, const LinkInfo& from, const EventRef& bytes, std::uint8_t hops,
                                Effects& fx, const Recipient* listed = nullptr, bool is_verified = false);
  // Makes a batch current without keeping it. False: the batch is invalid, and the link is closed.
  [[nodiscard]] bool validate(const LinkInfo& from, const EventRef& bytes, std::uint8_t hops, Effects& fx,
                              bool is_verified = false);
  // Null: the batch has no new event.
  const Arrived* on(Time now, const LinkInfo& from, const wire::Repair& repair, const EventRef& bytes,
                    Effects& fx);
  // Null: the stream cannot be added, or another process publishes with this identity.
  [[nodiscard]] const Arrived* add_own(Time now, const wire::BatchView& batch, const EventRef& bytes,
                                       Effects& fx);

  // A batch for which the gate returns true is only forwarded. The gate passes it in again later.
  using Gate = std::function<bool(const LinkInfo&, const Arrived&)>;
  void set_gate(Gate gate) { gate_ = std::move(gate); }

  [[nodiscard]] const Arrived& current() const { return current_; }
  // The current batch, new or not, if it belongs to a stream of the stream set.
  [[nodiscard]] const Arrived* last_received() const { return has_stream_ ? &current_ : nullptr; }
  // A stream was retired, so the index in last_received() may be stale.
  void forget_last_received() { has_stream_ = false; }
  // These two verify the current batch unless that was done. False: it is forged, and the link is closed.
  [[nodiscard]] bool verify_for_forwarding(const LinkInfo& from, Outcome outcome, Effects& fx);
  [[nodiscard]] bool verify_for_storing(const LinkInfo& from, Effects& fx);

  [[nodiscard]] std::uint64_t received() const { return received_; }
  [[nodiscard]] std::uint64_t duplicates() const { return duplicates_; }

 private:
  // These methods work on the current batch.
  [[nodiscard]] SeqRange events() const { return {current_.batch.first, current_.batch.last()}; }
  [[nodiscard]] bool verify(const LinkInfo& from, Effects& fx);
  [[nodiscard]] bool is_known() const;
  [[nodiscard]] bool may_be_retired();
  [[nodiscard]] bool is_beyond_history_window() const;
  [[nodiscard]] bool is_blocked_anycast(const LinkInfo& from, const Recipient& listed) const;
  // False: the batch waits only for events that this member has declined, and is taken.
  [[nodiscard]] bool decline(Time now);
  void announce_if_large(Time now, Effects& fx);
  [[nodiscard]] Outcome account(Time now, const LinkInfo& from, bool listed, Effects& fx);
  void track_holes(Time now, LinkId from, bool listed);
  [[nodiscard]] Outcome drop(DropReason reason, Effects& fx) const;
  [[nodiscard]] Outcome drop_at_stream_limit(Effects& fx);

  const MulticastContext& context_;
  const Participation& participation_;
  BatchSignatures& signatures_;
  Mesh& mesh_;
  Puller& puller_;
  Voucher& voucher_;
  SparseStreams& sparse_;
  Arrived current_;
  Trust trust_{};
  Gate gate_;
  CacheId cache_id_;  // It is set if the current batch is fresh.
  bool has_stream_ = false;
  PeerId last_refused_publisher_;           // The notice `streams_full` is not repeated for it.
  std::map<StreamTag, SeqRange> declined_;  // from the first to the last one above the frontier
  std::uint64_t received_ = 0, duplicates_ = 0;
};

}  // namespace boato
