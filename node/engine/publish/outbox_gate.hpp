// SPDX-License-Identifier: Apache-2.0
// What publishing threads know of the outbox on disk. The loop thread updates it.
#pragma once

#include <boato/result.hpp>
#include <boato/topic.hpp>

#include "overlay/wire/contract.hpp"

#include <atomic>
#include <optional>

namespace boato {

class OutboxGate {
 public:
  // Before the threads start.
  void enable(std::uint64_t bytes_max, bool drops_oldest) {
    bytes_max_ = bytes_max;
    drops_oldest_ = drops_oldest;
  }
  void set_bytes(std::uint64_t bytes) { bytes_ = bytes; }
  void set_writable(bool is_writable) { is_writable_ = is_writable; }

  [[nodiscard]] bool is_enabled() const { return bytes_max_ > 0; }
  [[nodiscard]] bool takes(const Contract& contract) const {
    return bytes_max_ > 0 && contract.durability == Durability::disk;
  }
  // The receipt of such an event comes from this peer's disk.
  [[nodiscard]] bool answers(const Contract& contract, ReceiptLevel level) const {
    return level == ReceiptLevel::accepted && takes(contract);
  }

  // Counts the event until the next set_bytes(), or says why it is refused.
  [[nodiscard]] std::optional<Error> admit(const Contract& contract, ReceiptLevel level, std::size_t size) {
    if (!takes(contract)) return std::nullopt;
    if (level == ReceiptLevel::accepted && !is_writable_)
      return Error{Errc::queue_full, "the outbox cannot be written: see the store in 'boato status'"};
    const bool is_full = drops_oldest_ ? wire::is_decided(contract) && bytes_ > bytes_max_
                                       : bytes_.fetch_add(size) >= bytes_max_;
    if (!is_full) return std::nullopt;
    return Error{Errc::queue_full,
                 "the outbox is full: raise outbox.bytes_max, or wait until this peer is online"};
  }

 private:
  std::uint64_t bytes_max_ = 0;
  bool drops_oldest_ = false;
  std::atomic<std::uint64_t> bytes_{0};
  std::atomic<bool> is_writable_{true};
};

}  // namespace boato
