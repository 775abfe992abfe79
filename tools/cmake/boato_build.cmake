# SPDX-License-Identifier: Apache-2.0
# How things are compiled: warnings, sanitizers, hardening, compiler cache, where programs go.

add_library(boato_warnings INTERFACE)
target_compile_options(boato_warnings INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wold-style-cast -Wnon-virtual-dtor
  # In GCC's -Wconversion for C++ it is not included, in clang's it is.
  $<$<CXX_COMPILER_ID:Clang>:-Wno-sign-conversion>
  # GCC reports every lambda in the frame of a coroutine, if the source is part of a unity build.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>
  # These flags make Clang agree with GCC on shadowed names and on a class that is declared as a struct.
  $<$<CXX_COMPILER_ID:Clang>:-Wshadow-field-in-constructor -Wshadow-uncaptured-local -Wno-mismatched-tags>)

if(PROJECT_IS_TOP_LEVEL)
  if(NOT CMAKE_BUILD_TYPE)
    set(CMAKE_BUILD_TYPE Release)
  endif()
  set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
  set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin)  # `boato sim` looks for boato-sim beside itself
  set(CMAKE_POSITION_INDEPENDENT_CODE ON)
  if(BOATO_QUICK_SANITIZE AND BOATO_SANITIZE MATCHES "^address")
    # Each start of a program would otherwise relocate the sanitizer's tables.
    add_link_options($<$<STREQUAL:$<TARGET_PROPERTY:TYPE>,EXECUTABLE>:-no-pie>)
  elseif(NOT BOATO_WASM)
    include(CheckPIESupported)
    check_pie_supported()
  endif()
  find_program(BOATO_CCACHE ccache)
  mark_as_advanced(BOATO_CCACHE)
  if(BOATO_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
    # One checkout finds what another has compiled. Precompiled headers are cached only when ccache need not look at
    # their macros and dates. The compiler is faster on large units if its heap grows in large steps of huge pages.
    set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1
      GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864
      CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime ${BOATO_CCACHE})
  endif()
endif()

# boato_precompile(<target> [<header>...]): parses the common standard headers and these headers once for the target.
# A header of the project belongs here only if most sources of the target include it, because a change of it compiles
# them all again.
function(boato_precompile target)
  if(NOT BOATO_PCH OR NOT TARGET ${target})
    return()
  endif()
  target_precompile_headers(${target} PRIVATE
    <algorithm> <array> <chrono> <deque> <functional> <map> <memory> <optional> <set> <span> <string> <string_view> <tuple>
    <variant> <vector>)
  foreach(header IN LISTS ARGN)
    if(NOT header MATCHES "^<")
      set(header ${PROJECT_SOURCE_DIR}/${header})
    endif()
    target_precompile_headers(${target} PRIVATE ${header})
  endforeach()
  boato_cacheable_pch(${target})
endfunction()

# boato_precompile_parts(<target> [<header>...]): the same for a target that has many units only with BOATO_UNITY_SMALL.
function(boato_precompile_parts target)
  if(BOATO_UNITY_SMALL)
    boato_precompile(${target} ${ARGN})
  endif()
endfunction()

# boato_cacheable_pch(<target>): adds the flags that ccache needs for a target with a precompiled header.
function(boato_cacheable_pch target)
  target_compile_options(${target} PRIVATE
    $<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess> "$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
endfunction()

set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
# Claims and assertions print "overlay/base/slab.hpp:58", the same in every checkout.
add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)

if(BOATO_SANITIZE)
  add_compile_options(-fsanitize=${BOATO_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${BOATO_SANITIZE})
  add_compile_definitions(_GLIBCXX_ASSERTIONS)
endif()

if(BOATO_QUICK_SANITIZE)
  # ccache knows the list only under the flag's older name. The relative path lets checkouts share cache entries.
  file(RELATIVE_PATH ignorelist ${CMAKE_BINARY_DIR} ${CMAKE_CURRENT_LIST_DIR}/sanitizer-ignorelist.txt)
  add_compile_options(-fsanitize-blacklist=${ignorelist})
  # The line tables are an option, not part of the preset's flags, so that a target without sanitizers can drop them.
  add_compile_options(-g1)
  if(BOATO_SANITIZE MATCHES "address")
    # GCC 12 does not detect use after return by default either.
    add_compile_options(-fsanitize-address-use-after-return=never)
  endif()
endif()

if(BOATO_HARDEN)
  add_compile_options(-fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2)
  if(CMAKE_SYSTEM_PROCESSOR MATCHES "x86_64|AMD64")
    add_compile_options(-fcf-protection=full)
  endif()
  add_link_options(-Wl,-z,relro,-z,now)
endif()

# Debian's libstdc++.so needs a newer glibc than its C libraries do.
if(BOATO_PORTABLE)
  add_link_options(-static-libstdc++ -shared-libgcc -Wl,--gc-sections)
endif()
