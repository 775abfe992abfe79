# SPDX-License-Identifier: Apache-2.0
# boato.wasm: the engine as a leaf, for tools/js. Only the preset `wasm` builds it.

# JavaScript supplies what these sources take from native libraries.
set_source_files_properties(
  ${PROJECT_SOURCE_DIR}/overlay/link/openssl.cpp ${PROJECT_SOURCE_DIR}/overlay/link/sodium.cpp
  TARGET_DIRECTORY boato PROPERTIES HEADER_FILE_ONLY ON)
set_source_files_properties(../util/unicode.cpp TARGET_DIRECTORY boato_engine PROPERTIES HEADER_FILE_ONLY ON)
target_compile_options(boato PRIVATE -fno-rtti)

add_executable(boato_wasm
  boundary/arguments.cpp
  boundary/results.cpp
  calls/group_exports.cpp
  calls/key_exports.cpp
  calls/peer_exports.cpp
  calls/queue_exports.cpp
  calls/request_exports.cpp
  calls/subscription_exports.cpp
  calls/ticket_exports.cpp
  calls/topic_exports.cpp
  leaf/leaf.cpp
  leaf/leaf_network.cpp
  leaf/leaf_setup.cpp
  leaf/routes.cpp
  platform/crypto.cpp
  platform/runtime.cpp
  platform/sodium_helpers.cpp
  platform/unicode.cpp
  # What the leaf shares with the native host and the C library.
  ../c/options.cpp
  ../format/contract_json.cpp
  ../format/queue_json.cpp
  ../host/base/endpoint.cpp
  ../host/config/invited_peer.cpp
  ../host/config/key_print.cpp
  ../util/text.cpp
)
set_target_properties(boato_wasm PROPERTIES OUTPUT_NAME boato SUFFIX .wasm)
target_include_directories(boato_wasm PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(boato_wasm PRIVATE boato_engine boato_warnings)
target_compile_options(boato_wasm PRIVATE -fno-rtti)
# With the stack first, its overflow is a trap and damages no data.
target_link_options(boato_wasm PRIVATE -flto -mexec-model=reactor --no-wasm-opt
  LINKER:--stack-first,-z,stack-size=1048576,--strip-debug,--lto-O2)
boato_unity(boato_wasm)
boato_unit(boato_wasm shared ../c ../format ../host ../util)
boato_unit(boato_wasm node_wasm_leaf boundary platform)
