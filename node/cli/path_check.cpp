// SPDX-License-Identifier: Apache-2.0
#include "node/cli/path_check.hpp"

#include <string>

namespace boato {
namespace {

constexpr const char* path_subject = "large frames";
constexpr const char* black_hole_remedy =
    "let ICMP 'fragmentation needed' and 'packet too big' through the firewalls, clamp the TCP MSS at the "
    "router or tunnel, or set net.ipv4.tcp_mtu_probing=1 on both hosts and on any proxy between them";

std::string links_text(std::size_t count) {
  return std::to_string(count) + (count == 1 ? " link" : " links");
}

Finding path_finding(const Json& link) {
  constexpr std::size_t id_width = 12;
  const std::string outcome = link.value("outcome", ""), name = link.value("name", "");
  const std::string peer =
      (name.empty() ? link.value("peer", "").substr(0, id_width) : name) + " at " + link.value("address", "");
  if (outcome == "lost_outbound" || outcome == "lost_inbound")
    return {Finding::State::wrong, path_subject,
            std::string{"small frames pass, but large frames "} +
                (outcome == "lost_outbound" ? "to " : "from ") + peer +
                " do not arrive: the path drops full-sized packets (a path MTU black hole)",
            black_hole_remedy};
  if (outcome == "small_segments")
    return {Finding::State::wrong, path_subject,
            "the path to " + peer +
                " has dropped full-sized packets (a path MTU black hole); the link works because this node "
                "now uses small packets",
            std::string{black_hole_remedy} + "; then restart this node"};
  if (outcome == "unsupported")
    return {Finding::State::note, path_subject, "not tested: " + peer + " runs release 0.4.0 or older"};
  if (outcome == "silent")
    return {Finding::State::wrong, path_subject,
            "not tested: " + peer + " does not answer small frames either",
            "check that the peer runs and can be reached, then run 'boato doctor net' again"};
  return {Finding::State::note, path_subject,
          "not tested: the link to " + peer + " ended, or was too slow to finish the test"};
}

}  // namespace

std::vector<Finding> check_paths(const Json& network) {
  const Json test = network.value("large_frames", Json::object());
  std::vector<Finding> findings;
  std::size_t passed = 0;
  for (const Json& link : test.value("links", Json::array())) {
    if (link.value("outcome", "") == "passed")
      ++passed;
    else
      findings.push_back(path_finding(link));
  }
  if (passed > 0)
    findings.push_back(
        {Finding::State::ok, path_subject, "they cross " + links_text(passed) + " in both directions"});
  if (const auto left_out = test.value("left_out", std::size_t{0}); left_out > 0)
    findings.push_back(
        {Finding::State::note, path_subject,
         "not tested: " + links_text(left_out) + " more; run 'boato doctor net' at their other ends"});
  return findings;
}

}  // namespace boato
