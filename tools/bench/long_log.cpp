// SPDX-License-Identifier: Apache-2.0
// Measures a long ordered disk topic on one peer: memory, the time to start reading, and reuse of disk space.
//
//   boato-bench-log NEW_FOLDER [EVENTS]      1,000,000 events of 1 KiB by default, which need 2 GB of disk
#include <boato/boato.hpp>

#include <sys/resource.h>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <iostream>
#include <span>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::minutes log_patience{10};
constexpr std::uint64_t batch_events = 100;

template <class T>
T checked(boato::Result<T> result) {
  if (!result) throw std::runtime_error{result.error().detail};
  return std::move(*result);
}

void publish(boato::Topic& topic, std::uint64_t events) {
  const std::vector<std::byte> payload(1024);
  const std::vector<boato::BatchEvent> batch(batch_events, boato::BatchEvent{.payload = payload});
  for (std::uint64_t sent = batch_events; sent <= events; sent += batch_events) {
    const boato::Publication last = checked(topic.publish_all(batch, {.room_within = log_patience}));
    if (sent + batch_events > events) checked(last.wait(log_patience));
  }
}

std::uintmax_t store_bytes(const std::filesystem::path& folder) {
  std::uintmax_t sum = 0;
  for (const auto& file : std::filesystem::directory_iterator{folder / "store"}) {
    std::error_code deleted;
    const std::uintmax_t size = file.file_size(deleted);
    if (!deleted && file.path().extension() != ".reserve") sum += size;
  }
  return sum;
}

void measure(const std::filesystem::path& folder, std::uint64_t events) {
  boato::Peer peer = checked(boato::Peer::start({.data_dir = folder}));
  boato::Topic topic = checked(peer.topic("log", boato::Contract{.order = boato::Order::total,
                                                                 .durability = boato::Durability::disk,
                                                                 .hold = boato::Hold::checkpoint}));
  auto report = [&, began = Clock::now()](const std::string& step) mutable {
    rusage usage{};
    getrusage(RUSAGE_SELF, &usage);
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-union-access): the C library declares this field in a union
    const long peak_kib = usage.ru_maxrss;
    std::cout << step << ": " << std::chrono::duration<double>(Clock::now() - began).count()
              << " s, peak RSS " << peak_kib / 1024 << " MiB, files " << (store_bytes(folder) >> 20U)
              << " MiB\n"
              << std::flush;
    began = Clock::now();
  };

  publish(topic, events);
  report("publish");
  const std::uint64_t last = checked(topic.bounds({}, log_patience)).last;
  for (const std::uint64_t number : {std::uint64_t{1}, last / 2, last}) {
    if (checked(topic.read(number, 1, log_patience)).next != number + 1)
      throw std::runtime_error{"a wrong event"};
    report("read number " + std::to_string(number));
  }
  checked(checked(topic.publish({}, {.keep_from = last + 1})).wait(log_patience));
  while (peer.topics().at(0).kept > 1) std::this_thread::sleep_for(std::chrono::milliseconds{10});
  report("trim");
  publish(topic, events / 4);
  report("publish a quarter more");
}

}  // namespace

int main(int argc, char** argv) try {
  const std::span arguments{argv, static_cast<std::size_t>(argc)};
  if (argc < 2 || argc > 3) throw std::runtime_error{"usage: boato-bench-log NEW_FOLDER [EVENTS]"};
  measure(arguments[1], argc == 3 ? std::stoull(arguments[2]) : 1'000'000);
  return 0;
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
