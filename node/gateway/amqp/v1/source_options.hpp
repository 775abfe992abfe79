// SPDX-License-Identifier: Apache-2.0
// What a receiving client asks for in the filters and the properties of its link.
#pragma once

#include "node/gateway/amqp/ranking.hpp"
#include "node/gateway/amqp/v1/selection.hpp"
#include "node/gateway/amqp/warnings.hpp"

#include <proton/engine.h>

namespace boato::gateway::amqp::v1 {

struct SourceOptions {
  std::optional<Selector> selector{};
  bool no_local = false;
  Ranking::Priority priority = 0;

  [[nodiscard]] bool skips_messages() const { return selector && !selector->discards; }
};

// It writes the filters that are in effect into the link's own source. `subscribes`: that is an exchange.
[[nodiscard]] Outcome<SourceOptions> read_source_options(pn_link_t* link, bool subscribes,
                                                         Warnings& warnings);
// An empty text is no selector.
[[nodiscard]] Outcome<std::optional<Selector>> parse_selector(std::string_view text, Warnings& warnings);
[[nodiscard]] bool has_capability(pn_terminus_t* terminus, std::string_view name);

}  // namespace boato::gateway::amqp::v1
