// SPDX-License-Identifier: Apache-2.0
// A RabbitMQ quorum queue with publisher confirms and manual acknowledgements, through rabbitmq-c.
#include "tools/bench/queue_client.hpp"

#ifdef BENCH_AMQP
#include <amqp.h>
#include <amqp_tcp_socket.h>

#include <cstdlib>
#include <memory>
#include <set>

namespace bench {
namespace {

using Amqp = std::unique_ptr<amqp_connection_state_t_, decltype(&amqp_destroy_connection)>;
constexpr amqp_channel_t channel = 1;

bool succeeded(const Amqp& amqp) { return amqp_get_rpc_reply(amqp.get()).reply_type == AMQP_RESPONSE_NORMAL; }

bool declare_queue(const Amqp& amqp, const QueueWork& work) {
  amqp_table_entry_t type{};
  type.key = amqp_cstring_bytes("x-queue-type");
  type.value.kind = AMQP_FIELD_KIND_UTF8;
  type.value.value.bytes = amqp_cstring_bytes("quorum");
  amqp_queue_declare(amqp.get(), channel, amqp_cstring_bytes(work.queue.c_str()), 0, 1, 0, 0, {1, &type});
  return succeeded(amqp);
}

Amqp connect_amqp(const QueueWork& work) {
  Amqp amqp{amqp_new_connection(), amqp_destroy_connection};
  const std::size_t colon = work.address.rfind(':');
  const auto port = static_cast<int>(std::strtol(work.address.c_str() + colon + 1, nullptr, 10));
  const bool open =
      amqp_socket_open(amqp_tcp_socket_new(amqp.get()), work.address.substr(0, colon).c_str(), port) == 0 &&
      amqp_login(amqp.get(), "/", 0, AMQP_DEFAULT_FRAME_SIZE, 0, AMQP_SASL_METHOD_PLAIN, "guest", "guest")
              .reply_type == AMQP_RESPONSE_NORMAL &&
      amqp_channel_open(amqp.get(), channel) && declare_queue(amqp, work);
  if (!open) amqp.reset();
  return amqp;
}

bool read_confirm(const Amqp& amqp, std::set<std::uint64_t>& unconfirmed) {
  amqp_frame_t frame{};
  amqp_maybe_release_buffers(amqp.get());
  if (amqp_simple_wait_frame(amqp.get(), &frame) != 0 || frame.payload.method.id != AMQP_BASIC_ACK_METHOD)
    return false;
  const auto* ack = static_cast<const amqp_basic_ack_t*>(frame.payload.method.decoded);
  if (ack->multiple != 0) unconfirmed.erase(unconfirmed.begin(), unconfirmed.lower_bound(ack->delivery_tag));
  unconfirmed.erase(ack->delivery_tag);
  return true;
}

}  // namespace

std::string produce_amqp(const QueueWork& work) {
  const Amqp amqp = connect_amqp(work);
  if (!amqp || !amqp_confirm_select(amqp.get(), channel)) return "cannot open the queue";
  amqp_basic_properties_t properties{};
  properties._flags = AMQP_BASIC_DELIVERY_MODE_FLAG;
  properties.delivery_mode = AMQP_DELIVERY_PERSISTENT;
  std::string payload(work.bytes, 'x');
  std::set<std::uint64_t> unconfirmed;
  await_start();
  for (std::uint64_t sent = 0; sent < work.count || !unconfirmed.empty();) {
    if (sent == work.count || unconfirmed.size() >= QueueWork::window) {
      if (!read_confirm(amqp, unconfirmed)) return "a message was not confirmed";
      continue;
    }
    if (amqp_basic_publish(amqp.get(), channel, amqp_empty_bytes, amqp_cstring_bytes(work.queue.c_str()), 0,
                           0, &properties, {payload.size(), payload.data()}) != 0)
      return "publishing failed";
    unconfirmed.insert(unconfirmed.end(), ++sent);
  }
  report_done();
  return {};
}

// One acknowledgement covers many messages, which is the fastest way. AMQP does not confirm it.
std::string consume_amqp(const QueueWork& work) {
  const Amqp amqp = connect_amqp(work);
  if (!amqp || !amqp_basic_qos(amqp.get(), channel, 0, QueueWork::window, 0)) return "cannot open the queue";
  await_start();
  amqp_basic_consume(amqp.get(), channel, amqp_cstring_bytes(work.queue.c_str()), amqp_empty_bytes, 0, 0, 0,
                     amqp_empty_table);
  for (std::uint64_t got = 1; got <= work.count; ++got) {
    amqp_envelope_t envelope{};
    amqp_maybe_release_buffers(amqp.get());
    if (amqp_consume_message(amqp.get(), &envelope, nullptr, 0).reply_type != AMQP_RESPONSE_NORMAL)
      return "consuming failed";
    if (got % (QueueWork::window / 10) == 0 || got == work.count)
      amqp_basic_ack(amqp.get(), channel, envelope.delivery_tag, 1);
    amqp_destroy_envelope(&envelope);
  }
  report_done();
  amqp_channel_close(amqp.get(), channel, AMQP_REPLY_SUCCESS);
  return {};
}

}  // namespace bench
#else
std::string bench::produce_amqp(const QueueWork&) { return "built without librabbitmq-dev"; }
std::string bench::consume_amqp(const QueueWork& work) { return produce_amqp(work); }
#endif
