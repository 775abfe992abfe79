// SPDX-License-Identifier: Apache-2.0
// Any bytes as a payload of JSON: predicates find in it what nlohmann-json finds, as a small payload and
// as a large one.
#include "overlay/base/bytes.hpp"
#include "tests/interest/payload_oracle.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  if (size == 0) return 0;
  // The first byte says whether spaces make it large.
  std::string payload{text(std::as_bytes(std::span{data + 1, size - 1}))};
  if (data[0] % 8 == 0) payload.append(PayloadValues::small_bytes_max, ' ');
  const auto expected = PayloadOracle::read(payload);
  if (expected && values(payload, *expected) != *expected) std::abort();
  return 0;
}
