// SPDX-License-Identifier: Apache-2.0
// Sends a client the outcome of one accepted event, once. The client has a time limit of its own, so a
// missing quorum does not end the wait. It is reported in a repeated `accepted`, which the client may show if
// it gives up.
#pragma once

#include <boato/topic.hpp>

#include "node/format/item_json.hpp"
#include "node/server/base/mailbox.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

namespace boato {

class PendingOutcome : public std::enable_shared_from_this<PendingOutcome> {
 public:
  using Format = Json (*)(const Result<Receipt>&, const std::string& topic, Duration took);

  PendingOutcome(std::shared_ptr<Mailbox> mailbox, std::int64_t id, Format format)
      : mailbox_{std::move(mailbox)}, id_{id}, format_{format} {}

  // Hold it from before the event is published until `accepted` is sent, so that the outcome follows that.
  [[nodiscard]] std::unique_lock<std::mutex> hold() { return std::unique_lock{mutex_}; }
  // For PublishOptions::on_receipt.
  [[nodiscard]] std::function<void(const Result<Receipt>&)> on_receipt();
  // Returns the item `accepted`.
  [[nodiscard]] Json accept(Publication publication, std::string topic);

 private:
  [[nodiscard]] Json accepted() const;
  void on_first_answer(const Result<Receipt>& receipt);
  void finish(const Result<Receipt>& receipt);

  const std::shared_ptr<Mailbox> mailbox_;
  const std::int64_t id_;
  const Format format_;
  const std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
  std::mutex mutex_;
  Publication publication_;
  std::string topic_;
};

}  // namespace boato
