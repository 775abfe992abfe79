// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/nodes_file.hpp"

#include "node/host/config/identity_file.hpp"
#include "node/host/storage/catalog_file.hpp"
#include "node/util/system_fault.hpp"

#include <cerrno>
#include <fstream>
#include <string_view>

namespace boato {
namespace {

constexpr std::string_view nodes_format = "boato-nodes-1", nodes_end = "end";
constexpr std::string_view node_word = "node ", vote_word = "vote ";

bool read_nodes_line(std::string_view line, SavedFleet& fleet) {
  const bool is_node = line.starts_with(node_word);
  if (!is_node && !line.starts_with(vote_word)) return false;
  auto item = decode_file_item(line.substr(node_word.size()));
  if (item) (is_node ? fleet.nodes : fleet.votes).push_back(std::move(*item));
  return item.has_value();
}

}  // namespace

Result<SavedFleet> read_nodes_file(const std::string& path) {
  SavedFleet fleet;
  std::ifstream file{path};
  if (!file && errno == ENOENT) return fleet;
  if (!file) return system_fault(path + " cannot be read");
  std::string line;
  std::getline(file, line);
  const bool is_known = line == nodes_format;
  if (!is_known && line.starts_with("boato-nodes-"))
    return Error{Errc::bad_config, path + " was written by a newer version of boato"};
  while (is_known && std::getline(file, line) && read_nodes_line(line, fleet)) {
  }
  if (!is_known || line != nodes_end)
    return Error{
        Errc::bad_config,
        path + " is damaged: delete it, and the node catches up with its peers as after a lost disk"};
  return fleet;
}

Result<void> write_nodes_file(const std::string& path, const SavedFleet& fleet) {
  std::string content = std::string{nodes_format} + '\n';
  for (const auto& node : fleet.nodes) content.append(node_word).append(encode_file_item(node)) += '\n';
  for (const auto& vote : fleet.votes) content.append(vote_word).append(encode_file_item(vote)) += '\n';
  content.append(nodes_end) += '\n';
  return replace_file(path, content);
}

}  // namespace boato
