// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/kafka/compression.hpp"

#define ZLIB_CONST
#include <lz4frame.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>

#include <memory>
#include <span>

namespace boato::gateway::kafka {
namespace {

struct StreamStep {
  std::size_t read = 0, written = 0;
  bool failed = false, frame_ended = false;
};

// Runs a streaming decoder until the input ends together with a frame.
template <class F>
Code drain_stream(std::string_view input, std::size_t bytes_max, std::string& out, const F& decode) {
  for (std::size_t size = 0;;) {
    if (size == out.size()) out.resize(std::min(std::max(2 * size, 4 * input.size() + 256), bytes_max + 1));
    const StreamStep step = decode(input, std::span{out}.subspan(size));
    if (step.failed) return Code::corrupt_message;
    input.remove_prefix(step.read);
    size += step.written;
    if (size > bytes_max) return Code::record_list_too_large;
    if (step.frame_ended && input.empty()) {
      out.resize(size);
      return Code::none;
    }
    if (step.read == 0 && step.written == 0) return Code::corrupt_message;
  }
}

Code decompress_gzip(std::string_view input, std::size_t bytes_max, std::string& out) {
  z_stream stream{};
  constexpr int gzip_or_zlib_header = 32;
  if (inflateInit2(&stream, MAX_WBITS + gzip_or_zlib_header) != Z_OK) return Code::unknown_server_error;
  const Code code = drain_stream(input, bytes_max, out, [&](std::string_view rest, std::span<char> room) {
    stream.next_in = reinterpret_cast<const Bytef*>(rest.data());
    stream.avail_in = static_cast<uInt>(rest.size());
    stream.next_out = reinterpret_cast<Bytef*>(room.data());
    stream.avail_out = static_cast<uInt>(room.size());
    const int result = inflate(&stream, Z_NO_FLUSH);
    if (result == Z_STREAM_END) inflateReset(&stream);
    return StreamStep{rest.size() - stream.avail_in, room.size() - stream.avail_out,
                      result != Z_OK && result != Z_STREAM_END, result == Z_STREAM_END};
  });
  inflateEnd(&stream);
  return code;
}

Code decompress_lz4(std::string_view input, std::size_t bytes_max, std::string& out) {
  LZ4F_dctx* context = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)) != 0)
    return Code::unknown_server_error;
  const Code code = drain_stream(input, bytes_max, out, [&](std::string_view rest, std::span<char> room) {
    std::size_t read = rest.size(), written = room.size();
    const std::size_t result = LZ4F_decompress(context, room.data(), &written, rest.data(), &read, nullptr);
    return StreamStep{read, written, LZ4F_isError(result) != 0, result == 0};
  });
  LZ4F_freeDecompressionContext(context);
  return code;
}

Code decompress_zstd(std::string_view input, std::size_t bytes_max, std::string& out) {
  ZSTD_DCtx* context = ZSTD_createDCtx();
  if (context == nullptr) return Code::unknown_server_error;
  const Code code = drain_stream(input, bytes_max, out, [&](std::string_view rest, std::span<char> room) {
    ZSTD_inBuffer from{rest.data(), rest.size(), 0};
    ZSTD_outBuffer to{room.data(), room.size(), 0};
    const std::size_t result = ZSTD_decompressStream(context, &to, &from);
    return StreamStep{from.pos, to.pos, ZSTD_isError(result) != 0, result == 0};
  });
  ZSTD_freeDCtx(context);
  return code;
}

Code append_snappy_block(std::string_view block, std::size_t bytes_max, std::string& out) {
  std::size_t size = 0;
  if (snappy_uncompressed_length(block.data(), block.size(), &size) != SNAPPY_OK)
    return Code::corrupt_message;
  const std::size_t at = out.size();
  if (size > bytes_max - at) return Code::record_list_too_large;
  out.resize(at + size);
  return snappy_uncompress(block.data(), block.size(), out.data() + at, &size) == SNAPPY_OK
             ? Code::none
             : Code::corrupt_message;
}

// librdkafka sends one raw block. The Java client sends a header, and blocks with a length each.
Code decompress_snappy(std::string_view input, std::size_t bytes_max, std::string& out) {
  constexpr std::string_view framing{"\x82SNAPPY\0", 8};
  if (!input.starts_with(framing)) return append_snappy_block(input, bytes_max, out);
  FieldReader in{input};
  in.bytes(framing.size() + 8);  // and two version numbers
  while (!in.rest().empty())
    if (const Code code = append_snappy_block(in.field(), bytes_max, out); code != Code::none) return code;
  return in.ok() ? Code::none : Code::corrupt_message;
}

}  // namespace

Code decompress(Compression compression, std::string_view input, std::size_t bytes_max, std::string& out) {
  out.clear();
  switch (compression) {
    case Compression::gzip: return decompress_gzip(input, bytes_max, out);
    case Compression::snappy: return decompress_snappy(input, bytes_max, out);
    case Compression::lz4: return decompress_lz4(input, bytes_max, out);
    case Compression::zstd: return decompress_zstd(input, bytes_max, out);
    default: return Code::unsupported_compression_type;
  }
}

}  // namespace boato::gateway::kafka
