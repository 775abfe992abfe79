// SPDX-License-Identifier: Apache-2.0
// Prints the difference between two graphs, with the names of the peers.
#include "node/util/join_texts.hpp"
#include "node/util/printable.hpp"
#include "tools/topo/findings_text.hpp"
#include "tools/topo/print.hpp"

#include <functional>

namespace boato {
namespace {

std::string change_line(bool json, const char* type, bool has_come, const std::vector<std::string>& ids,
                        const GraphNames& names) {
  if (!json)
    return std::string{has_come ? "+ " : "- "} + type + ' ' +
           printable(join_texts(ids, " -- ", std::cref(names)) +
                     (ids.size() == 1 ? "  " + ids.front().substr(0, 12) : "")) +
           '\n';
  Json line{{"t", type}, {"change", has_come ? "come" : "gone"}};
  line.update(ids.size() == 1
                  ? Json{{"id", ids.front()}, {"name", names(ids.front())}}
                  : Json{{"ends", ids}, {"names", Json::array({names(ids.front()), names(ids.back())})}});
  return to_line(line) + '\n';
}

}  // namespace

std::string diff_text(const Difference& difference, bool json) {
  const GraphNames names{difference.names};
  std::string text;
  for (const std::string& id : difference.peers_gone) text += change_line(json, "peer", false, {id}, names);
  for (const std::string& id : difference.peers_come) text += change_line(json, "peer", true, {id}, names);
  for (const bool has_come : {false, true})
    for (const auto& ends : has_come ? difference.links_come : difference.links_gone)
      if (json || !difference.minor_links.contains(ends))
        text += change_line(json, "link", has_come, {ends.first, ends.second}, names);
  if (json || difference.minor_links.empty()) return text;
  return text + "Further links, which are idle or belong to those peers: " +
         std::to_string(difference.minor_links.size()) + ". --json lists them.\n";
}

}  // namespace boato
