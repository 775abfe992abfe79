# SPDX-License-Identifier: Apache-2.0
# The gateways for clients of other protocols. Each is a library of its own, which an option can leave out.
pkg_check_modules(gsasl REQUIRED IMPORTED_TARGET GLOBAL libgsasl>=2)

add_library(boato_gateway STATIC
  common/async_peer.cpp
  common/connection.cpp
  common/credentials.cpp
  common/gateway.cpp
  common/metadata.cpp
  common/presence.cpp
  common/running_gateways.cpp
  common/scram.cpp
  common/stream.cpp
  common/table.cpp
  common/table_state.cpp
  common/users.cpp
)
target_include_directories(boato_gateway PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(boato_gateway
  PUBLIC boato_host PkgConfig::uv
  PRIVATE boato_warnings OpenSSL::SSL PkgConfig::gsasl PkgConfig::sodium PkgConfig::utf8proc)
boato_unity(boato_gateway)
boato_precompile_parts(boato_gateway include/boato/peer.hpp)

add_library(boato_protocols STATIC protocols.cpp)
target_link_libraries(boato_protocols PUBLIC boato_gateway PRIVATE boato_warnings)
target_link_libraries(boato_program_needs INTERFACE boato_protocols)

# boato_gateway(<protocol> SOURCES <source>... [LINK <library>...]): the library boato_<protocol>, for the program.
function(boato_gateway protocol)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "SOURCES;LINK")
  add_library(boato_${protocol} STATIC ${arg_SOURCES})
  target_link_libraries(boato_${protocol} PUBLIC boato_gateway PRIVATE boato_warnings ${arg_LINK})
  boato_unity(boato_${protocol})
  boato_precompile_parts(boato_${protocol} node/gateway/common/presence.hpp)
  string(TOUPPER ${protocol} name)
  target_link_libraries(boato_protocols PRIVATE boato_${protocol})
  target_compile_definitions(boato_protocols PRIVATE BOATO_${name})
endfunction()

foreach(protocol IN ITEMS kafka amqp mqtt)
  string(TOUPPER BOATO_${protocol} wanted)
  option(${wanted} "Build the ${protocol} gateway" ON)
  if(${wanted})
    add_subdirectory(${protocol})
  endif()
endforeach()
