// SPDX-License-Identifier: Apache-2.0
// Items that are found by their `place` on the ring, and come and go in constant time: in a mass death each
// survivor suspects and buries thousands. They lie dense and in no order; an index with linear probing finds
// them (Knuth, TAOCP 6.4, algorithms L and R). Keys that were made to collide cost a scan.
// Memory follows the number of items closely, up and down: what the suspects give back the gone take.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

namespace boato {

template <class Item>
class PlaceSet {
 public:
  [[nodiscard]] std::span<const Item> all() const { return items_; }
  [[nodiscard]] std::size_t size() const { return items_.size(); }

  // Several may have one place: `is(item)` tells the right one. Pointers hold until the set changes.
  template <class Is>
  [[nodiscard]] const Item* find(std::uint64_t place, Is&& is) const {
    if (items_.empty()) return nullptr;
    for (std::size_t slot = wrap(place); index_[slot] != none; slot = wrap(slot + 1))
      if (const Item& item = items_[index_[slot]]; item.place == place && is(item)) return &item;
    return nullptr;
  }
  [[nodiscard]] Item& edit(const Item& item) { return items_[number_of(item)]; }  // not its place

  Item& add(const Item& item) {
    if (items_.size() == items_.capacity()) items_.reserve(items_.size() + items_.size() / 4 + 1);
    if (2 * (items_.size() + 1) > index_.size()) reindex(items_.size() + 1);
    index_[slot_of(item.place, none)] = static_cast<std::uint32_t>(items_.size());
    return items_.emplace_back(item);
  }

  // The last item takes its number, so whoever walks from behind may erase on the way.
  void erase(const Item& item) {
    const std::uint32_t number = number_of(item);
    std::size_t hole = slot_of(item.place, number);
    for (std::size_t slot = wrap(hole + 1); index_[slot] != none; slot = wrap(slot + 1))
      if (wrap(slot - items_[index_[slot]].place) >= wrap(slot - hole))
        index_[std::exchange(hole, slot)] = index_[slot];
    index_[hole] = none;
    if (const Item& last = items_.back(); &item != &last) {
      index_[slot_of(last.place, number_of(last))] = number;
      items_[number] = last;
    }
    items_.pop_back();
    if (3 * items_.size() < 2 * items_.capacity()) items_.shrink_to_fit();
    if (8 * items_.size() < index_.size()) reindex(items_.size());
  }

 private:
  static constexpr std::uint32_t none = ~std::uint32_t{0};
  void reindex(std::size_t items) {
    index_ = std::vector<std::uint32_t>(items == 0 ? 0 : std::bit_ceil(2 * items), none);
    for (const Item& known : items_) index_[slot_of(known.place, none)] = number_of(known);
  }
  [[nodiscard]] std::size_t wrap(std::uint64_t slot) const { return slot & (index_.size() - 1); }
  [[nodiscard]] std::uint32_t number_of(const Item& item) const {
    return static_cast<std::uint32_t>(&item - items_.data());
  }
  [[nodiscard]] std::size_t slot_of(std::uint64_t place, std::uint32_t number) const {
    std::size_t slot = wrap(place);
    while (index_[slot] != number) slot = wrap(slot + 1);
    return slot;
  }

  std::vector<Item> items_;
  std::vector<std::uint32_t> index_;  // numbers of items; a power of two, at most half full
};

}  // namespace boato
