// SPDX-License-Identifier: Apache-2.0
#include "node/cli/data_check.hpp"

#include "node/host/config/identity_file.hpp"
#include "node/host/config/key_print.hpp"
#include "node/host/config/received_keys.hpp"
#include "node/util/file_handle.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <fstream>

namespace boato {
namespace {

using State = Finding::State;

bool is_there(const std::string& path) {
  struct stat facts {};
  return ::stat(path.c_str(), &facts) == 0;
}

Finding folder_itself(const std::string& folder) {
  struct stat facts {};
  if (::stat(folder.c_str(), &facts) != 0)
    return {State::wrong, "folder", folder + ": " + std::strerror(errno), ""};
  if (!S_ISDIR(facts.st_mode)) return {State::wrong, "folder", folder + " is not a folder", ""};
  if (facts.st_uid != ::geteuid())
    return {State::wrong, "folder", folder + " belongs to another user",
            "run doctor and the node as the folder's owner"};
  if ((facts.st_mode & 077) != 0)
    return {State::wrong, "folder", folder + " is accessible to other users", "chmod 700 '" + folder + "'"};
  return {State::ok, "folder", folder + ", accessible only to its owner"};
}

// The lock is tried and given back at once: a peer may start meanwhile.
Finding lock(const std::string& folder) {
  const FileHandle file{::open((folder + "/lock").c_str(), O_RDONLY | O_CLOEXEC)};
  if (!file) return {State::ok, "lock", "no peer has used this folder yet"};
  if (::flock(file.get(), LOCK_SH | LOCK_NB) == 0) return {State::ok, "lock", "no peer is using this folder"};
  return {State::note, "lock", "a peer is using this folder: the results below are a read-only snapshot"};
}

Finding identity(const std::string& folder) {
  const std::string path = folder + "/identity";
  if (!is_there(path))
    return {State::note, "identity", "none yet",
            "the next start creates one: 'boato node --data-dir " + folder + "'"};
  const auto seed = read_key_file(path, "the identity file");
  if (const auto same = seed ? check_identity(folder, peer_of(*seed)) : Result<void>{}; !same)
    return {State::wrong, "identity", same.error().detail};
  if (seed) return {State::ok, "identity", to_text(peer_of(*seed))};
  return {State::wrong, "identity", seed.error().detail,
          "restore the file: without it the peer loses its peer id"};
}

Finding incarnation(const std::string& folder) {
  const std::string path = folder + "/incarnation";
  if (!is_there(path)) return {State::note, "incarnation", "none yet", "the next start creates one"};
  std::ifstream file{path};
  std::string text;
  std::getline(file, text);
  if (!text.empty() && text.size() <= 20 && text.find_first_not_of("0123456789") == std::string::npos)
    return {State::ok, "incarnation", text};
  return {State::wrong, "incarnation", path + " is damaged",
          "write the current time in microseconds since 1970 into the file (date +%s000000); the value must "
          "exceed all earlier ones"};
}

void network_keys(const std::string& folder, std::vector<Finding>& findings) {
  for (const char* name : {"network.key", "network.key.previous"}) {
    const std::string path = folder + '/' + name;
    if (!is_there(path)) continue;
    const auto key = read_key_file(path, "the network key");
    if (key) {
      findings.push_back({State::ok, name, fingerprint(*key)});
    } else {
      findings.push_back(
          {State::wrong, name, key.error().detail, "copy the key again from another host in the overlay"});
    }
  }
}

void received_keys(const std::string& folder, std::vector<Finding>& findings) {
  if (!is_there(received_keys_path(folder))) return;
  if (const auto keys = ReceivedKeys::read(folder); !keys)
    findings.push_back({State::wrong, "network-keys", keys.error().detail,
                        "copy the key again from another host in the overlay"});
  else if ((*keys)->replaces != wire::KeyHash{})
    findings.push_back({State::ok, "network-keys", "received " + fingerprint((*keys)->key)});
}

// What a write under another name left behind when it was cut off.
void leftovers(const std::string& folder, std::vector<Finding>& findings) {
  for (const char* name : {"identity.new", "incarnation.new"}) {
    const std::string path = folder + '/' + name;
    if (is_there(path))
      findings.push_back({State::note, name, "left over from an interrupted start", "rm '" + path + "'"});
  }
}

void store_link(const std::string& folder, std::vector<Finding>& findings) {
  const std::string path = folder + "/store";
  struct stat facts {};
  if (::lstat(path.c_str(), &facts) == 0 && !is_there(path))
    findings.push_back({State::wrong, "store link", path + " is a symbolic link to a missing folder",
                        "mount the volume that holds the store, or remove the link"});
}

}  // namespace

std::vector<Finding> check_folder(const std::string& folder) {
  std::vector<Finding> findings{folder_itself(folder)};
  findings.push_back(lock(folder));
  findings.push_back(identity(folder));
  findings.push_back(incarnation(folder));
  network_keys(folder, findings);
  received_keys(folder, findings);
  leftovers(folder, findings);
  store_link(folder, findings);
  return findings;
}

}  // namespace boato
