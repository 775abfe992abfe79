// SPDX-License-Identifier: Apache-2.0
// One entry of the node register: a node's newest record, and what others have found out about it.
#pragma once

#include "overlay/wire/node_messages.hpp"
#include "overlay/wire/precedence.hpp"
#include "overlay/wire/records.hpp"
#include "overlay/wire/statement.hpp"

#include <optional>
#include <string>
#include <vector>

namespace boato {

// A decoded statement of type node_record.
struct NodeFacts {
  PeerId id;
  Incarnation incarnation;
  std::uint64_t version = 0;
  bool by_neighbour = false;  // The node runs an older release.
  std::string name, release, site, key_prints;
  std::uint32_t flags = 0;
  bool stores = false;
  std::uint64_t seniority = 0;
  wire::NodePhase phase{};
  std::uint64_t since_us = 0;
  wire::AddressList addresses;
  std::vector<std::byte> attributes;
  PeerId authority;
  wire::NodeRuns runs;
  std::vector<std::byte> statement;

  [[nodiscard]] wire::NodeRun run() const { return {incarnation, phase >= wire::NodePhase::stopped}; }
  [[nodiscard]] wire::Precedence precedence() const { return wire::precedence(incarnation, version); }
  [[nodiscard]] bool is_founder() const { return (flags & wire::flag_founder) != 0; }
  // It can return with its identity and its votes. Release 0.4.0 shows that by its store or its earlier runs.
  [[nodiscard]] bool has_folder() const {
    return (flags & (wire::flag_folder | wire::flag_storage)) != 0 || !runs.empty();
  }
};

// Empty if the statement is malformed. The signature is not checked.
[[nodiscard]] std::optional<NodeFacts> decode_node(const wire::StatementView& statement);
// Whether a data folder with these earlier runs contains everything that `run` did.
[[nodiscard]] bool continues(const wire::NodeRuns& runs, const wire::NodeRun& run);
// The list with this run, without its oldest one if it is full.
[[nodiscard]] wire::NodeRuns with_run(const wire::NodeRuns& runs, const wire::NodeRun& run);

struct NodeEntry : NodeFacts {
  struct Remark {
    wire::NodeVerdict verdict{};
    Incarnation incarnation;
    std::uint64_t version = 0, seniority = 0, since_us = 0;
    std::vector<std::byte> statement;
    bool has_ended = false;

    [[nodiscard]] wire::Precedence precedence() const { return wire::precedence(incarnation, version); }
  };
  // The record of an earlier run that the present one does not continue. It proves that the data folder is an
  // old copy.
  struct MissedRun {
    wire::NodeRun run;
    std::vector<std::byte> statement;
  };

  Remark remark{};
  std::optional<MissedRun> missed{};
  Time down_at = never;    // when this peer learned that the node is down
  std::uint64_t hash = 0;  // of the statements

  [[nodiscard]] bool gone() const {
    return phase == wire::NodePhase::left || remark.verdict == wire::NodeVerdict::forgotten;
  }
  // A node that was forgotten after a long absence may still run behind a partition.
  [[nodiscard]] bool has_ended() const { return phase == wire::NodePhase::left || remark.has_ended; }
  [[nodiscard]] bool up() const {
    return phase < wire::NodePhase::stopped && remark.verdict == wire::NodeVerdict::none;
  }
  [[nodiscard]] bool down() const { return !up() && !gone(); }
  [[nodiscard]] bool is_storage_node() const { return stores && !gone(); }
  // When it started, went down or left, by the clock of the peer that said so.
  [[nodiscard]] std::uint64_t state_since_us() const {
    const bool own_word =
        remark.verdict == wire::NodeVerdict::none ||
        (phase >= wire::NodePhase::stopped && remark.verdict != wire::NodeVerdict::forgotten);
    return own_word ? since_us : remark.since_us;
  }
  void append_statements(std::vector<std::byte>& out) const;
};

}  // namespace boato
