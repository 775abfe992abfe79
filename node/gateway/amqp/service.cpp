// SPDX-License-Identifier: Apache-2.0
// The AMQP gateway.
#include "node/gateway/amqp/session.hpp"
#include "node/gateway/amqp/v1/connection.hpp"
#include "node/gateway/protocols.hpp"

namespace boato::gateway {
namespace amqp {
namespace {

// Passes a connection to the version of the protocol that its first eight bytes name.
class VersionSwitch final : public Session {
 public:
  VersionSwitch(Broker& broker, std::shared_ptr<Client> client)
      : broker_{broker}, client_{std::move(client)} {}

  std::size_t on_bytes(std::string_view input) override {
    if (session_) return session_->on_bytes(input);
    if (input.size() < protocol_header.size() &&
        input.starts_with(protocol_header.substr(0, std::min<std::size_t>(input.size(), 4))))
      return 0;
    if (v1::is_header(input))
      session_ = std::make_shared<v1::Connection>(broker_, client_);
    else
      session_ = std::make_shared<AmqpSession>(broker_, client_);
    return session_->on_bytes(input);
  }
  void on_partial_record() override { pass(&Session::on_partial_record); }
  void on_writable() override { pass(&Session::on_writable); }
  void on_second() override { pass(&Session::on_second); }
  void on_stop() override { pass(&Session::on_stop); }
  void on_closed() override { pass(&Session::on_closed); }

 private:
  void pass(void (Session::*call)()) const {
    if (session_) (*session_.*call)();
  }

  Broker& broker_;
  const std::shared_ptr<Client> client_;
  std::shared_ptr<Session> session_;
};

class AmqpService final : public Service {
 public:
  AmqpService(Context& context, std::unique_ptr<Table> table) : broker_{context, std::move(table)} {
    seconds_ = context.loop.every(std::chrono::seconds{1}, [this] {
      broker_.catalog.releases().on_second();
      broker_.queues.on_second();
      broker_.dead_letters.on_second();
      broker_.admin.on_second();
    });
    sweeps_ = context.loop.every(std::chrono::seconds{30},
                                 [this] { broker_.exchanges.sweep([](const Outcome<>&) {}); });
  }

  Result<void> join() { return broker_.queues.join(); }
  [[nodiscard]] std::shared_ptr<Session> accept(std::shared_ptr<Client> client, std::string_view) override {
    return std::make_shared<VersionSwitch>(broker_, std::move(client));
  }
  [[nodiscard]] std::vector<LimitUse> limits() const override {
    const MemoryBudget& memory = broker_.memory;
    return {{"bytes for AMQP channels and links (gateway.memory_max)", memory.state, memory.bytes_max},
            {"bytes of unacknowledged AMQP messages (gateway.memory_max)", memory.unacked, memory.bytes_max}};
  }

  [[nodiscard]] bool idle() const override {
    return broker_.admin.idle() && broker_.dead_letters.idle() && broker_.catalog.idle();
  }

 private:
  Broker broker_;
  Loop::Handle seconds_, sweeps_;
};

}  // namespace
}  // namespace amqp

Result<std::unique_ptr<Service>> make_amqp_service(Context& context) {
  auto table = Table::open(context, "amqp");
  if (!table) return table.error();
  auto service = std::make_unique<amqp::AmqpService>(context, std::move(*table));
  if (const auto joined = service->join(); !joined) return joined.error();
  return std::unique_ptr<Service>{std::move(service)};
}

}  // namespace boato::gateway
