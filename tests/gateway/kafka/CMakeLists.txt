# SPDX-License-Identifier: Apache-2.0
boato_gateway_test(kafka clients clients.py)
boato_gateway_test(kafka administration administration.py)
boato_gateway_test(kafka failures failures.py)
boato_gateway_test(kafka operation operation.py)
boato_gateway_test(kafka frameworks frameworks.py)
boato_gateway_test(kafka lifecycle ../lifecycle.py Kafka)
boato_gateway_test(kafka threads ../threads.py Kafka)

set(codec ${PROJECT_SOURCE_DIR}/node/gateway/kafka)
boato_fuzz(kafka fuzz.cpp ${codec}/compression.cpp ${codec}/records.cpp ${codec}/requests.cpp LINK PkgConfig::kafka_codecs)
