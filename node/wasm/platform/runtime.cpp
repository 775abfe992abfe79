// SPDX-License-Identifier: Apache-2.0
// Replaces the parts of the C++ runtime that need exceptions, or that would bring in its demangler.
#include <cstdio>
#include <cstdlib>
#include <exception>

// NOLINTBEGIN: the ABI prescribes the names
extern "C" void* __cxa_allocate_exception(std::size_t /*size*/) noexcept {
  std::fputs("boato: the C++ library has failed, probably for lack of memory\n", stderr);
  std::abort();
}

extern "C" void __cxa_throw(void* /*exception*/, void* /*type*/, void (* /*destroy*/)(void*)) {
  std::abort();
}
// NOLINTEND
