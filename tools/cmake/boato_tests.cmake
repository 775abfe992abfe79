# SPDX-License-Identifier: Apache-2.0

# boato_add_test_pch(<target>): a precompiled header for the tests. The target is a program, because a static library
# is compiled as PIC, a program is compiled as PIE, and a precompiled header fits only one of the two.
function(boato_add_test_pch target)
  file(CONFIGURE OUTPUT pch_main.cpp CONTENT "int main() {}\n")
  add_executable(${target} EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/pch_main.cpp)
  target_link_libraries(${target} PRIVATE boato boato_warnings boato_msgpack PkgConfig::sodium GTest::gmock)
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  target_precompile_headers(${target} PRIVATE
    <chrono> <deque> <ranges> <span> <variant> <gtest/gtest.h> <gmock/gmock.h>)
  boato_cacheable_pch(${target})
endfunction()

if(BOATO_BUILD_TESTS)
  find_package(GTest REQUIRED)
  boato_add_test_pch(boato_test_pch)
  if("tests" IN_LIST BOATO_UNOPTIMISED)
    boato_add_test_pch(boato_short_test_pch)
    target_compile_options(boato_short_test_pch PRIVATE -O0)
  endif()
endif()

# All that tests one room: the tests that do not link the simulator.
add_custom_target(unit-tests)

# boato_test(<room> [SHORT] <source>... [LAB <header>] [LINK <target>...]): <build>/tests/boato_test_<room>, each TEST a
# test of its own with the label <room>. Does nothing while a target it links is not built.
# LAB names a large header that most of the sources include. A build with small units precompiles it.
# SHORT marks tests that compute so little that optimising them takes longer than running them.
function(boato_test room)
  cmake_parse_arguments(PARSE_ARGV 1 arg SHORT LAB LINK)
  foreach(library IN LISTS arg_LINK)
    if(NOT TARGET ${library})
      message(STATUS "boato_test_${room}: skipped, ${library} is not built")
      return()
    endif()
  endforeach()
  set(target boato_test_${room})
  add_executable(${target} ${arg_UNPARSED_ARGUMENTS})
  target_include_directories(${target} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${target} PRIVATE
    ${arg_LINK} boato boato_warnings boato_msgpack PkgConfig::sodium GTest::gmock_main)
  set_target_properties(${target} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
  set(shared_pch boato_test_pch)
  if(arg_SHORT AND "tests" IN_LIST BOATO_UNOPTIMISED)
    target_compile_options(${target} PRIVATE -O0)
    set(shared_pch boato_short_test_pch)
    # The linker keeps the first copy of an inline function, and the libraries' copies are optimised.
    target_link_options(${target} PRIVATE $<TARGET_FILE:boato>)
    if("boato_sim" IN_LIST arg_LINK)
      target_link_options(${target} PRIVATE $<TARGET_FILE:boato_sim>)
    endif()
  endif()
  if(arg_LAB AND BOATO_UNITY_SMALL)
    boato_precompile(${target} <gmock/gmock.h> ${arg_LAB})
  else()
    target_precompile_headers(${target} REUSE_FROM ${shared_pch})
    boato_cacheable_pch(${target})
  endif()
  boato_unity(${target})
  # Tests use short file-local names, which would otherwise count as shadowed in the other files of their unit.
  set_target_properties(${target} PROPERTIES
    UNITY_BUILD_CODE_BEFORE_INCLUDE "#pragma GCC diagnostic ignored \"-Wshadow\"")
  if(NOT "boato_sim" IN_LIST arg_LINK)
    add_dependencies(unit-tests ${target})
  endif()
  gtest_discover_tests(${target} TEST_PREFIX "${room}." DISCOVERY_TIMEOUT 120
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} PROPERTIES LABELS ${room} TIMEOUT 900)
endfunction()

# boato_optimise(<source>...): these sources of SHORT tests compute much, so each is compiled alone and optimised.
function(boato_optimise)
  if("tests" IN_LIST BOATO_UNOPTIMISED)
    set_source_files_properties(${ARGN} PROPERTIES COMPILE_OPTIONS -O1 SKIP_PRECOMPILE_HEADERS ON)
  endif()
endfunction()

# The environment of a script test.
set(BOATO_TEST_ENVIRONMENT
  BOATO_BIN=${PROJECT_BINARY_DIR}/bin BOATO_BUILD=${PROJECT_BINARY_DIR} BOATO_SOURCE=${PROJECT_SOURCE_DIR})
if(BOATO_SANITIZE)
  set(BOATO_TEST_LAUNCHER ${PROJECT_SOURCE_DIR}/tests/sanitized)
  # Python must load the sanitizer's runtime before the C library, and a C program must link it.
  if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    set(runtime libclang_rt.asan-${CMAKE_SYSTEM_PROCESSOR}.so)
  else()
    set(runtime libasan.so)
  endif()
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${runtime}
    OUTPUT_VARIABLE runtime OUTPUT_STRIP_TRAILING_WHITESPACE)
  string(REGEX REPLACE "clang\\+\\+" "clang" c_compiler ${CMAKE_CXX_COMPILER})
  string(REGEX REPLACE "[cg]\\+\\+" "gcc" c_compiler ${c_compiler})
  list(APPEND BOATO_TEST_ENVIRONMENT BOATO_PRELOAD=${runtime} BOATO_CC=${c_compiler} BOATO_CXX=${CMAKE_CXX_COMPILER}
    BOATO_SANITIZE_FLAGS=-fsanitize=${BOATO_SANITIZE})
endif()

# boato_script_test(<name> <label> <script> [<argument>...]): runs a script of this folder; it passes if it exits 0.
# The script finds the programs in $BOATO_BIN. Tests with the labels bench and netns run alone, because they measure.
# netns needs root, and runs only with ctest -L netns.
function(boato_script_test name label script)
  add_test(NAME ${label}.${name} COMMAND ${BOATO_TEST_LAUNCHER} ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${ARGN})
  set_tests_properties(${label}.${name} PROPERTIES LABELS ${label} TIMEOUT 900 ENVIRONMENT "${BOATO_TEST_ENVIRONMENT}")
  if(label MATCHES "^(bench|netns)$")
    set_tests_properties(${label}.${name} PROPERTIES RUN_SERIAL ON)
  endif()
endfunction()

# boato_network_test(<name>): runs networks/<name>.py. It is skipped where network namespaces are not available.
function(boato_network_test name)
  boato_script_test(${name} networks networks/${name}.py)
  set_tests_properties(networks.${name} PROPERTIES SKIP_RETURN_CODE 77)
endfunction()

add_custom_target(fuzzers)

# boato_fuzz(<name> <source>... [LINK <target>...]): bin/fuzz-<name>, only with BOATO_BUILD_FUZZ.
function(boato_fuzz name)
  if(NOT BOATO_BUILD_FUZZ)
    return()
  endif()
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" LINK)
  add_executable(fuzz-${name} ${arg_UNPARSED_ARGUMENTS})
  target_include_directories(fuzz-${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(fuzz-${name} PRIVATE ${arg_LINK} boato boato_warnings boato_msgpack PkgConfig::sodium)
  target_link_options(fuzz-${name} PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzzers fuzz-${name})
endfunction()
