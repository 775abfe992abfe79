// SPDX-License-Identifier: Apache-2.0
// A queue in one array of a power of two, which grows and is never given back: warm, it allocates nothing.
// Inserting and erasing in the middle moves the shorter side.
#pragma once

#include "overlay/base/check.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <span>
#include <type_traits>
#include <utility>
#include <vector>

namespace boato {

template <class T>
class Ring {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] std::size_t capacity() const { return room_.size(); }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] T& operator[](std::size_t i) { return room_[(head_ + i) & (room_.size() - 1)]; }
  [[nodiscard]] const T& operator[](std::size_t i) const { return room_[(head_ + i) & (room_.size() - 1)]; }
  [[nodiscard]] T& front() { return (*this)[0]; }
  [[nodiscard]] const T& front() const { return (*this)[0]; }
  [[nodiscard]] T& back() { return (*this)[size_ - 1]; }
  [[nodiscard]] const T& back() const { return (*this)[size_ - 1]; }

  void push_back(T item) {
    grow();
    room_[(head_ + size_++) & (room_.size() - 1)] = std::move(item);
  }
  void append(std::span<const T> items) {
    if (items.empty()) return;
    grow(items.size());
    const std::size_t at = (head_ + size_) & (room_.size() - 1),
                      first = std::min(items.size(), room_.size() - at);
    std::copy_n(items.data(), first, room_.data() + at);
    std::copy_n(items.data() + first, items.size() - first, room_.data());
    size_ += items.size();
  }
  // Fills `out` with the items from position `from` on.
  void copy(std::size_t from, std::span<T> out) const {
    BOATO_CHECK(from + out.size() <= size_);
    if (out.empty()) return;
    const std::size_t at = (head_ + from) & (room_.size() - 1),
                      first = std::min(out.size(), room_.size() - at);
    std::copy_n(room_.data() + at, first, out.data());
    std::copy_n(room_.data(), out.size() - first, out.data() + first);
  }
  T take_front() {
    T item = std::move(front());
    pop_front();
    return item;
  }
  void pop_front() { drop_front(1); }
  void drop_front(std::size_t n) {
    BOATO_CHECK(n <= size_);
    if constexpr (!std::is_trivially_destructible_v<T>)
      for (std::size_t i = 0; i < n; ++i) (*this)[i] = T{};
    head_ = (head_ + n) & (room_.size() - 1);
    size_ -= n;
  }
  void insert(std::size_t place, T item) {
    BOATO_CHECK(place <= size_);
    grow();
    if (place < size_ / 2) {
      head_ = (head_ - 1) & (room_.size() - 1);
      ++size_;
      for (std::size_t i = 0; i < place; ++i) (*this)[i] = std::move((*this)[i + 1]);
    } else {
      ++size_;
      for (std::size_t i = size_ - 1; i > place; --i) (*this)[i] = std::move((*this)[i - 1]);
    }
    (*this)[place] = std::move(item);
  }
  void erase(std::size_t place) {
    BOATO_CHECK(place < size_);
    if (place < size_ / 2) {
      for (std::size_t i = place; i > 0; --i) (*this)[i] = std::move((*this)[i - 1]);
      pop_front();
    } else {
      for (std::size_t i = place; i + 1 < size_; ++i) (*this)[i] = std::move((*this)[i + 1]);
      (*this)[--size_] = T{};
    }
  }
  void clear() { drop_front(size_); }

 private:
  void grow(std::size_t more = 1) {
    if (size_ + more <= room_.size()) return;
    std::vector<T> wider(std::bit_ceil(std::max<std::size_t>(size_ + more, 4)));
    for (std::size_t i = 0; i < size_; ++i) wider[i] = std::move((*this)[i]);
    room_ = std::move(wider);
    head_ = 0;
  }
  std::vector<T> room_;
  std::size_t head_ = 0, size_ = 0;
};

}  // namespace boato
