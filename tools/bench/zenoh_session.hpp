// SPDX-License-Identifier: Apache-2.0
// How the benchmarks use zenoh: in peer mode over TLS on the loopback, without scouting and shared memory.
#pragma once

#ifdef BENCH_ZENOH
#include <zenoh.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

namespace bench {

inline std::string zenoh_endpoint(const std::string& port) { return "'tls/localhost:" + port + "'"; }

// `tls` is a folder with ca.pem, and with cert.pem and key.pem for localhost. `listen` and `connect` are
// endpoints with commas between them.
inline bool open_zenoh_session(z_owned_session_t& session, const std::string& tls, const std::string& listen,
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

// The publisher blocks instead of dropping, as boato's does. An express publisher does not batch.
inline bool declare_zenoh_publisher(const z_owned_session_t& session, z_owned_publisher_t& publisher,
                                    const std::string& name, bool is_express) {
  z_publisher_options_t options;
  z_publisher_options_default(&options);
  options.congestion_control = Z_CONGESTION_CONTROL_BLOCK;
  options.is_express = is_express;
  z_view_keyexpr_t key;
  z_view_keyexpr_from_str(&key, name.c_str());
  return z_declare_publisher(z_loan(session), &publisher, z_loan(key), &options) == Z_OK;
}

// zenoh has serialised the payload when the put returns, so it needs no copy.
inline bool put_zenoh(const z_owned_publisher_t& publisher, std::span<const std::byte> payload) {
  z_owned_bytes_t bytes;
  z_bytes_from_static_buf(&bytes, reinterpret_cast<std::uint8_t*>(const_cast<std::byte*>(payload.data())),
                          payload.size());
  return z_publisher_put(z_loan(publisher), z_move(bytes), nullptr) == Z_OK;
}

// Subscribes to the first topic of the benchmark, or to all. A wildcard halves zenoh's rate. The handler must
// outlive the session. It gets only the first 16 bytes, so a payload in several pieces is not joined.
template <class Handler>
bool subscribe_zenoh(const z_owned_session_t& session, bool to_all, Handler& handler) {
  const auto on_sample = [](z_loaned_sample_t* sample, void* context) {
    std::array<std::byte, 16> head{};
    z_bytes_reader_t reader = z_bytes_get_reader(z_sample_payload(sample));
    const std::size_t size =
        z_bytes_reader_read(&reader, reinterpret_cast<std::uint8_t*>(head.data()), head.size());
    (*static_cast<Handler*>(context))(std::span<const std::byte>{head.data(), size});
  };
  z_view_keyexpr_t key;
  z_view_keyexpr_from_str(&key, to_all ? "bench/*" : "bench/0");
  z_owned_closure_sample_t closure;
  z_closure_sample(&closure, on_sample, nullptr, &handler);
  return z_declare_background_subscriber(z_loan(session), z_loan(key), z_move(closure), nullptr) == Z_OK;
}

}  // namespace bench
#endif
