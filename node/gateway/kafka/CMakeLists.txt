# SPDX-License-Identifier: Apache-2.0
pkg_check_modules(kafka_codecs REQUIRED IMPORTED_TARGET GLOBAL zlib liblz4 libzstd snappy libisal)
if(BOATO_PORTABLE)
  get_target_property(codecs PkgConfig::kafka_codecs INTERFACE_LINK_LIBRARIES)
  list(TRANSFORM codecs REPLACE "libsnappy\\.so$" libsnappy-shared.a)
  set_target_properties(PkgConfig::kafka_codecs PROPERTIES INTERFACE_LINK_LIBRARIES "${codecs}")
endif()

boato_gateway(kafka
  SOURCES
    appender.cpp
    brokers.cpp
    catalog.cpp
    compression.cpp
    consumer_group.cpp
    contract_sync.cpp
    coordinator.cpp
    fetch.cpp
    group_api.cpp
    group_report.cpp
    group_store.cpp
    log_api.cpp
    log_cleaner.cpp
    log_reads.cpp
    log_tail.cpp
    mapping.cpp
    metadata_api.cpp
    offsets_log.cpp
    partition.cpp
    records.cpp
    replica_watch.cpp
    requests.cpp
    responses.cpp
    sequences.cpp
    service.cpp
    session.cpp
    time_index.cpp
    topic_admin.cpp
    topic_api.cpp
    topic_ids.cpp
    topic_settings.cpp
  LINK PkgConfig::kafka_codecs PkgConfig::sodium)
