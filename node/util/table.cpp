// SPDX-License-Identifier: Apache-2.0
#include "node/util/table.hpp"

#include "node/util/printable.hpp"
#include "node/util/unicode.hpp"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <numeric>
#include <sstream>

namespace boato {
namespace {

constexpr std::size_t column_gap = 2, column_width_least = 4;
constexpr std::size_t peer_id_length = 52, short_id_length = 12;

std::vector<std::string> words_of_cell(const std::string& cell) {
  std::istringstream words{cell};
  return {std::istream_iterator<std::string>{words}, {}};
}

// Commands accept the start of a peer id.
std::string with_short_ids(std::string cell) {
  for (const std::string& word : words_of_cell(cell))
    if (word.size() == peer_id_length &&
        word.find_first_not_of("abcdefghijklmnopqrstuvwxyz234567") == std::string::npos)
      cell.replace(cell.find(word), word.size(), word.substr(0, short_id_length));
  return cell;
}

// A word that is wider than the column continues on the next line.
std::vector<std::string> wrap_cell(const std::string& cell, std::size_t width) {
  if (display_width(cell) <= width) return {cell};
  std::vector<std::string> lines;
  for (const std::string& word : words_of_cell(cell)) {
    if (lines.empty() || display_width(lines.back()) + 1 + display_width(word) > width)
      lines.emplace_back();
    else
      lines.back() += ' ';
    for (std::size_t at = 0, size = 0; at < word.size(); at += size) {
      size = std::max<std::size_t>(sequence_at(word, at), 1);
      const std::string character = word.substr(at, size);
      if (display_width(lines.back() + character) > width) lines.emplace_back();
      lines.back() += character;
    }
  }
  return lines;
}

std::vector<std::size_t> widest_cells(const TableRows& rows) {
  std::vector<std::size_t> widths;
  for (const auto& row : rows) {
    widths.resize(std::max(widths.size(), row.size()));
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], display_width(row[i]));
  }
  return widths;
}

bool widths_fit(const std::vector<std::size_t>& widths, std::size_t gap, std::size_t columns) {
  return widths.empty() ||
         std::accumulate(widths.begin(), widths.end(), gap * (widths.size() - 1)) <= columns;
}

struct TableLayout {
  std::vector<std::size_t> widths;
  std::size_t gap = column_gap;

  // Narrows the widest column that is above its floor, until the table fits. Returns whether it does.
  bool narrow(const std::vector<std::size_t>& floors, std::size_t columns) {
    while (!widths_fit(widths, gap, columns)) {
      std::size_t* widest = nullptr;
      for (std::size_t i = 0; i < widths.size(); ++i)
        if (widths[i] > floors[i] && (widest == nullptr || widths[i] > *widest)) widest = &widths[i];
      if (widest == nullptr) return false;
      --*widest;
    }
    return true;
  }
};

// Lines break between words if that is enough.
TableLayout table_layout(const TableRows& rows, std::size_t columns) {
  TableLayout layout{widest_cells(rows)};
  if (widths_fit(layout.widths, layout.gap, columns)) return layout;
  const std::vector<std::size_t> least(layout.widths.size(), column_width_least);
  std::vector<std::size_t> words = least;
  for (const auto& row : rows)
    for (std::size_t i = 0; i < row.size(); ++i)
      for (const std::string& word : words_of_cell(row[i]))
        words[i] = std::max(words[i], std::min(display_width(word), columns / 2));
  if (layout.narrow(words, columns)) return layout;
  layout.gap = 1;
  layout.narrow(least, columns);
  return layout;
}

}  // namespace

std::size_t output_columns() {
  if (winsize window{}; ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &window) == 0)
    return window.ws_col > 0 ? window.ws_col : 80;
  return SIZE_MAX;
}

std::string table(TableRows rows, std::size_t columns) {
  if (!widths_fit(widest_cells(rows), column_gap, columns))
    for (auto& row : rows) std::ranges::transform(row, row.begin(), with_short_ids);
  const auto [widths, gap] = table_layout(rows, columns);
  std::string text;
  for (const auto& row : rows) {
    TableRows cells;
    std::size_t height = 1;
    for (std::size_t i = 0; i < row.size(); ++i)
      height = std::max(height, cells.emplace_back(wrap_cell(row[i], widths[i])).size());
    for (std::size_t line = 0; line < height; ++line) {
      for (std::size_t i = 0; i < cells.size(); ++i) {
        const std::string part = line < cells[i].size() ? cells[i][line] : "";
        text += part;
        if (i + 1 < cells.size()) text.append(widths[i] - display_width(part) + gap, ' ');
      }
      text += '\n';
    }
  }
  return text;
}

}  // namespace boato
