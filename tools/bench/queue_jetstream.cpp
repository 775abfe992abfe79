// SPDX-License-Identifier: Apache-2.0
// A JetStream work queue with three replicas and explicit acknowledgements, through the NATS C client.
#include "tools/bench/queue_client.hpp"

#ifdef BENCH_NATS
#include <nats/nats.h>

#include <atomic>

namespace bench {
namespace {

constexpr std::int64_t nats_patience_ms = 120'000;

class WorkStream {
 public:
  explicit WorkStream(const QueueWork& work) {
    jsOptions options;
    jsOptions_Init(&options);
    options.PublishAsync.MaxPending = QueueWork::window;
    options.PublishAsync.StallWait = nats_patience_ms;
    options.PublishAsync.ErrHandlerClosure = &refused_;
    options.PublishAsync.ErrHandler = [](jsCtx*, jsPubAckErr*, void* refused) {
      *static_cast<std::atomic<bool>*>(refused) = true;
    };
    jsStreamConfig stream;
    jsStreamConfig_Init(&stream);
    stream.Name = work.queue.c_str();
    stream.Retention = js_WorkQueuePolicy;
    stream.Storage = work.disk ? js_FileStorage : js_MemoryStorage;
    stream.Replicas = 3;
    natsOptions* connecting = nullptr;
    open_ = natsOptions_Create(&connecting) == NATS_OK &&
            natsOptions_SetURL(connecting, work.address.c_str()) == NATS_OK &&
            natsConnection_Connect(&connection_, connecting) == NATS_OK &&
            natsConnection_JetStream(&context_, connection_, &options) == NATS_OK &&
            js_AddStream(nullptr, context_, &stream, nullptr, nullptr) == NATS_OK;
    natsOptions_Destroy(connecting);
  }
  WorkStream(const WorkStream&) = delete;
  WorkStream& operator=(const WorkStream&) = delete;
  ~WorkStream() {
    jsCtx_Destroy(context_);
    natsConnection_Destroy(connection_);
  }

  [[nodiscard]] jsCtx* context() const { return open_ ? context_ : nullptr; }
  [[nodiscard]] bool refused() const { return refused_; }

 private:
  natsConnection* connection_ = nullptr;
  jsCtx* context_ = nullptr;
  bool open_ = false;
  std::atomic<bool> refused_{false};
};

}  // namespace

std::string produce_jetstream(const QueueWork& work) {
  const WorkStream stream{work};
  if (!stream.context()) return "cannot open the stream";
  const std::string payload(work.bytes, 'x');
  await_start();
  for (std::uint64_t sent = 0; sent < work.count; ++sent)
    if (js_PublishAsync(stream.context(), work.queue.c_str(), payload.data(),
                        static_cast<int>(payload.size()), nullptr) != NATS_OK)
      return "publishing failed";
  if (js_PublishAsyncComplete(stream.context(), nullptr) != NATS_OK || stream.refused())
    return "a message was not confirmed";
  report_done();
  return {};
}

// Only the last acknowledgement waits for its confirmation.
std::string consume_jetstream(const QueueWork& work) {
  const WorkStream stream{work};
  jsSubOptions options;
  jsSubOptions_Init(&options);
  options.ManualAck = true;
  options.Config.Durable = "workers";
  options.Config.AckPolicy = js_AckExplicit;
  options.Config.MaxAckPending = QueueWork::window;
  natsSubscription* subscription = nullptr;
  if (!stream.context() || js_SubscribeSync(&subscription, stream.context(), work.queue.c_str(), nullptr,
                                            &options, nullptr) != NATS_OK)
    return "cannot open the consumer";
  await_start();
  for (std::uint64_t got = 1; got <= work.count; ++got) {
    natsMsg* message = nullptr;
    if (natsSubscription_NextMsg(&message, subscription, nats_patience_ms) != NATS_OK)
      return "consuming failed";
    const natsStatus acked =
        got < work.count ? natsMsg_Ack(message, nullptr) : natsMsg_AckSync(message, nullptr, nullptr);
    natsMsg_Destroy(message);
    if (acked != NATS_OK) return "an acknowledgement failed";
  }
  report_done();
  natsSubscription_Destroy(subscription);
  return {};
}

}  // namespace bench
#else
std::string bench::produce_jetstream(const QueueWork&) { return "built without libnats-dev"; }
std::string bench::consume_jetstream(const QueueWork& work) { return produce_jetstream(work); }
#endif
