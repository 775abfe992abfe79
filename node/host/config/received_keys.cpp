// SPDX-License-Identifier: Apache-2.0
#include "node/host/config/received_keys.hpp"

#include "node/host/config/identity_file.hpp"
#include "node/util/file_handle.hpp"
#include "node/util/system_fault.hpp"
#include "overlay/link/sodium.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace boato {
namespace {

constexpr std::string_view received_keys_format = "boato-network-keys-1\n";
static_assert(received_keys_format.size() == sizeof ReceivedKeys::format && sizeof(ReceivedKeys) == 1429);

Key32 checksum_of_received(const ReceivedKeys& keys) {
  const Bytes content = std::as_bytes(std::span{&keys, 1}).first(sizeof keys - sizeof keys.checksum);
  return sodium_crypto().hash(personal("boato/1 checksum"), {&content, 1}).raw;
}

}  // namespace

wire::KeyHash hash_of_key(const std::optional<Key32>& key) {
  return key ? wire::KeyHash{sodium_crypto().keyed_hash(*key, bytes("boato/1 rotation"))} : wire::KeyHash{};
}

std::string received_keys_path(const std::string& data_dir) { return data_dir + "/network-keys"; }

Result<Locked<ReceivedKeys>> ReceivedKeys::read(const std::string& data_dir) {
  auto made = make_locked<ReceivedKeys>();
  if (!made || data_dir.empty()) return made;
  const std::string path = received_keys_path(data_dir);
  const FileHandle file{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
  if (!file && errno == ENOENT) return made;
  ReceivedKeys& keys = **made;
  const auto size = file ? ::read(file.get(), &keys, sizeof keys) : -1;
  if (size < 0) return system_fault(path + " cannot be read");
  if (!std::ranges::equal(keys.format, received_keys_format) || keys.checksum != checksum_of_received(keys))
    return Error{Errc::bad_config,
                 path + " is damaged, or of a later release: remove it, and install the current network key"};
  return made;
}

Result<void> ReceivedKeys::write(const std::string& data_dir) {
  std::ranges::copy(received_keys_format, format.begin());
  checksum = checksum_of_received(*this);
  return replace_file(received_keys_path(data_dir), {reinterpret_cast<const char*>(this), sizeof *this});
}

bool ReceivedKeys::overrides(const std::optional<Key32>& configured) const {
  return configured && hash_of_key(configured) == replaces;
}

// An operator who rotates by hand renames the outdated key file to ".previous". It then stands for the key
// that the other peers still use.
void ReceivedKeys::apply_to(LinkSetup& keys) const {
  const bool has_previous = previous != Key32{};
  if (overrides(keys.network_key)) {
    keys.network_key = key;
    if (keys.previous_key) wipe(keys.previous_key->data(), keys.previous_key->size());
    keys.previous_key.reset();
    if (has_previous) keys.previous_key = previous;
  } else if (overrides(keys.previous_key) && keys.previous_key != previous) {
    if (keys.network_key != key)
      keys.previous_key = key;
    else if (has_previous)
      keys.previous_key = previous;
  }
}

bool ReceivedKeys::yield_to(const LinkSetup& configured) {
  const bool stands_for_previous = overrides(configured.previous_key) && configured.previous_key != previous;
  if (replaces == wire::KeyHash{} || configured.network_key != key || stands_for_previous) return false;
  replaces = {};
  wipe(key.data(), key.size());
  wipe(previous.data(), previous.size());
  return true;
}

void ReceivedKeys::set_statement(Bytes bytes, const wire::KeyRotation& rotation) {
  BOATO_CHECK(bytes.size() <= statement.size());
  statement = {};
  std::ranges::copy(bytes, statement.begin());
  statement_size = static_cast<std::uint8_t>(bytes.size());
  for (const wire::KeyHash& hash : {rotation.previous, rotation.key}) {
    if (std::ranges::count(former, hash) > 0) continue;
    std::shift_right(former.begin(), former.end(), 1);
    former.front() = hash;
  }
}

}  // namespace boato
