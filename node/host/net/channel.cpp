// SPDX-License-Identifier: Apache-2.0
#include "node/host/net/channel.hpp"

#include "node/host/net/client_address.hpp"

#include <utility>

namespace boato {
namespace {

// Common proxies close a connection after 30 to 60 s of silence.
constexpr Duration ping_after_silence = std::chrono::seconds{25};
// Reached only by a client that sends pings and does not read the answers.
constexpr std::size_t channel_output_max = std::size_t{256} << 10;

std::string_view characters_of(Bytes bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

}  // namespace

// Returns the bytes after the proxy's header, once there are any.
std::string Channel::choose_layers() {
  if (accepts_proxy_header_) {
    const ProxyHeader header = parse_proxy_header(first_bytes_);
    if (header.state == ProxyHeader::State::malformed) end_ = "the header of the PROXY protocol is malformed";
    if (header.state == ProxyHeader::State::incomplete || end_) return {};
    accepts_proxy_header_ = false;
    proxied_client_ = header.client;
    first_bytes_.erase(0, header.size);
  }
  if (first_bytes_.empty()) return {};
  transport::Layers layers = std::exchange(chooser_, nullptr)(first_bytes_.front(), forwarded_for_);
  if (!layers.empty()) stack_.emplace(std::move(layers));
  return std::exchange(first_bytes_, {});
}

std::string Channel::receive(Bytes bytes) {
  if (end_) return {};
  std::string_view input = characters_of(bytes);
  std::string first;
  if (chooser_) {
    first_bytes_ += input;
    input = first = choose_layers();
  }
  if (!stack_) return std::string{input};
  std::string payload = stack_->receive(input);
  if (stack_->output_size() > channel_output_max) end_ = "the other side does not read its WebSocket";
  return payload;
}

void Channel::send(Bytes bytes) { stack_->send(characters_of(bytes)); }

// The listener pings, because a page in a browser cannot.
bool Channel::keep_alive(Time now) {
  if (std::exchange(has_written_, false)) written_at_ = now;
  if (!pings_ || has_output() || now - written_at_ < ping_after_silence) return false;
  stack_->ping();
  return true;
}

bool Channel::finish() {
  if (!stack_ || std::exchange(has_finished_, true)) return false;
  stack_->finish();
  return true;
}

std::string Channel::take_output() {
  has_written_ = true;
  return stack_ ? stack_->take_output() : std::string{};
}

}  // namespace boato
