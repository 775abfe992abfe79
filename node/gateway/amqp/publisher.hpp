// SPDX-License-Identifier: Apache-2.0
// The publishing side of a channel: it assembles messages, posts them, and confirms them.
#pragma once

#include "node/gateway/amqp/addressing.hpp"
#include "node/gateway/amqp/link.hpp"

namespace boato::gateway::amqp {

class Publisher : public std::enable_shared_from_this<Publisher> {
 public:
  explicit Publisher(ChannelPort port);

  void on_publish(const amqp_basic_publish_t& publish);
  // A header or a body frame.
  void on_content(const Frame& frame);
  [[nodiscard]] bool expects_content() const { return stage_ == Stage::header || stage_ == Stage::body; }
  void select_confirms() { confirming_ = true; }
  [[nodiscard]] bool is_confirming() const { return confirming_; }
  // From now on, messages are routed when they arrive, and put when they are committed.
  void select_transactions() { transactional_ = true; }
  [[nodiscard]] bool is_transactional() const { return transactional_; }
  // `done` runs when all queues have answered. No message may arrive until then.
  void commit(const Done& done);
  void rollback();
  void set_reply_queue(std::string name) { reply_queue_ = std::move(name); }
  // Sends the confirms that are due.
  void flush();
  // The channel closes. Puts that were accepted go on.
  void stop();

 private:
  enum class Stage : std::uint8_t { idle, header, body, stopped };
  enum class Confirm : std::uint8_t { open, ack, nack };
  struct Uncommitted {
    Posting posting;
    bool mandatory = false;
    std::size_t bytes = 0;
  };

  Outcome<> on_header(std::string_view payload);
  void end_body();
  void complete();
  void keep(Posting posting);
  void post_committed();
  void on_routed(const Outcome<std::size_t>& queues, const Message& message);
  void on_waiting(bool full);
  void on_receipt(std::uint64_t tag, const Result<void>& receipt);

  const ChannelPort port_;
  const std::shared_ptr<Poster> poster_;
  Stage stage_ = Stage::idle;
  std::string reply_queue_;
  // The current message. The connection is held while it waits.
  Message message_;
  std::vector<std::string> further_keys_;
  std::size_t body_size_ = 0;
  bool mandatory_ = false;
  std::uint64_t tag_ = 0;  // 0: it is not confirmed
  Link::Hold hold_;

  bool confirming_ = false, flush_due_ = false;
  std::deque<Confirm> confirms_;
  std::uint64_t confirmed_ = 0;  // the tag before the first of confirms_

  bool transactional_ = false, posting_ = false;
  std::list<Uncommitted> uncommitted_;
  Done on_committed_;  // for each message of the running commit
};

}  // namespace boato::gateway::amqp
