// SPDX-License-Identifier: Apache-2.0
// One channel: it checks the rights for each method, and passes it on.
// A method that needs an answer from boato holds the connection, so methods take effect in the order of their
// arrival.
#pragma once

#include "node/gateway/amqp/consumers.hpp"
#include "node/gateway/amqp/publisher.hpp"

namespace boato::gateway::amqp {

class Channel : public std::enable_shared_from_this<Channel> {
 public:
  Channel(Link& link, std::uint16_t number);
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  void on_method(const Method& method);
  void on_content(const Frame& frame);
  // The connection ends in good order: the consumers end, and confirms are still sent.
  void wind_down() { consumers_->cancel_all(); }
  // Nothing more is sent.
  void stop();
  // Both sides have closed it, so its number is free.
  [[nodiscard]] bool is_closed() const { return state_ == State::closed; }
  [[nodiscard]] Consumers& consumers() { return *consumers_; }

 private:
  enum class State : std::uint8_t { open, closing, closed };
  struct Subscribe {
    std::string queue, tag;
    bool no_ack = false, exclusive = false, nowait = false;
    Ranking::Priority priority = 0;
  };

  void fail(const Refusal& why);
  // False: it has failed the channel.
  template <class T>
  bool passes(const Outcome<T>& outcome);
  // Holds the connection, and runs the step when the effects of all earlier methods are visible.
  void begin(const std::function<void(Channel&)>& step);
  // A callback that fails the channel or continues with `then`, unless the channel has closed.
  template <class T, class Then>
  [[nodiscard]] Reply<T> step(const Then& then);
  // Ends what begin() has begun.
  template <class Fields>
  void answer(amqp_method_number_t id, const Fields& fields, bool nowait = false);
  template <class Fields>
  [[nodiscard]] Reply<> answer_when_done(amqp_method_number_t id, bool nowait);
  [[nodiscard]] std::string scoped(amqp_bytes_t name) const { return link_.host().scoped(view(name)); }
  // The empty name stands for the queue that was declared last.
  [[nodiscard]] std::optional<std::string> queue_name(amqp_bytes_t given, Link::Right right);
  void with_store(const std::string& name, const std::function<void(Channel&, const StorePtr&)>& then);

  void dispatch(const Method& method);
  void close();
  void select_confirms(bool nowait);
  void select_transactions();
  void end_transaction(bool commits);
  void declare_exchange(const amqp_exchange_declare_t& declare);
  void delete_exchange(const amqp_exchange_delete_t& request);
  void declare_queue(const amqp_queue_declare_t& declare);
  void describe_queue(const StorePtr& store, bool nowait, bool passive);
  template <class Fields>
  [[nodiscard]] std::optional<Binding> read_binding(const Fields& fields);
  void bind(const amqp_queue_bind_t& request);
  void unbind(const amqp_queue_unbind_t& request);
  template <class Fields>
  [[nodiscard]] std::optional<Binding> read_exchange_binding(const Fields& fields);
  void bind(const amqp_exchange_bind_t& request);
  void unbind(const amqp_exchange_unbind_t& request);
  void purge(const amqp_queue_purge_t& request);
  void delete_queue(const amqp_queue_delete_t& request);
  void set_qos(const amqp_basic_qos_t& qos);
  void consume(const amqp_basic_consume_t& request);
  void subscribe_to_replies(const Subscribe& request);
  void subscribe(const Subscribe& request);
  void cancel(const amqp_basic_cancel_t& request);
  void get(const amqp_basic_get_t& request);
  void settle(std::uint64_t tag, bool multiple, Consumers::Verdict verdict) {
    passes(consumers_->settle(tag, multiple, verdict));
  }
  void recover(bool requeue, bool nowait);

  Link& link_;
  Broker& broker_;
  const std::uint16_t number_;
  const std::shared_ptr<Publisher> publisher_;
  const std::shared_ptr<Consumers> consumers_;
  State state_ = State::open;
  amqp_method_number_t method_ = 0;  // the last one
  std::string last_queue_;
  std::string reply_tag_;               // of the consumer of direct replies
  std::optional<Subscribe> held_back_;  // until the channel has room for another consumer
  StorePtr subscribing_;                // while the census counts a new consumer
  Link::Hold hold_;
};

}  // namespace boato::gateway::amqp
