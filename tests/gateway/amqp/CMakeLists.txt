# SPDX-License-Identifier: Apache-2.0
boato_gateway_test(amqp programs programs.py)
boato_gateway_test(amqp semantics semantics.py)
boato_gateway_test(amqp operation operation.py)
boato_gateway_test(amqp lifecycle ../lifecycle.py Amqp)
boato_gateway_test(amqp threads ../threads.py Amqp)
boato_gateway_test(amqp version_1 version_1.py)
boato_gateway_test(amqp memory memory.py)
boato_gateway_test(amqp celery celery_application.py Celery)
boato_gateway_test(amqp failures celery_application.py Failures)
boato_gateway_test(amqp large_bodies large_bodies.py)
boato_gateway_test(amqp frameworks frameworks.py)
if(BOATO_BUILD_TESTS)
  boato_test(amqp SHORT state_test.cpp LINK boato_amqp PkgConfig::rabbitmq)
endif()

set(gateway ${PROJECT_SOURCE_DIR}/node/gateway/amqp)
boato_fuzz(amqp fuzz.cpp ${gateway}/codec.cpp ${gateway}/records.cpp ${gateway}/routes.cpp
  ${gateway}/names.cpp LINK rabbitmq PkgConfig::sodium)
