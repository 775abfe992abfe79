// SPDX-License-Identifier: Apache-2.0
#include "node/transport/http_head.hpp"

#include "node/util/ascii_case.hpp"
#include "node/util/printable.hpp"

#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

namespace boato::transport {
namespace {

template <bool IsRequest>
HttpHead parse_head(std::string_view input, std::string_view first_bytes) {
  using State = HttpHead::State;
  if (!first_bytes.starts_with(input.substr(0, first_bytes.size()))) return {State::malformed, input.size()};
  const std::size_t blank_line = input.substr(0, http_head_bytes_max).find("\r\n\r\n");
  if (blank_line == std::string_view::npos) {
    if (input.find("\n\n") != std::string_view::npos) return {State::malformed, input.size()};
    return input.size() < http_head_bytes_max ? HttpHead{} : HttpHead{State::too_long, input.size()};
  }
  HttpHead head{State::complete, blank_line + 4};
  boost::beast::http::parser<IsRequest, boost::beast::http::empty_body> parser;
  parser.header_limit(http_head_bytes_max);
  parser.skip(!IsRequest);
  boost::beast::error_code error;
  const std::size_t used = parser.put(boost::asio::const_buffer{input.data(), head.size}, error);
  if (error || used != head.size || !parser.is_header_done()) return {State::malformed, input.size()};
  const auto text_of = [](const auto& text) { return std::string_view{text.data(), text.size()}; };
  if constexpr (IsRequest) {
    head.target = text_of(parser.get().target());
  } else {
    head.status = parser.get().result_int();
    head.reason = text_of(parser.get().reason());
  }
  head.has_body = !parser.is_done();
  head.is_upgrade = parser.upgrade();
  for (const auto& field : parser.get()) {
    std::string& value = head.headers[ascii_lower(text_of(field.name_string()))];
    value.append(value.empty() ? "" : ",").append(text_of(field.value()));
  }
  return head;
}

}  // namespace

std::string HttpHead::header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? std::string{} : found->second;
}

bool HttpHead::lists(const std::string& name, std::string_view lower_case_item) const {
  std::string list = ',' + ascii_lower(header(name)) + ',';
  std::erase_if(list, [](char letter) { return letter == ' ' || letter == '\t'; });
  return list.find(',' + std::string{lower_case_item} + ',') != std::string::npos;
}

std::string HttpHead::status_text() const {
  constexpr std::size_t reason_max = 60;
  return std::to_string(status) + (reason.empty() ? "" : ' ' + printable(reason.substr(0, reason_max)));
}

HttpHead parse_get_request(std::string_view input) { return parse_head<true>(input, "GET "); }
HttpHead parse_response(std::string_view input) { return parse_head<false>(input, "HTTP/"); }

}  // namespace boato::transport
