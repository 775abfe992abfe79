// SPDX-License-Identifier: Apache-2.0
#include "node/cli/network_check.hpp"

#include "node/util/join_texts.hpp"

#include <string>

namespace boato {
namespace {

// The strings of a list, each cut to `width` characters.
std::string comma_list(const Json& list, std::size_t width = std::string::npos) {
  return join_texts(list, ", ", [&](const Json& item) {
    return item.is_string() ? item.get<std::string>().substr(0, width) : std::string{};
  });
}

std::string peer_list(const Json& ids) {
  constexpr std::size_t id_width = 12;
  return std::to_string(ids.size()) + (ids.size() == 1 ? " peer (" : " peers (") + comma_list(ids, id_width) +
         ")";
}

void check_advertised(const Json& addresses, std::vector<Finding>& out) {
  bool tested = false, dialable = false;
  for (const Json& entry : addresses) {
    const Json reached = entry.value("reached_by", Json::array()),
               failed = entry.value("failed_for", Json::array());
    std::string detail = entry.value("address", "") + ": ";
    if (reached.empty() && failed.empty()) detail += "no linked node has tested it";
    if (!reached.empty()) detail += peer_list(reached) + " can dial it" + (failed.empty() ? "" : "; ");
    if (!failed.empty()) detail += peer_list(failed) + " cannot dial it";
    out.push_back({!reached.empty() && failed.empty() ? Finding::State::ok : Finding::State::note,
                   "advertised", detail});
    tested = tested || !failed.empty();
    dialable = dialable || !reached.empty();
  }
  if (tested && !dialable)
    out.push_back({Finding::State::note, "inbound",
                   "no tested peer can dial this node, so it depends on outgoing and relayed links",
                   "for direct links, open or forward the listen port, and set network.advertise"});
}

Finding judge_url(const Json& check) {
  const std::string url = check.value("url", ""), proxy = check.value("proxy", ""),
                    failure = check.value("failure", "");
  if (!failure.empty()) return {Finding::State::wrong, "seed", url + ": " + failure};
  return {Finding::State::ok, "seed",
          url + " opens " + (proxy.empty() ? "without a proxy" : "through the proxy " + proxy)};
}

}  // namespace

std::vector<Finding> check_network(const Json& network) {
  std::vector<Finding> findings;
  const Json listen = network.value("listen", Json::array());
  findings.push_back(
      {Finding::State::ok, "listen", listen.empty() ? "none: this peer only dials" : comma_list(listen)});
  check_advertised(network.value("advertised", Json::array()), findings);
  for (const Json& check : network.value("urls", Json::array())) findings.push_back(judge_url(check));
  const Json direct = network.value("direct", Json::array()),
             relayed = network.value("relayed", Json::array());
  findings.push_back(
      {Finding::State::ok, "links",
       std::to_string(direct.size()) + " direct, " + std::to_string(relayed.size()) + " relayed"});
  if (!relayed.empty())
    findings.push_back({Finding::State::note, "relayed", "the links to " + peer_list(relayed)});
  for (const Json& problem : network.value("problems", Json::array())) {
    // A first node whose peers have left is alone without a fault.
    const bool harmless = problem.value("kind", "") == "alone" && !problem.value("severe", false);
    findings.push_back({harmless ? Finding::State::note : Finding::State::wrong, problem.value("kind", ""),
                        problem.value("detail", "")});
  }
  return findings;
}

}  // namespace boato
