# SPDX-License-Identifier: Apache-2.0
# boato_embedded: the console, its libraries and the completion scripts, as data of the program.
# The console works without either library: it then has no charts, or no force-directed layout.
option(BOATO_CONSOLE_LIBRARIES "Embed Chart.js and d3-force in the console, if they are installed" ON)
find_path(BOATO_D3_DIR d3-force/dist/d3-force.min.js PATHS /usr/share/nodejs /usr/lib/node_modules
  DOC "The folder with the packages d3-force 1.x, d3-collection, d3-dispatch, d3-quadtree and d3-timer")
find_file(BOATO_CHART_JS chart.min.js PATHS /usr/share/javascript/chart.js DOC "Chart.js 3.x")

set(libraries)
if(BOATO_CONSOLE_LIBRARIES AND BOATO_D3_DIR)
  foreach(package IN ITEMS d3-collection d3-dispatch d3-quadtree d3-timer d3-force)
    list(APPEND libraries ${BOATO_D3_DIR}/${package}/dist/${package}.min.js)
  endforeach()
else()
  message(STATUS "The console is built without d3-force (Debian: node-d3-force)")
endif()
if(BOATO_CONSOLE_LIBRARIES AND BOATO_CHART_JS)
  list(APPEND libraries ${BOATO_CHART_JS})
else()
  message(STATUS "The console is built without Chart.js (Debian: libjs-chart.js)")
endif()

set(files index.html icon.svg page.css api.js browser.js chart.js details.js devices.js dom.js findings.js format.js graph.js layout.js
  lists.js main.js overview.js parts.js problems.js scenes.js table.js topology.js
  ../../tools/package/boato.bash ../../tools/package/boato.zsh ../../tools/package/boato.fish)
list(TRANSFORM files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)

set(script ${PROJECT_SOURCE_DIR}/tools/cmake/boato_embed.cmake)
add_custom_command(OUTPUT embedded.cpp DEPENDS ${files} ${libraries} ${script} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=embedded.cpp "-DFILES=${files}" "-DLIBRARIES=${libraries}" -P ${script})
add_library(boato_embedded STATIC embedded.cpp)
target_include_directories(boato_embedded PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_features(boato_embedded PRIVATE cxx_std_20)
target_link_libraries(boato_program_needs INTERFACE boato_embedded)
