// SPDX-License-Identifier: Apache-2.0
// Any bytes at a WebSocket listener, and as the answer to a dial through a proxy: the link gets the same
// bytes however they are cut, and every cause of an end is printable.
#include "node/host/net/channel.hpp"
#include "node/host/net/client_address.hpp"
#include "node/host/net/web_layers.hpp"
#include "node/util/printable.hpp"

#include <cstdint>
#include <cstdlib>

namespace boato {
namespace {

std::string feed(Channel& channel, Bytes input, std::size_t piece) {
  std::string payload;
  for (std::size_t at = 0; at < input.size(); at += piece) {
    const Bytes bytes = input.subspan(at, std::min(piece, input.size() - at));
    payload += channel.receive(bytes);
    static_cast<void>(channel.take_output());
  }
  if (const auto cause = channel.end(); cause && printable(*cause) != *cause) std::abort();
  return payload;
}

}  // namespace
}  // namespace boato

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace boato;
  const Bytes input = std::as_bytes(std::span{data, size});
  const Settings settings;
  WebLayers layers{settings};
  const Endpoint url = *parse_endpoint("ws://127.0.0.1:1/boato");
  const auto choose = [&](char first, std::string& forwarded) {
    return layers.for_accept({}, url, first, forwarded);
  };
  Channel whole{choose, true}, in_pieces{choose, true};
  if (feed(whole, input, size) != feed(in_pieces, input, 7)) std::abort();
  const AddressRange everyone{{}, 0};
  static_cast<void>(client_behind({}, whole.forwarded_for(), {&everyone, 1}));
  Channel dial{layers.for_dial(url, HttpProxy{url})};
  feed(dial, input, 7);
  return 0;
}
