// SPDX-License-Identifier: Apache-2.0
// Prints the findings of a graph. Names and other texts from peers are escaped.
#pragma once

#include "node/util/json.hpp"
#include "tools/topo/graph.hpp"

#include <string>

namespace boato {

// The name of a peer, a leaf or a silent node, or else the start of its id. It is not escaped.
class GraphNames {
 public:
  explicit GraphNames(std::map<std::string, std::string> names) : names_{std::move(names)} {}
  [[nodiscard]] std::string operator()(const std::string& id) const;

 private:
  std::map<std::string, std::string> names_;
};

// The links by their load. The text has the busiest ones, and JSON has all.
[[nodiscard]] std::string links_text(const Graph& graph, bool json);
// "  16.0 kB/s out, 1.2 kB/s in, through hub", as seen from one end. Empty if the load is not known.
[[nodiscard]] std::string load_words(const Findings& findings, const GraphNames& names,
                                     const std::string& from, const std::string& to);
[[nodiscard]] Json load_keys(const Findings& findings, const std::string& from, const std::string& to);
// The further rows and keys of `topo stats`.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> finding_rows(const Findings& findings);
[[nodiscard]] Json findings_json(const Findings& findings);
// A row for each subscription, and the totals.
[[nodiscard]] std::string verdicts_text(const Findings& findings);
[[nodiscard]] Json verdicts_json(const Findings& findings, const std::string& peer);

}  // namespace boato
