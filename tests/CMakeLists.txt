# SPDX-License-Identifier: Apache-2.0
# One file per line, one boato_test per room. Make the file first, then add its line. The functions are in tools/cmake/boato_tests.cmake.
include(boato_tests)

if(BOATO_BUILD_TESTS)
  boato_test(base SHORT
    base/bytes_test.cpp
    base/ranges_test.cpp
    base/result_test.cpp
    base/rng_test.cpp
    base/slab_test.cpp
    base/strong_test.cpp
    base/text_test.cpp
    base/turns_test.cpp
  )

  boato_script_test(rules house house/refuses.py)
  boato_script_test(lint house house/lint_test.py)
  boato_script_test(affected house house/affected_test.py)
  boato_script_test(judges house netns64/judge_test.py)
  boato_script_test(owed house readings/judge_test.py)
  boato_script_test(acknowledged house powercut/judge_test.py)
  boato_script_test(accounted house walk/checker_test.py)
  boato_script_test(queues house walk/queue_checker_test.py)
  boato_script_test(keys house walk/key_checker_test.py)
  boato_script_test(outboxes house walk/leaf_checker_test.py)
  boato_script_test(starts house walk/start_checker_test.py)
  boato_test(link SHORT
    link/blake2b_test.cpp
    link/crypto_test.cpp
    link/fast_paths_test.cpp
    link/flows_test.cpp
    link/handshake_test.cpp
    link/interleaving_test.cpp
    link/link_load_test.cpp
    link/noise_test.cpp
    link/pacing_test.cpp
    link/records_test.cpp
    link/transfer_meter_test.cpp
  )

  boato_test(wire SHORT
    wire/attributes_test.cpp
    wire/batch_chain_test.cpp
    wire/batch_test.cpp
    wire/causes_test.cpp
    wire/codec_test.cpp
    wire/cursor_test.cpp
    wire/event_topic_test.cpp
    wire/hash_tree_test.cpp
    wire/messages_test.cpp
    wire/statement_test.cpp
    wire/target_test.cpp
    wire/unsigned_batch_test.cpp
  )
  boato_test(membership SHORT
    membership/contract_test.cpp
    membership/dialer_test.cpp
    membership/directory_test.cpp
    membership/link_budget_test.cpp
    membership/messages_test.cpp
    membership/neighbors_test.cpp
    membership/overlay_test.cpp
    membership/rejoin_test.cpp
    membership/views_test.cpp
    membership/watching_test.cpp
    membership/world.cpp
  )
  boato_test(replica
    replica/holder_test.cpp
    replica/ram_store_test.cpp
    replica/repeat_check_test.cpp
    replica/replica_links_test.cpp
    replica/replica_set_test.cpp
    replica/settling_test.cpp
    replica/succession_test.cpp
  )
  boato_test(past SHORT
    past/attachment_test.cpp
    past/cursor_test.cpp
    past/state_transfer_test.cpp
    past/numbered_reader_test.cpp
    past/reader_test.cpp
    past/spans_test.cpp
    past/teller_test.cpp
    past/read_ahead_test.cpp
    past/waiting_test.cpp
  )
  boato_test(effects SHORT
    effects/effects_test.cpp
    effects/link_table_test.cpp
  )
  boato_test(roster SHORT
    roster/farewell_test.cpp
    roster/join_test.cpp
    roster/messages_test.cpp
    roster/record_pool_test.cpp
    roster/roster_test.cpp
    roster/split_test.cpp
    roster/spread_test.cpp
    roster/suspicion_test.cpp
    roster/sync_test.cpp
  )
  boato_test(interest
    interest/allocation_test.cpp
    interest/area_test.cpp
    interest/canonical_test.cpp
    interest/covers_test.cpp
    interest/errors_test.cpp
    interest/evaluate_test.cpp
    interest/index_test.cpp
    interest/like_test.cpp
    interest/payload_test.cpp
    interest/summary_test.cpp
    interest/topic_interest_test.cpp
  )
  boato_test(stream SHORT
    stream/allocation_test.cpp
    stream/checkpoint_assembler_test.cpp
    stream/checkpoint_driver_test.cpp
    stream/arrival_spans_test.cpp
    stream/event_cache_test.cpp
    stream/have_codec_test.cpp
    stream/range_set_test.cpp
    stream/ring_test.cpp
    stream/stream_set_test.cpp
    stream/stream_test.cpp
  )
  boato_test(sequencer
    sequencer/campaign.cpp
    sequencer/campaign_test.cpp
    sequencer/change_schedules.cpp
    sequencer/condition_test.cpp
    sequencer/hostile_test.cpp
    sequencer/judge.cpp
    sequencer/loss_schedules.cpp
    sequencer/group_test.cpp
    sequencer/order_voter_test.cpp
    sequencer/overtaken.cpp
    sequencer/pace_schedules.cpp
    sequencer/planted_test.cpp
    sequencer/schedules.cpp
    sequencer/schedules_test.cpp
    sequencer/world.cpp
    sequencer/world_links.cpp
  )
  boato_test(order SHORT
    order/causal_test.cpp
    order/delivery_test.cpp
    order/fifo_test.cpp
    order/numbered_run_test.cpp
    order/total_test.cpp
    order/uniform_test.cpp
  )

  boato_test(fleet SHORT
    fleet/placement_test.cpp
    fleet/vote_book_test.cpp
  )
  boato_test(queue SHORT
    queue/formats_test.cpp
    queue/log_follower_test.cpp
    queue/rules_test.cpp
  )

  boato_test(sim SHORT
    sim/baselines_test.cpp
    sim/crew_test.cpp
    sim/engine_queue_test.cpp
    sim/engine_test.cpp
    sim/engine_topic_test.cpp
    sim/gate_table_test.cpp
    sim/ghost_test.cpp
    sim/heap_test.cpp
    sim/leaf_members_test.cpp
    sim/long_faults_test.cpp
    sim/measures_test.cpp
    sim/new_names_test.cpp
    sim/ordered_writes_test.cpp
    sim/idle_links_test.cpp
    sim/prompt_receipts_test.cpp
    sim/reachability_test.cpp
    sim/scenario_test.cpp
    sim/join_storm_test.cpp
    sim/life_storm_test.cpp
    sim/memory_history_test.cpp
    sim/missed_log_test.cpp
    sim/moved_streams_test.cpp
    sim/name_storm_test.cpp
    sim/outbox_storm_test.cpp
    sim/restart_storm_test.cpp
    sim/storm.cpp
    sim/work_storm_test.cpp
    sim/true_absences_test.cpp
    sim/true_answers_test.cpp
    sim/true_lookups_test.cpp
    sim/true_restores_test.cpp
    sim/true_starts_test.cpp
    sim/true_stops_test.cpp
    sim/unsigned_topics_test.cpp
    sim/world_graph_test.cpp
    sim/world_test.cpp
    LINK boato_sim
  )
  if(BOATO_MUTANTS)
    boato_test(planted
      sim/mutants_test.cpp
      LINK boato_sim
    )
    # tools/check runs this sample of quick faults from different parts of the core.
    if(TARGET boato_test_planted)
      foreach(fault IN ITEMS 124 145 146 182 201 206 223 402 453 561 1801 1802 1803 1804 1805 1806 1807 1901 2101)
        add_test(NAME mutants.${fault} COMMAND boato_test_planted --gtest_filter=Faults/Planted.IsFound/${fault})
        # The expression also fails the test if the filter matches no fault.
        set_tests_properties(mutants.${fault} PROPERTIES
          WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
          LABELS mutants TIMEOUT 900 PASS_REGULAR_EXPRESSION "PASSED  . 1 test")
      endforeach()
    endif()
  endif()
  boato_test(multicast SHORT LAB tests/multicast/lab.hpp
    multicast/allocation_test.cpp
    multicast/behind_test.cpp
    multicast/bulk_test.cpp
    multicast/centralised_test.cpp
    multicast/hostile_test.cpp
    multicast/ledger_test.cpp
    multicast/multicast_test.cpp
    multicast/pieces_test.cpp
    multicast/reconcile_test.cpp
    multicast/selective_test.cpp
    multicast/starting_test.cpp
    multicast/targets_test.cpp
    multicast/views_test.cpp
    multicast/waiting_repairs_test.cpp
  )

  boato_test(core SHORT LAB tests/multicast/lab.hpp
    core/absence_test.cpp
    core/access_test.cpp
    core/key_exchange_test.cpp
    core/amendments_test.cpp
    core/cache_trimming_test.cpp
    core/checkpoint_test.cpp
    core/fleet_test.cpp
    core/genesis_test.cpp
    core/duty_leader_test.cpp
    core/later_release_test.cpp
    core/leaf_rules_test.cpp
    core/tickets_test.cpp
    core/lifecycle_test.cpp
    core/link_digests_test.cpp
    core/long_partition_test.cpp
    core/many_topics_test.cpp
    core/prefix_test.cpp
    core/preview_test.cpp
    core/receipts_test.cpp
    core/relay_test.cpp
    core/release_test.cpp
    core/request_test.cpp
    core/retirement_test.cpp
    core/rule_table_test.cpp
    core/topic_table_test.cpp
    core/unsigned_test.cpp
    core/voter_payload_test.cpp
  )

  boato_test(host SHORT LAB tests/host/lab.hpp
    host/addresses_test.cpp
    host/commit_before_test.cpp
    host/completion_test.cpp
    host/control_frames_test.cpp
    host/domain_test.cpp
    host/device_list_test.cpp
    host/drops_test.cpp
    host/endorsement_test.cpp
    host/feed_test.cpp
    host/filter_test.cpp
    host/key_value_test.cpp
    host/node_report_test.cpp
    host/foresight_test.cpp
    host/inputs_test.cpp
    host/lifecycle_test.cpp
    host/limits_test.cpp
    host/log_test.cpp
    host/loop_lender_test.cpp
    host/loop_test.cpp
    host/messaging_test.cpp
    host/nodes_test.cpp
    host/on_loop_test.cpp
    host/order_test.cpp
    host/ordered_test.cpp
    host/outbox_signing_test.cpp
    host/parts_test.cpp
    host/prefix_test.cpp
    host/process_test.cpp
    host/publish_test.cpp
    host/queue_test.cpp
    host/receipts_test.cpp
    host/state_comparison_test.cpp
    host/strangers_test.cpp
    host/subscription_test.cpp
    host/tick_pace_test.cpp
    host/timeline_test.cpp
    host/topic_test.cpp
    host/trace_test.cpp
    host/units_test.cpp
    host/weak_points_test.cpp
    host/websocket_test.cpp
    LINK boato_host PkgConfig::uv
  )
  boato_test(guest SHORT host/guest_test.cpp LINK boato_host PkgConfig::uv)
  if(TARGET boato_host)
    add_executable(test_many_publishers host/many_publishers.cpp)
    target_include_directories(test_many_publishers PRIVATE ${PROJECT_SOURCE_DIR})
    target_link_libraries(test_many_publishers PRIVATE
      boato_host boato boato_warnings boato_msgpack PkgConfig::uv PkgConfig::sodium GTest::gmock_main)
    add_test(NAME cli.many_publishers COMMAND test_many_publishers)
    set_tests_properties(cli.many_publishers PROPERTIES LABELS "cli;slow" TIMEOUT 1800)
  endif()
  boato_test(ended
    core/busy_replica_test.cpp
    core/ended_test.cpp
    core/identity_test.cpp
    core/old_log_test.cpp
    LINK boato_host boato_store PkgConfig::uv
  )
  # The archive of the host without the libraries of the store, so that the linker finds any use of them.
  if(TARGET boato_host)
    add_library(boato_host_alone INTERFACE)
    target_link_libraries(boato_host_alone INTERFACE
      $<TARGET_FILE:boato_host> boato Threads::Threads PkgConfig::uv PkgConfig::utf8proc)
    if(BOATO_WITH_WEBSOCKET)
      target_link_libraries(boato_host_alone INTERFACE OpenSSL::SSL ${BOATO_WSLAY})
    endif()
    add_dependencies(boato_host_alone boato_host)
  endif()
  boato_test(nostore SHORT
    host/no_store_test.cpp
    ../node/host/storage/no_store.cpp
    LINK boato_host_alone
  )
  boato_test(store
    store/check_test.cpp
    store/damage_test.cpp
    store/each_call_test.cpp
    store/ended_test.cpp
    store/fault_disk.cpp
    store/fault_vfs.cpp
    store/full_disk_test.cpp
    store/json_filter_test.cpp
    store/kill_test.cpp
    store/log_store_test.cpp
    store/orders_test.cpp
    store/number_index_test.cpp
    store/packing_test.cpp
    store/power_test.cpp
    store/retention_test.cpp
    store/store_test.cpp
    store/wal_test.cpp
    LINK boato_store PkgConfig::sqlite
  )

  boato_optimise(membership/world.cpp)

  # Each of these files defines a file-local name that another file of its folder also defines.
  boato_unit(boato_test_host second host/limits_test.cpp host/ordered_test.cpp host/strangers_test.cpp)
  boato_unit(boato_test_interest second interest/payload_test.cpp)
  boato_unit(boato_test_membership second membership/dialer_test.cpp membership/directory_test.cpp)
  boato_unit(boato_test_past second past/spans_test.cpp)
  boato_unit(boato_test_roster second roster/suspicion_test.cpp)
  boato_unit(boato_test_sim second sim/baselines_test.cpp sim/heap_test.cpp)
  boato_unit(boato_test_stream second stream/event_cache_test.cpp)
  boato_unit(boato_test_stream third stream/have_codec_test.cpp)
  boato_unit(boato_test_stream fourth stream/stream_test.cpp)
  boato_unit(boato_test_wire second wire/batch_test.cpp wire/messages_test.cpp)
  boato_unit(boato_test_wire third wire/hash_tree_test.cpp)
  boato_unit(boato_test_wire fourth wire/statement_test.cpp)

  if(TARGET boato_host)
    boato_script_test(consumer install install/run)
  endif()
  if(TARGET boato_node)
    boato_script_test(usage cli cli/usage.py)
    if(TARGET boato-bench-store)
      boato_script_test(doctor cli cli/doctor.py)
    endif()
    boato_script_test(nodes cli cli/nodes.py)
    boato_script_test(frames cli cli/frames.py)
    boato_script_test(inputs cli cli/inputs.py)
    boato_script_test(status cli cli/status.py)
    boato_script_test(problems cli cli/problems.py)
    boato_script_test(host cli cli/host.py)
    boato_script_test(store cli cli/store.py)
    boato_script_test(single_events cli cli/single_events.py)
    boato_script_test(tool_files cli cli/tool_files.py)
    boato_script_test(full_disk cli cli/full_disk.py)
    set_tests_properties(cli.full_disk PROPERTIES SKIP_RETURN_CODE 77)
    boato_script_test(file_systems cli cli/file_systems.py)
    set_tests_properties(cli.file_systems PROPERTIES SKIP_RETURN_CODE 77)
    boato_script_test(alerts cli cli/alerts.py)
    boato_script_test(health cli cli/health.py)
    set_tests_properties(cli.health PROPERTIES SKIP_RETURN_CODE 77)
    boato_script_test(http_api cli cli/http_api.py)
    boato_script_test(terminal cli cli/terminal.py)
    boato_script_test(guests cli cli/guests.py)
    boato_script_test(durable cli cli/durable.py)
    boato_script_test(lifecycle cli cli/lifecycle.py)
    boato_script_test(fleet cli cli/fleet.py)
    boato_script_test(replacement cli cli/replacement.py)
    boato_script_test(admin cli cli/admin.py)
    boato_script_test(backup cli cli/backup.py)
    boato_script_test(backup_property cli cli/backup_property.py)
    boato_script_test(disaster cli cli/disaster.py)
    boato_script_test(restore cli cli/restore.py)
    boato_script_test(no_loss cli cli/no_loss.py)
    boato_script_test(evidence cli cli/evidence.py)
    boato_script_test(healing cli cli/healing.py)
    boato_script_test(identity cli cli/identity.py)
    boato_script_test(outbox cli cli/outbox.py)
    boato_script_test(devices cli cli/devices.py Invited Rotation)
    boato_script_test(device_list cli cli/devices.py List)
    boato_script_test(rescue cli cli/rescue.py)
    boato_script_test(access cli cli/access.py)
    boato_script_test(read_rights cli cli/read_rights.py)
    boato_script_test(many_rules cli cli/many_rules.py)
    boato_script_test(setup cli cli/setup_commands.py)
    boato_script_test(observe cli cli/observe.py)
    boato_script_test(second_decoder cli cli/second_decoder.py)
    boato_script_test(queues cli cli/queues.py)
    boato_script_test(queue_faults cli cli/queue_faults.py)
    boato_script_test(idle cli cli/idle.py)
    boato_script_test(many_names cli cli/many_names.py)
    boato_script_test(many_topics cli cli/many_topics.py)
    boato_script_test(past cli cli/past.py)
    boato_script_test(ordered cli cli/ordered.py)
    boato_script_test(ordered_disk cli cli/ordered_disk.py)
    boato_script_test(logs cli cli/logs.py)
    boato_script_test(compaction cli cli/compaction.py)
    boato_script_test(key_index cli cli/key_index.py)
    boato_script_test(stalled_readers cli cli/stalled_readers.py)
    boato_script_test(removed_topics cli cli/removed_topics.py)
    boato_script_test(tight_limits cli cli/tight_limits.py)
    boato_script_test(uniform cli cli/uniform.py)
    boato_script_test(filters cli cli/filters.py)
    boato_script_test(routing cli cli/routing.py)
    boato_script_test(targets cli cli/targets.py)
    boato_script_test(groups cli cli/groups.py)
    boato_script_test(request_reply cli cli/request_reply.py)
    boato_script_test(system_topics cli cli/system_topics.py)
    boato_script_test(order_compare bench ../tools/bench/order_compare --quick --systems boato,boato-disk --only throughput)
    boato_script_test(everyday bench ../tools/bench/everyday --turns 1 --scale 0.02)
    set_tests_properties(bench.everyday PROPERTIES SKIP_RETURN_CODE 77)
    boato_script_test(outsiders cli cli/outsiders.py)
    boato_script_test(readme cli cli/readme.py)
    boato_script_test(upgrade cli upgrade/stored.py)
    if(TARGET boato_mqtt AND TARGET boato_amqp)
      boato_script_test(upgrade_gateways cli upgrade/stored_gateways.py)
    endif()
    boato_script_test(seeds walk walk/run.py --seed 1 --seeds 3)
    boato_script_test(swarm32 cli swarm32/run.py --runs 2)
    boato_script_test(kills crash powercut/run.py --events 30000 --cuts 3 --lose)
    boato_script_test(disks crash powercut/spoil.py --rounds 10 --events 3000)
    set_tests_properties(cli.swarm32 PROPERTIES RUN_SERIAL ON)
    set_property(TEST cli.frames cli.host cli.queues cli.request_reply cli.groups APPEND PROPERTY LABELS threads)
    boato_script_test(storm netns netns64/run.py --short)
    boato_script_test(order netns netns64/ordered.py --short)
    boato_script_test(powercut netns powercut/run.py --events 30000 --cuts 3 --cut power --lose)
    boato_script_test(slow netns netns64/slow.py --pairs 1 --seconds 3)
    set_tests_properties(netns.storm netns.order netns.slow PROPERTIES SKIP_RETURN_CODE 77)
    boato_script_test(topology cli cli/topology.py)
    boato_network_test(addresses)
    boato_network_test(admission)
    boato_network_test(direct)
    boato_network_test(distance)
    boato_network_test(leaves)
    boato_network_test(relayed)
    boato_network_test(thin)
    boato_network_test(topology)
    boato_network_test(tunnels)
    foreach(proxy IN ITEMS Nginx Squid)
      boato_script_test(web_${proxy} networks networks/web.py Through${proxy})
      set_tests_properties(networks.web_${proxy} PROPERTIES SKIP_RETURN_CODE 77)
      set_property(TEST networks.web_${proxy} APPEND PROPERTY LABELS slow)
    endforeach()
  endif()
  if(TARGET boato_node AND TARGET boato_c)
    boato_script_test(embed cli embed/run.py)
    boato_script_test(guest cli embed/guest.py)
    boato_script_test(web_links cli cli/web_links.py)
    boato_script_test(rotation cli cli/rotation.py)
    boato_script_test(procedures cli cli/procedures.py)
    boato_script_test(procedures_upgrade cli cli/procedures.py -k upgrade)  # for tools/check upgrade
    set_property(TEST cli.rotation cli.procedures cli.procedures_upgrade APPEND PROPERTY LABELS slow)
    boato_script_test(no_threads cli embed/limits.py -k thread)
    boato_script_test(no_descriptors cli embed/limits.py -k descriptor)
    set_property(TEST cli.no_descriptors APPEND PROPERTY LABELS slow)
    boato_network_test(programs)
    add_executable(test_actor languages/actor.cpp)
    target_link_libraries(test_actor PRIVATE boato::host boato_warnings)
    # The C++ examples of the manual, as one program.
    set(cpp_pages reference/cpp.md reference/cpp-admin.md reference/cpp-services.md guide/embedding.md)
    list(TRANSFORM cpp_pages PREPEND ${PROJECT_SOURCE_DIR}/docs/)
    add_custom_command(OUTPUT cpp_examples.cpp DEPENDS embed/cpp_examples.py ${cpp_pages} VERBATIM
      COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/embed/cpp_examples.py cpp_examples.cpp ${cpp_pages})
    add_executable(test_cpp_examples ${CMAKE_CURRENT_BINARY_DIR}/cpp_examples.cpp)
    target_link_libraries(test_cpp_examples PRIVATE boato::host boato_warnings)
    if("tests" IN_LIST BOATO_UNOPTIMISED)
      target_compile_options(test_cpp_examples PRIVATE -O0)
    endif()
    boato_script_test(cpp_reference cli embed/cpp_reference.py)
    boato_script_test(languages cli languages/run.py)
    boato_script_test(restarts cli languages/restarts.py)
    boato_script_test(unsigned cli cli/unsigned.py)
    boato_script_test(from_git install package/from_git.py)
    set_tests_properties(install.from_git PROPERTIES TIMEOUT 2400)
  endif()
  if(TARGET boato-sim)
    boato_script_test(lost_last_event bench ../tools/bench/lost_last_event --runs 2)
    boato_script_test(what_if cli cli/what_if.py)
  endif()
  if(TARGET boato_node AND TARGET boato_c AND TARGET boato-sim)
    boato_script_test(page cli cli/page.py)
    boato_script_test(packages install package/run.py)
    boato_script_test(elsewhere install package/elsewhere.py)
    boato_script_test(manifests install package/manifests.py)
    boato_script_test(old_programs install upgrade/programs.py)
    set_tests_properties(install.elsewhere PROPERTIES SKIP_RETURN_CODE 77)
  endif()
  if(TARGET boato_node AND TARGET example-chat)
    boato_script_test(causal cli cli/causal.py)
    boato_script_test(domains cli cli/domains.py)
    boato_script_test(examples cli cli/examples.py)
    boato_script_test(queue_examples cli cli/queue_examples.py)
    set_tests_properties(cli.examples PROPERTIES RUN_SERIAL ON)  # a publisher that nobody has answered stays a second
  endif()

  # These suites run only in tools/check --all.
  foreach(suite IN ITEMS cli.admin cli.domains cli.fleet cli.full_disk cli.health cli.idle cli.inputs cli.lifecycle
                         cli.many_names cli.many_topics cli.nodes cli.outsiders cli.queue_examples cli.queue_faults
                         cli.replacement cli.request_reply cli.routing cli.swarm32 cli.backup_property cli.restore cli.restarts
                         cli.alerts cli.file_systems cli.device_list
                         cli.stalled_readers networks.direct networks.distance networks.relayed networks.tunnels walk.seeds)
    if(TEST ${suite})
      set_property(TEST ${suite} APPEND PROPERTY LABELS slow)
    endif()
  endforeach()
  # These suites keep a core busy, so ctest starts fewer others beside them.
  foreach(suite IN ITEMS cli.many_publishers cli.routing)
    if(TEST ${suite})
      set_tests_properties(${suite} PROPERTIES PROCESSORS 2)
    endif()
  endforeach()
  # The longest suites start first, so that none of them runs alone at the end.
  foreach(suite IN ITEMS cli.admin cli.durable cli.fleet cli.lifecycle cli.nodes cli.queue_faults cli.queues cli.upgrade
                         cli.backup cli.healing cli.no_loss crash.disks networks.thin cli.outbox cli.read_rights networks.leaves)
    if(TEST ${suite})
      set_tests_properties(${suite} PROPERTIES COST 200)
    endif()
  endforeach()

  # The programs that the process tests start.
  add_custom_target(programs)
  if(BOATO_BUILD_TOOLS)
    get_directory_property(tools DIRECTORY ../tools BUILDSYSTEM_TARGETS)
  endif()
  list(FILTER tools INCLUDE REGEX "^(example-.*|boato-(sim|topo|check-order|bench-store))$")
  foreach(program IN LISTS tools ITEMS boato_node boato_c test_actor test_cpp_examples test_many_publishers)
    if(TARGET ${program})
      add_dependencies(programs ${program})
    endif()
  endforeach()

  # A benchmark, not a test. It is built here because it uses the tests' lab.
  add_executable(boato-bench-guests core/guests_bench.cpp)
  target_include_directories(boato-bench-guests PRIVATE ${PROJECT_SOURCE_DIR})
  target_link_libraries(boato-bench-guests PRIVATE boato boato_warnings boato_msgpack GTest::gmock)
  if(TARGET boato_host)
    add_executable(boato-bench-publishers EXCLUDE_FROM_ALL core/publishers_bench.cpp)
    target_include_directories(boato-bench-publishers PRIVATE ${PROJECT_SOURCE_DIR})
    target_link_libraries(boato-bench-publishers PRIVATE
      boato_host boato_store boato boato_warnings boato_msgpack PkgConfig::uv GTest::gmock)
  endif()
endif()

# Fuzz targets, built with the preset fuzz: boato_fuzz(<name> fuzz/<name>.cpp)
boato_fuzz(handshake fuzz/handshake.cpp)
boato_fuzz(records fuzz/records.cpp)
boato_fuzz(batch fuzz/batch.cpp)
boato_fuzz(statement fuzz/statement.cpp)
boato_fuzz(interest_index fuzz/interest_index.cpp)
boato_fuzz(payload fuzz/payload.cpp)
boato_fuzz(predicate fuzz/predicate.cpp)
boato_fuzz(queue fuzz/queue.cpp)
boato_fuzz(wire fuzz/wire.cpp)
boato_fuzz(export_file fuzz/export_file.cpp LINK boato_host)
boato_fuzz(http_upgrade fuzz/http_upgrade.cpp LINK boato_host)
boato_fuzz(ticket fuzz/ticket.cpp LINK boato_host)
boato_fuzz(configuration fuzz/configuration.cpp LINK boato_program)
boato_fuzz(request fuzz/request.cpp LINK boato_program)
boato_fuzz(frames fuzz/frames.cpp LINK boato_program)
boato_fuzz(typed_form fuzz/typed_form.cpp LINK boato_program)
boato_fuzz(event_file fuzz/event_file.cpp LINK boato_program)
# The preset does not build the tools, so these targets list the sources that they test.
boato_fuzz(order_log fuzz/order_log.cpp ../tools/order/history.cpp ../tools/order/judges.cpp)
boato_fuzz(topology_file fuzz/topology_file.cpp
  ../tools/topo/diff_text.cpp ../tools/topo/findings_reader.cpp ../tools/topo/findings_text.cpp ../tools/topo/graph.cpp
  ../tools/topo/layout.cpp ../tools/topo/print.cpp ../tools/topo/svg.cpp ../tools/topo/tree.cpp LINK boato_program)

# boato_gateway_test(<protocol> <name> <script> [<argument>...]): a test of the command line with real clients.
function(boato_gateway_test protocol name)
  if(BOATO_BUILD_TESTS AND TARGET boato_node)
    boato_script_test(${protocol}_${name} cli ${ARGN})
    set_property(TEST cli.${protocol}_${name} APPEND PROPERTY LABELS threads)
    if(name MATCHES "^(failures|operation|fleet|frameworks|large_bodies)$")
      set_property(TEST cli.${protocol}_${name} APPEND PROPERTY LABELS slow)
    endif()
    if(name STREQUAL "fleet")
      set_property(TEST cli.${protocol}_${name} PROPERTY PROCESSORS 2)
    endif()
    if(name STREQUAL "large_bodies")
      set_property(TEST cli.${protocol}_${name} PROPERTY RUN_SERIAL ON)
    endif()
  endif()
endfunction()
foreach(protocol IN ITEMS kafka amqp mqtt)
  if(TARGET boato_${protocol})
    add_subdirectory(gateway/${protocol})
  endif()
endforeach()
