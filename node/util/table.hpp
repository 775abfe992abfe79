// SPDX-License-Identifier: Apache-2.0
// Lays out text for a terminal.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace boato {

using TableRows = std::vector<std::vector<std::string>>;

// The width of stdout if it is a terminal. Otherwise SIZE_MAX, because scripts read whole rows.
[[nodiscard]] std::size_t output_columns();
// Columns are as wide as their widest cell. If they do not fit, peer ids are shortened, and the cells of the
// widest columns wrap.
[[nodiscard]] std::string table(TableRows rows, std::size_t columns = output_columns());

}  // namespace boato
