// SPDX-License-Identifier: Apache-2.0
// Any lines as the requests of one client, served by a real peer that has no address. Every answer is one
// line of JSON with an id, and the peer survives.
#include "node/server/request_fields.hpp"
#include "node/server/session.hpp"
#include "node/util/json_parser.hpp"

#include <cstdint>
#include <cstdlib>
#include <optional>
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

// A new peer now and then keeps the memory level, and a failure reproducible from few inputs.
Hub& shared_hub() {
  constexpr unsigned inputs_per_peer = 200;
  static const auto config = Config::load({.file = "/dev/null"});
  static std::optional<Peer> peer;
  static std::optional<Hub> hub;
  static unsigned inputs = 0;
  if (inputs++ % inputs_per_peer != 0) return *hub;
  hub.reset();
  if (peer) static_cast<void>(peer->close(Duration{0}));
  Options options;
  options.listen.clear();
  auto started = Peer::start(options);
  if (!config || !started) std::abort();
  peer.emplace(std::move(*started));
  return hub.emplace(*peer, *config);
}

}  // namespace
}  // namespace boato

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  Session session{shared_hub()};
  std::istringstream requests{std::string{reinterpret_cast<const char*>(data), size}};
  for (std::string line; std::getline(requests, line) && !session.stalled() && !session.broken();) {
    if (!leaves_the_test(line)) session.on_line(line);
    if (line.size() >= frame_head_bytes) static_cast<void>(read_publish_frame(line));
    session.turn();
  }
  std::istringstream answers{session.output()};
  for (std::string line; std::getline(answers, line);)
    if (!line.starts_with("{\"id\":") || !Json::accept(line)) std::abort();
  return 0;
}
