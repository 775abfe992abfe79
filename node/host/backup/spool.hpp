// SPDX-License-Identifier: Apache-2.0
// A file without a name for bytes that may be needed again soon.
#pragma once

#include <boato/result.hpp>

#include "overlay/queue/codec.hpp"

#include <cstdio>
#include <memory>
#include <string>

namespace boato::backup {

class Spool {
 public:
  struct Place {
    std::uint64_t offset = 0, size = 0;
  };

  // Errors of all functions: bad_config.
  [[nodiscard]] static Result<Spool> open(const std::string& folder);
  [[nodiscard]] Result<Place> add(Bytes bytes);
  // The view holds until the next call.
  [[nodiscard]] Result<Bytes> read(Place place);

 private:
  struct Close {
    void operator()(std::FILE* file) const { static_cast<void>(std::fclose(file)); }
  };

  [[nodiscard]] Error failure() const;

  std::string folder_;
  std::unique_ptr<std::FILE, Close> file_;
  std::uint64_t size_ = 0;
  queue::Buffer buffer_;
};

}  // namespace boato::backup
