# SPDX-License-Identifier: Apache-2.0
# One .cpp per line, sorted. Make the file first, then add its line. Headers are not listed. A list that is empty makes no target.

if("tools" IN_LIST BOATO_UNOPTIMISED)
  add_compile_options(-O0)
endif()

# boato_sim: the simulated world, a library.
set(sim_sources
  sim/baselines/baseline.cpp
  sim/baselines/baseline_net.cpp
  sim/baselines/baseline_tally.cpp
  sim/baselines/baselines.cpp
  sim/baselines/comparison.cpp
  sim/baselines/flood.cpp
  sim/baselines/plumtree.cpp
  sim/baselines/siena.cpp
  sim/campaign/crew.cpp
  sim/campaign/gate_play.cpp
  sim/campaign/gate_table.cpp
  sim/campaign/long_faults.cpp
  sim/campaign/thin_links.cpp
  sim/campaign/swarm.cpp
  sim/campaign/swarm_play.cpp
  sim/checkers/checkers.cpp
  sim/checkers/delivery_checker.cpp
  sim/checkers/durability_checker.cpp
  sim/checkers/fencing_checker.cpp
  sim/checkers/history_checker.cpp
  sim/checkers/outbox_checker.cpp
  sim/checkers/overlay_checker.cpp
  sim/checkers/quorum_checker.cpp
  sim/checkers/roster_checker.cpp
  sim/checkers/traffic_checker.cpp
  sim/cluster/data_folders.cpp
  sim/cluster/disks.cpp
  sim/cluster/peer_table.cpp
  sim/cluster/reader_table.cpp
  sim/cluster/replica_survey.cpp
  sim/cluster/sim_network.cpp
  sim/cluster/sim_peer.cpp
  sim/cluster/subscription_table.cpp
  sim/engine/conditions.cpp
  sim/engine/disk.cpp
  sim/engine/full_transport.cpp
  sim/engine/light_transport.cpp
  sim/engine/reachability.cpp
  sim/engine/transport.cpp
  sim/engine/way_out.cpp
  sim/metrics/collector.cpp
  sim/metrics/deaths.cpp
  sim/metrics/figures.cpp
  sim/metrics/graph.cpp
  sim/monitors/baseline_view.cpp
  sim/monitors/failure_monitor.cpp
  sim/monitors/first_hop_monitor.cpp
  sim/monitors/link_meter.cpp
  sim/monitors/monitors.cpp
  sim/monitors/overlay_survey.cpp
  sim/mutation/mutants.cpp
  sim/oracles/ghost.cpp
  sim/oracles/ghost_judge.cpp
  sim/oracles/happened_before.cpp
  sim/oracles/number_judge.cpp
  sim/identity/identity_oracle.cpp
  sim/identity/identity_plan.cpp
  sim/identity/identity_play.cpp
  sim/identity/identity_process.cpp
  sim/identity/identity_site.cpp
  sim/names/name_oracle.cpp
  sim/names/name_plan.cpp
  sim/names/name_play.cpp
  sim/names/name_process.cpp
  sim/process/sim_engine.cpp
  sim/process/sim_ports.cpp
  sim/programs/event_clients.cpp
  sim/programs/event_oracle.cpp
  sim/programs/key_client.cpp
  sim/programs/lookup_client.cpp
  sim/programs/machine_client.cpp
  sim/programs/program_plan.cpp
  sim/programs/program_play.cpp
  sim/programs/request_client.cpp
  sim/programs/worker_client.cpp
  sim/queues/keeper_watch.cpp
  sim/queues/queue_feed.cpp
  sim/queues/queue_ledger.cpp
  sim/queues/queue_operator.cpp
  sim/queues/queue_oracle.cpp
  sim/queues/queue_plan.cpp
  sim/queues/queue_play.cpp
  sim/queues/queue_process.cpp
  sim/queues/queue_user.cpp
  sim/queues/test_message.cpp
  sim/runner/disk_operator.cpp
  sim/runner/final_state.cpp
  sim/runner/measure.cpp
  sim/runner/opening.cpp
  sim/runner/report.cpp
  sim/runner/run.cpp
  sim/runner/scenario.cpp
  sim/runner/scenario_text.cpp
  sim/runner/summary.cpp
  sim/runner/timeline.cpp
  sim/whatif/bottlenecks.cpp
  sim/whatif/damage.cpp
  sim/whatif/delay_table.cpp
  sim/whatif/delivery_tally.cpp
  sim/whatif/deployment.cpp
  sim/whatif/dial_rules.cpp
  sim/whatif/forecast.cpp
  sim/whatif/layout.cpp
  sim/whatif/load_plan.cpp
  sim/whatif/loss.cpp
  sim/whatif/survey.cpp
  sim/whatif/what_if.cpp
  sim/whatif/workload.cpp
  sim/world/crash_triggers.cpp
  sim/world/effect_sink.cpp
  sim/world/history_clients.cpp
  sim/world/lifecycle.cpp
  sim/world/network_input.cpp
  sim/world/publish_driver.cpp
  sim/world/publishers.cpp
  sim/world/roster_editor.cpp
  sim/world/seed_lists.cpp
  sim/world/stepper.cpp
  sim/world/topic_clients.cpp
  sim/world/world.cpp
  sim/world/world_graph.cpp
)

# boato-sim, boato-bench, boato-topo: programs beside `boato`.
set(sim_program_sources
  sim/main.cpp
)
set(bench_program_sources
  bench/boato_bench.cpp
  bench/disk_receipts.cpp
  bench/harness.cpp
)
# boato-bench-order: a member of an ordered topic, for tools/bench/order_compare.
set(bench_order_sources
  bench/harness.cpp
  bench/ordered.cpp
  bench/ordered_boato.cpp
)
# boato-bench-micro: parts of the path by themselves (Google Benchmark).
set(bench_micro_sources
  bench/micro_codec.cpp
  bench/micro_records.cpp
  bench/micro_stream.cpp
)
# boato-bench-memory: bytes of the heap per member, stream, link, record and topic.
set(bench_memory_sources
  bench/memory.cpp
)
# boato-bench-interest: many predicates against events.
set(bench_interest_sources
  bench/interest_bench.cpp
)
# boato-bench-store: the durable store on a real file system.
set(bench_store_sources
  bench/store_bench.cpp
)
set(topo_sources
  topo/diff_text.cpp
  topo/findings_reader.cpp
  topo/findings_text.cpp
  topo/graph.cpp
  topo/layout.cpp
  topo/print.cpp
  topo/svg.cpp
  topo/tree.cpp
)
set(topo_program_sources
  topo/main.cpp
)
# boato-check-order: judges what subscribers got.
set(order_sources
  order/history.cpp
  order/judges.cpp
  order/pairs.cpp
)

# Embedding examples: examples/<name>.cpp becomes bin/example-<name>.
set(example_sources
  examples/chat.cpp
  examples/consumer.cpp
  examples/forum.cpp
  examples/hello.cpp
  examples/mailbox.cpp
  examples/producer.cpp
  examples/register.cpp
  examples/sensors.cpp
  examples/tasks.cpp
  examples/users.cpp
)

# Pictures and measures of an overlay, of text alone: no peer in it.
find_package(nlohmann_json REQUIRED)
# The simulator has its own copy of unicode.cpp, so that source must stay a unit of its own.
add_library(boato_topo_text STATIC ../node/util/table.cpp ../node/util/unicode.cpp)
target_include_directories(boato_topo_text PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(boato_topo_text PRIVATE boato boato_warnings PkgConfig::utf8proc)
add_library(boato_topo STATIC ${topo_sources})
target_include_directories(boato_topo PUBLIC ${PROJECT_SOURCE_DIR})
target_compile_features(boato_topo PUBLIC cxx_std_20)
target_link_libraries(boato_topo PUBLIC boato PRIVATE boato_topo_text boato_warnings nlohmann_json::nlohmann_json)
boato_unity(boato_topo)
boato_unit(boato_topo print topo/print.cpp)

if(sim_sources)
  add_library(boato_sim STATIC ${sim_sources} $<TARGET_OBJECTS:boato_engine>)
  target_include_directories(boato_sim PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato_sim PUBLIC boato boato_topo PRIVATE boato_warnings PkgConfig::utf8proc nlohmann_json::nlohmann_json)
  boato_unity(boato_sim)
  boato_unit(boato_sim tools_sim_world sim/cluster sim/monitors)
  boato_unit(boato_sim tools_sim_checkers sim/metrics sim/oracles)
  boato_unit(boato_sim tools_sim_baselines sim/engine sim/mutation)
  boato_unit(boato_sim tools_sim_campaign sim/engine/full_transport.cpp)
  boato_unit(boato_sim tools_sim_json sim/whatif/forecast.cpp sim/whatif/survey.cpp)
  boato_join_units(boato_sim tools_sim_world tools_sim_checkers tools_sim_runner)
  # The presets test and sanitize share this library's objects through ccache. They must therefore give it the same
  # options, and no precompiled header, which belongs to one build folder.
  if(NOT BOATO_UNITY_LARGE)
    boato_precompile(boato_sim)
  endif()
  boato_precompile_parts(boato_sim tools/sim/engine/transport.hpp)
  # The simulator computes much. Its tests need sanitizers in the core, but not in the simulator itself.
  if(BOATO_QUICK_SANITIZE)
    get_target_property(options boato_sim COMPILE_OPTIONS)
    list(FILTER options EXCLUDE REGEX "^(-f(no-)?sanitize.*|-fno-omit-frame-pointer|-g1)$")
    set_target_properties(boato_sim PROPERTIES COMPILE_OPTIONS "${options}")
  endif()
  if("tools" IN_LIST BOATO_UNOPTIMISED)
    target_compile_options(boato_sim PRIVATE -O1 -fno-omit-frame-pointer)
  endif()
endif()

# boato_program(<target> <source>... [LINK <target>...]): a program that may use everything that is built.
function(boato_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" LINK)
  add_executable(${name} ${arg_UNPARSED_ARGUMENTS})
  target_include_directories(${name} PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PRIVATE boato boato_warnings ${arg_LINK})
  foreach(library IN ITEMS boato_sim boato_host)
    if(TARGET ${library})
      target_link_libraries(${name} PRIVATE ${library})
    endif()
  endforeach()
endfunction()

if(sim_program_sources)
  add_executable(boato-sim ${sim_program_sources})
  target_link_libraries(boato-sim PRIVATE boato_sim boato_warnings)
  # The path is relative to the program, so that an installed tree may be moved.
  file(RELATIVE_PATH installed_scenarios ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_DATADIR}/boato/scenarios)
  target_compile_definitions(boato-sim PRIVATE BOATO_SCENARIOS="${PROJECT_SOURCE_DIR}/tools/sim/scenarios"
    BOATO_INSTALLED_SCENARIOS="${installed_scenarios}")
endif()
if(TARGET boato_host)
  add_executable(boato-bench ${bench_program_sources})
  target_include_directories(boato-bench PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato-bench PRIVATE boato::host boato_warnings)
  add_executable(boato-bench-order ${bench_order_sources})
  target_include_directories(boato-bench-order PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato-bench-order PRIVATE boato::host boato_warnings)
  add_executable(boato-bench-leaves bench/leaves.cpp)
  target_link_libraries(boato-bench-leaves PRIVATE boato::host boato_warnings)
  # boato-bench-names: the memory that many topic names take.
  add_executable(boato-bench-names bench/names.cpp)
  target_link_libraries(boato-bench-names PRIVATE boato::host boato_warnings)
endif()
boato_program(boato-bench-memory ${bench_memory_sources})
boato_program(boato-bench-interest ${bench_interest_sources})
if(TARGET boato_store)
  boato_program(boato-bench-store ${bench_store_sources} LINK boato_store)
endif()
find_package(benchmark)
if(benchmark_FOUND)
  boato_program(boato-bench-micro ${bench_micro_sources}
    LINK benchmark::benchmark benchmark::benchmark_main PkgConfig::sodium)
endif()

# bench-trace: the library that tools/bench/trace preloads.
add_library(bench-trace MODULE bench/trace_calls.cpp)
target_compile_features(bench-trace PRIVATE cxx_std_20)
target_link_libraries(bench-trace PRIVATE boato_warnings ${CMAKE_DL_LIBS})
set_target_properties(bench-trace PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin CXX_VISIBILITY_PRESET default)

# bench-peers: the same work on other systems, as far as their libraries are installed.
pkg_check_modules(bench_zmq IMPORTED_TARGET libzmq)
pkg_check_modules(bench_nats IMPORTED_TARGET libnats)
add_executable(bench-peers bench/peers_bench.cpp bench/harness.cpp bench/zenoh_system.cpp)
target_include_directories(bench-peers PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_features(bench-peers PRIVATE cxx_std_20)
target_link_libraries(bench-peers PRIVATE boato_warnings PkgConfig::sodium)
find_package(zenohc QUIET HINTS ${PROJECT_SOURCE_DIR}/build/zenoh)
if(bench_zmq_FOUND)
  target_compile_definitions(bench-peers PRIVATE BENCH_ZMQ)
  target_link_libraries(bench-peers PRIVATE PkgConfig::bench_zmq)
endif()
# The processes of tools/bench/everyday, and the library with which it counts syncs.
if(TARGET boato_host)
  add_executable(boato-bench-everyday bench/everyday_boato.cpp bench/everyday_peer.cpp)
  target_include_directories(boato-bench-everyday PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato-bench-everyday PRIVATE boato::host boato_warnings)
endif()
add_executable(bench-everyday-peers bench/everyday_others.cpp bench/everyday_peer.cpp)
target_include_directories(bench-everyday-peers PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_features(bench-everyday-peers PRIVATE cxx_std_20)
target_link_libraries(bench-everyday-peers PRIVATE boato_warnings)
add_library(bench-sync-count MODULE bench/sync_count.cpp)
target_compile_features(bench-sync-count PRIVATE cxx_std_20)
target_link_libraries(bench-sync-count PRIVATE boato_warnings ${CMAKE_DL_LIBS})
set_target_properties(bench-sync-count PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bin CXX_VISIBILITY_PRESET default)
foreach(program IN ITEMS bench-peers bench-everyday-peers)
  if(zenohc_FOUND)
    target_compile_definitions(${program} PRIVATE BENCH_ZENOH)
    target_link_libraries(${program} PRIVATE zenohc::lib)
  endif()
  if(bench_nats_FOUND)
    target_compile_definitions(${program} PRIVATE BENCH_NATS)
    target_link_libraries(${program} PRIVATE PkgConfig::bench_nats)
  endif()
endforeach()
if(TARGET boato_host)
  add_executable(boato-bench-log bench/long_log.cpp)
  target_link_libraries(boato-bench-log PRIVATE boato::host boato_warnings)
endif()
# boato-bench-request: one side of a request's round trip, for tools/bench/request_compare.
if(TARGET boato_host)
  add_executable(boato-bench-request bench/request_bench.cpp)
  target_link_libraries(boato-bench-request PRIVATE boato::host boato_warnings)
  if(bench_nats_FOUND)
    target_compile_definitions(boato-bench-request PRIVATE BENCH_NATS)
    target_link_libraries(boato-bench-request PRIVATE PkgConfig::bench_nats)
  endif()
endif()
if(TARGET boato_host)
  add_executable(bench-queue bench/queue_amqp.cpp bench/queue_client.cpp bench/queue_jetstream.cpp)
  target_include_directories(bench-queue PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(bench-queue PRIVATE boato::host boato_warnings)
  pkg_check_modules(bench_amqp IMPORTED_TARGET librabbitmq)
  foreach(library IN ITEMS amqp nats)
    if(bench_${library}_FOUND)
      string(TOUPPER BENCH_${library} definition)
      target_compile_definitions(bench-queue PRIVATE ${definition})
      target_link_libraries(bench-queue PRIVATE PkgConfig::bench_${library})
    endif()
  endforeach()
endif()
pkg_check_modules(bench_cpg IMPORTED_TARGET libcpg)
add_executable(bench-order-peers bench/ordered_peers.cpp bench/ordered.cpp bench/harness.cpp)
target_include_directories(bench-order-peers PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_features(bench-order-peers PRIVATE cxx_std_20)
target_link_libraries(bench-order-peers PRIVATE boato_warnings)
if(bench_cpg_FOUND)
  target_compile_definitions(bench-order-peers PRIVATE BENCH_CPG)
  target_link_libraries(bench-order-peers PRIVATE PkgConfig::bench_cpg)
endif()
if(topo_program_sources)
  add_executable(boato-topo ${topo_program_sources})
  target_link_libraries(boato-topo PRIVATE boato_topo boato_warnings)
endif()
add_library(boato_order STATIC ${order_sources})
target_include_directories(boato_order PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(boato_order PUBLIC boato PRIVATE boato_warnings nlohmann_json::nlohmann_json)
add_executable(boato-check-order order/main.cpp)
target_link_libraries(boato-check-order PRIVATE boato_order boato_warnings nlohmann_json::nlohmann_json)
if(TARGET boato_host)
  foreach(source IN LISTS example_sources)
    cmake_path(GET source STEM example)
    add_executable(example-${example} ${source})
    target_include_directories(example-${example} PRIVATE ${PROJECT_SOURCE_DIR})
    target_link_libraries(example-${example} PRIVATE boato::host boato_warnings)
  endforeach()
endif()
