// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/zenoh_system.hpp"

#ifdef BENCH_ZENOH
#include <zenoh.h>

#include <unistd.h>

#include <atomic>
#include <thread>

namespace bench {
namespace {

bool open_session(z_owned_session_t& session, const std::string& tls, const std::string& listen,
                  const std::string& connect) {
  const std::string text =
      "{mode:'peer',scouting:{multicast:{enabled:false},gossip:{enabled:false}},listen:{endpoints:[" +
      listen + "]},connect:{endpoints:[" + connect +
      "]},transport:{shared_memory:{enabled:false},link:{tls:{root_ca_certificate:'" + tls +
      "/ca.pem',listen_private_key:'" + tls + "/key.pem',listen_certificate:'" + tls + "/cert.pem'}}}}";
  z_owned_config_t config;
  return zc_config_from_str(&config, text.c_str()) == Z_OK &&
         z_open(&session, z_move(config), nullptr) == Z_OK;
}

struct Receiver {
  Sink* sink = nullptr;
  std::atomic<bool> done{false};
};

// The sink reads only the first bytes, so a payload in several pieces is not joined.
void on_sample(z_loaned_sample_t* sample, void* context) {
  Receiver& receiver = *static_cast<Receiver*>(context);
  std::byte head[16];
  z_bytes_reader_t reader = z_bytes_get_reader(z_sample_payload(sample));
  const std::size_t size = z_bytes_reader_read(&reader, reinterpret_cast<std::uint8_t*>(head), sizeof head);
  if (receiver.sink->take({head, size})) receiver.done = true;
}

void subscribe(const std::string& tls, const std::string& address, Sink& sink,
               const std::function<void()>& ready) {
  static Receiver receiver;
  static z_owned_session_t session;
  receiver.sink = &sink;
  if (!open_session(session, tls, "", address)) return;
  z_view_keyexpr_t key;
  z_view_keyexpr_from_str(&key, sink.has_one_topic() ? "bench/0" : "bench/*");  // a wildcard halves its rate
  z_owned_closure_sample_t handler;
  z_closure_sample(&handler, on_sample, nullptr, &receiver);
  if (z_declare_background_subscriber(z_loan(session), z_loan(key), z_move(handler), nullptr) != Z_OK) return;
  ready();
  while (!receiver.done) std::this_thread::sleep_for(std::chrono::milliseconds{5});
}

// The publishers block instead of dropping, as boato's do. The session stays open until the process ends.
bool publish(const std::string& tls, Sending& sending, const std::function<void(std::string)>& announce,
             const std::function<bool()>& all_ready) {
  static z_owned_session_t session;
  const std::string address = "'tls/localhost:" + std::to_string(20000 + getpid() % 10000) + "'";
  if (!open_session(session, tls, address, "")) return false;
  z_publisher_options_t options;
  z_publisher_options_default(&options);
  options.congestion_control = Z_CONGESTION_CONTROL_BLOCK;
  options.is_express = sending.work.rate > 0;  // no batching where the latency counts
  std::vector<z_owned_publisher_t> publishers(sending.work.topics);
  for (std::size_t i = 0; i < publishers.size(); ++i) {
    const std::string name = topic_name(i);
    z_view_keyexpr_t key;
    z_view_keyexpr_from_str(&key, name.c_str());
    if (z_declare_publisher(z_loan(session), &publishers[i], z_loan(key), &options) != Z_OK) return false;
  }
  announce(address);
  if (!all_ready()) return false;
  std::this_thread::sleep_for(std::chrono::milliseconds{300});  // zenoh does not acknowledge a subscription
  return sending.run([&](std::span<const std::byte> payload) {
    z_owned_bytes_t bytes;
    // zenoh has serialised the payload when the put returns, so it needs no copy.
    z_bytes_from_static_buf(&bytes, reinterpret_cast<std::uint8_t*>(const_cast<std::byte*>(payload.data())),
                            payload.size());
    return z_publisher_put(z_loan(publishers[sending.topic()]), z_move(bytes), nullptr) == Z_OK;
  });
}

}  // namespace

System zenoh_system(const std::string& tls) {
  return {"zenoh", [tls](auto&&... arguments) { subscribe(tls, arguments...); },
          [tls](auto&&... arguments) { return publish(tls, arguments...); }};
}

}  // namespace bench
#endif
