// SPDX-License-Identifier: Apache-2.0
// The protocols that gateways speak. Each one is defined only if the build includes it.
#pragma once

#include "node/gateway/common/service.hpp"

namespace boato::gateway {

[[nodiscard]] Result<std::unique_ptr<Service>> make_kafka_service(Context& context);
[[nodiscard]] Result<std::unique_ptr<Service>> make_amqp_service(Context& context);
[[nodiscard]] Result<std::unique_ptr<Service>> make_mqtt_service(Context& context);

// Null if the build has left the protocol out.
[[nodiscard]] ServiceFactory service_factory(std::string_view protocol);

}  // namespace boato::gateway
