// SPDX-License-Identifier: Apache-2.0
#include "node/http/local_client.hpp"

#include <netinet/tcp.h>
#include <unistd.h>

#include <charconv>
#include <fstream>
#include <sstream>
#include <string>

namespace boato {
namespace {

// The hexadecimal number at the end of a field, after its colon if it has one.
unsigned hexadecimal_end(const std::string& field) {
  unsigned value = 0;
  std::from_chars(field.data() + (field.rfind(':') + 1), field.data() + field.size(), value, 16);
  return value;
}

}  // namespace

// Another user may use the same ports on another loopback address, so every such socket must be trusted.
bool is_own_users_connection(std::uint16_t client_port, std::uint16_t server_port) {
  bool found = false;
  for (const char* path : {"/proc/self/net/tcp", "/proc/self/net/tcp6"}) {
    std::ifstream table{path};
    for (std::string line; std::getline(table, line);) {
      std::istringstream fields{line};
      std::string skipped, local, remote, state;
      uid_t owner = 0;
      if (!(fields >> skipped >> local >> remote >> state >> skipped >> skipped >> skipped >> owner) ||
          hexadecimal_end(local) != client_port || hexadecimal_end(remote) != server_port)
        continue;
      if (owner != 0 && owner != ::geteuid()) return false;
      found = found || hexadecimal_end(state) == TCP_ESTABLISHED;
    }
  }
  return found;
}

}  // namespace boato
