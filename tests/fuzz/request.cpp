// SPDX-License-Identifier: Apache-2.0
// Any lines as the requests of one client, served by a real peer that has no address. Every answer is one
// line of JSON with an id, and the peer survives.
#include "node/server/base/request_fields.hpp"
#include "node/server/socket/session.hpp"
#include "node/util/json_parser.hpp"
#include "tests/fuzz/shared_hub.hpp"

#include <cstdint>
#include <cstdlib>
#include <sstream>

namespace boato {
namespace {

// These requests change the format, end the process, use files, or wait for as long as the client likes.
bool leaves_the_test(const std::string& line) {
  const auto request = parse_json(line, 64, 1024);
  if (!request || !request->is_object()) return false;
  const std::string verb = text_in(*request, "do");
  return verb == "frames" || verb == "close" || verb == "leave" || !text_in(*request, "file").empty() ||
         number_in(*request, "within_us") > 10'000;
}

}  // namespace
}  // namespace boato

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  Session session{shared_hub()};
  std::istringstream requests{std::string{reinterpret_cast<const char*>(data), size}};
  for (std::string line; std::getline(requests, line) && !session.stalled() && !session.broken();) {
    if (!leaves_the_test(line)) session.on_line(line);
    session.turn();
  }
  std::istringstream answers{session.output()};
  for (std::string line; std::getline(answers, line);)
    if (!line.starts_with("{\"id\":") || !Json::accept(line)) std::abort();
  return 0;
}
