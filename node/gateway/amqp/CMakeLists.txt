# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(rabbitmq REQUIRED IMPORTED_TARGET GLOBAL librabbitmq)

boato_gateway(amqp
  SOURCES
    addressing.cpp
    catalog.cpp
    census.cpp
    channel.cpp
    codec.cpp
    consumers.cpp
    courier.cpp
    exchanges.cpp
    feed.cpp
    link.cpp
    local_queue.cpp
    message.cpp
    publisher.cpp
    queue_admin.cpp
    queues.cpp
    records.cpp
    replicated_queue.cpp
    routes.cpp
    service.cpp
    session.cpp
  LINK PkgConfig::rabbitmq)
