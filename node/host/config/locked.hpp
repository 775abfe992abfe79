// SPDX-License-Identifier: Apache-2.0
// An object that lies between guard pages, in memory that is locked against swapping, left out of core dumps
// and wiped when it is freed.
#pragma once

#include <boato/result.hpp>

#include <sodium.h>

#include <memory>

namespace boato {

struct FreeLocked {
  template <class T>
  void operator()(T* object) const {
    std::destroy_at(object);
    sodium_free(object);
  }
};

template <class T>
using Locked = std::unique_ptr<T, FreeLocked>;

// Errors: internal.
template <class T>
[[nodiscard]] Result<Locked<T>> make_locked() {
  void* memory = sodium_init() < 0 ? nullptr : sodium_malloc(sizeof(T));
  if (memory == nullptr) return Error{Errc::internal, "libsodium cannot be initialised on this machine"};
  return Locked<T>{std::construct_at(static_cast<T*>(memory))};
}

}  // namespace boato
