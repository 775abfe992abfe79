// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/zenoh_system.hpp"

#include "tools/bench/zenoh_session.hpp"

#ifdef BENCH_ZENOH
#include <unistd.h>

#include <atomic>
#include <thread>

namespace bench {
namespace {

struct Receiver {
  Sink* sink = nullptr;
  std::atomic<bool> done{false};

  void operator()(std::span<const std::byte> head) {
    if (sink->take(head)) done = true;
  }
};

void subscribe(const std::string& tls, const std::string& address, Sink& sink,
               const std::function<void()>& ready) {
  static Receiver receiver;
  static z_owned_session_t session;
  receiver.sink = &sink;
  if (!open_zenoh_session(session, tls, "", address)) return;
  if (!subscribe_zenoh(session, !sink.has_one_topic(), receiver)) return;
  ready();
  while (!receiver.done) std::this_thread::sleep_for(std::chrono::milliseconds{5});
}

// The session stays open until the process ends.
bool publish(const std::string& tls, Sending& sending, const std::function<void(std::string)>& announce,
             const std::function<bool()>& all_ready) {
  static z_owned_session_t session;
  const std::string address = zenoh_endpoint(std::to_string(20000 + getpid() % 10000));
  if (!open_zenoh_session(session, tls, address, "")) return false;
  const bool is_express = sending.work.rate > 0;  // no batching where the latency counts
  std::vector<z_owned_publisher_t> publishers(sending.work.topics);
  for (std::size_t i = 0; i < publishers.size(); ++i)
    if (!declare_zenoh_publisher(session, publishers[i], topic_name(i), is_express)) return false;
  announce(address);
  if (!all_ready()) return false;
  std::this_thread::sleep_for(std::chrono::milliseconds{300});  // zenoh does not acknowledge a subscription
  return sending.run(
      [&](std::span<const std::byte> payload) { return put_zenoh(publishers[sending.topic()], payload); });
}

}  // namespace

System zenoh_system(const std::string& tls) {
  return {"zenoh", [tls](auto&&... arguments) { subscribe(tls, arguments...); },
          [tls](auto&&... arguments) { return publish(tls, arguments...); }};
}

}  // namespace bench
#endif
