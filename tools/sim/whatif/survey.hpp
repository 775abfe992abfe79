// SPDX-License-Identifier: Apache-2.0
// What the output of `boato topo json` says about a real overlay. Peers are referred to by their index in
// Survey::peers. Names are untrusted text.
#pragma once

#include <boato/result.hpp>
#include <boato/types.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace boato::sim {

// Time and memory grow faster than the number of peers, so larger overlays are refused.
inline constexpr std::size_t simulated_peers_max = 5000;

struct SurveyedPeer {
  enum class Kind : std::uint8_t { storage, device, program, leaf };

  std::string id, name;  // A peer without a name has the start of its id.
  std::uint32_t site = 0;
  Kind kind = Kind::storage;
  bool has_disk = false, relays = true, listens = true;
  bool is_down = false;  // It is a replica that did not answer.
  // The node whose place in the network the peer has: a leaf's parent, a node near a replica that is down,
  // and otherwise the peer itself.
  std::uint32_t place = 0;
};

// A link as the node `from` describes it.
struct SurveyedLink {
  std::uint32_t from = 0, to = 0;
  bool is_relayed = false, is_saturated = false;
  Duration round_trip{0};  // 0 means unknown.
  double sent_bytes_per_s = 0;
};

// No link leads out of `behind`, except to `gateway`. With `entrance`, only that node has such a link.
struct SurveyedCut {
  std::uint32_t gateway = 0;
  std::optional<std::uint32_t> entrance;
  std::vector<std::uint32_t> behind;
};

struct SurveyedPublisher {
  std::uint32_t peer = 0;
  double events_per_s = 0, batches_per_s = 0, bytes_per_s = 0;
};

struct SurveyedSubscriber {
  std::uint32_t peer = 0;
  std::string filter{};
  std::optional<double> events_per_s{};  // They include the peer's own events.
};

struct SurveyedTopic {
  std::string name;
  Contract contract{};
  std::vector<std::uint32_t> replicas{};
  std::vector<SurveyedPublisher> publishers{};
  std::vector<SurveyedSubscriber> subscribers{};
};

// Sentences that tell the user what the file does not say, and what takes its place.
using Assumptions = std::vector<std::string>;

struct Survey {
  std::vector<std::string> sites{""};  // The peers without a site are at site 0.
  std::vector<SurveyedPeer>
      peers;  // First the `nodes` that answered, then the leaves, then those that are down.
  std::uint32_t nodes = 0;
  std::vector<SurveyedLink> links;       // between nodes
  std::vector<SurveyedLink> leaf_links;  // from each leaf's parent, in the order of the leaves
  std::vector<SurveyedCut> cuts;
  std::vector<SurveyedTopic> topics;
  Assumptions assumptions;
};

// "-" is stdin. Guests and unknown keys are ignored. Errors: bad_config, with the line or the field.
[[nodiscard]] Result<Survey> load_survey(const std::string& path);

}  // namespace boato::sim
