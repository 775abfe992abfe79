// SPDX-License-Identifier: Apache-2.0
// Publishes the binary frames of one client, and answers with runs of ids instead of a line for each event.
#pragma once

#include "node/host/api/control_frames.hpp"
#include "node/server/base/mailbox.hpp"
#include "node/server/messaging/publish_request.hpp"

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace boato {

class FramePublisher {
 public:
  static constexpr std::size_t unanswered_max = 262'144;

  FramePublisher(Hub& hub, std::shared_ptr<Mailbox> mailbox, std::string& output)
      : hub_{hub}, mailbox_{std::move(mailbox)}, output_{output} {}

  // After an error the connection must end, because the frame's ids are unknown.
  Result<void> on_frame(std::string_view frame);
  void report_numbers() { reports_numbers_ = true; }
  // Continues a frame that waits for room, and reports receipts.
  void turn();
  [[nodiscard]] bool stalled() const { return current_.has_value(); }
  // Otherwise turn() must be called now and then: only the receipt of a frame's last event wakes the mailbox.
  [[nodiscard]] bool idle() const { return unanswered_.empty(); }

 private:
  struct Accepted {
    std::int64_t id = 0;
    Publication publication;
  };
  struct Unanswered {
    std::string topic;
    std::chrono::steady_clock::time_point search_at;
    std::vector<Accepted> events{};
  };

  void publish_some();
  bool report_receipts(Unanswered& part, bool search);
  void extend_run(FrameKind kind, std::int64_t id, const EventId& event, ReceiptLevel level,
                  std::uint64_t number = 0);
  void end_run();
  void answer(std::int64_t id, const Json& item);

  Hub& hub_;
  std::shared_ptr<Mailbox> mailbox_;
  std::string& output_;
  std::string bytes_;  // of the current frame
  std::optional<PublishFrame> current_;
  std::size_t next_ = 0;  // in its payloads
  Result<std::unique_ptr<PublishRequest>> request_{nullptr};
  std::deque<Unanswered> unanswered_;
  std::size_t unanswered_events_ = 0;
  FrameKind run_kind_ = FrameKind::none;
  AnswerRun run_;
  bool reports_numbers_ = false;
};

}  // namespace boato
