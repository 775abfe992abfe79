// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/amqp/v1/connection.hpp"

#include <boato/version.hpp>

#include "node/gateway/amqp/v1/inbound.hpp"
#include "node/gateway/amqp/v1/outbound.hpp"
#include "node/gateway/common/fields.hpp"
#include "node/util/printable.hpp"

#include <cstring>

namespace boato::gateway::amqp::v1 {
namespace {

constexpr std::size_t header_bytes = 8, links_max = 4096;

std::string_view text_or_nothing(const char* text) { return text != nullptr ? text : ""; }

}  // namespace

Connection::Connection(Broker& broker, std::shared_ptr<Client> client) : caller_{broker, std::move(client)} {
  pn_connection_driver_init(&driver_, nullptr, nullptr);
  pn_transport_set_server(driver_.transport);
  pn_transport_set_max_frame(driver_.transport, broker.limits.frame_max);
  pn_transport_set_channel_max(driver_.transport, broker.limits.channels_max);
  pn_transport_set_idle_timeout(driver_.transport, 2000U * broker.limits.heartbeat_s);
  caller_.on_released = [this] { process_soon(); };
}

void Connection::begin(bool with_sasl) {
  has_begun_ = true;
  if (!with_sasl) {
    logged_in_ = caller_.client().log_in_silently();
    pn_transport_require_auth(driver_.transport, !logged_in_);
    return;
  }
  login_ = std::make_shared<Login>(caller_, driver_.transport,
                                   [this](bool accepted) { logged_in_ = expects_header_ = accepted; });
}

std::size_t Connection::on_bytes(std::string_view input) {
  if (!has_begun_) begin(input[4] != 0);
  std::size_t used = 0;
  for (process(); !caller_.held_since() && !caller_.client().closed(); process()) {
    const std::size_t size = check_frame(input.substr(used));
    if (size == 0) break;
    std::exchange(expects_header_, false) ? feed(input.substr(used, size))
                                          : take_frame(input.substr(used, size));
    used += size;
    if (!logged_in_ || expects_header_) flush();
  }
  has_partial_input_ = used < input.size();
  flush();
  return used;
}

std::size_t Connection::check_frame(std::string_view input) {
  if (input.size() < header_bytes) return 0;
  if (expects_header_) return header_bytes;
  FieldReader head{input};
  const std::size_t size = head.be<std::uint32_t>(), offset = 4 * head.be<std::size_t>(1);
  const bool fits = offset >= header_bytes && offset <= size && size <= caller_.broker.limits.frame_max;
  if (fits) return input.size() < size ? 0 : size;
  fail({AMQP_SYNTAX_ERROR, "a frame is malformed, or larger than amqp.frame_max"});
  return 0;
}

void Connection::take_frame(std::string_view frame) {
  const std::size_t offset = 4 * std::size_t{static_cast<std::uint8_t>(frame[4])};
  if (offset == frame.size()) return feed(frame);
  const std::optional<Performative> performative = measure_performative(frame.substr(offset));
  if (!performative) return fail({AMQP_SYNTAX_ERROR, "a frame is malformed, or has more than 32 levels"});
  if (const auto fits = caller_.check_memory(engine_.on_frame(*performative)); !fits)
    return fail(fits.error());
  const std::size_t size = offset + performative->bytes;
  std::string bare;
  put_number(bare, static_cast<std::uint32_t>(size));
  feed(bare.append(frame.substr(4, size - 4)));
  payload_ = frame.substr(size);
  process();
  payload_ = {};
}

void Connection::feed(std::string_view frame) {
  while (!frame.empty()) {
    const pn_rwbytes_t buffer = pn_connection_driver_read_buffer(&driver_);
    const std::size_t size = std::min(buffer.size, frame.size());
    if (size == 0) return;  // the transport has ended
    std::memcpy(buffer.start, frame.data(), size);
    pn_connection_driver_read_done(&driver_, size);
    frame.remove_prefix(size);
  }
}

void Connection::process() {
  while (!caller_.held_since() && !caller_.client().closed()) {
    pn_event_t* event = pn_connection_driver_next_event(&driver_);
    if (event == nullptr) return;
    on_event(event);
  }
}

void Connection::process_soon() {
  if (std::exchange(process_due_, true)) return;
  caller_.broker.context.loop.defer(while_alive(this, [](Connection& self) {
    self.process_due_ = false;
    self.process();
    self.flush();
  }));
}

void Connection::flush() {
  if (caller_.client().closed()) return;
  for (pn_bytes_t out = pn_connection_driver_write_buffer(&driver_); out.size > 0;
       out = pn_connection_driver_write_buffer(&driver_)) {
    caller_.client().write({out.start, out.size});
    pn_connection_driver_write_done(&driver_, out.size);
  }
  // Writing a transfer causes an event, because the session has room again.
  if (!caller_.held_since() && pn_connection_driver_has_event(&driver_)) process_soon();
  if (!pn_connection_driver_write_closed(&driver_) && failure_.empty()) return;
  pn_condition_t* error = pn_transport_condition(driver_.transport);
  caller_.client().close(failure_.empty() && logged_in_ ? text_or_nothing(pn_condition_get_description(error))
                                                        : failure_);
}

void Connection::on_event(pn_event_t* event) {
  engine_.on_event(event);
  if (!logged_in_) return;
  pn_link_t* link = pn_event_link(event);
  const auto at = links_.find(link);
  Endpoint* endpoint = at != links_.end() && (pn_link_state(link) & PN_LOCAL_ACTIVE) != 0
                           ? at->second.endpoint.get()
                           : nullptr;
  switch (pn_event_type(event)) {
    case PN_CONNECTION_REMOTE_OPEN: return open();
    case PN_CONNECTION_REMOTE_CLOSE: return close();
    case PN_SESSION_REMOTE_OPEN: return pn_session_open(pn_event_session(event));
    case PN_SESSION_REMOTE_CLOSE: return end(pn_event_session(event));
    case PN_LINK_REMOTE_OPEN: return attach(link);
    case PN_LINK_REMOTE_CLOSE: return detach(link, true);
    case PN_LINK_REMOTE_DETACH: return detach(link, false);
    case PN_LINK_FLOW: return endpoint ? endpoint->on_flow() : void();
    case PN_DELIVERY:
      if (endpoint) return endpoint->on_delivery(pn_event_delivery(event), std::exchange(payload_, {}));
      // The client has sent it before it learned that the link is closed.
      if (pn_delivery_readable(pn_event_delivery(event))) pn_delivery_settle(pn_event_delivery(event));
      return;
    default: return;
  }
}

void Connection::open() {
  constexpr std::string_view prefix = "vhost:";
  pn_connection_t* connection = driver_.connection;
  caller_.client().set_label(
      printable(text_or_nothing(pn_connection_remote_container(connection)).substr(0, 64)));
  pn_connection_set_container(connection, caller_.broker.context.peer.name().c_str());
  pn_data_fill(pn_connection_offered_capabilities(connection), "@T[ss]", PN_SYMBOL, "ANONYMOUS-RELAY",
               "SHARED-SUBS");
  pn_data_fill(pn_connection_properties(connection), "{sSsS}", "product", "boato", "version",
               std::string{version}.c_str());
  const auto period = std::chrono::milliseconds{
      std::clamp<pn_millis_t>(pn_transport_get_remote_idle_timeout(driver_.transport) / 4 - 1, 50, 1000)};
  ticks_ = caller_.broker.context.loop.every(period, [this] {
    // Proton gets only whole frames. An empty one tells it that the client is in the middle of sending.
    if (std::exchange(has_partial_input_, false) && !caller_.held_since())
      feed({"\0\0\0\x08\x02\0\0\0", header_bytes});
    // A client that is not read has missed no heartbeat.
    pn_transport_set_idle_timeout(driver_.transport,
                                  caller_.held_since() ? 0 : 2000U * caller_.broker.limits.heartbeat_s);
    pn_transport_tick(driver_.transport, Clock::now().time_since_epoch() / std::chrono::milliseconds{1});
    process_soon();
  });
  const std::string_view hostname = text_or_nothing(pn_connection_remote_hostname(connection));
  hold_ = caller_.hold();
  caller_.enter(hostname.starts_with(prefix) ? hostname.substr(prefix.size()) : "/",
                while_alive(this, [](Connection& self, const Outcome<>& entered) {
                  entered ? pn_connection_open(self.driver_.connection) : self.fail(entered.error());
                  self.hold_.reset();
                }));
}

void Connection::attach(pn_link_t* link) {
  if (links_.size() >= links_max) return fail({AMQP_RESOURCE_ERROR, "a connection has at most 4,096 links"});
  const auto terminus = std::make_shared<Terminus>(caller_, link);
  links_[link] = {terminus};
  hold_ = caller_.hold();
  terminus->resolve([this, link](const Outcome<>& resolved) { on_resolved(link, resolved); });
}

void Connection::refuse(pn_link_t* link, const Refusal& why) {
  if ((pn_link_state(link) & PN_LOCAL_CLOSED) != 0) return;
  set_condition(pn_link_condition(link), why);
  pn_link_close(link);
  caller_.broker.context.loop.defer(while_alive(this, [link](Connection& self) {
    if (self.links_.contains(link) && (pn_link_state(link) & PN_LOCAL_CLOSED) != 0) self.links_.erase(link);
  }));
  process_soon();
}

void Connection::on_resolved(pn_link_t* link, const Outcome<>& resolved) {
  const bool is_source = pn_link_is_sender(link);
  hold_.reset();
  pn_link_set_snd_settle_mode(link, pn_link_remote_snd_settle_mode(link));
  pn_link_set_rcv_settle_mode(link, is_source ? pn_link_remote_rcv_settle_mode(link) : PN_RCV_FIRST);
  if (!is_source) pn_link_set_max_message_size(link, Inbound::size_max(caller_.broker));
  if (!resolved)
    pn_terminus_set_type(is_source ? pn_link_source(link) : pn_link_target(link), PN_UNSPECIFIED);
  pn_link_open(link);
  if (!resolved) return refuse(link, resolved.error());
  Attached& attached = links_.at(link);
  LinkPort port{caller_,
                engine_,
                link,
                [this] { process_soon(); },
                [this] { flush(); },
                std::bind_front(&Connection::refuse, this, link)};
  if (is_source)
    attached.endpoint =
        std::make_shared<Outbound>(std::move(port), attached.terminus->store(), attached.terminus->options());
  else
    attached.endpoint = std::make_shared<Inbound>(std::move(port), attached.terminus->address());
  attached.endpoint->on_flow();
}

// The answers to a detach and a close say that the earlier transfers and outcomes have taken effect.
void Connection::detach(pn_link_t* link, bool closes) {
  hold_ = caller_.hold();
  const auto at = links_.find(link);
  const bool ends_terminus = closes && at != links_.end() && (pn_link_state(link) & PN_LOCAL_ACTIVE) != 0;
  const std::string subscription = ends_terminus ? at->second.terminus->durable_queue() : "";
  if (pn_link_is_sender(link)) links_.erase(link);
  if (!subscription.empty()) unsubscribe(link, subscription);
  caller_.after_pending(while_alive(this, [link, closes](Connection& self) {
    self.links_.erase(link);
    closes ? pn_link_close(link) : pn_link_detach(link);
    pn_link_free(link);
    self.hold_.reset();
  }));
}

void Connection::unsubscribe(pn_link_t* link, const std::string& queue) {
  caller_.no_local_queues.erase(queue);
  caller_.broker.admin.remove(
      queue, caller_.id, {.if_unused = true},
      while_alive(this, [link, work = caller_.pending()](Connection&, const Outcome<std::uint64_t>& removed) {
        if (!removed) set_condition(pn_link_condition(link), removed.error());
      }));
}

void Connection::end(pn_session_t* session) {
  std::erase_if(links_, [&](const auto& entry) { return pn_link_session(entry.first) == session; });
  pn_session_close(session);
  pn_session_free(session);
}

void Connection::close() {
  hold_ = caller_.hold();
  std::erase_if(links_, [](const auto& entry) { return pn_link_is_sender(entry.first); });
  caller_.broker.admin.end_connection(caller_.id, caller_.pending());
  caller_.after_pending(while_alive(this, [](Connection& self) {
    pn_connection_close(self.driver_.connection);
    self.hold_.reset();
  }));
}

void Connection::fail(const Refusal& why) {
  failure_ = reply_text(why);
  set_condition(pn_connection_condition(driver_.connection), why);
  pn_connection_open(driver_.connection);
  pn_connection_close(driver_.connection);
  flush();
}

void Connection::wake_links() {
  for (const auto& [link, attached] : links_)
    if (attached.endpoint) attached.endpoint->on_flow();
}

void Connection::on_second() {
  caller_.memory.enforce_budget();
  for (const auto& [link, attached] : links_) {
    if (!attached.endpoint || !pn_link_is_sender(link)) continue;
    const Outcome<> allowed = attached.terminus->check_rights();
    allowed ? attached.endpoint->on_flow() : refuse(link, allowed.error());
  }
  if (const auto since = caller_.held_since();
      hold_ && since && Clock::now() - *since > std::chrono::seconds{30})
    fail({AMQP_RESOURCE_ERROR, "the replicas did not answer within 30 s"});
}

void Connection::on_stop() {
  set_condition(pn_connection_condition(driver_.connection), {AMQP_CONNECTION_FORCED, "the node stops"});
  pn_connection_close(driver_.connection);
  flush();
}

void Connection::on_closed() {
  caller_.on_released = nullptr;
  ticks_.reset();
  links_.clear();
  caller_.broker.admin.end_connection(caller_.id, nullptr);
}

}  // namespace boato::gateway::amqp::v1
