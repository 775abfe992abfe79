// SPDX-License-Identifier: Apache-2.0
// Any bytes as binary frames of the control socket. A real peer takes them as a client's, and the client's
// decoders take them as a node's. Everything that the peer answers must be a valid line or frame.
#include "node/host/api/control_frames.hpp"
#include "node/server/socket/session.hpp"
#include "tests/fuzz/shared_hub.hpp"

#include <cstdint>
#include <cstdlib>

namespace boato {
namespace {

// Copies each field, so that the sanitizers see a view that points outside the frame.
void decode_as_client(std::string_view frame) {
  const FrameKind kind = frame_kind(frame);
  if (read_run_frame(frame) && kind != FrameKind::accepted && kind != FrameKind::receipts) std::abort();
  const auto delivered = read_events_frame(frame);
  if (!delivered) return;
  std::string fields;
  for (const FramedEvent& event : delivered->events)
    for (const auto field : {event.topic, event.key, event.type, event.attributes, event.payload})
      fields += field;
  if (kind != FrameKind::events || fields.size() > frame.size()) std::abort();
}

void check_answers(std::string_view output) {
  while (!output.empty()) {
    const bool framed = output.starts_with(frame_marker);
    const std::size_t size = framed ? frame_size(output) : output.find('\n') + 1;
    if (size == 0 || size > output.size()) std::abort();
    const std::string_view answer = output.substr(0, size);
    if (framed ? !read_run_frame(answer) && !read_events_frame(answer) : !Json::accept(answer)) std::abort();
    output.remove_prefix(size);
  }
}

}  // namespace
}  // namespace boato

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  Session session{shared_hub()};
  session.on_line(R"({"id":1,"do":"frames"})");
  session.on_line(R"({"id":2,"do":"sub","pattern":"t"})");
  std::string_view input{reinterpret_cast<const char*>(data), size};
  while (input.size() >= frame_head_bytes && !session.stalled()) {
    // The last frame ends with the input, so most mutations reach the decoders.
    const std::string frame{input.substr(0, frame_size(input))};
    input.remove_prefix(frame.size());
    decode_as_client(frame);
    if (!session.on_frame(frame)) break;
    session.turn();
  }
  check_answers(session.output());
  return 0;
}
