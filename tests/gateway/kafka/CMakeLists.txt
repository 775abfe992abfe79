# SPDX-License-Identifier: Apache-2.0
boato_gateway_test(kafka clients clients.py)
boato_gateway_test(kafka administration administration.py)
boato_gateway_test(kafka failures failures.py)
boato_gateway_test(kafka operation operation.py)
boato_gateway_test(kafka frameworks frameworks.py)
boato_gateway_test(kafka effects effects.py Offsets Cleanup Writes)
boato_gateway_test(kafka formats formats.py)
boato_gateway_test(kafka faults effects.py Faults)
boato_gateway_test(kafka current_clients current_clients.py)
if(TEST cli.kafka_faults)
  set_property(TEST cli.kafka_faults cli.kafka_current_clients APPEND PROPERTY LABELS slow)
endif()
boato_gateway_test(kafka lifecycle ../lifecycle.py Kafka)
boato_gateway_test(kafka threads ../threads.py Kafka)

set(codec ${PROJECT_SOURCE_DIR}/node/gateway/kafka)
boato_fuzz(kafka fuzz.cpp ${codec}/compression.cpp ${codec}/records.cpp ${codec}/requests.cpp ${codec}/responses.cpp
  LINK PkgConfig::kafka_codecs)
