// SPDX-License-Identifier: Apache-2.0
// A unique pointer whose object is const when the pointer is. Nobody can change a const topic through it.
#pragma once

#include <memory>
#include <utility>

namespace boato {

template <class T>
class Owned {
 public:
  Owned() = default;
  explicit Owned(std::unique_ptr<T> object) : object_{std::move(object)} {}

  template <class... Args>
  T& emplace(Args&&... args) {
    object_ = std::make_unique<T>(std::forward<Args>(args)...);
    return *object_;
  }
  void reset() { object_.reset(); }

  explicit operator bool() const { return object_ != nullptr; }
  T& operator*() { return *object_; }
  const T& operator*() const { return *object_; }
  T* operator->() { return object_.get(); }
  const T* operator->() const { return object_.get(); }

 private:
  std::unique_ptr<T> object_;
};

}  // namespace boato
