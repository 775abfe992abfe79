// SPDX-License-Identifier: Apache-2.0
// One subscription between the loop thread, which fills its queue, and whoever takes items out of it: the
// delivery thread for handlers, any thread for poll. Knows nothing of topics and links. When the queue is
// full it refuses (WhenFull::lag; node/engine/delivery/feed.hpp then catches up) or drops its oldest events
// as a stated gap. Invariants: (1) the handler never runs twice at a time; (2) items of one stream keep their
// order.
#pragma once

#include <boato/event.hpp>
#include <boato/result.hpp>
#include <boato/subscription.hpp>

#include "node/engine/base/drop_table.hpp"
#include "node/engine/base/ports.hpp"
#include "node/engine/base/thread_claim.hpp"
#include "node/engine/delivery/handed_events.hpp"
#include "node/engine/delivery/item_source.hpp"
#include "node/engine/delivery/shared_batch.hpp"
#include "node/engine/delivery/taken_book.hpp"
#include "overlay/base/ring.hpp"
#include "overlay/past/read_budget.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace boato {

class SubscriptionState final : public ItemSource {
 public:
  using Handler = std::function<void(const Item&)>;

  SubscriptionState(std::string pattern, SubscribeOptions options, Handler handler,
                    ReadBudget* budget = nullptr);
  ~SubscriptionState() override;
  SubscriptionState(const SubscriptionState&) = delete;
  SubscriptionState& operator=(const SubscriptionState&) = delete;

  [[nodiscard]] const std::string& pattern() const { return pattern_; }
  [[nodiscard]] const SubscribeOptions& options() const { return options_; }
  [[nodiscard]] bool durable() const { return !options_.durable.empty(); }
  [[nodiscard]] bool reads_past() const { return durable() || options_.from.kind() != Start::Kind::now; }
  [[nodiscard]] std::optional<Order> order() const { return options_.order; }  // none: the contract's
  [[nodiscard]] bool polled() const { return !handler_; }

  // What the owner does for it; set once, before anyone else knows the subscription.
  struct Owner {
    std::function<void()> drained;    // it lags, and its queue is less than half full now
    std::function<void()> resumed;    // items wait, and it may be scheduled again
    std::function<void()> cancelled;  // the loop forgets it
    // What was taken: completes when a quorum keeps it. Or the whole cursor: until no replica has it.
    std::function<ApiCall<void>(Duration, bool forget)> save;
    std::function<ApiCall<void>(Start, Duration, std::thread::id caller)> seek;
    std::function<void()> filled{};  // optional, on the loop thread: poll() has something new
    // Commit::before: as `save`, for one second. A further call for the same round awaits the same save.
    std::function<ApiCall<void>(std::uint64_t round)> save_ahead{};
    // Commit::before with a handler: calls commit_ahead() until it succeeds, and then schedules the handler.
    std::function<void()> holds_back{};
  };
  void set_owner(Owner owner);

  // --- loop thread
  // It has a reader of its own in the core, which waits while this is half full: nothing is refused or
  // dropped.
  void keep_all(bool keeps = true) { keeps_all_ = keeps; }
  // The next events can be read again from a log, so the ReadBudget may refuse them.
  void set_replayable(bool replayable) { is_replayable_ = replayable; }
  // False: no room; nothing was taken. What had to make room is added to `drops`.
  [[nodiscard]] bool offer(SharedBatch* batch, std::uint32_t index, std::uint32_t count, DropTable& drops);
  // Events that the predicate does not take: a gap is told if they were asked for. False: no room for it.
  [[nodiscard]] bool pass_over(const SharedBatch& batch, std::uint32_t index, std::uint32_t count,
                               DropTable& drops);
  [[nodiscard]] bool pass_over(Gap gap, DropTable& drops);
  [[nodiscard]] bool shows_filtered() const { return options_.show_filtered || durable(); }
  void tell(Item item);  // a gap or a status: always taken
  void set_lagging(bool lagging) { lagging_.store(lagging); }
  [[nodiscard]] bool lagging() const { return lagging_.load(); }
  // Its queue is empty, and taken() has reported all that was handed out.
  [[nodiscard]] bool is_at_rest();
  // Durable: what was taken since the last call.
  [[nodiscard]] std::vector<StreamSpan> taken();
  [[nodiscard]] bool begin_refill();  // true if there is room to catch up
  // After a turn that put something in: true if it has to be scheduled on the delivery thread.
  [[nodiscard]] bool wake();
  // Discards the events and gaps that wait, and forgets what was taken.
  void restart(Start from);
  void close();  // the peer ends; what is queued can still be taken
  // What was asked for is not to be had: the handler is told `topic_refused`, poll() answers with the error.
  void refuse(const std::string& topic, Error why);

  // --- delivery thread
  // Hands out some of what waits; true if there is more.
  bool run();

  // --- any thread
  Result<std::vector<Item>> take_items(std::size_t items_max) override;
  ApiCall<void> commit_ahead() override;
  [[nodiscard]] std::shared_ptr<ReadyFlag> flag() const override;
  void set_flag(const std::shared_ptr<ReadyFlag>& flag) override;
  void set_unread_test(const UnreadTest& test) override;
  // Where the event is, as far as this subscription knows. It takes time in proportion to the queue.
  [[nodiscard]] EventFinding locate(const CarriedEvent& event) const;
  Result<void> commit(const std::optional<EventId>& upto) override;
  ApiCall<void> store_commit(Duration within) override { return owner_.save(within, false); }
  ApiCall<void> forget(Duration within) { return owner_.save(within, true); }
  ApiCall<void> seek(Start to, Duration within, std::thread::id caller) override {
    return owner_.seek(to, within, caller);
  }
  // The handler still has an entry from before a seek, and runs in another thread than this one.
  [[nodiscard]] bool handles_outdated_beside(std::thread::id thread) const;
  [[nodiscard]] bool is_paused() const override { return paused_; }
  void pause() override;
  void resume() override;
  void cancel() override;
  [[nodiscard]] bool is_cancelled() const { return cancelled_.load(); }

 private:
  static constexpr std::size_t item_bytes = 256;  // what a gap or status counts in the queue
  struct Entry {
    SharedBatch* batch = nullptr;  // one reference
    std::uint32_t index = 0, count = 0;
    std::size_t bytes = 0;
    std::unique_ptr<Item> item;  // if there is no batch
    bool silent = false;         // of events that the predicate does not take: only counts as taken
  };
  [[nodiscard]] std::optional<TakenBook::Run> handed_of(const Entry& entry, std::uint32_t from) const;
  void note_handed(const Entry& entry, std::uint32_t from);
  [[nodiscard]] bool commits_ahead() const { return durable() && options_.commit == Commit::before; }
  bool hold_back(Entry& entry);
  void collect(std::vector<Item>& items, std::size_t items_max);
  bool make_room(std::size_t bytes, std::vector<Entry>& dropped);
  void drop_oldest(std::size_t bytes, std::vector<Entry>& dropped);
  void state_overflow(Gap gap);
  static void account(const std::vector<Entry>& dropped, DropTable& drops);
  bool take(Entry& entry);
  [[nodiscard]] bool has_drained();
  [[nodiscard]] bool wants_more() const;
  // These three need the lock.
  [[nodiscard]] std::size_t memory() const;
  [[nodiscard]] bool exceeds_share(std::size_t factor) const;
  void update_share();
  void show();  // raises or lowers the flag
  [[nodiscard]] bool has_items() const { return !gaps_.empty() || current_.count > 0 || !queue_.empty(); }
  void hand_out(Entry& entry);
  // Both record a gap that replaces events of the entry in hand. The second needs the lock.
  void hand_out_instead(Gap gap, const Entry& entry);
  [[nodiscard]] Gap note_instead(Gap gap, const Entry& entry);
  static Gap refused(const SharedBatch& batch, std::uint32_t index);

  const std::string pattern_;
  SubscribeOptions options_;  // only `from` changes, and only the loop thread reads it
  const Handler handler_;
  Owner owner_;

  mutable std::mutex mutex_;
  std::shared_ptr<ReadyFlag> flag_;
  bool shown_ = false;
  Ring<Entry> queue_;      // guarded by mutex_, as all below
  Entry current_;          // begun, and put down again when it was paused
  std::vector<Gap> gaps_;  // of dropped events, due before the queue
  std::size_t bytes_ = 0;
  ReadShare share_;           // `owner_` keeps its budget alive.
  bool is_budgeted_ = false;  // The last event came from a log, or could be read from one again.
  TakenBook taken_;
  HandedEvents handed_;
  UnreadTest is_unread_;
  // The handler works on the events of this stream from `handling_from_` to below `handling_.seq`.
  CarriedEvent handling_;
  std::atomic<std::uint64_t> handling_from_{0};
  std::vector<Item> unsaved_;  // Commit::before: taken out of the queue, and not saved yet
  // Commit::before: the commit of `unsaved_`, or with a handler that of `current_`.
  enum class Ahead : std::uint8_t { none, pending, stored } ahead_ = Ahead::none;
  std::uint64_t ahead_round_ = 0;  // It grows whenever a commit becomes pending.
  bool cannot_commit_ = false;     // The handler is about to hear `fenced` or `closed`.
  ThreadClaim running_;            // inside the handler
  std::optional<Error> refused_;
  bool keeps_all_ = false, is_replayable_ = false;  // loop thread
  bool scheduled_ = false, closed_ = false, told_drained_ = false;
  std::atomic<bool> cancelled_{false}, paused_{false}, lagging_{false};
  std::atomic<bool> outdated_{false};  // the entry in the handler is from before a seek
};

}  // namespace boato
