# SPDX-License-Identifier: Apache-2.0
# Debian 12: libuv and libsodium ship no CMake config, and find_package(msgpack) finds the C library.
find_package(PkgConfig REQUIRED)
pkg_check_modules(sodium REQUIRED IMPORTED_TARGET libsodium>=1.0.18)

find_path(BOATO_MSGPACK_INCLUDE_DIR msgpack.hpp REQUIRED)
mark_as_advanced(BOATO_MSGPACK_INCLUDE_DIR)
add_library(boato_msgpack INTERFACE)
target_compile_definitions(boato_msgpack INTERFACE MSGPACK_NO_BOOST)
# SYSTEM because its headers warn. CMake leaves /usr/include itself out, which -isystem would break.
target_include_directories(boato_msgpack SYSTEM INTERFACE ${BOATO_MSGPACK_INCLUDE_DIR})

set(BOATO_WITH_OPENSSL OFF)
if(BOATO_OPENSSL)
  find_package(OpenSSL 3 COMPONENTS Crypto)
  set(BOATO_WITH_OPENSSL ${OPENSSL_FOUND})
endif()

# A project that uses only the core (boato::boato) need not have the libraries of boato::host.
set(need)
if(BOATO_BUILD_NODE OR BOATO_BUILD_C OR BOATO_BUILD_TOOLS)
  set(need REQUIRED)
endif()
find_package(Threads ${need})
pkg_check_modules(uv ${need} IMPORTED_TARGET libuv>=1.44)
pkg_check_modules(utf8proc ${need} IMPORTED_TARGET libutf8proc)
if(BOATO_STORE)
  pkg_check_modules(sqlite ${need} IMPORTED_TARGET sqlite3>=3.40)
  pkg_check_modules(zstd ${need} IMPORTED_TARGET libzstd)
  pkg_check_modules(xxhash ${need} libxxhash>=0.8)  # only its header
endif()
if(Threads_FOUND AND uv_FOUND AND utf8proc_FOUND AND (NOT BOATO_STORE OR (sqlite_FOUND AND zstd_FOUND AND xxhash_FOUND)))
  set(BOATO_HOST_POSSIBLE ON)
else()
  message(WARNING "boato::host is not built: it needs libuv and utf8proc, and unless BOATO_STORE is OFF also SQLite, Zstandard and xxHash")
endif()
