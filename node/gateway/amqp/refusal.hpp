// SPDX-License-Identifier: Apache-2.0
// Errors in AMQP's terms.
#pragma once

#include <boato/result.hpp>

#include "node/gateway/amqp/names.hpp"

#include <amqp.h>

#include <functional>
#include <string>

namespace boato::gateway::amqp {

// The reply code decides whether it closes the channel or the connection.
struct Refusal {
  int code = 0;
  std::string text;
};

template <class T = void>
using Outcome = Result<T, Refusal>;
template <class T = void>
using Reply = std::function<void(const Outcome<T>&)>;

// An error that may pass, such as a missing quorum, closes the connection, so that the client reconnects.
[[nodiscard]] inline Refusal refusal_for(const Error& error) {
  const std::string text = error.detail.empty() ? std::string{to_string(error.code)} : error.detail;
  switch (error.code) {
    case Errc::no_such: return {AMQP_NOT_FOUND, text};
    case Errc::not_allowed:
    case Errc::conflict:
    case Errc::bad_name:
    case Errc::bad_config:
    case Errc::too_large: return {AMQP_PRECONDITION_FAILED, text};
    default: return {AMQP_RESOURCE_ERROR, text};
  }
}

[[nodiscard]] inline Refusal needs_upgrade(std::string_view what, int code = AMQP_PRECONDITION_FAILED) {
  return {code, std::string{what} + " cannot be used while a gateway of release 0.2.0 runs"};
}

// "queue 'jobs'"
[[nodiscard]] inline std::string named(std::string_view kind, std::string_view name) {
  return std::string{kind}.append(" '").append(visible(name)).append("'");
}

}  // namespace boato::gateway::amqp
