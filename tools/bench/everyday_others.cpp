// SPDX-License-Identifier: Apache-2.0
// bench-everyday-peers: a zenoh peer or a JetStream client for tools/bench/everyday, both over TLS.
// $BENCH_TLS is the folder of certificates. everyday_peer.hpp describes the commands.
#include "tools/bench/everyday_peer.hpp"
#include "tools/bench/harness.hpp"
#include "tools/bench/nats_connection.hpp"
#include "tools/bench/zenoh_session.hpp"

#include <cstdlib>
#include <deque>
#include <iostream>
#include <map>
#include <memory>
#include <thread>
#include <utility>

namespace {

#ifdef BENCH_ZENOH
class EverydayZenoh final : public bench::EverydaySystem {
 public:
  bool start(const bench::EverydayArguments& arguments, const std::string& tls) {
    std::string others;
    for (const std::string& port : arguments.connect) others += bench::zenoh_endpoint(port) + ',';
    return bench::open_zenoh_session(session_, tls, bench::zenoh_endpoint(arguments.port), others);
  }

  bool open(std::size_t topic) override {
    return bench::declare_zenoh_publisher(session_, publishers_.emplace_back(), bench::topic_name(topic),
                                          false);
  }

  bool subscribe(bool to_all, Handler handler) override {
    handler_ = std::move(handler);
    return bench::subscribe_zenoh(session_, to_all, handler_);
  }

  bool publish(std::size_t topic, std::span<const std::byte> payload, bool await_receipt) override {
    return !await_receipt && bench::put_zenoh(publishers_[topic], payload);
  }

 private:
  z_owned_session_t session_{};
  std::deque<z_owned_publisher_t> publishers_;
  Handler handler_;
};
#endif

#ifdef BENCH_NATS
// Publishes to one stream with three replicas on file. It connects to one server and does not listen.
class EverydayJetStream final : public bench::EverydaySystem {
 public:
  bool start(const bench::EverydayArguments& arguments, const std::string& tls) {
    if (arguments.connect.empty()) return false;
    const std::string address = "nats://127.0.0.1:" + arguments.connect.front();
    return retry([&] { return bench::connect_nats(&connection_, address, tls); }) &&
           natsConnection_JetStream(&context_, connection_, nullptr) == NATS_OK;
  }

  bool open(std::size_t topic) override {
    jsStreamConfig config;
    jsStreamConfig_Init(&config);
    config.Name = stream;
    config.Storage = js_FileStorage;
    config.Replicas = 3;
    return topic == 0 && retry([&] { return js_AddStream(nullptr, context_, &config, nullptr, nullptr); });
  }

  bool subscribe(bool /*to_all*/, Handler /*handler*/) override { return false; }

  bool publish(std::size_t /*topic*/, std::span<const std::byte> payload, bool await_receipt) override {
    return await_receipt && js_Publish(nullptr, context_, stream, payload.data(),
                                       static_cast<int>(payload.size()), nullptr, nullptr) == NATS_OK;
  }

  std::optional<std::uint64_t> stored() override {
    const Info info = stream_info();
    return info ? std::optional{info->State.Msgs} : std::nullopt;
  }

  std::string leader() override {
    const Info info = stream_info();
    return info && info->Cluster != nullptr && info->Cluster->Leader != nullptr ? info->Cluster->Leader : "";
  }

 private:
  using Info = std::unique_ptr<jsStreamInfo, decltype(&jsStreamInfo_Destroy)>;
  static constexpr const char* stream = "bench";  // also its subject

  // The servers need some seconds to listen and to elect their leaders.
  static bool retry(const std::function<natsStatus()>& attempt) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{25};
    while (attempt() != NATS_OK) {
      if (std::chrono::steady_clock::now() > deadline) return false;
      std::this_thread::sleep_for(std::chrono::milliseconds{200});
    }
    return true;
  }

  Info stream_info() {
    jsStreamInfo* info = nullptr;
    retry([&] { return js_GetStreamInfo(&info, context_, stream, nullptr, nullptr); });
    return {info, jsStreamInfo_Destroy};
  }

  natsConnection* connection_ = nullptr;
  jsCtx* context_ = nullptr;
};
#endif

template <class System>
int serve_other(const bench::EverydayArguments& arguments, const std::string& tls) {
  System system;
  if (system.start(arguments, tls)) bench::serve_everyday(system);
  std::cerr << "bench-everyday-peers: " << arguments.kind << " did not start\n";
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  std::map<std::string, int (*)(const bench::EverydayArguments&, const std::string&)> systems;
#ifdef BENCH_ZENOH
  systems["zenoh"] = serve_other<EverydayZenoh>;
#endif
#ifdef BENCH_NATS
  systems["jetstream"] = serve_other<EverydayJetStream>;
#endif
  const auto arguments = bench::everyday_arguments(argc, argv);
  const char* tls = std::getenv("BENCH_TLS");
  if (arguments && tls != nullptr && systems.contains(arguments->kind))
    return systems[arguments->kind](*arguments, tls);
  std::cerr << "usage: BENCH_TLS=FOLDER bench-everyday-peers SYSTEM PORT [PORT...]\nsystems in this build:";
  for (const auto& system : systems) std::cerr << ' ' << system.first;
  std::cerr << '\n';
  return 2;
}
