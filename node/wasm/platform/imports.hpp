// SPDX-License-Identifier: Apache-2.0
// What the module imports from tools/js/src. No import calls back into the module.
#pragma once

#include <cstddef>
#include <cstdint>

#define BOATO_IMPORT(module, name) __attribute__((import_module(#module), import_name(#name)))
#define BOATO_EXPORT(name) extern "C" __attribute__((export_name(#name)))

namespace boato::js {

// boundary.js: the arguments of the running call, one after the other.
enum class Kind : std::uint8_t { nil, flag, integer, real, text, bytes };
BOATO_IMPORT(boundary, nextKind) Kind next_kind();
BOATO_IMPORT(boundary, takeNumber) double take_number();
BOATO_IMPORT(boundary, takeInteger) std::int64_t take_integer();
BOATO_IMPORT(boundary, nextSize) std::size_t next_size();
BOATO_IMPORT(boundary, takeBytes) void take_bytes(void* out);

// boundary.js: a stack of values. complete() pops the result of a call.
BOATO_IMPORT(boundary, pushNull) void push_null();
BOATO_IMPORT(boundary, pushFlag) void push_flag(bool flag);
BOATO_IMPORT(boundary, pushNumber) void push_number(double number);
BOATO_IMPORT(boundary, pushInteger) void push_integer(std::int64_t number);
BOATO_IMPORT(boundary, pushText) void push_text(const char* text, std::size_t size);
BOATO_IMPORT(boundary, pushBytes) void push_bytes(const void* data, std::size_t size);
BOATO_IMPORT(boundary, pushList) void push_list(std::size_t of_last);

// engine.js
BOATO_IMPORT(engine, complete) void complete(std::uint32_t call, bool has_succeeded);
BOATO_IMPORT(engine, hasItems) void has_items(std::uint32_t handle);
// `reason` names a CloseReason. `is_at_handshake`: it concerns the present ticket, on a new link.
BOATO_IMPORT(engine, ticketJudged)
void ticket_judged(const char* reason, std::size_t size, bool is_at_handshake);
BOATO_IMPORT(engine, log) void log(const char* line, std::size_t size);

// sockets.js. `target` is a URL or host:port.
BOATO_IMPORT(sockets, open) void open_socket(std::uint32_t socket, const char* target, std::size_t size);
BOATO_IMPORT(sockets, write) void write_socket(std::uint32_t socket, const void* data, std::size_t size);
BOATO_IMPORT(sockets, unsent) std::size_t unsent_bytes(std::uint32_t socket);
BOATO_IMPORT(sockets, close) void close_socket(std::uint32_t socket);

// ciphers.js: see overlay/base/crypto.hpp. A `key` may be null in hash(), and `theirs` in dh().
BOATO_IMPORT(ciphers, hash)
void hash(const void* key, const void* message, std::size_t size, void* out, std::size_t out_size);
BOATO_IMPORT(ciphers, signKeypair) void sign_keypair(const void* seed, void* id, void* secret);
BOATO_IMPORT(ciphers, sign) void sign(const void* secret, const void* message, std::size_t size, void* out);
BOATO_IMPORT(ciphers, verify)
bool verify(const void* id, const void* message, std::size_t size, const void* signature);
BOATO_IMPORT(ciphers, dh) bool dh(const void* secret, const void* theirs, void* out);
BOATO_IMPORT(ciphers, seal)
void seal(const void* key, std::uint64_t nonce, const void* ad, std::size_t ad_size, const void* plain,
          std::size_t size, void* out);
BOATO_IMPORT(ciphers, open)
bool open(const void* key, std::uint64_t nonce, const void* ad, std::size_t ad_size, const void* cipher,
          std::size_t size, void* out);
// These return the size of the result, or -1 if the text is malformed or the result does not fit.
BOATO_IMPORT(ciphers, fromHex) int from_hex(const char* text, std::size_t size, void* out, std::size_t room);
BOATO_IMPORT(ciphers, fromBase64)
int from_base64(const char* text, std::size_t size, void* out, std::size_t room);

// system.js. It returns the size of the result, and writes it only if it fits.
BOATO_IMPORT(system, normalise)
std::size_t normalise(const char* text, std::size_t size, bool composes, char* out, std::size_t room);

}  // namespace boato::js
