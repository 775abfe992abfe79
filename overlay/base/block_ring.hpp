// SPDX-License-Identifier: Apache-2.0
// A queue of small blocks. Unlike a Ring, it moves no item when it grows, which takes milliseconds in a long
// queue. It keeps its emptied blocks, so it allocates nothing once it is warm.
#pragma once

#include "overlay/base/ring.hpp"

#include <array>
#include <memory>

namespace boato {

template <class T>
class BlockRing {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] T& operator[](std::size_t i) { return at(head_ + i); }
  [[nodiscard]] const T& operator[](std::size_t i) const { return at(head_ + i); }
  [[nodiscard]] const T& front() const { return at(head_); }

  void push_back(T item) {
    if (head_ + size_ == blocks_.size() * block_items) blocks_.push_back(std::make_unique<Block>());
    at(head_ + size_++) = std::move(item);
  }
  void pop_front() {
    BOATO_CHECK(size_ > 0);
    at(head_) = T{};
    --size_;
    head_ = (head_ + 1) % block_items;
    if (head_ == 0) blocks_.push_back(blocks_.take_front());
  }

 private:
  static constexpr std::size_t block_items = 32;
  using Block = std::array<T, block_items>;
  [[nodiscard]] T& at(std::size_t place) const {
    return (*blocks_[place / block_items])[place % block_items];
  }

  Ring<std::unique_ptr<Block>> blocks_;
  std::size_t head_ = 0, size_ = 0;
};

}  // namespace boato
