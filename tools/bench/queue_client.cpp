// SPDX-License-Identifier: Apache-2.0
// bench-queue SYSTEM produce|consume ADDRESS QUEUE memory|disk COUNT BYTES
#include "tools/bench/queue_client.hpp"

#include <boato/boato.hpp>

#include <condition_variable>
#include <iostream>
#include <map>
#include <mutex>
#include <span>
#include <vector>

namespace bench {
namespace {

constexpr std::chrono::seconds bench_patience{120};

// Counts confirmations.
class Confirmed {
 public:
  template <class Result>
  void add(const Result& result) {
    const std::lock_guard lock{mutex_};
    if (!result) error_ = result.error().detail;
    if (++count_ == wanted_ || !result) changed_.notify_one();
  }
  std::string wait_for(std::uint64_t count) {
    std::unique_lock lock{mutex_};
    wanted_ = count;
    const bool reached =
        changed_.wait_for(lock, 10 * bench_patience, [&] { return count_ >= count || !error_.empty(); });
    return reached ? error_ : "too few confirmations";
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::uint64_t count_ = 0, wanted_ = 0;
  std::string error_;
};

template <class Use>
std::string with_queue(const QueueWork& work, Use use) {
  Confirmed confirmed;  // it outlives the peer's callbacks
  auto peer = boato::Peer::start({.listen = {}, .join = {work.address}, .role = boato::Role::guest});
  if (!peer) return peer.error().detail;
  if (const auto joined = peer->ready(bench_patience); !joined) return joined.error().detail;
  const auto durability = work.disk ? boato::Durability::disk : boato::Durability::memory;
  auto queue = peer->queue(work.queue, boato::QueueOptions{.durability = durability}, bench_patience);
  if (!queue) return queue.error().detail;
  await_start();
  std::string error = use(*queue, confirmed);
  if (error.empty()) report_done();
  return error;
}

}  // namespace

void await_start() {
  std::cout << "{\"ready\":true}\n" << std::flush;
  std::string line;
  std::getline(std::cin, line);
}

void report_done() {
  const std::chrono::duration<double> now = std::chrono::steady_clock::now().time_since_epoch();
  std::cout << "{\"done_s\":" << std::fixed << now.count() << "}\n" << std::flush;
}

std::string produce_boato(const QueueWork& work) {
  return with_queue(work, [&](boato::Queue& queue, Confirmed& confirmed) {
    const std::string payload(work.bytes, 'x');
    constexpr std::uint64_t step = QueueWork::window / 4;
    boato::PutOptions options;
    options.publish.on_receipt = [&](const boato::Result<boato::Receipt>& receipt) {
      confirmed.add(receipt);
    };
    for (std::uint64_t sent = 0; sent < work.count; ++sent) {
      if (sent % step == 0 && sent + step > QueueWork::window)
        if (std::string error = confirmed.wait_for(sent + step - QueueWork::window); !error.empty())
          return error;
      if (const auto put = queue.put(boato::bytes(payload), options); !put) return put.error().detail;
    }
    return confirmed.wait_for(work.count);
  });
}

std::string consume_boato(const QueueWork& work) {
  return with_queue(work, [&](boato::Queue& queue, Confirmed& confirmed) {
    const auto consume = [&](boato::Lease lease) {
      lease.ack([&](const boato::Result<void>& acked) { confirmed.add(acked); });
    };
    const auto consumer = queue.notify(consume, {.at_once = QueueWork::window, .count = work.count});
    return consumer ? confirmed.wait_for(work.count) : consumer.error().detail;
  });
}

}  // namespace bench

int main(int argc, char** argv) {
  using Run = std::string (*)(const bench::QueueWork&);
  const std::map<std::string, Run> runs{
      {"boato produce", bench::produce_boato},         {"boato consume", bench::consume_boato},
      {"rabbitmq produce", bench::produce_amqp},       {"rabbitmq consume", bench::consume_amqp},
      {"jetstream produce", bench::produce_jetstream}, {"jetstream consume", bench::consume_jetstream}};
  const std::vector<std::string> words(argv, argv + argc);
  const auto run = words.size() == 8 ? runs.find(words[1] + ' ' + words[2]) : runs.end();
  if (run == runs.end()) {
    std::cerr << "usage: bench-queue boato|rabbitmq|jetstream produce|consume ADDRESS QUEUE memory|disk "
                 "COUNT BYTES\n";
    return 2;
  }
  const std::string error = run->second({words[3], words[4], std::strtoull(words[6].c_str(), nullptr, 10),
                                         std::strtoull(words[7].c_str(), nullptr, 10), words[5] == "disk"});
  if (!error.empty()) std::cerr << "bench-queue: " << error << '\n';
  return error.empty() ? 0 : 1;
}
