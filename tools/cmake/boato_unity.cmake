# SPDX-License-Identifier: Apache-2.0
# Unity builds: several sources are compiled as one translation unit, so their headers are compiled once.
#
# The sources of one unit share their anonymous namespace. If the compiler reports that a file-local name is defined
# twice, rename one of the two or move one file to another unit with boato_unit().

# boato_unity(<target>): compiles the sources of each folder as one unit. Call it after the sources are listed.
function(boato_unity target)
  if(NOT BOATO_UNITY)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  set_property(GLOBAL APPEND PROPERTY BOATO_UNITY_TARGETS ${target})
  boato_sources_of(${target} sources)
  foreach(source IN LISTS sources)
    cmake_path(GET source PARENT_PATH folder)
    cmake_path(RELATIVE_PATH folder BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    string(MAKE_C_IDENTIFIER ${folder} unit)
    set_source_files_properties(${source} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${unit})
  endforeach()
endfunction()

# boato_unit(<target> <unit> <path>...): moves sources to the named unit. A path is a file, or a folder with its
# sub-folders, relative to the calling CMakeLists.txt. A later call overrides an earlier one.
function(boato_unit target unit)
  if(NOT TARGET ${target})
    return()
  endif()
  boato_sources_of(${target} sources)
  foreach(path IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH path NORMALIZE)
    foreach(source IN LISTS sources)
      cmake_path(IS_PREFIX path ${source} selected)
      if(selected)
        set_source_files_properties(${source} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${unit})
      endif()
    endforeach()
  endforeach()
endfunction()

# boato_join_units(<target> <unit> <other unit>...): with BOATO_UNITY_LARGE, moves the other units into the first.
function(boato_join_units target unit)
  if(NOT BOATO_UNITY_LARGE)
    return()
  endif()
  boato_sources_of(${target} sources)
  foreach(source IN LISTS sources)
    get_source_file_property(group ${source} TARGET_DIRECTORY ${target} UNITY_GROUP)
    if(group IN_LIST ARGN)
      set_source_files_properties(${source} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${unit})
    endif()
  endforeach()
endfunction()

# boato_divide_units(): with BOATO_UNITY_SMALL, divides every unit into parts of a few sources from one folder. A part
# has no clash of names that its unit lacks. Call it after all targets are defined.
function(boato_divide_units)
  if(NOT BOATO_UNITY_SMALL)
    return()
  endif()
  get_property(targets GLOBAL PROPERTY BOATO_UNITY_TARGETS)
  foreach(target IN LISTS targets)
    get_target_property(sources_per_part ${target} BOATO_SOURCES_PER_PART)
    if(NOT sources_per_part)
      set(sources_per_part 6)
    endif()
    boato_sources_of(${target} sources)
    foreach(source IN LISTS sources)
      get_source_file_property(unit ${source} TARGET_DIRECTORY ${target} UNITY_GROUP)
      cmake_path(GET source PARENT_PATH folder)
      cmake_path(GET folder FILENAME folder)
      set(earlier earlier_${target}_${unit}_${folder})
      list(LENGTH ${earlier} position)
      list(APPEND ${earlier} ${source})
      math(EXPR part "${position} / ${sources_per_part}")
      set_source_files_properties(${source} TARGET_DIRECTORY ${target} PROPERTIES UNITY_GROUP ${unit}_${folder}_${part})
    endforeach()
  endforeach()
endfunction()

# boato_sources_of(<target> <variable>): the absolute paths of the target's sources.
function(boato_sources_of target variable)
  get_target_property(folder ${target} SOURCE_DIR)
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources EXCLUDE REGEX "^\\$<")  # the objects of another target
  set(paths)
  foreach(source IN LISTS sources)
    cmake_path(ABSOLUTE_PATH source BASE_DIRECTORY ${folder} NORMALIZE)
    list(APPEND paths ${source})
  endforeach()
  set(${variable} ${paths} PARENT_SCOPE)
endfunction()
