// SPDX-License-Identifier: Apache-2.0
#include "overlay/membership/log_start.hpp"

#include "overlay/effects/signing.hpp"
#include "overlay/wire/records.hpp"

namespace boato {
namespace {

struct LogStartBody {
  TopicId topic;
  Digest genesis;
  std::uint64_t generation = 0, first = 0;
  static constexpr auto fields = wire::Fields<&LogStartBody::topic, &LogStartBody::genesis,
                                              &LogStartBody::generation, &LogStartBody::first>{};
};

}  // namespace

LogFloor log_start_of(const TopicRecord& record) {
  const auto extension = std::ranges::find(record.extensions, log_start_extension, &Extension::type);
  wire::StatementView statement;
  LogStartBody body;
  const bool valid = extension != record.extensions.end() &&
                     wire::parse_statement(extension->statement, statement) &&
                     wire::decode_record(statement.body, body) && body.genesis == record.genesis_hash &&
                     body.first >> 62 == 0;
  return valid ? LogFloor{body.generation, body.first, body.first} : LogFloor{};
}

// The version follows the number, so that the higher of two concurrent starts wins.
std::vector<std::byte> sign_log_start(const Self& self, const TopicRecord& record, std::uint64_t generation,
                                      std::uint64_t first) {
  const auto before = std::ranges::find(record.extensions, log_start_extension, &Extension::type);
  const std::uint64_t version =
      before == record.extensions.end() ? first : std::max(first, before->version + 1);
  return sign_body(self, wire::StatementType{log_start_extension}, self.incarnation, version,
                   LogStartBody{record.id, record.genesis_hash, generation, first});
}

}  // namespace boato
