// SPDX-License-Identifier: Apache-2.0
// boato-bench-request: one side of a request's round trip, for tools/bench/request_compare.
//
//   boato-bench-request boato|nats respond ADDRESS      echoes requests until stdin ends; prints its address
//   boato-bench-request boato|nats ask ADDRESS BYTES SECONDS    one request at a time; prints JSON
//
// Both systems use their library's blocking request and a responder with a handler.
#include <boato/boato.hpp>

#ifdef BENCH_NATS
#include <nats/nats.h>
#endif

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
using Ask = std::function<bool(const std::string& payload)>;  // true if the echo has come

constexpr std::chrono::seconds request_patience{10};

int complain(const std::string& why) {
  std::fprintf(stderr, "boato-bench-request: %s\n", why.c_str());
  return 1;
}

int serve(const std::string& address) {
  std::printf("%s\n", address.c_str());
  std::fflush(stdout);
  while (std::getchar() != EOF) {
  }
  return 0;
}

int measure(const Ask& ask, std::size_t bytes, double seconds) {
  const std::string payload(bytes, 'x');
  const std::chrono::duration<double> length{seconds};
  const auto from = Clock::now() + length / 5, until = from + length;  // the first part warms up
  std::vector<double> trips;
  for (auto begin = Clock::now(); begin < until || trips.empty(); begin = Clock::now()) {
    if (!ask(payload)) return complain("a request got no echo");
    if (begin >= from)
      trips.push_back(std::chrono::duration<double, std::micro>{Clock::now() - begin}.count());
  }
  std::ranges::sort(trips);
  std::printf("{\"requests\":%zu,\"p50_us\":%.1f,\"p99_us\":%.1f}\n", trips.size(), trips[trips.size() / 2],
              trips[trips.size() * 99 / 100]);
  return 0;
}

int run_boato(bool responds, const std::string& address, std::size_t bytes, double seconds) {
  boato::Options options;
  (responds ? options.listen : options.join) = {address};
  auto peer = boato::Peer::start(options);
  if (!peer) return complain(peer.error().detail);
  if (const auto ready = peer->ready(request_patience); !ready) return complain(ready.error().detail);
  if (responds) {
    const auto responder = peer->respond(
        "echo", [](boato::Request request) { static_cast<void>(request.reply(request.event().payload())); });
    return responder ? serve(peer->addresses().front()) : complain(responder.error().detail);
  }
  const boato::RequestOptions once{.within = request_patience};
  return measure(
      [&](const std::string& payload) {
        const auto replies = peer->request("echo", boato::bytes(payload), once);
        return replies && replies->front().text() == payload;
      },
      bytes, seconds);
}

#ifdef BENCH_NATS
void echo_nats(natsConnection* connection, natsSubscription*, natsMsg* request, void*) {
  natsConnection_Publish(connection, natsMsg_GetReply(request), natsMsg_GetData(request),
                         natsMsg_GetDataLength(request));
  natsMsg_Destroy(request);
}

int run_nats(bool responds, const std::string& address, std::size_t bytes, double seconds) {
  natsOptions* options = nullptr;
  natsOptions_Create(&options);
  natsOptions_SetURL(options, ("nats://" + address).c_str());
  natsOptions_SetSendAsap(options, true);  // by default a reply waits for the library's flusher thread
  natsConnection* connection = nullptr;
  if (natsConnection_Connect(&connection, options) != NATS_OK)
    return complain("no NATS server at " + address);
  if (responds) {
    natsSubscription* subscription = nullptr;
    const bool ready =
        natsConnection_Subscribe(&subscription, connection, "echo", echo_nats, nullptr) == NATS_OK &&
        natsConnection_Flush(connection) == NATS_OK;
    return ready ? serve(address) : complain("the NATS subscription failed");
  }
  return measure(
      [&](const std::string& payload) {
        natsMsg* reply = nullptr;
        if (natsConnection_Request(&reply, connection, "echo", payload.data(),
                                   static_cast<int>(payload.size()),
                                   std::chrono::milliseconds{request_patience}.count()) != NATS_OK)
          return false;
        const bool echoed =
            std::string_view{natsMsg_GetData(reply),
                             static_cast<std::size_t>(natsMsg_GetDataLength(reply))} == payload;
        natsMsg_Destroy(reply);
        return echoed;
      },
      bytes, seconds);
}
#else
int run_nats(bool, const std::string&, std::size_t, double) {
  return complain("built without NATS: install libnats-dev, and configure again");
}
#endif

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words{argv + 1, argv + argc};
  const bool responds = words.size() == 3 && words[1] == "respond";
  if ((!responds && (words.size() != 5 || words[1] != "ask")) || (words[0] != "boato" && words[0] != "nats"))
    return complain("usage: boato|nats respond ADDRESS, or boato|nats ask ADDRESS BYTES SECONDS");
  const std::size_t bytes = responds ? 0 : std::strtoull(words[3].c_str(), nullptr, 10);
  const double seconds = responds ? 0 : std::strtod(words[4].c_str(), nullptr);
  return (words[0] == "boato" ? run_boato : run_nats)(responds, words[2], bytes, seconds);
}
