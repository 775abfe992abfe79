// SPDX-License-Identifier: Apache-2.0
// Reads the "name=value" options of the C API. Errors: bad_config.
#pragma once

#include <boato/boato.h>
#include <boato/peer.hpp>

#include <optional>

namespace boato::c {

struct PeerOptions {
  Options options;
  bool debug_log = false;
};

struct Declaration {
  std::optional<Contract> contract{};
  std::optional<std::uint32_t> partitions{};
};

[[nodiscard]] Result<PeerOptions> peer_options(boato_options given);
// It has no contract if no option is given.
[[nodiscard]] Result<Declaration> contract_options(boato_options given);
[[nodiscard]] Result<PublishOptions> delivery_options(PublishOptions options, boato_options given);
[[nodiscard]] Result<PutOptions> put_options(PublishOptions publish, boato_options given);
// Empty if no option is given.
[[nodiscard]] Result<std::optional<QueueOptions>> queue_options(boato_options given);
[[nodiscard]] Result<SubscribeOptions> subscribe_options(boato_options given);

}  // namespace boato::c
