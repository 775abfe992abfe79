// SPDX-License-Identifier: Apache-2.0
// What a reader's predicate takes of the batches that a replica has for it. Of the others only their numbers
// travel. Errs towards sending, also when a dear predicate has taken its share of the turn: the reader
// filters again.
#pragma once

#include "overlay/base/slab.hpp"
#include "overlay/effects/past.hpp"
#include "overlay/interest/batch_reader.hpp"
#include "overlay/interest/predicate.hpp"
#include "overlay/stream/stream_key.hpp"
#include "overlay/wire/causes.hpp"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace boato {

class Sieve {
 public:
  // `topic` outlives this. What is no predicate takes everything: it may be of a later version.
  Sieve(std::string_view where, std::string_view topic) : events_{topic} {
    if (where.empty()) return;
    if (auto predicate = Predicate::parse(where)) predicate_ = std::move(*predicate);
  }

  // The runs of the batch's events that the reader wants. Empty: it gets the whole batch.
  [[nodiscard]] std::optional<std::vector<SeqRange>> wanted(const EventRef& bytes) {
    if (!predicate_) return std::nullopt;
    const auto batch = wire::parse_batch(bytes.bytes(), wire::payload_bytes_limit);
    // The reader must see which stream comes before this one.
    if (!batch || wire::predecessor_of(bytes.bytes())) return std::nullopt;
    // The cost of a predicate is for strings of limited size, and those of a payload have no limit.
    const bool reads_payload = !predicate_->program().payload_names().empty();
    const std::uint64_t units =
        batch->count + (reads_payload ? batch->events.size() / predicate_value_bytes : 0);
    const std::uint64_t cost = predicate_->cost() * units;
    if (cost > left_ns_) return std::nullopt;
    left_ns_ -= cost;
    std::vector<SeqRange> runs;
    std::size_t matches = 0;
    // A piece repeats the header and costs the reader a signature check, so many pieces save nothing.
    const auto is_worth_cutting = [&] {
      const std::size_t spared = batch->events.size() * (batch->count - matches) / batch->count;
      return matches == 0 || (batch->divisible() && spared >= runs.size() * piece_worth_bytes);
    };
    Seq seq = batch->first;
    events_.each(*batch, [&](const Subject& event) {
      if (predicate_->matches(event)) {
        ++matches;
        if (runs.empty() || next(runs.back().last) != seq) runs.push_back({seq, seq});
        runs.back().last = seq;
      }
      seq = next(seq);
      return is_worth_cutting();
    });
    return is_worth_cutting() ? std::optional{std::move(runs)} : std::nullopt;
  }

 private:
  static constexpr std::size_t piece_worth_bytes = 4096;
  std::uint64_t left_ns_ = 20'000'000;  // for one answer of the store, by the worst case of each event
  std::optional<Predicate> predicate_;
  BatchReader events_;
};

}  // namespace boato
