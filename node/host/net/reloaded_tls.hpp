// SPDX-License-Identifier: Apache-2.0
// A TLS context that follows its files, so that a renewed certificate needs no signal and no restart.
#pragma once

#include "node/transport/tls_context.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace boato {

class ReloadedTls {
 public:
  using Loader = std::function<Result<transport::TlsContext>()>;
  // Loads the context. The caller checks error().
  ReloadedTls(std::vector<std::string> paths, Loader loader);

  // Loads it again if a file has changed, or if the last try has failed. A failure keeps the former context.
  void refresh();
  // The same, but only after a change, so that the call is cheap enough for every connection.
  [[nodiscard]] const transport::TlsContext& current();

  [[nodiscard]] const transport::TlsContext& loaded() const { return context_; }
  [[nodiscard]] const std::string& error() const { return error_; }  // of the last try

 private:
  void load();
  [[nodiscard]] std::vector<std::int64_t> read_stamps() const;

  std::vector<std::string> paths_;
  Loader loader_;
  std::vector<std::int64_t> stamps_;
  transport::TlsContext context_;
  std::string error_;
};

}  // namespace boato
