# SPDX-License-Identifier: Apache-2.0
boato_gateway_test(mqtt conformance conformance.py)
boato_gateway_test(mqtt clients clients.py)
boato_gateway_test(mqtt devices devices.py)
boato_gateway_test(mqtt order order.py)
boato_gateway_test(mqtt failures failures.py)
boato_gateway_test(mqtt users users.py)
boato_gateway_test(mqtt lifecycle ../lifecycle.py Mqtt)
boato_gateway_test(mqtt threads ../threads.py Mqtt)

set(fuzzed mqtt/decode.cpp mqtt/encode.cpp mqtt/filter_tree.cpp mqtt/message.cpp mqtt/names.cpp mqtt/record.cpp)
list(TRANSFORM fuzzed PREPEND ${PROJECT_SOURCE_DIR}/node/gateway/)
boato_fuzz(mqtt fuzz.cpp ${fuzzed} LINK PkgConfig::utf8proc)
