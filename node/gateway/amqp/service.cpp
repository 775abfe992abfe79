// SPDX-License-Identifier: Apache-2.0
// The AMQP 0-9-1 gateway.
#include "node/gateway/amqp/session.hpp"
#include "node/gateway/protocols.hpp"

namespace boato::gateway {
namespace amqp {
namespace {

class AmqpService final : public Service {
 public:
  AmqpService(Context& context, std::unique_ptr<Table> table) : broker_{context, std::move(table)} {
    seconds_ = context.loop.every(std::chrono::seconds{1}, [this] {
      broker_.queues.on_second();
      broker_.admin.on_second();
    });
    sweeps_ = context.loop.every(std::chrono::seconds{30},
                                 [this] { broker_.exchanges.sweep([](const Outcome<>&) {}); });
  }

  Result<void> join() { return broker_.queues.join(); }
  [[nodiscard]] std::shared_ptr<Session> accept(std::shared_ptr<Client> client, std::string_view) override {
    return std::make_shared<AmqpSession>(broker_, std::move(client));
  }
  [[nodiscard]] bool idle() const override {
    return broker_.admin.idle() && broker_.queues.idle() && broker_.catalog.idle();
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
