// SPDX-License-Identifier: Apache-2.0
#include "node/gateway/protocols.hpp"

namespace boato::gateway {

ServiceFactory service_factory([[maybe_unused]] std::string_view protocol) {
#ifdef BOATO_KAFKA
  if (protocol == "kafka") return make_kafka_service;
#endif
#ifdef BOATO_AMQP
  if (protocol == "amqp") return make_amqp_service;
#endif
#ifdef BOATO_MQTT
  if (protocol == "mqtt") return make_mqtt_service;
#endif
  return nullptr;
}

}  // namespace boato::gateway
