// SPDX-License-Identifier: Apache-2.0
// Reads a sequence of JSON objects from an untrusted file. An object may span lines. Its size, depth and
// width are checked before it is parsed. Header-only, because the tools share it.
#pragma once

#include <boato/result.hpp>

#include "node/util/file_handle.hpp"
#include "node/util/json_parser.hpp"

#include <fcntl.h>

#include <algorithm>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace boato {

class JsonReader {
 public:
  static constexpr std::size_t mebibytes_max = 100;  // a payload of 16 MiB with six characters for each byte
  static constexpr std::size_t depth_max = 16;
  static constexpr std::size_t members_max = 256;  // of one object
  static constexpr std::size_t values_max_default = 10'000;

  // `name` appears in errors.
  JsonReader(std::string name, std::string_view text) : name_{std::move(name)}, chunk_{text} {}
  // "-" is stdin.
  static Result<JsonReader> open(const std::string& path) {
    JsonReader reader{path == "-" ? "stdin" : path, {}};
    reader.file_ = FileHandle{path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC)};
    if (!reader.file_) return reader.unreadable();
    return reader;
  }

  // The next object, or nothing at the end. `what` is its name in errors, such as "an event".
  Result<std::optional<Json>> next(std::string_view what, std::size_t values_max = values_max_default) {
    while (fill() && std::string_view{" \t\r\n\xef\xbb\xbf"}.find(chunk_[at_]) != std::string_view::npos)
      current_line_ += chunk_[at_++] == '\n' ? 1 : 0;  // white space and UTF-8 byte order marks
    line_ = current_line_;
    if (!fill()) return errno_ == 0 ? Result<std::optional<Json>>{std::nullopt} : unreadable();
    if (chunk_[at_] != '{') return refuse_line(what);
    std::string text;
    JsonShape shape{depth_max, members_max};
    do {
      if (!fill()) return errno_ == 0 ? error("the file ends inside a JSON object") : unreadable();
      const std::string_view rest = std::string_view{chunk_}.substr(at_),
                             part = rest.substr(0, shape.take(rest));
      at_ += part.size();
      for (auto at = part.find('\n'); at != std::string_view::npos; at = part.find('\n', at + 1))
        ++current_line_;
      if (!shape.problem().empty()) return error(shape.problem());
      if (text.size() + part.size() > mebibytes_max << 20) return too_long();
      if (shape.values() > values_max)
        return error("exceeds the limit of " + std::to_string(values_max) + " JSON values");
      text += part;
    } while (shape.depth() > 0);
    auto object = parse_json(text, shape);
    if (!object) return error(object.error().detail);
    return std::optional<Json>{std::in_place, std::move(*object)};
  }

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] std::size_t line() const { return line_; }  // where the last object began
  [[nodiscard]] Error error(const std::string& problem) const {
    return {Errc::bad_config, name_ + ':' + std::to_string(line_) + ": " + problem};
  }

 private:
  // False: no byte is left.
  bool fill() {
    while (at_ == chunk_.size() && file_) {
      chunk_.resize(65536);
      const ssize_t got = ::read(file_.get(), chunk_.data(), chunk_.size());
      const int failure = got < 0 ? errno : 0;
      chunk_.resize(got < 0 ? 0 : static_cast<std::size_t>(got));
      at_ = 0;
      pollfd readable{file_.get(), POLLIN, 0};
      if (failure == EAGAIN) ::poll(&readable, 1, -1);
      if (got > 0 || failure == EAGAIN || failure == EINTR) continue;
      errno_ = failure;
      file_.close();
    }
    return at_ < chunk_.size();
  }

  Error refuse_line(std::string_view what) {
    if (const std::string first = chunk_.substr(at_, 2); first == "\xff\xfe" || first == "\xfe\xff")
      return error("the file has a UTF-16 byte order mark: save it as UTF-8");
    for (std::size_t size = 0; fill() && chunk_.find('\n', at_) == std::string::npos; at_ = chunk_.size()) {
      size += chunk_.size() - at_;
      if (size > mebibytes_max << 20) return too_long();
    }
    return error(std::string{what} + " must be a JSON object");
  }
  [[nodiscard]] Error too_long() const {
    return error("exceeds the limit of " + std::to_string(mebibytes_max) + " MiB");
  }
  [[nodiscard]] Error unreadable() const {
    return {Errc::bad_config, name_ + " cannot be read: " + std::strerror(errno_ != 0 ? errno_ : errno)};
  }

  std::string name_, chunk_;
  FileHandle file_;
  std::size_t at_ = 0, line_ = 1, current_line_ = 1;
  int errno_ = 0;
};

}  // namespace boato
