# SPDX-License-Identifier: Apache-2.0
boato_gateway_test(mqtt conformance conformance.py)
boato_gateway_test(mqtt clients clients.py)
boato_gateway_test(mqtt devices devices.py)
boato_gateway_test(mqtt order order.py)
boato_gateway_test(mqtt suspension suspension.py)
boato_gateway_test(mqtt failures failures.py)
boato_gateway_test(mqtt users users.py)
boato_gateway_test(mqtt lifecycle ../lifecycle.py Mqtt)
boato_gateway_test(mqtt threads ../threads.py Mqtt)
boato_gateway_test(mqtt fleet fleet.py)
if(BOATO_BUILD_TESTS)
  boato_test(mqtt SHORT state_test.cpp LINK boato_mqtt)
endif()

set(fuzzed mqtt/protocol/decode.cpp mqtt/protocol/encode.cpp mqtt/delivery/filter_tree.cpp
  mqtt/state/message.cpp mqtt/protocol/names.cpp mqtt/state/record.cpp)
list(TRANSFORM fuzzed PREPEND ${PROJECT_SOURCE_DIR}/node/gateway/)
boato_fuzz(mqtt fuzz.cpp ${fuzzed} LINK PkgConfig::utf8proc)
