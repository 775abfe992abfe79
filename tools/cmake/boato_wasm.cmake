# SPDX-License-Identifier: Apache-2.0
# Replaces boato_dependencies.cmake in the WebAssembly build, which links no system library.
set(CMAKE_POSITION_INDEPENDENT_CODE OFF)
set(BOATO_WITH_OPENSSL OFF)
# GNU ar cannot index LLVM bitcode, and the linker needs no index.
set(CMAKE_CXX_ARCHIVE_CREATE "ar qcS <TARGET> <OBJECTS>")
set(CMAKE_CXX_ARCHIVE_FINISH "")

# The libraries that have only headers are linked into a folder of their own, because /usr/include has glibc's.
set(header_folder ${PROJECT_BINARY_DIR}/headers)
file(MAKE_DIRECTORY ${header_folder})
foreach(name IN ITEMS msgpack.hpp msgpack nlohmann)
  find_file(BOATO_HEADERS_${name} ${name} PATHS /usr/include /usr/local/include REQUIRED)
  file(CREATE_LINK ${BOATO_HEADERS_${name}} ${header_folder}/${name} SYMBOLIC)
endforeach()
include_directories(SYSTEM ${header_folder} ${PROJECT_SOURCE_DIR}/node/wasm/shim)
foreach(library IN ITEMS boato_msgpack PkgConfig::sodium PkgConfig::utf8proc)
  add_library(${library} INTERFACE IMPORTED)
endforeach()

# Clang 22 also reports a capture that is moved from a variable of the same name.
target_compile_options(boato_warnings INTERFACE -Wno-shadow-uncaptured-local)
add_compile_definitions(MSGPACK_NO_BOOST JSON_NO_IO _LIBCPP_HARDENING_MODE=_LIBCPP_HARDENING_MODE_NONE)
add_compile_options("SHELL:-include ${PROJECT_SOURCE_DIR}/node/wasm/shim/small_sort.hpp"
  "SHELL:-include ${PROJECT_SOURCE_DIR}/node/wasm/shim/one_thread.hpp"
  -flto -fvisibility=hidden -fno-threadsafe-statics -fno-c++-static-destructors)
