// SPDX-License-Identifier: Apache-2.0
// A command's connection to a peer: the node of this host through its control socket, or else a guest peer
// inside this process that is spoken to in the same way. Not for several threads.
#pragma once

#include <boato/peer.hpp>

#include "node/cli/guest_state.hpp"
#include "node/config/config.hpp"
#include "node/format/report.hpp"
#include "node/host/api/control_frames.hpp"
#include "node/server/hub/hub.hpp"
#include "node/server/socket/control_path.hpp"
#include "node/util/exit_code.hpp"
#include "node/util/file_handle.hpp"
#include "node/util/json.hpp"
#include "node/util/signals.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace boato {

using ClientTime = std::chrono::steady_clock::time_point;

struct Reply {
  std::int64_t id = 0;
  bool done = false;
  Json item{};               // null if the answer has none
  std::string_view frame{};  // instead of all the above; valid until the next wait()
};

class Client {
 public:
  static constexpr Duration join_within = std::chrono::seconds{5};

  // Errors: closed, unreachable (no node; joining failed), bad_config. `guest_only`: never a local node.
  // `within` is the user's timeout, which shortens the wait for a slow seed.
  static Result<std::unique_ptr<Client>> open(const Config& config, bool guest_only, Signals& signals,
                                              std::optional<Duration> within = {});
  // Never a guest. Errors: closed.
  static Result<std::unique_ptr<Client>> open_local(const Config& config, Signals& signals);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  [[nodiscard]] int socket() const { return socket_.get(); }
  [[nodiscard]] bool is_guest() const { return hub_ != nullptr; }

  std::int64_t request(Json request);  // gives it the next id, and queues it
  [[nodiscard]] std::int64_t next_id() { return ++last_id_; }
  void send(const Json& request) {
    frame_.end();
    (output_ += to_line(request)) += '\n';
  }
  // Asks the node to use binary frames. False: it is too old for them.
  [[nodiscard]] bool use_frames() { return ask(Json{{"do", "frames"}}, join_within).has_value(); }
  // Adds a payload to a frame. `id` is the next id, and `request` is the same for all of them.
  void send_in_frame(std::int64_t id, std::string_view request, std::string_view payload);
  [[nodiscard]] std::size_t unsent() const { return output_.size() - sent_; }

  enum class Wake : std::uint8_t { answers, input, time_over, signal, reader_gone, closed };
  // Sends, and waits until there is something to take(), `input_fd` is readable, stdout has no reader any
  // more (if `watch_stdout`), or the time is over.
  Wake wait(ClientTime until, int input_fd = -1, bool watch_stdout = false);
  std::optional<Reply> take();

  // All items of one request. Errors: that of the answer; timeout; closed.
  // `consumes` sees each item when it arrives, and returns true for those that the result leaves out.
  Result<std::vector<Json>> ask(const Json& request, Duration within,
                                const std::function<bool(const Json&)>& consumes = {});

  // For a long-running command. With node.reconnect, the errors of a node that stops or starts end the
  // connection.
  void allow_reconnecting(const Config& config);
  [[nodiscard]] bool reconnects() const { return finder_.has_value(); }
  // Call it after Wake::closed. No result: there is a new connection, without any of the earlier requests.
  [[nodiscard]] std::optional<Exit> reconnect(const Report& report, ClientTime until = ClientTime::max());

  // A guest leaves the overlay: exit 8 if what it has published was taken by nobody.
  Exit leave(const Report& report, Duration within = std::chrono::seconds{5});

 private:
  explicit Client(Signals& signals) : signals_{signals} {}
  Result<void> become_guest(const Config& config, std::optional<Duration> within);
  Result<void> await_join(const std::vector<std::string>& join, std::optional<Duration> within);

  [[nodiscard]] bool is_outage(const Json& item) const;
  Result<CloseReport> close_guest(Duration within);
  [[nodiscard]] std::size_t answer_size() const;  // of the next line or frame; 0: it is incomplete

  Signals& signals_;
  FileHandle socket_;
  std::string output_, input_;
  FrameWriter frame_{output_};
  std::size_t sent_ = 0, taken_ = 0;
  std::int64_t last_id_ = 0;
  bool ended_ = false, has_reconnected_ = false;
  std::optional<NodeFinder> finder_;
  // A guest's:
  std::optional<GuestState> state_;
  std::optional<Peer> peer_;
  std::unique_ptr<Hub> hub_;
  FileHandle stop_;
  std::thread serving_;
};

}  // namespace boato
