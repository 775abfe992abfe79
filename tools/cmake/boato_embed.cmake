# SPDX-License-Identifier: Apache-2.0
# A script: writes OUTPUT, which defines embedded_file() for the FILES. The LIBRARIES become one file, libraries.js.
set(source "#include \"node/util/embedded.hpp\"\n\nusing namespace std::string_view_literals;\n\n")
string(APPEND source "std::optional<std::string_view> boato::embedded_file(std::string_view name) {\n")

function(embed name digits)
  string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${digits}")
  set(source "${source}  if (name == \"${name}\") return \"${escaped}\"sv;\n" PARENT_SCOPE)
endfunction()

foreach(path IN LISTS FILES)
  cmake_path(GET path FILENAME name)
  file(READ ${path} digits HEX)
  embed(${name} "${digits}")
endforeach()
set(all_digits "")
foreach(path IN LISTS LIBRARIES)
  file(READ ${path} digits HEX)
  # A library may end in a line comment.
  string(APPEND all_digits "${digits}0a")
endforeach()
embed(libraries.js "${all_digits}")
file(WRITE ${OUTPUT} "${source}  return std::nullopt;\n}\n")
