# SPDX-License-Identifier: Apache-2.0
# The toolchain of the preset `wasm`: Debian's Clang 22 with libc++ and wasi-libc (tools/dev/bootstrap web).
set(CMAKE_SYSTEM_NAME Generic)
set(CMAKE_SYSTEM_PROCESSOR wasm32)
set(CMAKE_CXX_COMPILER clang++-22)
set(CMAKE_CXX_COMPILER_TARGET wasm32-wasi)
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
# Debian keeps the libraries under the older name of the target, which Clang reports as deprecated.
set(CMAKE_CXX_FLAGS_INIT "-fno-exceptions -Wno-deprecated")
set(BOATO_WASM ON)
