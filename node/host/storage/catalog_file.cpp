// SPDX-License-Identifier: Apache-2.0
#include "node/host/storage/catalog_file.hpp"

#include "node/host/base/addresses.hpp"
#include "node/host/config/identity_file.hpp"
#include "node/util/file_handle.hpp"
#include "node/util/system_fault.hpp"
#include "overlay/base/text.hpp"

#include <sodium.h>

#include <fcntl.h>

#include <cerrno>
#include <fstream>
#include <optional>
#include <string_view>

namespace boato {
namespace {

constexpr std::string_view catalog_format = "boato-catalog-2";
constexpr std::string_view catalog_format_1 =
    "boato-catalog-1";  // the same, but nothing follows the end line
constexpr std::string_view catalog_end = "end";
constexpr int catalog_base64 = sodium_base64_VARIANT_ORIGINAL;

// A catalog can have many megabytes, so its text is allocated once, with room for the end line.
std::string topic_lines(const Declarations& declarations, std::string text = {}) {
  std::size_t size = text.size() + catalog_end.size() + 1;
  for (const auto& statements : declarations)
    size += sizeof "topic " + sodium_base64_encoded_len(statements.size(), catalog_base64);
  text.reserve(size);
  for (const auto& statements : declarations) text += "topic " + encode_file_item(statements) + '\n';
  return text;
}

bool read_catalog_line(std::string_view line, Catalog& catalog) {
  const std::size_t space = line.find(' ');
  if (space == std::string_view::npos) return false;
  const std::string_view kind = line.substr(0, space), value = line.substr(space + 1);
  if (kind == "topic") {
    auto statements = decode_file_item(value);
    if (statements) catalog.declarations.push_back(std::move(*statements));
    return statements.has_value();
  }
  const auto endpoint = parse_endpoint(value);
  if (kind != "peer" || !endpoint || !endpoint->address) return false;
  catalog.peers.push_back({endpoint->id.value_or(PeerId{}), *endpoint->address});
  return true;
}

}  // namespace

std::string encode_file_item(Bytes data) {
  std::string out(sodium_base64_encoded_len(data.size(), catalog_base64), '\0');
  sodium_bin2base64(out.data(), out.size(), reinterpret_cast<const unsigned char*>(data.data()), data.size(),
                    catalog_base64);
  out.pop_back();  // the terminating NUL
  return out;
}

std::optional<std::vector<std::byte>> decode_file_item(std::string_view text) {
  std::vector<std::byte> out(text.size());
  std::size_t size = 0;
  if (text.empty() || sodium_base642bin(reinterpret_cast<unsigned char*>(out.data()), out.size(), text.data(),
                                        text.size(), nullptr, &size, nullptr, catalog_base64) != 0)
    return std::nullopt;
  out.resize(size);
  return out;
}

Result<Catalog> read_catalog(const std::string& path) {
  Catalog catalog;
  std::ifstream file{path};
  if (!file && errno == ENOENT) return catalog;
  if (!file) return system_fault(path + " cannot be read");
  std::string line;
  std::getline(file, line);
  const bool known = line == catalog_format || line == catalog_format_1;
  if (!known && line.starts_with("boato-catalog-"))
    return Error{Errc::bad_config, path + " was written by a newer version of boato"};
  if (known)
    while (std::getline(file, line) && read_catalog_line(line, catalog)) {
    }
  if (!known || line != catalog_end)
    return Error{Errc::bad_config,
                 path + " is damaged: delete it, and the node learns the topics from its peers again"};
  // A crash can tear the last append. Nobody was told that its declarations are stored.
  while (std::getline(file, line) && !file.eof()) read_catalog_line(line, catalog);
  return catalog;
}

Result<void> write_catalog(const std::string& path, const Catalog& catalog) {
  std::string text = std::string{catalog_format} + '\n';
  for (const auto& [id, address] : catalog.peers)
    text += "peer " + (id == PeerId{} ? "" : to_text(id) + '@') + to_text(address) + '\n';
  text = topic_lines(catalog.declarations, std::move(text));
  text.append(catalog_end) += '\n';
  return replace_file(path, text);
}

bool append_to_catalog(const std::string& path, const Declarations& added) {
  const FileHandle file{::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC)};
  return file && write_all(file.get(), topic_lines(added)) && ::fdatasync(file.get()) == 0;
}

}  // namespace boato
