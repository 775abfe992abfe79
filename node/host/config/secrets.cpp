// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/secrets.hpp"

#include "node/host/config/identity_file.hpp"

#include <filesystem>

namespace boato {
namespace {

Result<void> read_network_key(const std::string& path, const char* what, std::optional<Key32>& into) {
  Result<Key32> key = read_key_file(path, what, KeyReaders::group);
  if (!key) return key.error();
  into = *key;
  wipe(key->data(), key->size());
  return {};
}

}  // namespace

Result<void> Secrets::read_network_keys(const std::string& path) {
  if (path.empty()) return {};
  if (auto read = read_network_key(path, "the network key file", link.network_key); !read) return read;
  const std::string previous = path + ".previous";
  if (std::error_code error; !std::filesystem::exists(previous, error)) return {};
  return read_network_key(previous, "the previous network key file", link.previous_key);
}

}  // namespace boato
