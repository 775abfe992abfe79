// SPDX-License-Identifier: Apache-2.0
// Any bytes as two logs for check-order, separated by a NUL: they are refused, or all judges end.
#include "node/util/json_reader.hpp"
#include "tools/order/judges.hpp"

#include <cstdint>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  const std::string_view input{reinterpret_cast<const char*>(data), size};
  const std::size_t cut = input.find('\0');  // without a NUL, both logs are the whole input
  History history;
  for (const std::string_view log : {input.substr(0, cut), input.substr(cut + 1)}) {
    JsonReader reader{"log", log};
    if (!history.read(reader)) return 0;
  }
  history.resolve();
  for (const auto judge : {judge_fifo, judge_causal, judge_total, judge_agreement})
    static_cast<void>(judge(history));
  return 0;
}
