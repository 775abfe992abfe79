// SPDX-License-Identifier: Apache-2.0
#include "overlay/queue/log_follower.hpp"

namespace boato::queue {
namespace {

constexpr std::uint64_t tail_growth = 4;

}  // namespace

void LogFollower::continue_from(State state) {
  state_ = std::move(state);
  read_from_ = state_.place().number + 1;
  searching_ = live_ = false;
  assembler_.clear();
}

void LogFollower::start_over() {
  continue_from(State{state_.settings()});
  holes_.clear();
  harmless_holes_ = 0;
}

void LogFollower::start_at_end(std::uint64_t events, std::uint64_t stored) {
  stored_events_ = stored;
  tail_events_ = events < stored / tail_growth ? events : 0;
}

void LogFollower::on_live() {
  if (tail_events_ > 0 && !read_from_) {
    start_at_end(tail_events_ * tail_growth, stored_events_);
    start_over();
  }
  live_ = !read_from_;
}

void LogFollower::on_reading() { seen_ = std::exchange(read_from_, std::nullopt).value_or(1) - 1; }

std::optional<Lost> LogFollower::loss() {
  for (; harmless_holes_ < holes_.size(); ++harmless_holes_)
    if (const auto [first, last] = holes_[harmless_holes_]; state_.needs(first, last))
      return Lost{state_.origin(), first, last};
  return std::nullopt;
}

// A running reader does not show where the new generation begins: it skips events that it has delivered.
void LogFollower::on_generation(std::uint64_t generation) {
  if (generation <= checked_generation_) return;
  checked_generation_ = generation;
  if (read_from_ || seen_ > 0) start_over();
}

bool LogFollower::on_event(const LogEvent& event, Changes& changes) {
  const auto [generation, number] = event.place;
  on_generation(generation);
  if (read_from_ || (generation < void_from_.generation && number >= void_from_.number)) return false;
  if (number <= seen_) {
    void_from_ = event.place;
    start_over();
    return false;
  }
  if (number > seen_ + 1) {
    // A live reader also skips events while it is cut off, so only a new one can tell what the replicas lack.
    if (live_) {
      start_over();
      return false;
    }
    searching_ = true;
    holes_.push_back({seen_ + 1, number - 1});
    stuck_keepers_.clear();
  }
  seen_ = number;

  const Operation operation = decode(event.bytes);
  if (const auto* salvage = std::get_if<Salvage>(&operation); salvage && salvage->from <= number) {
    // Only the events before the tail show whether the salvage counts.
    if (std::exchange(tail_events_, 0) > 0) {
      start_over();
      return false;
    }
    if (searching_ ? salvage->from >= after_hole() : state_.accepts(*salvage, event.place)) {
      continue_from(State::salvaged(state_.settings(), salvage->from, number));
      return false;
    }
  }
  if (!searching_) {
    tail_events_ = 0;
    state_.apply(event, operation, changes);
    return true;
  }
  if (std::holds_alternative<WantCheckpoint>(operation)) stuck_keepers_.insert(event.stream.publisher);
  if (const auto* checkpoint = std::get_if<Checkpoint>(&operation))
    if (state_.accepts(*checkpoint, event.place) && checkpoint->version + 1 >= after_hole())
      collect(event.stream, *checkpoint);
  return false;
}

void LogFollower::collect(const StreamKey& keeper, const Checkpoint& checkpoint) {
  const bool is_last = checkpoint.part + 1 == checkpoint.parts;
  const auto snapshot = assembler_.add(
      keeper, {checkpoint.version, checkpoint.part, checkpoint.part + 1, is_last, checkpoint.bytes});
  if (!snapshot) return;
  std::optional<State> restored = State::restore(state_.settings(), std::as_bytes(std::span{*snapshot}));
  if (!restored || restored->place().number != checkpoint.version) return;
  // The events before the tail were skipped, not lost.
  if (std::exchange(tail_events_, 0) > 0) holes_.erase(holes_.begin());
  continue_from(std::move(*restored));
}

}  // namespace boato::queue
