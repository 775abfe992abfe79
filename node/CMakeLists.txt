# SPDX-License-Identifier: Apache-2.0
# One .cpp per line, sorted. Make the file first, then add its line. Headers are not listed.

if("node" IN_LIST BOATO_UNOPTIMISED)
  add_compile_options(-O0)
endif()

# The engine: one peer without I/O. boato::host and the simulator both contain its objects.
set(engine_sources
  engine/access/access_keeper.cpp
  engine/access/grant_watch.cpp
  engine/access/own_rights.cpp
  engine/access/rule_files.cpp
  engine/access/tickets.cpp
  engine/api/aiming.cpp
  engine/api/compaction.cpp
  engine/api/compactor.cpp
  engine/api/event.cpp
  engine/api/group.cpp
  engine/api/history_items.cpp
  engine/api/key_value.cpp
  engine/api/lease.cpp
  engine/api/log_reads.cpp
  engine/api/machine_checkpoints.cpp
  engine/api/machine_replica.cpp
  engine/api/members.cpp
  engine/api/name_calls.cpp
  engine/api/name_checks.cpp
  engine/api/partition_router.cpp
  engine/api/partition_watch.cpp
  engine/api/partitioned_source.cpp
  engine/api/pending_batch.cpp
  engine/api/queue.cpp
  engine/api/queue_events.cpp
  engine/api/queue_opening.cpp
  engine/api/request.cpp
  engine/api/state_comparison.cpp
  engine/api/subscribing.cpp
  engine/api/subscription.cpp
  engine/api/topic.cpp
  engine/api/topic_calls.cpp
  engine/base/drop_table.cpp
  engine/base/pending_calls.cpp
  engine/delivery/backlog.cpp
  engine/delivery/compacted_history.cpp
  engine/delivery/compacted_part.cpp
  engine/delivery/endorsements.cpp
  engine/delivery/event_causes.cpp
  engine/delivery/event_filter.cpp
  engine/delivery/feed.cpp
  engine/delivery/foresight.cpp
  engine/delivery/handed_events.cpp
  engine/delivery/log.cpp
  engine/delivery/log_replay.cpp
  engine/delivery/newest.cpp
  engine/delivery/shared_batch.cpp
  engine/delivery/start_gate.cpp
  engine/delivery/subscription_state.cpp
  engine/engine.cpp
  engine/keys/endorsement_exchange.cpp
  engine/keys/key_index.cpp
  engine/keys/key_server.cpp
  engine/keys/key_service.cpp
  engine/local_services.cpp
  engine/publish/outbox.cpp
  engine/publish/receipts.cpp
  engine/publish/refusal_log.cpp
  engine/publish/verdict_book.cpp
  engine/queues/binding.cpp
  engine/queues/descriptions.cpp
  engine/queues/group_feed.cpp
  engine/queues/lease_feed.cpp
  engine/queues/local_queues.cpp
  engine/queues/open_queue.cpp
  engine/queues/operation_outlet.cpp
  engine/queues/queue_handle.cpp
  engine/requests/local_requests.cpp
  engine/requests/request_state.cpp
  engine/requests/responder_state.cpp
  engine/shutdown.cpp
  engine/topics/audit_publisher.cpp
  engine/topics/combined_filter.cpp
  engine/topics/cursor_survey.cpp
  engine/topics/dispatcher.cpp
  engine/topics/handle_table.cpp
  engine/topics/history_feeds.cpp
  engine/topics/last_value_feeds.cpp
  engine/topics/late_events.cpp
  engine/topics/local_topics.cpp
  engine/topics/member_waiter.cpp
  engine/topics/prefix_mover.cpp
  engine/topics/publish_pump.cpp
  engine/topics/replay_readers.cpp
  engine/topics/restored_copies.cpp
  engine/topics/start_survey.cpp
  engine/topics/start_watch.cpp
  engine/topics/subscriber_index.cpp
  engine/topics/subscription_table.cpp
  engine/topics/topic_errors.cpp
  engine/topics/topic_opener.cpp
  util/nearest.cpp
  util/start_text.cpp
  util/unicode.cpp
  util/units.cpp
)

# boato::host: one engine on a libuv loop of its own; implements the public API.
set(host_sources
  host/api/access.cpp
  host/api/administration.cpp
  host/api/catalog_wait.cpp
  host/api/control_frames.cpp
  host/api/device.cpp
  host/api/devices.cpp
  host/api/group.cpp
  host/api/history_scan.cpp
  host/api/issuer_file.cpp
  host/api/key_value.cpp
  host/api/log_admin.cpp
  host/api/lookup.cpp
  host/api/machine.cpp
  host/api/network_state.cpp
  host/api/path_report.cpp
  host/api/nodes.cpp
  host/api/peer.cpp
  host/api/queue.cpp
  host/api/queue_moving.cpp
  host/api/reports.cpp
  host/api/request.cpp
  host/api/storage.cpp
  host/api/subscription.cpp
  host/api/system_topics.cpp
  host/api/topic.cpp
  host/api/transfer.cpp
  host/api/unread_events.cpp
  host/backup/back_up.cpp
  host/backup/backup_file.cpp
  host/backup/binding_cut.cpp
  host/backup/checkpoint_load.cpp
  host/backup/contents.cpp
  host/backup/job.cpp
  host/backup/queue_load.cpp
  host/backup/queue_scan.cpp
  host/backup/restore.cpp
  host/backup/restore_checks.cpp
  host/backup/restore_journal.cpp
  host/backup/spool.cpp
  host/backup/topic_dump.cpp
  host/backup/topic_load.cpp
  host/base/address_range.cpp
  host/base/addresses.cpp
  host/base/delivery_thread.cpp
  host/base/durable_files.cpp
  host/base/endpoint.cpp
  host/base/host_waker.cpp
  host/base/loop_lender.cpp
  host/base/private_descriptors.cpp
  host/base/stand_in.cpp
  host/base/transfer_files.cpp
  host/config/admission.cpp
  host/config/fresh_key.cpp
  host/config/http_proxy.cpp
  host/config/identity_file.cpp
  host/config/invitation_file.cpp
  host/config/invited_peer.cpp
  host/config/key_print.cpp
  host/config/received_keys.cpp
  host/config/secrets.cpp
  host/config/settings.cpp
  host/connectivity.cpp
  host/devices/device_file.cpp
  host/devices/device_gossip.cpp
  host/devices/device_holder.cpp
  host/devices/device_invitation.cpp
  host/devices/device_search.cpp
  host/devices/device_service.cpp
  host/devices/device_table.cpp
  host/devices/leaf_recorder.cpp
  host/devices/leaf_reporter.cpp
  host/host.cpp
  host/inspect/change_journal.cpp
  host/inspect/change_watch.cpp
  host/inspect/descriptor_watch.cpp
  host/inspect/device_watch.cpp
  host/inspect/dial_tests.cpp
  host/inspect/event_tracer.cpp
  host/inspect/healing_watch.cpp
  host/inspect/health_metrics.cpp
  host/inspect/host_inspector.cpp
  host/inspect/load_reporter.cpp
  host/inspect/network_monitor.cpp
  host/inspect/node_log.cpp
  host/inspect/node_report.cpp
  host/inspect/node_reporter.cpp
  host/inspect/peer_metrics.cpp
  host/inspect/replica_survey.cpp
  host/inspect/report_exchange.cpp
  host/inspect/routing_metrics.cpp
  host/inspect/state_log.cpp
  host/inspect/survey.cpp
  host/inspect/topic_counters.cpp
  host/join_gate.cpp
  host/key_keeper.cpp
  host/net/acceptor.cpp
  host/net/address_choice.cpp
  host/net/beacon.cpp
  host/net/channel.cpp
  host/net/client_address.cpp
  host/net/connection.cpp
  host/net/discovery.cpp
  host/net/group_socket.cpp
  host/net/host_name.cpp
  host/net/interfaces.cpp
  host/net/network.cpp
  host/net/network_dial.cpp
  host/net/own_addresses.cpp
  host/net/path_tests.cpp
  host/net/reloaded_tls.cpp
  host/net/seed_list.cpp
  host/net/url_routes.cpp
  host/observers.cpp
  host/own_description.cpp
  host/persistence.cpp
  host/storage/catalog_file.cpp
  host/storage/catalog_keeper.cpp
  host/storage/device_store.cpp
  host/storage/line_file.cpp
  host/storage/nodes_file.cpp
  host/storage/store_refill.cpp
  host/storage/topic_file.cpp
  host/topology/event_content.cpp
  host/topology/event_tree.cpp
  host/topology/map_assembly.cpp
  host/topology/mapping.cpp
  host/topology/reach_graph.cpp
  host/topology/roll_call.cpp
  host/topology/timeline.cpp
  host/topology/timeline_merge.cpp
  host/topology/trace.cpp
  host/topology/trace_assembly.cpp
  host/topology/verdict.cpp
  host/topology/weak_points.cpp
  loop/loop.cpp
  loop/worker_pool.cpp
  transport/layer_stack.cpp
)
# TLS and WebSocket, for links and for the gateways.
set(transport_sources
  transport/http_head.cpp
  transport/tls_context.cpp
  transport/tls_layer.cpp
  transport/tls_stream.cpp
  transport/tunnel_layer.cpp
  transport/websocket_frames.cpp
  transport/websocket_layer.cpp
  transport/websocket_upgrade.cpp
)
if(BOATO_WITH_WEBSOCKET)
  list(APPEND host_sources host/net/web_layers.cpp ${transport_sources})
else()
  list(APPEND host_sources host/net/no_web_layers.cpp)
endif()
if(BOATO_STORE)
  list(APPEND host_sources host/storage/host_store.cpp host/storage/store_reads.cpp)
else()
  list(APPEND host_sources host/storage/no_store.cpp)
endif()

# The durable store of a replica, on SQLite.
set(store_sources
  store/append.cpp
  store/book.cpp
  store/change_list.cpp
  store/check.cpp
  store/checksum.cpp
  store/damage_keeper.cpp
  store/ended_table.cpp
  store/file_shrinker.cpp
  store/file_system.cpp
  store/log_positions.cpp
  store/log_reader.cpp
  store/log_store.cpp
  store/logged_database.cpp
  store/mark.cpp
  store/orders.cpp
  store/packed_row.cpp
  store/payload_reader.cpp
  store/raw_file.cpp
  store/rescue.cpp
  store/retention.cpp
  store/number_indexer.cpp
  store/number_table.cpp
  store/row_packer.cpp
  store/rows.cpp
  store/salvaged_tables.cpp
  store/schema.cpp
  store/scrubber.cpp
  store/segments.cpp
  store/space.cpp
  store/sqlite.cpp
  store/store.cpp
  store/tables.cpp
  store/wal_scanner.cpp
  store/wal_tail.cpp
  store/wal_writer.cpp
)

# The requests of docs/control.md. The program and the C library both answer them.
set(control_sources
  format/contract_json.cpp
  format/item_json.cpp
  format/queue_json.cpp
  format/topology_json.cpp
  health/device_rules.cpp
  health/link_rules.cpp
  health/link_view.cpp
  health/monitor.cpp
  health/node_rules.cpp
  health/overlay.cpp
  health/problem.cpp
  health/topic_rules.cpp
  health/views.cpp
  server/admin/access_requests.cpp
  server/admin/admin_requests.cpp
  server/admin/declaration.cpp
  server/admin/device_list_requests.cpp
  server/admin/device_requests.cpp
  server/admin/health_requests.cpp
  server/admin/node_requests.cpp
  server/admin/node_status.cpp
  server/admin/path_json.cpp
  server/admin/partitions.cpp
  server/admin/topology_requests.cpp
  server/admin/transfer_requests.cpp
  server/base/domain_contract.cpp
  server/base/passed_files.cpp
  server/base/request_schema.cpp
  server/base/topic_lookup.cpp
  server/hub/group_memberships.cpp
  server/hub/hub.cpp
  server/hub/peer_names.cpp
  server/messaging/frame_publisher.cpp
  server/messaging/group_requests.cpp
  server/messaging/key_value_requests.cpp
  server/messaging/log_requests.cpp
  server/messaging/payload_parts.cpp
  server/messaging/pending_outcome.cpp
  server/messaging/publish_request.cpp
  server/messaging/queue_requests.cpp
  server/messaging/reply_requests.cpp
  server/socket/client_connection.cpp
  server/socket/client_scheduler.cpp
  server/socket/session.cpp
  util/text.cpp
)

# boato: the program.
set(program_sources
  cli/argument_checks.cpp
  cli/arguments.cpp
  cli/ask.cpp
  cli/beside.cpp
  cli/client.cpp
  cli/command_list.cpp
  cli/completion.cpp
  cli/data_check.cpp
  cli/guest_state.cpp
  cli/host_setup.cpp
  cli/invitation.cpp
  cli/invitation_list.cpp
  cli/invitation_seeds.cpp
  cli/invited_devices.cpp
  cli/job_pool.cpp
  cli/key_value_options.cpp
  cli/late_addresses.cpp
  cli/messaging.cpp
  cli/messaging_options.cpp
  cli/network_check.cpp
  cli/path_check.cpp
  cli/overlay_text.cpp
  cli/payload_source.cpp
  cli/queue_parser.cpp
  cli/status_summary.cpp
  cli/store_rescue.cpp
  cli/timeline_text.cpp
  cli/transfer_file.cpp
  commands/access_command.cpp
  commands/completion_command.cpp
  commands/config_check.cpp
  commands/config_command.cpp
  commands/devices_command.cpp
  commands/doctor_command.cpp
  commands/filter_command.cpp
  commands/group_command.cpp
  commands/health_command.cpp
  commands/key_command.cpp
  commands/key_value_command.cpp
  commands/leave_command.cpp
  commands/look_commands.cpp
  commands/node_command.cpp
  commands/nodes_command.cpp
  commands/outbox_command.cpp
  commands/pub_command.cpp
  commands/queue_command.cpp
  commands/queue_consumer.cpp
  commands/reply_command.cpp
  commands/req_command.cpp
  commands/set_command.cpp
  commands/setup_commands.cpp
  commands/sub_command.cpp
  commands/ticket_commands.cpp
  commands/top_command.cpp
  commands/topic_command.cpp
  commands/topo_command.cpp
  commands/trace_command.cpp
  commands/transfer_command.cpp
  config/config.cpp
  config/config_file.cpp
  config/config_table.cpp
  config/config_text.cpp
  format/event_format.cpp
  format/event_reader.cpp
  format/predicate_report.cpp
  format/progress.cpp
  format/report.cpp
  http/console_api.cpp
  http/http_routes.cpp
  http/http_server.cpp
  http/local_client.cpp
  http/message_browser.cpp
  http/metrics_text.cpp
  http/page_login.cpp
  main.cpp
  server/process/gateways.cpp
  server/process/late_declarations.cpp
  server/process/service_notifier.cpp
  server/process/start_wait.cpp
  server/socket/control_path.cpp
  server/socket/control_server.cpp
  util/log.cpp
  util/signals.cpp
  util/table.cpp
)

add_library(boato_engine OBJECT ${engine_sources})
target_include_directories(boato_engine PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(boato_engine PUBLIC boato PRIVATE boato_warnings boato_msgpack PkgConfig::utf8proc)
boato_unity(boato_engine)
boato_unit(boato_engine node_engine engine/access engine/base engine/delivery engine/publish engine/requests util)
boato_unit(boato_engine node_engine_queues engine/keys)
boato_join_units(boato_engine node_engine node_engine_api node_engine_queues node_engine_topics)
boato_precompile(boato_engine <condition_variable> <mutex> <thread>)
boato_precompile_parts(boato_engine include/boato/peer.hpp overlay/effects/effects.hpp overlay/effects/self.hpp)

if(BOATO_WASM)
  add_subdirectory(wasm)
  return()
endif()

if(BOATO_STORE)
  add_library(boato_store STATIC ${store_sources})
  set_target_properties(boato_store PROPERTIES EXPORT_NAME store)
  target_include_directories(boato_store PRIVATE ${PROJECT_SOURCE_DIR})
  target_include_directories(boato_store SYSTEM PRIVATE ${xxhash_INCLUDE_DIRS})
  target_link_libraries(boato_store
    PUBLIC boato Threads::Threads
    PRIVATE $<BUILD_INTERFACE:boato_warnings> PkgConfig::sqlite PkgConfig::zstd)
  boato_unity(boato_store)
  boato_unit(boato_store rescue store/rescue.cpp)
  boato_precompile_parts(boato_store node/store/rows.hpp)
endif()

if(host_sources)
  add_library(boato_host STATIC ${host_sources} $<TARGET_OBJECTS:boato_engine>)
  add_library(boato::host ALIAS boato_host)
  set_target_properties(boato_host PROPERTIES EXPORT_NAME host)
  target_include_directories(boato_host PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato_host
    PUBLIC boato Threads::Threads
    PRIVATE $<BUILD_INTERFACE:boato_warnings> $<BUILD_INTERFACE:boato_msgpack> PkgConfig::uv
      PkgConfig::sodium PkgConfig::utf8proc)
  # A name lookup or a handler can outlive its peer, so dlclose must not unmap a library that contains the host.
  target_link_options(boato_host INTERFACE LINKER:-z,nodelete)
  if(BOATO_STORE)
    target_link_libraries(boato_host PRIVATE boato_store)
  endif()
  if(BOATO_WITH_OPENSSL)
    target_link_libraries(boato_host PRIVATE OpenSSL::Crypto)
    target_compile_definitions(boato_host PRIVATE BOATO_OPENSSL)
  endif()
  if(BOATO_WITH_WEBSOCKET)
    target_link_libraries(boato_host PRIVATE OpenSSL::SSL $<BUILD_INTERFACE:${BOATO_WSLAY}> $<INSTALL_INTERFACE:wslay>)
    target_include_directories(boato_host SYSTEM PRIVATE ${BOATO_BEAST})
  endif()
  boato_unity(boato_host)
  boato_unit(boato_host api host/api host/base loop)
  boato_unit(boato_host frames host/api/control_frames.cpp)
  boato_unit(boato_host io host/config host/net host/storage)
  boato_unit(boato_host store host/storage/host_store.cpp host/storage/store_reads.cpp)
  boato_unit(boato_host node_host host/devices host/inspect)
  boato_join_units(boato_host api frames node_host)
  boato_precompile(boato_host <condition_variable> <mutex> <thread>)
  boato_precompile_parts(boato_host include/boato/peer.hpp overlay/effects/effects.hpp overlay/effects/self.hpp)
endif()

if(BOATO_BUILD_C OR BOATO_BUILD_NODE)
  find_package(nlohmann_json REQUIRED)
  add_library(boato_control STATIC ${control_sources})
  target_include_directories(boato_control PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato_control
    PUBLIC boato_host nlohmann_json::nlohmann_json PkgConfig::uv
    PRIVATE boato_warnings PkgConfig::sodium)
  boato_unity(boato_control)
  # Every unit instantiates the JSON library again.
  boato_unit(boato_control node_server server format health util)
  boato_precompile_parts(boato_control <nlohmann/json.hpp> include/boato/peer.hpp)
endif()

if(BOATO_BUILD_C)
  # Not named libboato: -lboato must keep finding the static C++ library.
  add_library(boato_c SHARED c/api.cpp c/batches.cpp c/control.cpp c/groups.cpp c/items.cpp c/options.cpp c/port.cpp
    c/tickets.cpp)
  add_library(boato::c ALIAS boato_c)
  set_target_properties(boato boato_control boato_engine boato_host PROPERTIES POSITION_INDEPENDENT_CODE ON)
  if(BOATO_STORE)
    set_target_properties(boato_store PROPERTIES POSITION_INDEPENDENT_CODE ON)
  endif()
  set_target_properties(boato_c PROPERTIES EXPORT_NAME c SOVERSION 1 VERSION 1.0.0)
  target_include_directories(boato_c PRIVATE ${PROJECT_SOURCE_DIR}
    PUBLIC $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
  target_link_libraries(boato_c PRIVATE $<BUILD_INTERFACE:boato_control> boato_host $<BUILD_INTERFACE:boato_warnings>)
  target_link_options(boato_c PRIVATE LINKER:--version-script=${CMAKE_CURRENT_SOURCE_DIR}/c/exports.map)
  boato_unity(boato_c)
endif()

if(BOATO_BUILD_NODE)
  find_package(CLI11 REQUIRED)
  find_package(spdlog REQUIRED)
  find_package(tomlplusplus REQUIRED)
  pkg_check_modules(microhttpd REQUIRED IMPORTED_TARGET libmicrohttpd>=0.9.75)
  add_library(boato_program_needs INTERFACE)
  target_include_directories(boato_program_needs INTERFACE ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato_program_needs INTERFACE boato_control boato_host boato_store boato_warnings PkgConfig::uv CLI11::CLI11
    nlohmann_json::nlohmann_json PkgConfig::microhttpd PkgConfig::sodium)
  if(BOATO_PORTABLE)
    # The headers of spdlog, fmt and toml++ contain all their code.
    target_compile_definitions(boato_program_needs INTERFACE SPDLOG_FMT_EXTERNAL FMT_HEADER_ONLY)
  else()
    target_link_libraries(boato_program_needs INTERFACE spdlog::spdlog tomlplusplus::tomlplusplus)
    target_compile_definitions(boato_program_needs INTERFACE TOML_HEADER_ONLY=0)
  endif()
  add_subdirectory(gateway)
  add_subdirectory(page)
endif()

if(BOATO_BUILD_FUZZ AND TARGET boato_program_needs)
  # The fuzz targets have their own main(), and need the program without its command line.
  list(FILTER program_sources INCLUDE REGEX "^(config|format|http|server|util)/|config_check")
  add_library(boato_program STATIC ${program_sources})
  target_link_libraries(boato_program PUBLIC boato_program_needs)
  boato_unity(boato_program)
  boato_unit(boato_program node_server server commands http)
  boato_unit(boato_program node_format config util)
elseif(TARGET boato_program_needs)
  add_executable(boato_node ${program_sources})
  set_target_properties(boato_node PROPERTIES OUTPUT_NAME boato)
  # The commit can change without a change of any source, so every build looks it up.
  add_custom_target(boato_find_commit BYPRODUCTS build_commit.cpp VERBATIM
    COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=build_commit.cpp
      -P ${PROJECT_SOURCE_DIR}/tools/cmake/boato_commit.cmake)
  add_library(boato_commit OBJECT build_commit.cpp)
  add_dependencies(boato_commit boato_find_commit)
  target_include_directories(boato_commit PRIVATE ${PROJECT_SOURCE_DIR})
  target_compile_features(boato_commit PRIVATE cxx_std_20)
  target_link_libraries(boato_node PRIVATE boato_program_needs boato_commit)
  if(BOATO_PORTABLE)
    add_library(boato_older_glibc OBJECT util/older_glibc.cpp)
    target_link_libraries(boato_older_glibc PRIVATE PkgConfig::sodium)
    target_link_libraries(boato_node PRIVATE boato_older_glibc)
  endif()
  boato_unity(boato_node)
  # Every unit instantiates the JSON library again, so the program has only two.
  boato_unit(boato_node node_commands server http cli/store_rescue.cpp)
  boato_unit(boato_node node_cli config format util main.cpp commands/trace_command.cpp commands/sub_command.cpp
    commands/look_commands.cpp commands/access_command.cpp commands/top_command.cpp)
  boato_precompile(boato_node <nlohmann/json.hpp>)
  boato_precompile_parts(boato_node include/boato/peer.hpp)
  if("node" IN_LIST BOATO_UNOPTIMISED)
    # The linker keeps the first copy of an inline function.
    add_library(boato_json_instances OBJECT util/json_instances.cpp)
    target_include_directories(boato_json_instances PRIVATE ${PROJECT_SOURCE_DIR})
    target_link_libraries(boato_json_instances PRIVATE nlohmann_json::nlohmann_json)
    target_compile_options(boato_json_instances PRIVATE -O2)
    add_dependencies(boato_node boato_json_instances)
    target_link_options(boato_node PRIVATE $<TARGET_OBJECTS:boato_json_instances>)
  endif()
endif()
