# SPDX-License-Identifier: Apache-2.0
boato_gateway_test(amqp programs programs.py)
boato_gateway_test(amqp operation operation.py)
boato_gateway_test(amqp lifecycle ../lifecycle.py Amqp)
boato_gateway_test(amqp threads ../threads.py Amqp)

set(gateway ${PROJECT_SOURCE_DIR}/node/gateway/amqp)
boato_fuzz(amqp fuzz.cpp ${gateway}/codec.cpp ${gateway}/records.cpp ${gateway}/routes.cpp LINK rabbitmq)
