// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/mqtt/websocket/websocket.hpp"

namespace boato::gateway::mqtt {
namespace {

// Small writes share a frame. Beyond this size they are passed on at once, so that they count as congestion.
constexpr std::size_t frame_bytes = std::size_t{16} << 10;

using FramesEnd = transport::WebSocketFrames::End;

std::string_view reason_for(FramesEnd end) {
  if (end == FramesEnd::text_frame) return "MQTT needs binary WebSocket frames";
  return end == FramesEnd::malformed ? "a WebSocket frame is malformed" : "";
}

}  // namespace

WebSocket::WebSocket(Loop& loop, const transport::UpgradeRule& rule, std::shared_ptr<Client> connection)
    : loop_{loop}, rule_{rule}, connection_{std::move(connection)} {}

std::size_t WebSocket::upgrade(std::string_view input) {
  const transport::Upgrade answer = transport::answer_upgrade(input, rule_, connection_->local_address());
  if (answer.size == 0) return 0;
  connection_->write(answer.response);
  if (answer.refusal.empty())
    frames_.emplace(transport::WebSocketFrames::Side::server);
  else
    connection_->close(answer.refusal);
  return answer.size;
}

void WebSocket::write_frames() {
  std::string bytes;
  frames_->write_to(bytes);
  if (!bytes.empty()) connection_->write(bytes);
}

std::size_t WebSocket::on_bytes(std::string_view input) {
  if (!frames_) return upgrade(input);
  frames_->receive(input, input_);
  offer();
  write_frames();
  return input.size();
}

void WebSocket::offer() {
  std::string_view rest = input_;
  while (!rest.empty() && reading_ && !closed()) {
    const std::size_t used = session_->on_bytes(rest);
    if (used == 0) break;
    rest.remove_prefix(used);
  }
  if (rest.size() != input_.size()) std::string{rest}.swap(input_);
  if (!reading_) return;
  // The connection closes once the session has taken the bytes that precede the end of the frames.
  if (frames_ && frames_->end() != FramesEnd::none) return close(reason_for(frames_->end()));
  connection_->set_reading(true);
}

// The connection is read again only after the session has taken what waits here.
void WebSocket::set_reading(bool reading) {
  if (std::exchange(reading_, reading) == reading) return;
  if (!reading) return connection_->set_reading(false);
  loop_.defer([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->offer();
  });
}

void WebSocket::write(std::string_view data) {
  if (closed()) return;
  if (output_.empty())
    loop_.defer([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->flush();
    });
  output_ += data;
  if (output_.size() >= frame_bytes) flush();
}

void WebSocket::flush() {
  if (output_.empty()) return;
  frames_->send(std::exchange(output_, {}));
  write_frames();
}

void WebSocket::close(std::string_view reason) {
  if (closed()) return;
  flush();
  if (frames_) {
    frames_->close();
    write_frames();
  }
  connection_->close(reason);
}

}  // namespace boato::gateway::mqtt
