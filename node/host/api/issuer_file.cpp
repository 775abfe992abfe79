// SPDX-License-Identifier: Apache-2.0
#include "node/host/api/issuer_file.hpp"

#include <boato/access.hpp>

#include "node/engine/access/tickets.hpp"
#include "node/host/base/clock.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/host/config/key_print.hpp"
#include "node/util/file_text.hpp"
#include "node/util/printable.hpp"
#include "overlay/link/sodium.hpp"

#include <unistd.h>

#include <algorithm>

namespace boato {
namespace {

constexpr std::size_t issuer_file_bytes_max = 4096;

Result<TicketIssuer> read_issuer_file(const std::string& path) {
  const auto line = read_file(path, issuer_file_bytes_max);
  if (!line) return line.error();
  auto issuer = read_issuer(sodium_crypto(), *line);
  return issuer ? std::move(issuer) : Error{Errc::bad_config, printable(path) + ": " + issuer.error().detail};
}

}  // namespace

Result<IssuerFile> open_issuer_file(const std::string& path, const PeerId& authority,
                                    const std::string& network) {
  if (::access(path.c_str(), F_OK) != 0) {
    const Key32 seed = fresh_key();
    const TicketIssuer issuer{authority, peer_of(seed), network, seed};
    if (const auto written = replace_file(path, issuer_line(issuer) + '\n'); !written) return written.error();
    return IssuerFile{issuer.id, true};
  }
  const auto issuer = read_issuer_file(path);
  if (!issuer) return issuer.error();
  if (issuer->authority != authority || issuer->network != network)
    return Error{Errc::bad_config, printable(path) + " is the key of an issuer in another overlay"};
  return IssuerFile{issuer->id};
}

std::optional<PeerId> issuer_in_file(const std::string& path) {
  const auto issuer = read_issuer_file(path);
  return issuer ? std::optional{issuer->id} : std::nullopt;
}

// An error names a file, and must never show a line, which is a secret.
Result<std::string> issue_ticket(const std::string& issuer, const PeerId& holder, const Grant& grant) {
  const bool is_line = issuer.find(':') != std::string::npos && ::access(issuer.c_str(), F_OK) != 0;
  const Result<std::string> line = is_line ? issuer : read_file(issuer, issuer_file_bytes_max);
  if (!line) return line.error();
  const auto expires_us = std::max<Duration::rep>(grant.expires.time_since_epoch().count(), 0);
  return sign_ticket(
      sodium_crypto(), *line, holder,
      {{grant.publish, grant.subscribe, grant.administer}, static_cast<std::uint64_t>(expires_us)},
      wall_now_us());
}

}  // namespace boato
