# SPDX-License-Identifier: Apache-2.0
find_library(BOATO_WSLAY wslay REQUIRED)
find_path(BOATO_BEAST boost/beast/http/parser.hpp REQUIRED)

boato_gateway(mqtt
  SOURCES
    backlogs.cpp
    client_handler.cpp
    decode.cpp
    encode.cpp
    events.cpp
    feed.cpp
    fences.cpp
    filter_tree.cpp
    interest.cpp
    kept_log.cpp
    kept_pages.cpp
    live_feed.cpp
    message.cpp
    names.cpp
    outbox.cpp
    outlets.cpp
    publisher.cpp
    reaper.cpp
    receipts.cpp
    record.cpp
    record_store.cpp
    registry.cpp
    retained.cpp
    retained_writes.cpp
    router.cpp
    server_status.cpp
    service.cpp
    share_queues.cpp
    shares.cpp
    subscriber.cpp
    subscribing.cpp
    upgrade.cpp
    websocket.cpp
    wire.cpp
  LINK OpenSSL::Crypto ${BOATO_WSLAY})
target_include_directories(boato_mqtt SYSTEM PRIVATE ${BOATO_BEAST})
