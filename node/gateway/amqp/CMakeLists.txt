# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(rabbitmq REQUIRED IMPORTED_TARGET GLOBAL librabbitmq)
# Debian's libqpid-proton.pc names a folder that does not exist.
find_library(BOATO_PROTON qpid-proton REQUIRED)

boato_gateway(amqp
  SOURCES
    addressing.cpp
    caller.cpp
    catalog.cpp
    census.cpp
    channel.cpp
    codec.cpp
    consumers.cpp
    courier.cpp
    dead_letters.cpp
    exchanges.cpp
    expiry.cpp
    feed.cpp
    layout.cpp
    link.cpp
    local_queue.cpp
    memory.cpp
    message.cpp
    names.cpp
    native_queue.cpp
    poster.cpp
    publisher.cpp
    queue_admin.cpp
    queues.cpp
    ranking.cpp
    records.cpp
    replicated_queue.cpp
    routes.cpp
    service.cpp
    session.cpp
    v1/address.cpp
    v1/connection.cpp
    v1/conversion.cpp
    v1/encoding.cpp
    v1/engine_memory.cpp
    v1/inbound.cpp
    v1/jms_headers.cpp
    v1/login.cpp
    v1/outbound.cpp
    v1/selection.cpp
    v1/source_options.cpp
    v1/subscriptions.cpp
    v1/terminus.cpp
    warnings.cpp
  LINK PkgConfig::rabbitmq ${BOATO_PROTON} PkgConfig::sodium)
