// SPDX-License-Identifier: Apache-2.0
// zenoh in peer mode over TLS on the loopback, without scouting and shared memory.
#pragma once

#include "tools/bench/harness.hpp"

namespace bench {

// `tls` is a folder with ca.pem, and with cert.pem and key.pem for localhost. Needs BENCH_ZENOH.
[[nodiscard]] System zenoh_system(const std::string& tls);

}  // namespace bench
