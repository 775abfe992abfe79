# SPDX-License-Identifier: Apache-2.0
# boato_embedded: the live page, the graph library and the completion script, as data of the program.
find_path(BOATO_D3_DIR d3-force/dist/d3-force.min.js PATHS /usr/share/nodejs /usr/lib/node_modules REQUIRED
  DOC "The folder with the packages d3-force 1.x, d3-collection, d3-dispatch, d3-quadtree and d3-timer")

set(files index.html page.css page.js graph.js tables.js ../../tools/package/boato.bash)
list(TRANSFORM files PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
foreach(package IN ITEMS d3-collection d3-dispatch d3-quadtree d3-timer d3-force)
  list(APPEND files ${BOATO_D3_DIR}/${package}/dist/${package}.min.js)
endforeach()

set(script ${PROJECT_SOURCE_DIR}/tools/cmake/boato_embed.cmake)
add_custom_command(OUTPUT embedded.cpp DEPENDS ${files} ${script} VERBATIM
  COMMAND ${CMAKE_COMMAND} -DOUTPUT=embedded.cpp "-DFILES=${files}" -P ${script})
add_library(boato_embedded STATIC embedded.cpp)
target_include_directories(boato_embedded PRIVATE ${PROJECT_SOURCE_DIR})
target_compile_features(boato_embedded PRIVATE cxx_std_20)
target_link_libraries(boato_program_needs INTERFACE boato_embedded)
