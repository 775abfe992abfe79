// SPDX-License-Identifier: Apache-2.0
// The start line and the headers of an HTTP/1.1 request or response.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace boato::transport {

inline constexpr std::size_t http_head_bytes_max = std::size_t{16} << 10;

struct HttpHead {
  enum class State : std::uint8_t { incomplete, complete, malformed, too_long };
  State state{};
  std::size_t size = 0;  // in the input; all of the input if the head is not valid
  std::string target{};  // of a request
  bool has_body = false;
  unsigned status = 0;   // of a response
  std::string reason{};  // of a response
  bool is_upgrade = false;
  std::map<std::string, std::string> headers{};  // by lower-case name; repeated ones are joined with commas

  [[nodiscard]] std::string header(const std::string& name) const;
  // Whether a header's list has this item, in any case.
  [[nodiscard]] bool lists(const std::string& name, std::string_view lower_case_item) const;
  // Such as "404 Not Found", fit for a log.
  [[nodiscard]] std::string status_text() const;
};

// Both notice another protocol by its first bytes, and so does the first one for a method other than GET.
[[nodiscard]] HttpHead parse_get_request(std::string_view input);
[[nodiscard]] HttpHead parse_response(std::string_view input);

}  // namespace boato::transport
