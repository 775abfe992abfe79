// SPDX-License-Identifier: Apache-2.0
#include "node/engine/delivery/subscription_state.hpp"

#include "node/engine/base/mutants.hpp"

#include <algorithm>
#include <chrono>

namespace boato {
namespace {

Gap gap_of(const SharedBatch& batch, std::uint32_t index, std::uint32_t count, Gap::Reason reason) {
  Gap gap;
  gap.topic = *batch.topic;
  gap.first = batch.first + index;
  gap.last = gap.first + count - 1;
  if (const std::uint64_t number = batch.shown_number_of(index); number > 0) {
    gap.first = number;
    gap.last = number + count - 1;
  } else {
    gap.stream = EventId{batch.publisher, batch.incarnation, gap.first};
  }
  gap.reason = reason;
  return gap;
}

TakenBook::Run run_of(const SharedBatch& batch, std::uint32_t index, std::uint32_t count) {
  const std::uint32_t last = index + count - 1;
  return {{batch.publisher, batch.incarnation, batch.first + last},
          count,
          batch.number_of(last),
          batch.generation};
}

CarriedEvent carried(const SharedBatch& batch, std::uint32_t index) {
  return CarriedEvent::of(*batch.topic, {batch.publisher, batch.incarnation, batch.first + index});
}

}  // namespace

SubscriptionState::SubscriptionState(std::string pattern, SubscribeOptions options, Handler handler,
                                     ReadBudget* budget)
    : pattern_{std::move(pattern)},
      options_{std::move(options)},
      handler_{std::move(handler)},
      share_{budget} {}

std::shared_ptr<ReadyFlag> SubscriptionState::flag() const {
  const std::lock_guard lock{mutex_};
  return flag_;
}

void SubscriptionState::set_flag(const std::shared_ptr<ReadyFlag>& flag) {
  const std::lock_guard lock{mutex_};
  flag_ = flag;
  shown_ = false;
  show();
}

SubscriptionState::~SubscriptionState() {
  while (!queue_.empty()) {
    const Entry entry = queue_.take_front();
    if (entry.batch) BatchHome::drop(entry.batch);
  }
  if (current_.batch) BatchHome::drop(current_.batch);
}

void SubscriptionState::set_unread_test(const UnreadTest& test) {
  const std::lock_guard lock{mutex_};
  is_unread_ = test;
}

EventFinding SubscriptionState::locate(const CarriedEvent& event) const {
  const std::lock_guard lock{mutex_};
  EventFinding finding = handed_.find(event);
  if (finding.place == EventPlace::in_gap) return finding;
  std::uint64_t ahead = 0;
  if (running_.is_held()) {
    const std::uint64_t from = handling_from_.load(std::memory_order_relaxed);
    ahead = handling_.seq - from;
    if (event.is_among({handling_.stream, from}, ahead))
      return {event.seq == from ? EventPlace::in_handler : EventPlace::queued, {}, event.seq - from};
  }
  const auto is_covered_by = [&](const Gap* gap) {
    auto found = gap ? HandedEvents::find_in(*gap, event) : std::nullopt;
    if (found) finding.gap = std::move(found->gap);
    return found && found->place == EventPlace::in_gap;
  };
  for (const Gap& gap : gaps_)
    if (is_covered_by(&gap)) return {EventPlace::in_gap, finding.gap};
  for (std::size_t i = 0; i <= queue_.size(); ++i) {
    const Entry& entry = i == 0 ? current_ : queue_[i - 1];
    if (is_covered_by(std::get_if<Gap>(entry.item.get()))) return {EventPlace::in_gap, finding.gap};
    if (!entry.batch) continue;
    if (const CarriedEvent first = carried(*entry.batch, entry.index); event.is_among(first, entry.count))
      return {EventPlace::queued, {}, ahead + event.seq - first.seq};
    ahead += entry.count;
  }
  for (const Item& item : unsaved_)
    if (const auto* held = std::get_if<Event>(&item);
        held && event.is_among(carried(*EventAccess::batch(*held), EventAccess::index(*held)), 1))
      return {EventPlace::queued};
  return is_unread_ && is_unread_(event) ? EventFinding{EventPlace::unread} : finding;
}

void SubscriptionState::set_owner(Owner owner) { owner_ = std::move(owner); }

bool SubscriptionState::offer(SharedBatch* batch, std::uint32_t index, std::uint32_t count,
                              DropTable& drops) {
  const std::size_t bytes = batch->cost(index, count);
  std::vector<Entry> dropped;
  {
    std::lock_guard lock{mutex_};
    if (cancelled_ || closed_) return true;
    if (!make_room(bytes, dropped)) return false;
    BatchHome::add(*batch);
    queue_.push_back({batch, index, count, bytes, nullptr, false});
    bytes_ += bytes;
    update_share();
  }
  account(dropped, drops);
  return true;
}

bool SubscriptionState::pass_over(const SharedBatch& batch, std::uint32_t index, std::uint32_t count,
                                  DropTable& drops) {
  if (!shows_filtered()) return true;
  return pass_over(gap_of(batch, index, count, Gap::Reason::not_for_you), drops);
}

bool SubscriptionState::pass_over(Gap gap, DropTable& drops) {
  std::vector<Entry> dropped;
  {
    std::lock_guard lock{mutex_};
    if (cancelled_ || closed_) return true;
    if (!options_.show_filtered && !queue_.empty() && queue_.back().silent) {  // joined to the one before
      Gap& last = *std::get_if<Gap>(queue_.back().item.get());
      if (last.topic == gap.topic && last.stream && gap.stream &&
          last.stream->publisher == gap.stream->publisher &&
          last.stream->incarnation == gap.stream->incarnation && last.last + 1 == gap.first) {
        last.last = gap.last;
        return true;
      }
    }
    if (!make_room(item_bytes, dropped)) return false;
    queue_.push_back(
        {nullptr, 0, 1, item_bytes, std::make_unique<Item>(std::move(gap)), !options_.show_filtered});
    bytes_ += item_bytes;
    update_share();
  }
  account(dropped, drops);
  return true;
}

void SubscriptionState::account(const std::vector<Entry>& dropped, DropTable& drops) {
  for (const Entry& old : dropped) {
    drops.add(DropReason::subscription_full, *old.batch->topic, old.batch->publisher, old.count);
    BatchHome::drop(old.batch);
  }
}

// False: there is none, and nothing may be dropped for it. Under the lock.
bool SubscriptionState::make_room(std::size_t bytes, std::vector<Entry>& dropped) {
  is_budgeted_ =
      keeps_all_ || (is_replayable_ && options_.when_full == WhenFull::lag && !options_.optimistic);
  if (!has_items() || keeps_all_ || (bytes_ + bytes <= options_.queue_bytes_max && !exceeds_share(1)))
    return true;
  if (options_.when_full == WhenFull::lag) return false;
  drop_oldest(bytes, dropped);
  return true;
}

void SubscriptionState::drop_oldest(std::size_t bytes, std::vector<Entry>& dropped) {
  while (!queue_.empty() && bytes_ + bytes > options_.queue_bytes_max) {
    Entry entry = queue_.take_front();
    bytes_ -= entry.bytes;
    if (!entry.batch) {
      auto* gap = std::get_if<Gap>(entry.item.get());
      if (gap && gap->reason == Gap::Reason::not_for_you)
        state_overflow(std::move(*gap));
      else if (gap)
        gaps_.push_back(std::move(*gap));
      continue;
    }
    state_overflow(gap_of(*entry.batch, entry.index, entry.count, Gap::Reason::overflow));
    dropped.push_back(std::move(entry));
  }
}

// Joined to the gap before it: what is dropped takes no room, whatever was filtered in between.
void SubscriptionState::state_overflow(Gap gap) {
  gap.reason = Gap::Reason::overflow;
  const auto same = std::ranges::find_if(gaps_, [&](const Gap& g) {
    const bool alike = g.stream && gap.stream ? g.stream->publisher == gap.stream->publisher &&
                                                    g.stream->incarnation == gap.stream->incarnation
                                              : g.stream.has_value() == gap.stream.has_value();
    return alike && g.topic == gap.topic && g.reason == Gap::Reason::overflow && g.last + 1 == gap.first;
  });
  if (same != gaps_.end())
    same->last = gap.last;
  else
    gaps_.push_back(std::move(gap));
}

void SubscriptionState::tell(Item item) {
  std::lock_guard lock{mutex_};
  if (cancelled_ || closed_) return;
  if (const auto* status = std::get_if<Status>(&item);
      status && handler_ && (status->kind == Status::Kind::fenced || status->kind == Status::Kind::closed)) {
    cannot_commit_ = true;
    if (ahead_ == Ahead::pending) ahead_ = Ahead::none;
  }
  queue_.push_back({nullptr, 0, 1, item_bytes, std::make_unique<Item>(std::move(item)), false});
  bytes_ += item_bytes;
}

std::size_t SubscriptionState::memory() const {
  constexpr std::size_t entry_bytes = sizeof(Entry) + sizeof(SharedBatch) + wire::batch_header_bytes;
  return is_budgeted_ ? bytes_ + queue_.size() * entry_bytes : 0;
}

bool SubscriptionState::exceeds_share(std::size_t factor) const {
  const std::size_t size = factor * memory();
  return size > ReadShare::bytes_least && size > share_.allowance();
}

void SubscriptionState::update_share() { share_.hold(memory()); }

// The queue is less than half full. It needs the lock.
bool SubscriptionState::wants_more() const {
  return !has_items() || (bytes_ < options_.queue_bytes_max / 2 && !exceeds_share(2));
}

bool SubscriptionState::is_at_rest() {
  std::lock_guard lock{mutex_};
  return !has_items() && !running_.is_held() && taken_.is_all_told();
}

std::vector<StreamSpan> SubscriptionState::taken() {
  std::lock_guard lock{mutex_};
  return taken_.news();
}

// The last that was handed out of an entry, from this event on; nothing if nothing was, or nobody keeps it.
std::optional<TakenBook::Run> SubscriptionState::handed_of(const Entry& entry, std::uint32_t from) const {
  if (!durable()) return std::nullopt;
  if (entry.batch && entry.index > from) return run_of(*entry.batch, from, entry.index - from);
  const Gap* gap = entry.item ? std::get_if<Gap>(entry.item.get()) : nullptr;
  if (!gap || gap->between) return std::nullopt;
  if (!gap->stream) return TakenBook::Run{{}, 0, gap->last};
  return TakenBook::Run{{gap->stream->publisher, gap->stream->incarnation, gap->last}, 0, 0};
}

// Under the lock.
void SubscriptionState::note_handed(const Entry& entry, std::uint32_t from) {
  if (const auto handed = handed_of(entry, from)) taken_.hand(*handed);
}

Result<void> SubscriptionState::commit(const std::optional<EventId>& upto) {
  if (!durable())
    return Error{Errc::not_allowed, "this subscription is not durable: set SubscribeOptions::durable"};
  std::lock_guard lock{mutex_};
  if (!upto)
    taken_.take_all();
  else if (*upto != EventId{})  // the empty id only waits
    taken_.take(*upto);
  return {};
}

// Commit::before: all of the entry is taken before the first of it is handed out. True: the replicas do not
// keep that yet, and it is put down again. Under the lock.
bool SubscriptionState::hold_back(Entry& entry) {
  if (!commits_ahead() || entry.silent || (entry.item && std::holds_alternative<Status>(*entry.item)) ||
      std::exchange(ahead_, Ahead::none) == Ahead::stored)
    return false;
  entry.silent = cannot_commit_;  // The next owner of the cursor gets it.
  if (entry.silent) return false;
  if (entry.batch) taken_.hand(run_of(*entry.batch, entry.index, entry.count));
  note_handed(entry, entry.index);
  taken_.take_all();
  current_ = std::move(entry);
  ahead_ = Ahead::pending;
  ++ahead_round_;
  return true;
}

ApiCall<void> SubscriptionState::commit_ahead() {
  const auto pending_round = [this] {
    const std::lock_guard lock{mutex_};
    return ahead_ == Ahead::pending && !cancelled_ ? ahead_round_ : 0;
  };
  const std::uint64_t round = pending_round();
  if (round == 0) co_return {};
  auto saved = co_await owner_.save_ahead(round);
  const std::lock_guard lock{mutex_};
  if (saved && ahead_ == Ahead::pending && ahead_round_ == round) ahead_ = Ahead::stored;
  co_return saved;
}

bool SubscriptionState::begin_refill() {
  std::lock_guard lock{mutex_};
  told_drained_ = false;
  return wants_more();
}

// Once per refill. Under the lock.
bool SubscriptionState::has_drained() {
  if (!lagging_ || told_drained_ || !wants_more()) return false;
  return told_drained_ = true;
}

bool SubscriptionState::wake() {
  std::lock_guard lock{mutex_};
  if (!handler_) {
    show();
    if (owner_.filled) owner_.filled();
    return false;
  }
  if (scheduled_ || paused_ || ahead_ == Ahead::pending || !has_items()) return false;
  return scheduled_ = true;
}

void SubscriptionState::restart(Start from) {
  std::vector<Entry> entries;
  std::lock_guard lock{mutex_};
  options_.from = from;
  entries.push_back(std::exchange(current_, Entry{}));
  while (!queue_.empty()) entries.push_back(queue_.take_front());
  for (Entry& entry : entries) {
    const Status* status = entry.item ? std::get_if<Status>(entry.item.get()) : nullptr;
    if (status && status->kind != Status::Kind::live && status->kind != Status::Kind::lagging) {
      queue_.push_back(std::move(entry));
      continue;
    }
    bytes_ -= std::min(bytes_, entry.bytes);
    if (entry.batch) BatchHome::drop(entry.batch);
  }
  gaps_.clear();
  unsaved_.clear();
  ahead_ = Ahead::none;
  cannot_commit_ = false;
  update_share();
  taken_ = {};
  handed_.clear();
  told_drained_ = lagging_ = false;
  outdated_ = running_.is_held();
  show();
}

bool SubscriptionState::handles_outdated_beside(std::thread::id thread) const {
  const std::lock_guard lock{mutex_};
  return outdated_ && running_.is_held_by_other_than(thread);
}

void SubscriptionState::close() {
  std::lock_guard lock{mutex_};
  closed_ = true;
  show();
}

void SubscriptionState::refuse(const std::string& topic, Error why) {
  if (handler_) {
    Status status;
    status.kind = Status::Kind::topic_refused;
    status.topic = topic;
    status.detail = why.detail;
    return tell(std::move(status));
  }
  std::lock_guard lock{mutex_};
  refused_ = std::move(why);
}

void SubscriptionState::show() {
  const bool readable = cancelled_ || (has_items() && !paused_) || !unsaved_.empty() || closed_ || refused_;
  if (!flag_ || std::exchange(shown_, readable) == readable) return;
  readable ? flag_->raise() : flag_->lower();
}

// The next thing to hand out, out of the queue. Under the lock.
bool SubscriptionState::take(Entry& entry) {
  if (cancelled_ || paused_) return false;
  if (current_.count > 0) {
    entry = std::exchange(current_, Entry{});
    return true;
  }
  if (!gaps_.empty()) {
    entry = {nullptr, 0, 1, 0, std::make_unique<Item>(std::move(gaps_.front())), false};
    gaps_.erase(gaps_.begin());
  } else if (!queue_.empty()) {
    entry = queue_.take_front();
  } else {
    return false;
  }
  if (entry.batch) handed_.add_events(carried(*entry.batch, entry.index), entry.count);
  if (const auto* gap = std::get_if<Gap>(entry.item.get())) handed_.add_gap(*gap);
  return true;
}

Gap SubscriptionState::note_instead(Gap gap, const Entry& entry) {
  const SharedBatch& batch = *entry.batch;
  const EventId first{batch.publisher, batch.incarnation, batch.first + entry.index};
  handed_.add_gap({gap.topic, first, first.seq, first.seq + (gap.last - gap.first), gap.reason});
  return gap;
}

void SubscriptionState::hand_out_instead(Gap gap, const Entry& entry) {
  std::unique_lock lock{mutex_};
  const Item item{note_instead(std::move(gap), entry)};
  lock.unlock();
  handler_(item);
}

Gap SubscriptionState::refused(const SharedBatch& batch, std::uint32_t index) {
  return gap_of(batch, index, 1, Gap::Reason::refused);
}

// Runs the handler for an entry, or for its front part if it is paused or cancelled meanwhile.
void SubscriptionState::hand_out(Entry& entry) {
  if (!entry.batch) {
    handler_(*entry.item);
    entry.count = 0;
    return;
  }
  BatchHome::add(*entry.batch);
  Item item{EventAccess::make(entry.batch, entry.index)};
  Event& event = *std::get_if<Event>(&item);
  while (entry.count > 0 && !cancelled_.load(std::memory_order_relaxed) &&
         !paused_.load(std::memory_order_relaxed) && !outdated_.load(std::memory_order_relaxed)) {
    if (const std::uint32_t over = entry.batch->over(entry.index, entry.count); over > 0) [[unlikely]] {
      hand_out_instead(gap_of(*entry.batch, entry.index, over, Gap::Reason::expired), entry);
      entry.index += over;
      entry.count -= over;
      continue;
    }
    if (entry.batch->look_through(entry.index)) [[likely]] {
      EventAccess::move_to(event, entry.index);
      handling_from_.store(entry.batch->first + entry.index, std::memory_order_relaxed);
      handler_(item);
    } else {
      hand_out_instead(refused(*entry.batch, entry.index), entry);
    }
    if (BOATO_MUTANT(mutant::pause_repeats_event) && paused_) break;
    ++entry.index;
    --entry.count;
  }
}

bool SubscriptionState::run() {
  constexpr int entries_max = 32;  // then others have their turn
  std::unique_lock lock{mutex_};
  for (int i = 0; i < entries_max; ++i) {
    Entry entry;
    if (!take(entry)) {
      scheduled_ = false;
      return false;
    }
    if (hold_back(entry)) {
      scheduled_ = false;
      lock.unlock();
      owner_.holds_back();
      return false;
    }
    running_.take();
    handling_ = entry.batch ? carried(*entry.batch, entry.index + entry.count) : CarriedEvent{};
    handling_from_.store(handling_.seq - (entry.batch ? entry.count : 0), std::memory_order_relaxed);
    if (durable() && entry.batch && !outdated_) taken_.open(run_of(*entry.batch, entry.index, entry.count));
    lock.unlock();
    const std::uint32_t from = entry.index;
    if (entry.silent)
      entry.count = 0;
    else
      hand_out(entry);
    std::optional<TakenBook::Run> handed = handed_of(entry, from);
    SharedBatch* done = entry.count == 0 || cancelled_ ? std::exchange(entry.batch, nullptr) : nullptr;
    if (done) BatchHome::drop(done);
    lock.lock();
    running_.release();
    const bool was_outdated = outdated_.exchange(false);
    if (was_outdated) {
      handed.reset();
      if (entry.batch) BatchHome::drop(std::exchange(entry.batch, nullptr));
    }
    if (commits_ahead() && cannot_commit_) handed.reset();
    if (handed) taken_.hand(*handed);
    if (handed && options_.commit == Commit::after) taken_.take(*handed);
    bool drained = false;
    if (entry.batch) {
      current_ = std::move(entry);
    } else {
      bytes_ -= std::min(bytes_, entry.bytes);  // cancel() may have set it to 0 meanwhile
      update_share();
      drained = has_drained();
    }
    if (drained || was_outdated) {
      lock.unlock();
      drained ? owner_.drained() : owner_.resumed();  // Either causes a turn, which a seek may wait for.
      lock.lock();
    }
  }
  if (cancelled_ || paused_ || !has_items()) {
    scheduled_ = false;
    return false;
  }
  return true;
}

// Under the lock.
void SubscriptionState::collect(std::vector<Item>& items, std::size_t items_max) {
  Entry entry;
  while (items.size() < items_max && take(entry)) {
    const std::uint32_t from = entry.index;
    if (!entry.batch) {
      note_handed(entry, from);
      if (!entry.silent) items.push_back(std::move(*entry.item));
      entry.count = 0;
    }
    for (; entry.count > 0 && items.size() < items_max; ++entry.index, --entry.count) {
      if (const std::uint32_t over = entry.batch->over(entry.index, entry.count); over > 0) {
        items.emplace_back(
            note_instead(gap_of(*entry.batch, entry.index, over, Gap::Reason::expired), entry));
        entry.index += over - 1;
        entry.count -= over - 1;
        continue;
      }
      if (!entry.batch->look_through(entry.index)) {
        items.emplace_back(note_instead(refused(*entry.batch, entry.index), entry));
        continue;
      }
      BatchHome::add(*entry.batch);
      items.emplace_back(EventAccess::make(entry.batch, entry.index));
    }
    if (entry.batch) note_handed(entry, from);
    if (entry.count > 0) {
      current_ = std::move(entry);
      break;
    }
    bytes_ -= entry.bytes;
    if (entry.batch) BatchHome::drop(entry.batch);
  }
}

Result<std::vector<Item>> SubscriptionState::take_items(std::size_t items_max) {
  if (handler_)
    return Error{Errc::not_allowed,
                 "this subscription has a handler: subscribe without a handler to use poll()"};
  std::unique_lock lock{mutex_};
  if (options_.commit == Commit::after) taken_.take_all();  // those of the last call
  if (cancelled_) return Error{Errc::closed, "the subscription is cancelled"};
  if (ahead_ == Ahead::pending) return Errc::would_block;
  const bool is_stored = std::exchange(ahead_, Ahead::none) == Ahead::stored;
  std::vector<Item> items = std::exchange(unsaved_, {});
  if (!is_stored) collect(items, items_max);
  if (items.empty() && refused_ && !has_items()) return *refused_;
  if (items.empty() && closed_ && !has_items()) return peer_closed_error();
  const bool holds_back = commits_ahead() && !is_stored && !items.empty();
  if (holds_back) {
    taken_.take_all();
    unsaved_.swap(items);
    ahead_ = Ahead::pending;
    ++ahead_round_;
  }
  update_share();
  const bool drained = has_drained();
  show();
  lock.unlock();
  if (drained) owner_.drained();
  if (holds_back) return Errc::would_block;
  return items;
}

void SubscriptionState::pause() {
  std::lock_guard lock{mutex_};
  paused_ = true;
  show();
}

void SubscriptionState::resume() {
  {
    std::lock_guard lock{mutex_};
    paused_ = false;
    show();
  }
  if (handler_) owner_.resumed();
}

void SubscriptionState::cancel() {
  std::vector<Entry> rest;
  {
    std::unique_lock lock{mutex_};
    if (!cancelled_.exchange(true)) {
      while (!queue_.empty()) rest.push_back(queue_.take_front());
      rest.push_back(std::exchange(current_, Entry{}));
      gaps_.clear();
      bytes_ = 0;
      update_share();
    }
    show();
    running_.exclude_others(lock);
  }
  for (Entry& entry : rest)
    if (entry.batch) BatchHome::drop(entry.batch);
  if (!rest.empty()) owner_.cancelled();
}

}  // namespace boato
