# SPDX-License-Identifier: Apache-2.0
# Headers, libraries, programs, CMake package and pkg-config file. tests/install builds a program against the result.
include(CMakePackageConfigHelpers)

set(BOATO_WITH_HOST OFF)
set(BOATO_PC_LIBS "-lboato")
set(BOATO_PC_REQUIRES "libsodium")
if(BOATO_WITH_OPENSSL)
  string(APPEND BOATO_PC_REQUIRES ", libcrypto")
endif()
if(TARGET boato_host)
  set(BOATO_WITH_HOST ON)
  set(BOATO_PC_LIBS "-lboato_host -lboato")
  string(APPEND BOATO_PC_REQUIRES ", libuv, libutf8proc")
endif()
if(TARGET boato_store)
  set(BOATO_PC_LIBS "-lboato_host -lboato_store -lboato")
  string(APPEND BOATO_PC_REQUIRES ", sqlite3, libzstd")
endif()
if(TARGET boato_host AND BOATO_WITH_WEBSOCKET)
  string(APPEND BOATO_PC_LIBS " -lwslay")
  string(APPEND BOATO_PC_REQUIRES ", libssl, libcrypto")
endif()

install(DIRECTORY include/boato DESTINATION ${CMAKE_INSTALL_INCLUDEDIR} FILES_MATCHING PATTERN "*.hpp" PATTERN "*.h")
install(FILES ${PROJECT_BINARY_DIR}/generated/boato/version.hpp DESTINATION ${CMAKE_INSTALL_INCLUDEDIR}/boato)
install(TARGETS boato EXPORT boato ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
foreach(library IN ITEMS boato_host boato_store)
  if(TARGET ${library})
    install(TARGETS ${library} EXPORT boato ARCHIVE DESTINATION ${CMAKE_INSTALL_LIBDIR})
  endif()
endforeach()
if(TARGET boato_c)
  install(TARGETS boato_c EXPORT boato LIBRARY DESTINATION ${CMAKE_INSTALL_LIBDIR})
endif()
foreach(program IN ITEMS boato_node boato-sim boato-bench boato-topo boato-check-order)
  if(TARGET ${program})
    install(TARGETS ${program} RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  endif()
endforeach()

if(TARGET boato-sim)
  # The sub-folders serve only the project's own tests.
  install(DIRECTORY tools/sim/scenarios DESTINATION ${CMAKE_INSTALL_DATADIR}/boato COMPONENT scenarios
    PATTERN mutants EXCLUDE PATTERN regressions EXCLUDE)
endif()

if(TARGET boato_node)
  set(extras ${PROJECT_SOURCE_DIR}/tools/package)
  install(FILES ${extras}/boato.bash DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions RENAME boato)
  install(FILES ${extras}/boato.zsh DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions RENAME _boato)
  install(FILES ${extras}/boato.fish DESTINATION ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d)
  # The prefix is known only when the install runs.
  install(CODE "
    file(READ \"${extras}/boato.service\" unit)
    cmake_path(APPEND CMAKE_INSTALL_PREFIX \"${CMAKE_INSTALL_BINDIR}\" boato OUTPUT_VARIABLE program)
    string(REPLACE /usr/bin/boato \"\${program}\" unit \"\${unit}\")
    file(WRITE \"${PROJECT_BINARY_DIR}/boato.service\" \"\${unit}\")")
  install(FILES ${PROJECT_BINARY_DIR}/boato.service DESTINATION lib/systemd/system)
  # The manual pages are the program's help, so the program must run on this machine.
  find_program(BOATO_PYTHON python3)
  if(BOATO_PYTHON AND NOT CMAKE_CROSSCOMPILING)
    install(CODE "execute_process(COMMAND_ERROR_IS_FATAL ANY COMMAND \"${BOATO_PYTHON}\" \"${extras}/man_pages.py\"
      \"$<TARGET_FILE:boato_node>\" \"${PROJECT_BINARY_DIR}/man\")")
    install(DIRECTORY ${PROJECT_BINARY_DIR}/man/ DESTINATION ${CMAKE_INSTALL_MANDIR})
  endif()
endif()

set(package_dir ${CMAKE_INSTALL_LIBDIR}/cmake/boato)
install(EXPORT boato FILE boatoTargets.cmake NAMESPACE boato:: DESTINATION ${package_dir})
configure_package_config_file(tools/cmake/boatoConfig.cmake.in boatoConfig.cmake INSTALL_DESTINATION ${package_dir})
# Every release offers what the earlier ones did.
write_basic_package_version_file(boatoConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/boatoConfig.cmake ${PROJECT_BINARY_DIR}/boatoConfigVersion.cmake
  DESTINATION ${package_dir})
# Relative to the file itself, so that an installed tree may be moved.
file(RELATIVE_PATH BOATO_PC_UP /${CMAKE_INSTALL_LIBDIR}/pkgconfig /)
string(REGEX REPLACE "/$" "" BOATO_PC_UP "${BOATO_PC_UP}")
configure_file(tools/cmake/boato.pc.in boato.pc @ONLY)
install(FILES ${PROJECT_BINARY_DIR}/boato.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
if(TARGET boato_c)
  configure_file(tools/cmake/boato-c.pc.in boato-c.pc @ONLY)
  install(FILES ${PROJECT_BINARY_DIR}/boato-c.pc DESTINATION ${CMAKE_INSTALL_LIBDIR}/pkgconfig)
endif()
