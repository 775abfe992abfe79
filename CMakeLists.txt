# SPDX-License-Identifier: Apache-2.0
# Options, common targets, install. Each top folder lists its own sources by hand in its own CMakeLists.txt.
cmake_minimum_required(VERSION 3.25)
project(boato VERSION 0.5.0 DESCRIPTION "Decentralised publish/subscribe overlay" LANGUAGES CXX)

option(BOATO_STORE "The durable store, which needs SQLite and Zstandard; without it, only the libraries are built" ON)
set(whole_project OFF)
if(PROJECT_IS_TOP_LEVEL AND BOATO_STORE)
  set(whole_project ON)
endif()
option(BOATO_BUILD_NODE "The boato program; boato::host is also built without it, if its libraries are found" ${whole_project})
option(BOATO_BUILD_C "The shared library with the C API (boato::c)" ${BOATO_BUILD_NODE})
option(BOATO_BUILD_TOOLS "Simulator, benchmarks, topology tools, examples" ${whole_project})
option(BOATO_BUILD_TESTS "Tests" ${whole_project})
option(BOATO_BUILD_FUZZ "Fuzz targets (clang, libFuzzer)" OFF)
option(BOATO_INVARIANTS "Checks that cost more than O(1), after every handler" OFF)
option(BOATO_MUTANTS "Planted faults that the tests must find; test builds only" OFF)
option(BOATO_HARDEN "Stack protector, control-flow protection, fortified libc calls, read-only relocations" OFF)
option(BOATO_PORTABLE "Link the C++ runtime and the C++ libraries statically, so that the programs need only glibc 2.34" OFF)
option(BOATO_OPENSSL "Seal and open records with OpenSSL's libcrypto if it is found; the bytes are the same" ON)
option(BOATO_QUICK_SANITIZE "Shorten the compile time of a sanitizer build (Clang and Ninja only)" OFF)
option(BOATO_UNITY "Compile the sources of a folder as one translation unit" ON)
option(BOATO_UNITY_LARGE "Join the units of several folders: a first build is faster, and a small change slower" OFF)
option(BOATO_UNITY_SMALL "Divide the units: a first build is slower, and a small change faster" OFF)
# A third of the compile time. BESIDE: not for the library, so that each of its sources proves that it includes what it needs.
set(BOATO_PCH ${PROJECT_IS_TOP_LEVEL} CACHE STRING "Precompile common headers: ON, OFF or BESIDE")
set(unoptimised "")
if(BOATO_QUICK_SANITIZE)
  set(unoptimised node tools tests)
endif()
set(BOATO_UNOPTIMISED "${unoptimised}" CACHE STRING "Folders to compile with -O0, for a faster build: any of node, tools and tests")
set(BOATO_SANITIZE "" CACHE STRING "Comma-separated list for -fsanitize=, applied to every target")

if(NOT BOATO_STORE AND (BOATO_BUILD_NODE OR BOATO_BUILD_TOOLS OR BOATO_BUILD_TESTS))
  message(FATAL_ERROR "The program, the tools and the tests need the store: switch them off, or set BOATO_STORE=ON")
endif()

include(GNUInstallDirs)
list(APPEND CMAKE_MODULE_PATH ${PROJECT_SOURCE_DIR}/tools/cmake)
include(boato_build)
if(BOATO_WASM)
  include(boato_wasm)
else()
  include(boato_dependencies)
endif()
include(boato_unity)

configure_file(tools/cmake/version.hpp.in generated/boato/version.hpp @ONLY)

add_library(boato STATIC)
add_library(boato::boato ALIAS boato)
target_compile_features(boato PUBLIC cxx_std_20)
target_include_directories(boato PUBLIC
  $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include>
  $<BUILD_INTERFACE:${PROJECT_BINARY_DIR}/generated>
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>
  PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(boato PRIVATE
  $<BUILD_INTERFACE:boato_warnings> $<BUILD_INTERFACE:boato_msgpack> PkgConfig::sodium)
# Both change inline code in headers, so every target of one build sees the same value.
target_compile_definitions(boato PUBLIC
  $<BUILD_INTERFACE:$<$<BOOL:${BOATO_INVARIANTS}>:BOATO_INVARIANTS>>
  $<BUILD_INTERFACE:$<$<BOOL:${BOATO_MUTANTS}>:BOATO_MUTANTS>>)
if(BOATO_WITH_OPENSSL)
  target_link_libraries(boato PRIVATE OpenSSL::Crypto)
  target_compile_definitions(boato PRIVATE BOATO_OPENSSL)
endif()
add_subdirectory(overlay)
if(NOT BOATO_PCH STREQUAL "BESIDE")
  boato_precompile(boato)
  boato_precompile_parts(boato overlay/effects/effects.hpp overlay/effects/link_table.hpp overlay/effects/self.hpp
    overlay/wire/batch.hpp)
endif()

if(BOATO_HOST_POSSIBLE OR BOATO_WASM)
  add_subdirectory(node)
endif()
foreach(folder IN ITEMS tools tests)
  string(TOUPPER BOATO_BUILD_${folder} wanted)
  if(${wanted} OR (folder STREQUAL "tests" AND BOATO_BUILD_FUZZ))
    if(folder STREQUAL "tests")
      enable_testing()
    endif()
    add_subdirectory(${folder})
  endif()
endforeach()

boato_divide_units()
if(NOT BOATO_WASM)
  include(boato_install)
endif()
