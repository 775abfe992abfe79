// SPDX-License-Identifier: Apache-2.0
// One client of a peer: its requests in, answers out, as lines of JSON. A request is {"id":1,"do":"pub",...};
// each answer is {"id":1,"item":{...}}, the last one to a request has "done":true. The items are those of
// --json. Knows requests and the public API; does not know sockets (client_connection.hpp).
// docs/control.md lists the requests.
#pragma once

#include <boato/peer.hpp>

#include "node/host/api/read_share.hpp"
#include "node/host/api/unread_events.hpp"
#include "node/server/admin/transfer_requests.hpp"
#include "node/server/base/mailbox.hpp"
#include "node/server/base/ready_set.hpp"
#include "node/server/hub/hub.hpp"
#include "node/server/messaging/frame_publisher.hpp"
#include "node/server/messaging/group_requests.hpp"
#include "node/server/messaging/payload_parts.hpp"
#include "node/server/messaging/publish_request.hpp"
#include "node/server/messaging/queue_requests.hpp"
#include "node/server/messaging/reply_requests.hpp"
#include "node/server/messaging/staged_events.hpp"
#include "node/util/file_handle.hpp"
#include "node/util/json.hpp"

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace boato {

class Session {
 public:
  static constexpr std::size_t output_bytes_max = std::size_t{1}
                                                  << 20;  // then nothing more is taken in or handed out

  // `foreign`: the client belongs to another user, who must not reach the node's files.
  // `socket` only serves to find out which events the client has read.
  explicit Session(Hub& hub, bool foreign = false, int socket = -1);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  [[nodiscard]] PassedFiles& passed_files() { return transfers_.passed_files(); }
  void on_line(std::string_view line);
  [[nodiscard]] bool takes_frames() const { return frames_ > 0; }
  [[nodiscard]] Result<void> on_frame(std::string_view frame) { return frame_publisher_.on_frame(frame); }
  // Receipts into the output, items of subscriptions as far as there is room, and what waits tried again.
  void turn();

  [[nodiscard]] std::string& output() { return output_; }
  [[nodiscard]] const std::string& output() const { return output_; }
  [[nodiscard]] bool full() const { return output_.size() >= output_bytes_max; }
  // Removes the bytes that the client has taken from the output.
  void on_sent(std::size_t bytes);
  // The connection must end, because the client has broken a limit.
  [[nodiscard]] bool broken() const { return parts_.overrun(); }
  // An accepted request comes first: while a publish waits for room no further request is read.
  [[nodiscard]] bool stalled() const { return stalled_ || frame_publisher_.stalled(); }
  // When turn() wants to be called though nothing is readable; -1: not at all.
  [[nodiscard]] int timeout_ms() const;
  // Descriptors that are readable when turn() has something to do.
  void wake_fds(std::vector<int>& fds) const;
  [[nodiscard]] bool can_be_woken() const;  // false: it has found no descriptor

 private:
  using Id = std::int64_t;
  struct Publish {
    Id id = 0;
    std::unique_ptr<PublishRequest> request;
    std::string payload;
    std::optional<QueueRequests::Put> put{};  // it is for a queue
  };
  struct Subscribed {
    Subscription subscription;
    std::string pattern{};
    std::uint64_t token = 0;
    std::optional<Uncommitted> uncommitted{};  // of a consumer group
  };
  struct Waiting {
    Id id = 0;
    std::string name;
    std::shared_ptr<Topic> topic;  // null until it could be opened
    std::size_t wanted = 0;
    std::chrono::steady_clock::time_point checked_at{};
  };

  void answer(Id id, const Json& item, bool done);
  void answer_done(Id id);
  void refuse(Id id, const Error& error, std::string_view t = "error");
  [[nodiscard]] SendAnswer sender() const;
  void on_request(Id id, const Json& request);
  void on_set(Id id, const Json& request);
  void on_pub(Id id, const Json& request, const Result<void>& checked);
  void stage(Id id, const Json& request, Result<std::string> payload);
  void on_sub(Id id, const Json& request);
  void on_commit(Id id, const Json& request, Subscribed& subscribed);
  void on_topic(Id id, const Json& request);
  void on_members(Id id, const std::string& name);
  bool publish(Publish& what);  // false: no room yet
  void on_subscription_request(Id id, const Json& request);
  void end_subscription(Id id);
  [[nodiscard]] bool takes_events() const { return !full() && output_.size() < output_share_.allowance(); }
  void poll_subscription(Id id);
  void hand_out_events(Id id, std::span<const Item> events);
  void hand_out(Id id, const Item& item);
  bool answered(Waiting& waiting);

  Hub& hub_;
  const bool foreign_;
  const std::shared_ptr<UnreadEvents> unread_;
  std::shared_ptr<Mailbox> mailbox_;
  std::string output_;
  ReadShare output_share_ = make_read_share(hub_.peer());
  PayloadParts parts_;
  QueueRequests queues_{hub_.peer(), mailbox_};
  std::optional<Publish> stalled_;
  StagedEvents staged_;
  std::uint64_t frames_ = 0;  // their version
  FramePublisher frame_publisher_{hub_, mailbox_, output_};
  std::map<Id, Subscribed> subscriptions_;
  std::set<Id> unready_;  // wildcards that have not been told `ready` as a whole
  ReadySet readable_;     // the subscriptions that are not paused
  std::vector<Waiting> waiting_;
  GroupRequests groups_{hub_, sender(), *unread_};
  ReplyRequests replies_{hub_, sender()};
  TransferRequests transfers_{hub_.peer(), sender()};
};

}  // namespace boato
