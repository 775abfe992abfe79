// SPDX-License-Identifier: Apache-2.0
// Events on their way from application threads to the loop thread. The publishing thread writes an event
// straight into the batch that will travel, numbers it under the same lock, and wakes the loop at most once;
// the loop takes whatever batch is there, full or not, so batches grow with the load and an idle publisher
// never waits. What waits is bounded for the peer as a whole: beyond it publishing is refused. When much
// waits, the thread that publishes hashes and signs some of its batches itself: the loop is behind then.
#pragma once

#include <boato/result.hpp>

#include "node/engine/base/change_signal.hpp"
#include "node/engine/base/ports.hpp"
#include "node/engine/base/thread_claim.hpp"
#include "overlay/base/ring.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/effects/self.hpp"
#include "overlay/wire/batch.hpp"

#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <span>
#include <vector>

namespace boato {

class Outbox;

// What all outboxes of one peer share: the bound, spare slabs, and the list of those that have something.
class OutboxHub {
 public:
  OutboxHub(WakerPort& waker, std::size_t bytes_max);

  // --- any thread
  // One event larger than the bound is let in when nothing else waits.
  [[nodiscard]] bool reserve(std::size_t bytes, bool may_exceed = false);  // by an eighth
  // As reserve(), for a thread that waits for changes(). A failure announces no change.
  [[nodiscard]] bool reserve_again(std::size_t bytes);
  [[nodiscard]] ChangeSignal& changes() { return room_; }
  // For what was let in before and goes out once more.
  void take_room(std::size_t bytes) { bytes_.fetch_add(bytes); }
  void release(std::size_t bytes);
  [[nodiscard]] bool closed() const { return closed_.load(); }
  void close();
  [[nodiscard]] std::size_t bytes() const { return bytes_.load(std::memory_order_relaxed); }
  [[nodiscard]] bool much_waits() const { return bytes() > bytes_max_ / 4; }

  // A slab of one of Outbox's two sizes. `fresh` is set when it came from the heap and must be adopted by the
  // loop thread.
  SlabRef take_spare(std::size_t bytes, Slab*& fresh);
  void mark(std::shared_ptr<Outbox> outbox, bool wake = true);  // it has gone from empty to not empty

  // --- loop thread
  void refill(SlabPool& slabs);
  void drop_spares();
  void take_marked(std::vector<std::shared_ptr<Outbox>>& out);

 private:
  struct Spares {
    std::size_t bytes;   // of each
    std::size_t wanted;  // grows when they run out
    std::size_t wanted_max;
    std::vector<SlabRef> slabs{};
  };
  WakerPort& waker_;
  const std::size_t bytes_max_;
  std::atomic<std::size_t> bytes_{0};
  std::atomic<bool> closed_{false};
  std::mutex mutex_;
  ChangeSignal room_;
  std::array<Spares, 2> spares_;                 // guarded by mutex_
  std::vector<std::shared_ptr<Outbox>> marked_;  // guarded by mutex_
};

class Outbox : public std::enable_shared_from_this<Outbox> {
 public:
  // A batch of 256 events that fits into the small slab would leave most of the large one empty.
  static constexpr std::size_t small_slab_bytes = 65536, slab_bytes = 131072;
  static constexpr std::size_t first_slab_bytes = 512;  // for start_small()

  // What a publishing thread signs with. `self` lives until the outbox is closed and dropped; without it only
  // the loop thread signs.
  struct Signer {
    const Self* self = nullptr;
    TopicId topic{};
  };
  Outbox(std::shared_ptr<OutboxHub> hub, TopicTag topic, const Signer& signer)
      : hub_{std::move(hub)}, topic_{topic}, signer_{signer} {}
  Outbox(std::shared_ptr<OutboxHub> hub, TopicTag topic) : Outbox{std::move(hub), topic, Signer{}} {}

  // Any thread. The event's number; the room for it has been reserved in the hub, and goes back when the loop
  // takes it. Errors: closed.
  Result<Seq, Errc> add(const wire::EventView& event);
  // As add(), but the caller has to run or wake the loop.
  Result<Seq, Errc> add_lone(const wire::EventView& event);
  // Adds the events as a batch of their own, and returns the last number. Errors: closed; would_block if that
  // number would be above `last_max`.
  Result<Seq, Errc> add_batch(std::span<const wire::EventView> events, Seq last_max);
  // Adds the events of a group, in as many batches as they need. Errors: closed.
  Result<Seq, Errc> add_group(std::span<const wire::EventView> events);
  [[nodiscard]] Seq last();
  // At most a few small events wait, also with `more` bytes.
  [[nodiscard]] bool holds_little(std::size_t more = 0);
  // Reserves room in the hub. A few small events may exceed its bound, so that a flood elsewhere does not
  // block them.
  [[nodiscard]] bool reserve(std::size_t bytes) {
    return hub_->reserve(bytes) || (holds_little(bytes) && hub_->reserve(bytes, true));
  }
  // The last event of the newest group. The other events of a refused group get no receipt.
  [[nodiscard]] Seq group_end() const { return Seq{group_end_.load(std::memory_order_relaxed)}; }
  // While it is on, each batch has events of one name only, because a grant may cover just that one.
  void separate_names(bool on) {
    const std::lock_guard lock{mutex_};
    separates_names_ = on;
  }
  // The next event waits for slow subscribers.
  void pace() { paced_upto_.store(last().raw() + 1, std::memory_order_relaxed); }
  // Whether the event with this number precedes one that waits for slow subscribers, or is one.
  [[nodiscard]] bool is_paced(Seq seq) const {
    return seq.raw() <= paced_upto_.load(std::memory_order_relaxed);
  }
  // As add(), for what was accepted before the outbox was closed.
  Seq add_again(const wire::EventView& event);

  struct Batch {
    wire::BatchBuilder builder;
    Seq first;
    std::size_t reserved = 0;
    std::uint16_t count = 0;
  };
  // --- loop thread
  [[nodiscard]] TopicTag topic() const { return topic_; }
  // Continues an earlier stream. Call it before the outbox is shared.
  void start_after(Seq last) { last_ = last.raw(); }
  // The first slab is tiny, because many topics get only a few events. Call this before the first event.
  void start_small() { starts_small_ = true; }
  // Events of a batch go to different members: whoever signs ahead makes it divisible.
  void set_divisible(bool divisible) { divisible_.store(divisible, std::memory_order_relaxed); }
  // The topic has become causal or unsigned, so only the loop thread completes its batches.
  void stop_signing();
  // The oldest batch; false: empty, and the next event marks the outbox again.
  bool take(Batch& batch, SlabPool& slabs);
  // Passes the few events that are new in the only waiting batch to `send`. True: they were sent, the batch
  // stays open, and the next event marks the outbox again.
  [[nodiscard]] bool preview(const std::function<bool(Bytes events, Seq first)>& send);
  [[nodiscard]] bool has_previews() const { return previewed_events_ > 0; }
  // Nothing is accepted any more.
  void close();
  // Drops what waits; how many events that were. Waits for a thread that is signing.
  std::uint64_t drop(SlabPool& slabs);
  [[nodiscard]] std::uint64_t waiting();  // events

 private:
  struct Entry {
    Batch batch;
    Slab* fresh = nullptr;
  };
  static constexpr std::size_t signed_at_once = 8;  // as many as are hashed at once
  static void adopt(Entry& entry, SlabPool& slabs);
  Seq put(std::unique_lock<std::mutex>& lock, const wire::EventView& event, Bytes target, bool wake = true);
  void push_batch(std::span<const wire::EventView> events);
  Seq mark_and_unlock(std::unique_lock<std::mutex>& lock);
  void begin(std::size_t bytes, bool aimed);
  void sign_some(std::unique_lock<std::mutex>& lock);
  void use_rest(const wire::BatchBuilder& taken);

  std::shared_ptr<OutboxHub> hub_;
  const TopicTag topic_;
  const Signer signer_;
  // The previewed part of the oldest batch. Only the loop thread uses it.
  std::size_t previewed_bytes_ = 0;
  std::uint16_t previewed_events_ = 0;
  std::atomic<bool> divisible_{false};
  std::atomic<std::uint64_t> paced_upto_{0}, group_end_{0};
  std::mutex mutex_;
  Ring<Entry> signed_;             // guarded by mutex_, as all below; come before
  Ring<Entry> full_;               // those, which come before
  Entry open_;                     // this one: it takes events
  std::vector<std::byte> target_;  // of the events in it; a batch for some is for the same members as a whole
  std::string name_;               // of their topic within the domain, if names are separated
  bool separates_names_ = false;
  bool starts_small_ = false;
  ThreadClaim signing_;     // some thread has batches that belong between signed_ and full_
  bool awaited_ = false;    // by the loop
  std::uint64_t last_ = 0;  // number of the newest event
  std::uint64_t waiting_ = 0;
  bool may_sign_ = signer_.self != nullptr;
  bool marked_ = false;
  bool closed_ = false;
};

}  // namespace boato
