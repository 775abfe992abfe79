// SPDX-License-Identifier: Apache-2.0
// Fuzzes the Kafka codec. The first byte selects requests, record batches or decompression.
#include "node/gateway/kafka/compression.hpp"
#include "node/gateway/kafka/records.hpp"
#include "node/gateway/kafka/responses.hpp"
#include "tests/fuzz/require.hpp"

#include <isa-l/crc.h>

#include <cstdlib>

namespace {

using namespace boato::gateway::kafka;

constexpr std::size_t bytes_max = std::size_t{1} << 16;

// Gives the input a valid length, format and checksum, which mutation would hardly find.
std::string as_batch(std::string_view input) {
  std::string checked{input};
  const auto crc =
      ~crc32_iscsi(reinterpret_cast<unsigned char*>(checked.data()), static_cast<int>(checked.size()), ~0U);
  Writer out;
  return out.int64(0)
      .count(checked.size() + 9)
      .int32(-1)
      .int8(2)
      .int32(static_cast<std::int32_t>(crc))
      .raw(checked)
      .take();
}

// The records of an accepted batch must survive being written and read again.
void check_batch(std::string_view input) {
  BatchReader reader;
  if (reader.open(input, bytes_max).code != Code::none) return;
  std::vector<Record> records;
  std::string written;
  BatchWriter writer{written};
  for (std::int32_t i = 0; i < reader.stamp().count; ++i)
    require(writer.add(i, records.emplace_back(reader.next()), SIZE_MAX));
  writer.finish();
  BatchReader again;
  require(again.open(written, bytes_max).code == Code::none && again.stamp().count == reader.stamp().count);
  for (const Record& record : records) {
    const Record copy = again.next();
    require(copy.time == record.time && copy.key == record.key && copy.value == record.value &&
            copy.headers == record.headers);
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view input{reinterpret_cast<const char*>(data) + 1, size - 1};
  const int mode = data[0] % 8;
  if (mode == 0) {
    check_batch(input);
  } else if (mode <= 4) {
    std::string out;
    if (decompress(static_cast<Compression>(mode), input, bytes_max, out) == Code::none)
      require(out.size() <= bytes_max);
  } else if (mode == 5) {
    check_batch(as_batch(input));
  } else {
    RequestHeader header;
    RequestBody body;
    if (decode_request(input, header, body).empty() && header.api == Api::api_versions)
      require(!api_versions_response(header).empty());
  }
  return 0;
}
