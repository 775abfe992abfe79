// SPDX-License-Identifier: Apache-2.0
// boato-topo: draws and measures the overlay from what `boato topo json` has collected.
//
//   boato-topo show|links|dot|svg|stats|tree [--json] FILE     FILE '-': stdin; svg needs nothing installed
//   boato-topo tree --svg PICTURE FILE                   draws the way of the event, and prints it
//   boato-topo diff [--json] BEFORE AFTER           exit 0: the same graph, 7: not
#include "node/util/printable.hpp"
#include "tools/topo/findings_text.hpp"
#include "tools/topo/graph.hpp"
#include "tools/topo/print.hpp"
#include "tools/topo/svg.hpp"

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

namespace {

constexpr int done = 0, usage = 2, differs = 7, full = 8;

int complain(const std::string& text) {
  std::fprintf(stderr, "boato-topo: %s\n", boato::printable(text).c_str());
  return usage;
}

// Whether `path` is a file with other content than an earlier picture.
bool is_foreign(const std::string& path, const std::string& picture) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error) || std::filesystem::file_size(path, error) == 0)
    return false;
  const std::string root_element = picture.substr(0, picture.find('\n'));
  std::string beginning(root_element.size(), '\0');
  std::ifstream{path, std::ios::binary}.read(beginning.data(),
                                             static_cast<std::streamsize>(beginning.size()));
  return beginning != root_element;
}

int draw(const boato::Graph& graph, const std::string& path) {
  const std::string picture = boato::svg_text(graph);
  if (is_foreign(path, picture))
    return complain(path + " exists and is not a picture of boato: remove it first, or choose another name");
  std::ofstream file{path, std::ios::binary};
  if (file << picture << std::flush) return done;
  return complain("cannot write " + path + ": " + std::strerror(errno));
}

}  // namespace

int main(int argc, char** argv) {
  bool json = false;
  std::string picture;
  std::vector<std::string> words;
  for (int i = 1; i < argc; ++i) {
    if (std::strcmp(argv[i], "--json") == 0) {
      json = true;
    } else if (std::strcmp(argv[i], "--svg") == 0 && i + 1 < argc) {
      picture = argv[++i];
    } else {
      words.emplace_back(argv[i]);
    }
  }
  const std::string action = words.empty() ? "" : words.front();
  const bool known = action == "show" || action == "links" || action == "dot" || action == "svg" ||
                     action == "stats" || action == "tree" || action == "diff";
  if (!known || words.size() != (action == "diff" ? 3U : 2U)) {
    return complain(
        "usage: show|links|dot|svg|stats|tree FILE, or diff BEFORE AFTER; 'boato topo json' writes these "
        "files");
  }
  std::vector<boato::Graph> graphs;
  for (std::size_t i = 1; i < words.size(); ++i) {
    auto graph = boato::Graph::load(words[i]);
    if (!graph) return complain(graph.error().detail + "; 'boato topo json > FILE' writes a topology");
    graphs.push_back(std::move(*graph));
  }
  if (action == "tree" && !graphs[0].event)
    return complain("this topology contains no event: use 'boato topo tree TOPIC', or 'boato-sim topo'");
  if (!picture.empty())
    if (const int failed = draw(graphs[0], picture); failed != done) return failed;
  std::string text;
  int exit = done;
  if (action == "show") text = boato::show_text(graphs[0], json);
  if (action == "dot") text = boato::dot_text(graphs[0]);
  if (action == "svg") text = boato::svg_text(graphs[0]);
  if (action == "tree") text = boato::tree_text(graphs[0], json);
  if (action == "stats") text = boato::stats_text(boato::measure(graphs[0]), json, graphs[0].findings);
  if (action == "links") text = boato::links_text(graphs[0], json);
  if (action == "diff") {
    const boato::Difference difference = boato::compare(graphs[0], graphs[1]);
    text = boato::diff_text(difference, json);
    if (!difference.empty()) exit = differs;
  }
  std::fwrite(text.data(), 1, text.size(), stdout);
  if (std::fflush(stdout) == 0 || errno == EPIPE) return exit;
  std::fprintf(stderr, "boato-topo: stdout: %s\n", std::strerror(errno));
  return full;
}
