// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace boato {

// The abbreviated commit that the program was built from, or "" if it is unknown. It ends with "-modified" if
// tracked files differed from that commit.
[[nodiscard]] const char* build_commit();

}  // namespace boato
