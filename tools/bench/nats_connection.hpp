// SPDX-License-Identifier: Apache-2.0
// How the benchmarks connect to a NATS server.
#pragma once

#ifdef BENCH_NATS
#include <nats/nats.h>

#include <string>

namespace bench {

// `tls` is a folder with certificates, or empty for plain TCP.
inline natsStatus connect_nats(natsConnection** connection, const std::string& address,
                               const std::string& tls) {
  natsOptions* options = nullptr;
  natsOptions_Create(&options);
  natsOptions_SetURL(options, address.c_str());
  if (!tls.empty()) {
    natsOptions_SetSecure(options, true);
    natsOptions_LoadCATrustedCertificates(options, (tls + "/ca.pem").c_str());
    natsOptions_SetExpectedHostname(options, "localhost");
  }
  const natsStatus status = natsConnection_Connect(connection, options);
  natsOptions_Destroy(options);
  return status;
}

}  // namespace bench
#endif
