// SPDX-License-Identifier: Apache-2.0
#include "node/cli/payload_source.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

namespace boato {

namespace {

Error payload_too_large() {
  return {Errc::too_large, "the payload has more than 16MiB, the highest value of limits.payload_max"};
}

}  // namespace

PayloadSource::PayloadSource(From from, std::string argument)
    : from_{from}, text_{std::move(argument)}, ended_{from == From::argument}, whole_{from != From::lines} {}

std::optional<Result<std::string>> PayloadSource::next() {
  if (error_) return *std::exchange(error_, std::nullopt);
  if (from_ == From::lines) return next_line();
  if (!ended_ || !std::exchange(whole_, false)) return std::nullopt;
  return std::exchange(text_, {});
}

std::optional<Result<std::string>> PayloadSource::next_line() {
  const std::size_t end = text_.find('\n', searched_);
  if (end != std::string::npos) {
    std::string line = text_.substr(taken_, end - taken_);
    searched_ = taken_ = end + 1;
    return line;
  }
  text_.erase(0, std::exchange(taken_, 0));
  searched_ = text_.size();
  skipping_ = skipping_ || text_.size() > payload_bytes_max;
  if (text_.empty() || (!ended_ && !skipping_)) return std::nullopt;
  searched_ = 0;
  std::string line = std::exchange(text_, {});  // the last line may have no end
  has_cr_line_ends_ = line.find('\r') < line.size() - 1;
  if (skipping_) return payload_too_large();
  return line;
}

void PayloadSource::read_some() {
  std::array<char, 65536> buffer{};
  const ssize_t got = ::read(STDIN_FILENO, buffer.data(), buffer.size());
  if (got < 0 && (errno == EINTR || errno == EAGAIN)) return;
  if (got < 0) {
    error_.emplace(Errc::bad_config, std::string{"cannot read stdin: "} + std::strerror(errno));
    return stop();
  }
  std::string_view chunk{buffer.data(), static_cast<std::size_t>(got)};
  if (skipping_) {
    const std::size_t end = chunk.find('\n');
    skipping_ = end == std::string_view::npos;
    chunk.remove_prefix(skipping_ ? chunk.size() : end + 1);
  }
  text_ += chunk;
  ended_ = got == 0;
  if (from_ == From::input && text_.size() > payload_bytes_max) {
    error_ = payload_too_large();
    stop();
  }
}

void PayloadSource::stop() {
  ended_ = true;
  whole_ = false;
  searched_ = taken_ = 0;
  text_.clear();
}

}  // namespace boato
