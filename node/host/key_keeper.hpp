// SPDX-License-Identifier: Apache-2.0
// Keeps a peer's network keys equal to its key files and to what KeyExchange has received, and says when its
// next start would have other keys. Loop thread only.
#pragma once

#include "node/host/host_parts.hpp"

#include <memory>
#include <string>

namespace boato {

class HostLog;
class KeyExchange;
struct KeyChange;

class KeyKeeper {
 public:
  KeyKeeper(const HostParts& parts, KeyExchange& exchange, HostLog& log);
  ~KeyKeeper();
  KeyKeeper(const KeyKeeper&) = delete;
  KeyKeeper& operator=(const KeyKeeper&) = delete;

  // Applies the keys that earlier runs have received. Errors: bad_config, internal.
  [[nodiscard]] Result<void> load(Time now);
  // Reads the key files again. True: a key in use has changed. Errors: bad_config (no key has changed).
  [[nodiscard]] Result<bool> reload(Time now);
  // Takes a change from the exchange, or repeats a failed write. True: a key in use has changed.
  [[nodiscard]] bool follow(Time now);

  // The keys that the peer may claim to have. A received key is among them only while a restart would keep
  // it.
  [[nodiscard]] const LinkSetup& lasting_keys() const;
  // Why the next start would fail, or would have other keys. It reads the files. Empty: there is no fault.
  [[nodiscard]] std::string fault() const;

 private:
  struct State;

  [[nodiscard]] Result<Secrets::Owner> read_configured() const;
  [[nodiscard]] bool take(const KeyChange& change);
  void store(Time now);
  bool apply(Time now);

  const HostParts& parts_;
  KeyExchange& exchange_;
  HostLog& log_;
  std::unique_ptr<State> state_;  // null in an open overlay
  std::string write_failure_;     // The data folder lacks the last change.
  Time retry_at_ = never;
  bool has_reload_failed_ = false;
};

}  // namespace boato
