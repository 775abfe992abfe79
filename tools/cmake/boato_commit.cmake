# SPDX-License-Identifier: Apache-2.0
# A script: writes OUTPUT, which defines build_commit() for the folder SOURCE. An unchanged file keeps its date.

# git archive replaces this text with the commit (see .gitattributes).
set(commit "$Format:%h$")
if(NOT commit MATCHES "^[0-9a-f]+$")
  set(commit "")
endif()
# Without this test, a copy inside another project's repository would report that project's commit.
if(EXISTS ${SOURCE}/.git)
  execute_process(COMMAND git --no-optional-locks describe --always --exclude=* --dirty=-modified
    WORKING_DIRECTORY ${SOURCE} OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} @ONLY CONTENT [[
#include "node/util/build_commit.hpp"

const char* boato::build_commit() { return "@commit@"; }
]])
