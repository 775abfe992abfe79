// SPDX-License-Identifier: Apache-2.0
// Reads the "name=value" options of the C API. Errors: bad_config.
#pragma once

#include <boato/boato.h>
#include <boato/peer.hpp>

#include <optional>

namespace boato::c {

[[nodiscard]] Result<Options> peer_options(boato_options given);
// These two are empty if no option is given.
[[nodiscard]] Result<std::optional<Contract>> contract_options(boato_options given);
[[nodiscard]] Result<std::optional<QueueOptions>> queue_options(boato_options given);
[[nodiscard]] Result<SubscribeOptions> subscribe_options(boato_options given);

}  // namespace boato::c
