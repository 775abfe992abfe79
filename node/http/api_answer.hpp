// SPDX-License-Identifier: Apache-2.0
// The answers of the JSON API.
#pragma once

#include "node/format/item_json.hpp"
#include "node/http/http_message.hpp"

#include <microhttpd.h>

namespace boato {

[[nodiscard]] inline HttpAnswer json_answer(const Json& json, unsigned status = MHD_HTTP_OK) {
  return {status, to_line(json), "application/json"};
}

[[nodiscard]] inline HttpAnswer error_answer(const Error& error) {
  const Errc code = error.code;
  const bool is_invalid = code == Errc::bad_name || code == Errc::bad_predicate || code == Errc::bad_config;
  return json_answer(to_json(error, "error"), code == Errc::no_such       ? MHD_HTTP_NOT_FOUND
                                              : code == Errc::not_allowed ? MHD_HTTP_FORBIDDEN
                                              : is_invalid                ? MHD_HTTP_BAD_REQUEST
                                                                          : MHD_HTTP_SERVICE_UNAVAILABLE);
}

[[nodiscard]] inline HttpAnswer result_answer(const Result<Json>& result) {
  return result ? json_answer(*result) : error_answer(result.error());
}

[[nodiscard]] inline HttpAnswer pending_answer() {
  return {MHD_HTTP_ACCEPTED, "the peers are being asked; try again\n"};
}

}  // namespace boato
