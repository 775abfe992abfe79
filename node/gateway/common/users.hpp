// SPDX-License-Identifier: Apache-2.0
// The users of the gateways, and the names that each one may read and write.
// Each line of the users file is "NAME HASH read=PATTERN,... write=PATTERN,...". The hash is the output of
// `boato key password`, or "-" for a user who logs in by certificate only. In a pattern, '*' matches any
// text.
#pragma once

#include <boato/result.hpp>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace boato::gateway {

struct User {
  std::string name, hash;
  std::vector<std::string> read, write;

  // `resource` is a Kafka topic, an AMQP queue or exchange, or an MQTT name.
  [[nodiscard]] bool may_read(std::string_view resource) const;
  [[nodiscard]] bool may_write(std::string_view resource) const;
  // It takes about 50 ms, and 64 MiB of memory.
  [[nodiscard]] bool has_password(std::string_view password) const;
};

using Users = std::map<std::string, std::shared_ptr<const User>, std::less<>>;

// Errors: bad_config.
[[nodiscard]] Result<Users> read_users(const std::string& path);
// Errors: internal.
[[nodiscard]] Result<std::string> hash_password(std::string_view password);

}  // namespace boato::gateway
