// SPDX-License-Identifier: Apache-2.0
// Where `boato pub` takes its payloads from: an argument, all of stdin, or each line of it.
#pragma once

#include <boato/result.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace boato {

class PayloadSource {
 public:
  static constexpr std::size_t payload_bytes_max = std::size_t{16} << 20;  // no configuration allows more

  enum class From : std::uint8_t { argument, input, lines };
  PayloadSource(From from, std::string argument);

  // The next payload, if one is there. Errors: too_large (the payload is skipped whole); bad_config (stdin
  // cannot be read, and nothing follows).
  std::optional<Result<std::string>> next();
  [[nodiscard]] bool wants_input() const { return !ended_; }  // after next() had nothing
  void read_some();                                           // stdin is readable
  void stop();                                                // no more
  [[nodiscard]] bool ended() const { return ended_ && !whole_ && !error_ && taken_ >= text_.size(); }
  // The last line had no LF, but a CR inside it.
  [[nodiscard]] bool has_cr_line_ends() const { return has_cr_line_ends_; }

 private:
  std::optional<Result<std::string>> next_line();

  From from_;
  std::string text_;
  std::size_t taken_ = 0;
  std::size_t searched_ = 0;  // no line ends between `taken_` and here
  bool ended_ = false;        // nothing more comes from stdin
  bool whole_ = false;        // `text_` is one payload, which has not been taken
  bool skipping_ = false;     // the rest of a line that is too long
  bool has_cr_line_ends_ = false;
  std::optional<Error> error_;
};

}  // namespace boato
