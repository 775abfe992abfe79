// SPDX-License-Identifier: Apache-2.0
#include "tools/bench/disk_receipts.hpp"

#include <boato/boato.hpp>

#include "tools/bench/trace_marks.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <thread>

namespace bench {
namespace {

constexpr auto receipt_patience = std::chrono::seconds{20};

// Repeats the step for so long, and returns its median time. Nothing: a step failed.
std::optional<double> median_us(double seconds, const std::function<bool()>& step) {
  std::vector<std::uint64_t> times;
  const std::uint64_t end = now_ns() + static_cast<std::uint64_t>(seconds * 1e9);
  for (std::uint64_t begin = now_ns(); times.empty() || begin < end; begin = now_ns()) {
    trace_start(times.size());
    if (!step()) return std::nullopt;
    trace_end(times.size());
    times.push_back(now_ns() - begin);
  }
  std::ranges::sort(times);
  const std::uint64_t median = times[times.size() / 2];
  return static_cast<double>(median) / 1000;
}

std::optional<double> append_and_sync_us(const std::string& folder, const Work& work) {
  const int file = ::open((folder + "/plain").c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (file < 0) return std::nullopt;
  const std::vector<std::byte> payload(work.payload);
  const auto median = median_us(work.seconds, [&] {
    return ::write(file, payload.data(), payload.size()) > 0 && ::fdatasync(file) == 0;
  });
  ::close(file);
  return median;
}

std::optional<double> receipt_us(const std::string& folder, const Work& work, boato::Order order,
                                 std::size_t replicas) {
  std::vector<boato::Peer> peers;
  while (peers.size() < replicas) {
    boato::Options options;
    options.data_dir = folder + '/' + std::to_string(peers.size());
    if (!peers.empty()) options.join = peers.front().addresses();
    auto peer = boato::Peer::start(options);
    if (!peer || !peer->ready(receipt_patience)) return std::nullopt;
    peers.push_back(std::move(*peer));
  }
  const boato::Contract contract{.order = order, .durability = boato::Durability::disk};
  auto topic = peers.front().topic("bench", contract, receipt_patience);
  if (!topic) return std::nullopt;
  const auto deadline = std::chrono::steady_clock::now() + receipt_patience;
  while (peers.front().topics().front().replicas.size() < replicas) {
    if (std::chrono::steady_clock::now() > deadline) return std::nullopt;
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  }
  const std::vector<std::byte> payload(work.payload);
  return median_us(work.seconds, [&] {
    const auto sent = topic->publish(payload);
    return sent && sent->wait(receipt_patience);
  });
}

}  // namespace

int compare_disk_receipts(const Work& work, bool json) {
  std::error_code error;
  std::string folder = std::filesystem::temp_directory_path(error) / "boato-bench-XXXXXX";
  if (error || ::mkdtemp(folder.data()) == nullptr) return std::perror("boato-bench: $TMPDIR"), 2;
  const auto sync = append_and_sync_us(folder, work);
  const auto one = receipt_us(folder + "/one", work, boato::Order::fifo, 1);
  const auto fifo = receipt_us(folder + "/fifo", work, boato::Order::fifo, 3);
  const auto total = receipt_us(folder + "/total", work, boato::Order::total, 3);
  std::filesystem::remove_all(folder, error);
  if (!sync || !one || !fifo || !total)
    return std::fputs("boato-bench: a write or a receipt failed\n", stderr), 7;
  std::printf(
      json ? "{\"sync_us\":%.1f,\"one_us\":%.1f,\"fifo_us\":%.1f,\"total_us\":%.1f,\"complete\":true}\n"
           : "median us: write and sync %.1f; one replica %.1f; three %.1f; three, ordered %.1f\n",
      *sync, *one, *fifo, *total);
  return 0;
}

}  // namespace bench
