// SPDX-License-Identifier: Apache-2.0
// The hand-over of event memory from the loop thread to the application. Inside the core the count of a slab
// is a plain integer that never leaves the loop thread; here one batch is lent with an atomic count, and when
// the last Event lets go of it, it goes back to the loop thread through BatchHome's return list.
// A batch is lent once, however many subscriptions take it; nothing is allocated per event, and nothing per
// batch once warm.
#pragma once

#include <boato/event.hpp>

#include "node/engine/delivery/batch_payloads.hpp"
#include "overlay/base/slab.hpp"
#include "overlay/wire/batch.hpp"
#include "overlay/wire/event_topic.hpp"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace boato {

class BatchHome;
class ClockPort;

struct SharedBatch {
  std::atomic<std::uint32_t> refs{0};
  std::shared_ptr<BatchHome> home;  // while lent
  EventRef bytes;                   // counted by the loop thread, or under home's lock once that has ended
  std::shared_ptr<const std::string> topic;
  PeerId publisher;
  std::uint64_t incarnation = 0;
  std::uint64_t first = 0;   // seq of event 0
  std::uint64_t number = 0;  // in the topic's total order, of event `numbered`; 0: there is none
  std::uint32_t numbered = 0;
  std::uint64_t generation = 0;  // of the log that gave `number`
  bool uncounted = false;        // of a uniform topic: `number` is for cursors, and the application sees none
  std::uint8_t hops = 0;
  bool mortal = false;                   // some event has a time of its own
  bool aimed = false;                    // some event has a target
  bool named = false;                    // some event says of which topic it is: that of a domain
  bool plain = true;                     // no event has attributes or extras: nothing to look through
  std::vector<const std::byte*> events;  // where each begins

  std::vector<bool> elsewhere;           // if aimed: events that are for other members, by their targets
  std::vector<wire::EventTopic> topics;  // if named: of each event; without a name: `topic`
  std::vector<bool> former;    // if named: of a topic that was deleted, and has a successor of that name
  std::vector<bool> restored;  // if not empty: the copies of a restore, or those in a new prefix topic

  // Attributes and extras, read at most once a batch, on the application's side (delivery thread or poll).
  std::mutex reading;
  std::atomic<bool> read{false};
  std::vector<Attribute> attributes;  // of all events, one after another
  std::vector<std::uint32_t> ends;    // in `attributes`, per event
  std::vector<bool> refused;          // attributes or extras are malformed, or the payload is too large

  // How many events from this one on, of at most `count`, are not worth handing out any more: their publisher
  // gave them a time, which is over.
  [[nodiscard]] std::uint32_t over(std::uint32_t index, std::uint32_t count) const;
  [[nodiscard]] std::uint64_t number_of(std::uint32_t index) const {
    return number > 0 ? number + index - numbered : 0;
  }
  [[nodiscard]] std::uint64_t shown_number_of(std::uint32_t index) const {
    return uncounted ? 0 : number_of(index);
  }
  [[nodiscard]] std::string_view topic_of(std::uint32_t index) const {
    return named && !topics[index].name.empty() ? topics[index].name : std::string_view{*topic};
  }
  [[nodiscard]] bool is_former(std::uint32_t index) const { return named && former[index]; }
  [[nodiscard]] bool is_restored(std::uint32_t index) const { return !restored.empty() && restored[index]; }
  // False: this event must not be handed out. Call before making an Event of it.
  [[nodiscard]] bool look_through(std::uint32_t index);
  [[nodiscard]] wire::EventView view(std::uint32_t index) const;
  [[nodiscard]] Bytes payload(std::uint32_t index) const {
    const std::byte* event = events[index];
    const std::size_t before =
        std::size_t{get_be<std::uint32_t>(event + 20)} + get_be<std::uint32_t>(event + 24);
    return {event + wire::event_header_bytes + before, get_be<std::uint32_t>(event + 28)};
  }
  [[nodiscard]] Bytes ext(std::uint32_t index) const {
    return {events[index] + wire::event_header_bytes, get_be<std::uint32_t>(events[index] + 20)};
  }
  // What the event takes of a subscription's queue.
  [[nodiscard]] std::size_t cost(std::uint32_t index, std::uint32_t count) const;
};

// Owns the memory of one peer's events, for as long as the peer or any Event lives.
class BatchHome : public std::enable_shared_from_this<BatchHome> {
 public:
  explicit BatchHome(std::shared_ptr<const ClockPort> clock) : clock_{std::move(clock)} {}
  ~BatchHome();
  BatchHome(const BatchHome&) = delete;
  BatchHome& operator=(const BatchHome&) = delete;

  // Before the threads start. A subscription gets a gap in place of a larger event.
  void set_payload_max(std::size_t bytes) { payload_max_ = bytes; }

  // --- loop thread
  [[nodiscard]] SlabPool& slabs() { return slabs_; }
  // A batch that parses, lent with one reference.
  SharedBatch* lend(const EventRef& bytes, const std::shared_ptr<const std::string>& topic,
                    std::uint8_t hops);
  // One event that lies in `memory`, outside a batch.
  Event lend_event(const EventRef& memory, Bytes event, const std::shared_ptr<const std::string>& topic,
                   const EventId& id, std::uint64_t number);
  // Of the batch that was lent last.
  [[nodiscard]] BatchPayloads& payloads() { return payloads_; }
  // Takes back what the application has let go of.
  void collect();
  // Called (from any thread) when so much waits to be taken back that the loop should not sleep on it.
  void on_pressure(std::function<void()> wake);
  // The loop thread ends: whoever lets go of a batch from here on frees it.
  void close();

  // --- any thread
  static void add(SharedBatch& batch, std::uint32_t n = 1) {
    batch.refs.fetch_add(n, std::memory_order_relaxed);
  }
  static void drop(SharedBatch* batch) {
    if (batch->refs.fetch_sub(1, std::memory_order_acq_rel) == 1) give_back(batch);
  }
  [[nodiscard]] const ClockPort& clock() const { return *clock_; }
  void count_refused(std::uint64_t events) { refused_.fetch_add(events, std::memory_order_relaxed); }
  // Events that are never handed out, because their attributes or extras are malformed.
  [[nodiscard]] std::uint64_t refused() const { return refused_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::size_t payload_max() const { return payload_max_; }
  void count_oversized(std::uint64_t events) { oversized_.fetch_add(events, std::memory_order_relaxed); }
  // Events that are not delivered, because they exceed limits.payload_max.
  [[nodiscard]] std::uint64_t oversized() const { return oversized_.load(std::memory_order_relaxed); }
  void count_filtered(std::uint64_t events) { filtered_.fetch_add(events, std::memory_order_relaxed); }
  // Events that a subscription's predicate did not take, for each such subscription.
  [[nodiscard]] std::uint64_t filtered() const { return filtered_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::size_t lent_bytes() const { return lent_bytes_.load(std::memory_order_relaxed); }

 private:
  static constexpr std::size_t pressure_bytes = std::size_t{1} << 20;
  static constexpr std::size_t idle_max = 1024;
  SharedBatch* take_idle();
  static void give_back(SharedBatch* batch);
  void clean(SharedBatch* batch);

  const std::shared_ptr<const ClockPort> clock_;
  SlabPool slabs_;
  BatchPayloads payloads_;
  std::vector<SharedBatch*> idle_;
  std::vector<SharedBatch*> taken_back_;
  std::atomic<std::size_t> lent_bytes_{0};
  std::atomic<std::uint64_t> refused_{0}, oversized_{0}, filtered_{0};
  std::size_t payload_max_ = wire::payload_bytes_limit;
  std::atomic<bool> any_returned_{false};
  std::mutex mutex_;
  std::vector<SharedBatch*> returned_;  // guarded by mutex_
  std::size_t returned_bytes_ = 0;      // guarded by mutex_
  std::function<void()> wake_;          // guarded by mutex_
  bool open_ = true;                    // guarded by mutex_
};

struct EventAccess {
  // Takes one reference over.
  static Event make(SharedBatch* batch, std::uint32_t index) {
    Event event;
    event.shared_ = batch;
    event.index_ = index;
    return event;
  }
  // The same batch, another event: handing out a run of events costs one reference.
  static void move_to(Event& event, std::uint32_t index) { event.index_ = index; }
  [[nodiscard]] static const SharedBatch* batch(const Event& event) { return event.shared_; }
  [[nodiscard]] static SharedBatch* shared(const Event& event) { return event.shared_; }  // loop thread
  [[nodiscard]] static std::uint32_t index(const Event& event) { return event.index_; }
};

}  // namespace boato
