// SPDX-License-Identifier: Apache-2.0
// The progress of one topic while this peer hands its replicas over.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace boato {

struct HandoverStep {
  enum class State : std::uint8_t {
    no_successor,  // too few other peers can be replicas
    no_quorum,
    deciding,
    copying,
    done,
  };
  std::string topic;
  State state{};
  std::size_t replicas_before = 0, replicas = 0;
};

}  // namespace boato
