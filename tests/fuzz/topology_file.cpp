// SPDX-License-Identifier: Apache-2.0
// Any bytes as a topology: they are refused, or every format is printable text and the JSON reads back.
#include "node/util/printable.hpp"
#include "tools/topo/print.hpp"
#include "tools/topo/svg.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  const auto graph = Graph::parse({reinterpret_cast<const char*>(data), size});
  if (!graph) return 0;
  const std::string text = show_text(*graph, false) + dot_text(*graph) + svg_text(*graph) +
                           stats_text(measure(*graph), false) + diff_text(compare({}, *graph), false) +
                           (graph->event ? tree_text(*graph, false) : "");
  if (printable(text, Lines::keep) != text) std::abort();
  const auto again = Graph::parse(json_text(*graph));
  if (!again || !compare(*graph, *again).empty()) std::abort();
  return 0;
}
