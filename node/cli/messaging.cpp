// SPDX-License-Identifier: Apache-2.0
#include "node/cli/messaging.hpp"

#include "node/format/item_json.hpp"
#include "node/util/text.hpp"

#include <signal.h>
#include <unistd.h>

namespace boato {

void announce_ready(const SubArguments& sub, const std::string& line) {
  if (sub.ready) write_all(STDERR_FILENO, line + '\n');
  if (sub.ready_fd < 0) return;
  write_all(sub.ready_fd, line + '\n');
  if (sub.ready_fd > STDERR_FILENO) ::close(sub.ready_fd);
}

std::int64_t request_with_payload(Client& client, Json request, std::string_view payload) {
  constexpr std::size_t part_bytes = std::size_t{384} << 10;  // as base64 it stays below the limit of a line
  const std::int64_t id = client.next_id();
  for (; payload.size() > part_bytes; payload.remove_prefix(part_bytes))
    client.send(Json{{"id", id},
                     {"do", request["do"]},
                     {"more", true},
                     {"payload_b64", to_base64(payload.substr(0, part_bytes))}});
  request["id"] = id;
  request["payload_b64"] = to_base64(payload);
  client.send(request);
  return id;
}

std::string payload_in(const Json& item) {
  if (item.contains("payload")) return item.value("payload", "");
  return from_base64(item.value("payload_b64", "")).value_or("");
}

Json outage_gap(const std::string& topic, WallTime since) {
  return to_json(Gap::unknown(topic, {since, std::chrono::floor<Duration>(std::chrono::system_clock::now())},
                              "absence"));
}

std::optional<Exit> wait_or_end(Client& client, Signals& signals, const Report& report, ClientTime until,
                                const std::function<void()>& resume, int input_fd) {
  const Client::Wake wake = client.wait(until, input_fd, input_fd < 0);
  if (wake == Client::Wake::closed) {
    if (const auto end = client.reconnect(report, until)) return end;
    resume();
  }
  if (wake == Client::Wake::reader_gone) return Exit::done;
  const int signal = wake == Client::Wake::signal ? signals.take() : 0;
  if (signal == SIGINT || signal == SIGTERM) return exit_after(signal);
  return std::nullopt;
}

Exit exit_at_time_limit(const SubArguments& sub, std::uint64_t done, const char* things,
                        const Report& report) {
  if (sub.count == 0) return Exit::done;
  return report.error(Error{Errc::timeout, "timed out after " + std::to_string(done) + " of " +
                                               std::to_string(sub.count) + " " + things});
}

}  // namespace boato
