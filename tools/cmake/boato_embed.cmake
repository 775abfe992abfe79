# SPDX-License-Identifier: Apache-2.0
# A script: writes OUTPUT, which defines embedded_file() for the FILES.
set(source "#include \"node/util/embedded.hpp\"\n\nusing namespace std::string_view_literals;\n\n")
string(APPEND source "std::optional<std::string_view> boato::embedded_file(std::string_view name) {\n")
foreach(path IN LISTS FILES)
  cmake_path(GET path FILENAME name)
  file(READ ${path} digits HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" escaped "${digits}")
  string(APPEND source "  if (name == \"${name}\") return \"${escaped}\"sv;\n")
endforeach()
file(WRITE ${OUTPUT} "${source}  return std::nullopt;\n}\n")
